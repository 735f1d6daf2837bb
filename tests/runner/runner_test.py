"""The final count, the excerpts of failures and the filter, with real CTest, GoogleTest, node:test and unittest."""

import os
import select
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
FILES = {
    "cases.mjs": "import test from 'node:test'; test('Runs', () => {}); test('Skips', { skip: true }, () => {});",
    "cases.py": "import unittest\nclass Cases(unittest.TestCase):\n def testRuns(self): pass\n"
                " def testSkips(self): self.skipTest('no tool')\nunittest.main(verbosity=2)\n",
    # It stands for a child that reports where ThreadSanitizer would, and whose end no test looks at.
    "race.py": "import os, shlex\noptions = dict(one.split('=') for one in shlex.split(os.environ['TSAN_OPTIONS']))\n"
               "open(options['log_path'] + '.1', 'w').write('SUMMARY: a race')\n",
    "fails.mjs": "import { describe, it } from 'node:test'; describe('Group', () => { it('Runs', () => {});"
                 " it('Breaks', () => { throw new Error('the reason'); }); });",
    "fails.py": "import unittest\nclass Cases(unittest.TestCase):\n def testFails(self): self.fail('one reason')\n"
                " def testRaises(self): raise OSError('another reason')\nunittest.main()\n",
}
FRAMEWORKS = f"""
gossamer_suite(a COMMAND ${{node_test}} cases.mjs)
gossamer_suite(b COMMAND ${{python}} cases.py -k{{filter}})
gossamer_suite(c COMMAND "{os.environ['SAMPLE_CASES']}" --gtest_filter=*{{filter}}*)
"""
NOISE = "a line of a log\n" * 30_000  # This is more than CTest keeps of a failed suite by default.
GTEST_FAILURE = """[ RUN      ] Sample.Fails
sample.cpp:7: Failure
Expected equality of these values:
  1
  2
[  FAILED  ] Sample.Fails (0 ms)
[ RUN      ] Sample.Runs
[       OK ] Sample.Runs (0 ms)
"""
SANITIZER_ERROR = "==7==ERROR: AddressSanitizer: heap-use-after-free on address 0x10"
SANITIZER_SUMMARY = "SUMMARY: AddressSanitizer: heap-use-after-free sample.cpp:7 in main"


def summary(suites, test_filter="", sanitizer=""):
    done = run_summary(suites, test_filter, sanitizer)
    return done.returncode, done.stdout.splitlines()[-1]


def run_summary(suites, test_filter="", sanitizer="", output=""):
    project = ("cmake_minimum_required(VERSION 4.4)\nproject(sample NONE)\nenable_testing()\n"
               f'set(PROJECT_SOURCE_DIR "{HERE.parents[1]}")\ninclude("{HERE}/suites.cmake")\n{suites}\n')
    with tempfile.TemporaryDirectory() as folder:
        for name, text in {**FILES, "CMakeLists.txt": project, "output.txt": output}.items():
            Path(folder, name).write_text(text)

        def run(*command, check=False):
            return subprocess.run(command, cwd=folder, env=os.environ | {"TEST_FILTER": test_filter},
                                  capture_output=True, text=True, check=check)

        run("cmake", "-G", "Ninja", f"-DGOSSAMER_SANITIZE={sanitizer}", ".", check=True)
        run("ctest", "--output-junit", "report.xml", "--test-output-size-failed", "100000000")
        return run(sys.executable, HERE / "summary.py", "report.xml")


class Summary(unittest.TestCase):
    def test_counts_skipped_cases_and_suites(self):
        self.assertEqual(summary(FRAMEWORKS + 'gossamer_skipped(d "no tool")'), (0, "3 passed, 0 failed, 4 skipped"))

    def test_names_the_reason_of_a_skip_in_python(self):
        self.assertRegex(run_summary(FRAMEWORKS).stdout, r"skipped: b: testSkips .*: no tool\n")

    def test_what_a_filter_leaves_out_is_no_skip(self):
        self.assertEqual(summary(FRAMEWORKS, "Runs"), (0, "3 passed, 0 failed, 0 skipped"))

    def test_a_filter_without_effect_fails(self):
        self.assertEqual(summary(FRAMEWORKS + "gossamer_suite(d COMMAND true)", "Typo"), (1, "0 passed, 4 failed, 0 skipped"))

    def test_a_budget_tries_seeds_until_one_fails(self):
        suites = "gossamer_suite(a COMMAND test {seed} -ne 9 ENVIRONMENT FIRST_SEED=7 BUDGET_SECONDS=600)"
        self.assertIn("above\n  | seed 7\n  | seed 8\n  | seed 9\n0 passed", run_summary(suites).stdout)

    def test_a_missing_program_fails(self):
        suites = "gossamer_suite(a COMMAND ./absent)\nadd_test(b ./absent)"
        self.assertEqual(summary(suites), (1, "0 passed, 2 failed, 0 skipped"))

    def test_a_report_of_thread_sanitizer_fails_although_its_suite_passes(self):
        self.assertEqual(summary("gossamer_suite(a COMMAND true)", sanitizer="thread"), (0, "3 passed, 0 failed, 0 skipped"))
        suites = "gossamer_suite(a COMMAND ${python} race.py)"
        self.assertEqual(summary(suites, sanitizer="thread"), (1, "2 passed, 1 failed, 0 skipped"))

    def test_a_run_without_suites_fails(self):
        self.assertEqual(summary(""), (1, "0 passed, 1 failed, 0 skipped"))


class Script(unittest.TestCase):
    """tests/run.sh in a small project that needs no packages."""

    def project(self, suites):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(HERE, self.root / "tests/runner")
        shutil.copytree(HERE.parent / "tidy/checks", self.root / "tests/tidy/checks")
        packages = ("deploy/client", "tests/clients", "tests/node", "tests/redis", "tests/browser", "tests/tidy")
        copied = ("tests/run.sh", "CMakePresets.json", "deploy/watch-build.sh", "deploy/build-jobs.sh")
        files = {
            **{f"{folder}/{name}": "" for folder in packages for name in ("package-lock.json", "node_modules/.installed")},
            **{name: (HERE.parents[1] / name).read_text() for name in copied},
            ".gitignore": "build\n",
            "deploy/install-deps.sh": "#!/bin/sh\n",
            # The first run of `once NAME COMMAND...` runs the command and fails.
            "once": '#!/bin/sh\necho >> build/$1\n[ $(wc -l < build/$1) -gt 1 ] && exit\nshift\neval "$@"\nexit 1\n',
            "CMakeLists.txt": "cmake_minimum_required(VERSION 4.4)\nproject(sample NONE)\nenable_testing()\n"
                              f"include(tests/runner/suites.cmake)\ngossamer_suite(z COMMAND true TIER full)\n{suites}\n",
        }
        for name, text in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text)
            (self.root / name).chmod(0o755)

    def run_script(self, *arguments, status):
        env = os.environ | {"GOSSAMER_TIDY_BASE": "", "XDG_CACHE_HOME": str(self.root / "build/cache")}
        done = subprocess.run([self.root / "tests/run.sh", *arguments], env=env, capture_output=True, text=True)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def runs_of(self, name):
        return len((self.root / "build" / name).read_text())

    def commit(self, *names):
        for name in names:
            (self.root / name).touch()
        for command in ("init", "add .", "-c user.name=test -c user.email=test@example.com commit -m test"):
            subprocess.run(["git", *command.split()], cwd=self.root, capture_output=True, check=True)

    def project_for_ci(self, linter="true"):
        self.project(f"gossamer_suite(tidy_any COMMAND {linter} LABEL tidy TIER full)\n"
                     "gossamer_suite(usual COMMAND touch build/usual)\n"
                     "gossamer_suite(quick COMMAND test ! -e source.bad TIER extended)\n"
                     "gossamer_suite(slow COMMAND false TIER full)")
        (self.root / "tests/runner/selection.toml").write_text('[[rule]]\npaths = ["source*"]\nsuites = ["quick", "slow"]\n')
        (self.root / "tests/runner/costs.toml").write_text("[suites]\nquick = 1\nslow = 3000\n[targets]\n")
        self.commit("source")

    def test_sigterm_to_the_script_alone_ends_its_suite_or_build(self):
        for suites in ("gossamer_suite(a COMMAND sh hold)",
                       "gossamer_suite(a COMMAND true)\nadd_custom_target(slow sh hold WORKING_DIRECTORY ../..)\n"
                       "add_dependencies(suite_a slow)"):
            self.project(suites)
            # The pipe stays open for as long as a process of the command lives.
            (self.root / "hold").write_text("exec > pipe\nsetsid sleep 120 &\necho\nwait\n")
            os.mkfifo(self.root / "pipe")
            pipe = os.open(self.root / "pipe", os.O_RDONLY | os.O_NONBLOCK)
            self.addCleanup(os.close, pipe)
            with subprocess.Popen([self.root / "tests/run.sh", "a"]) as script:
                for expected in (b"\n", b""):
                    self.assertTrue(select.select([pipe], [], [], 60)[0], suites)
                    self.assertEqual(os.read(pipe, 1), expected)
                    if expected:
                        script.terminate()
            self.assertEqual(script.returncode, -signal.SIGTERM)

    def test_ci_runs_the_selected_suites_that_fit_and_names_the_others(self):
        self.project_for_ci()
        self.assertRegex(self.run_script("--ci", status=0), r"(?s)not selected .*\(1\): z\n.*deferred .*\(1\): slow\n.*3 passed")

    def test_ci_selects_by_the_changes_since_the_last_commit_that_passed(self):
        self.project_for_ci()
        self.run_script("--ci", status=0)
        self.commit("unrelated")
        self.assertIn("not selected by the changes (3): quick slow z", self.run_script("--ci", status=0))
        for name in ("source.bad", "also unrelated"):
            self.commit(name)
            self.assertIn("failed: quick", self.run_script("--ci", status=1))

    def test_ci_never_defers_the_linters_or_the_default_tier(self):
        self.project_for_ci()
        self.assertRegex(self.run_script("--ci", "0", status=0), r"(?s)deferred .*: quick slow\n.*2 passed")
        self.assertIn("3 passed", self.run_script("--ci", status=0))

    def test_ci_records_no_commit_that_it_has_not_checked(self):
        commit = "git -c user.name=test -c user.email=test@example.com commit --allow-empty -m meanwhile"
        for linter in (commit, "sh -c [[exit 77]]"):
            self.project_for_ci(linter)
            self.run_script("--ci", status=0)
            self.assertEqual(list(self.root.glob("build/cache/**/commits/*")), [], linter)

    def test_a_name_that_would_not_select_its_suite_is_refused(self):
        self.project("gossamer_suite(c++20 COMMAND false)")
        self.assertIn("only small letters", self.run_script("--ci", status=1))

    def test_ci_stops_at_a_failed_linter(self):
        self.project_for_ci(linter="false")
        self.assertIn("0 passed, 1 failed", self.run_script("--ci", status=1))
        self.assertFalse((self.root / "build/usual").exists())

    def test_full_names_a_flaky_suite_and_keeps_its_output(self):
        self.project("gossamer_suite(a COMMAND ./once a echo by chance)")
        self.assertRegex(self.run_script("--full", status=0), r"flaky: a: .*\n  \| by chance\n2 passed, 0 failed")
        self.assertEqual((self.root / "build/asan/flaky/a.txt").read_text(), "by chance\n")

    def test_a_failure_counts_if_its_repeat_is_skipped(self):
        self.project('gossamer_suite(a COMMAND sh -c "./once a true && exit 77")')
        self.assertIn("1 passed, 1 failed, 1 skipped", self.run_script("--full", status=1))

    def test_the_default_run_repeats_nothing_and_prints_its_times(self):
        self.project("gossamer_suite(a COMMAND ./once a true)")
        self.assertRegex(self.run_script(status=1), r"\d s  testing the default tier\nslowest suites:\n +\d+ s  a\n")
        self.assertEqual(self.runs_of("a"), 1)

    def test_full_never_repeats_a_fault_of_the_product(self):
        ways = {"a": "kill -SEGV $$", "b": "echo violation: lost", "c": f"echo {SANITIZER_ERROR}", "d": "true LABEL actor"}
        self.project("".join(f"gossamer_suite({name} COMMAND ./once {name} {way})\n" for name, way in ways.items())
                     + "gossamer_suite(e COMMAND false)")
        self.assertIn("1 passed, 5 failed", self.run_script("--full", status=1))
        self.assertEqual([self.runs_of(name) for name in ways], [1] * 4)

    def test_a_violation_fails_a_suite_that_exits_with_0(self):
        self.project("gossamer_suite(a COMMAND echo violation: lost)")
        self.assertIn("failed: a: ", self.run_script(status=1))

    def test_a_long_part_resumes_while_the_tree_is_unchanged(self):
        self.project("gossamer_long(a PART one COMMAND ./once a true)\ngossamer_long(b PART two COMMAND false)")
        self.commit()
        self.assertIn("the parts are: one two fuzz threads", self.run_script("--long", "typo", status=2))
        for status in (1, 0, 0):
            self.run_script("--long", "one", status=status)
        self.assertEqual(self.runs_of("a"), 2)
        (self.root / "new").touch()
        self.run_script("--long", "one", status=0)
        self.assertEqual(self.runs_of("a"), 3)


class NodeScripts(unittest.TestCase):
    """The scripts of tests/node, with a PATH that has neither micromamba nor the imaginary Node 99."""

    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.root / "bin").mkdir()
        for name in ("bash", "sh", "ctest", "dirname", "flock", "mkdir", "node", "nproc", "realpath", "rm"):
            (self.root / "bin" / name).symlink_to(Path(shutil.which(name)).resolve())
        (self.root / "bin/python3").symlink_to(sys.executable)

    def last_line(self, script, *arguments, status, **variables):
        env = {"PATH": str(self.root / "bin"), "XDG_CACHE_HOME": str(self.root), **variables}
        done = subprocess.run([HERE.parent / "node" / script, *arguments], env=env, capture_output=True, text=True)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return (done.stdout or done.stderr).splitlines()[-1]

    def test_the_matrix_passes_the_release_and_fails_with_a_suite(self):
        (self.root / "CTestTestfile.cmake").write_text(
            'add_test(a sh -c [[test "$SOCKET_IO_RELEASE" = 4.6]])\nset_tests_properties(a PROPERTIES LABELS extended)\n')
        self.assertEqual(self.last_line("matrix.sh", self.root, "4.6", status=0), "1 passed, 0 failed, 0 skipped")
        self.assertEqual(self.last_line("matrix.sh", self.root, "4.7", status=1), "0 passed, 1 failed, 0 skipped")

    def test_another_node_comes_from_a_variable_or_from_the_path(self):
        program = self.root.resolve() / "node"
        program.write_text("#!/bin/sh\necho v99.0.0\n")
        program.chmod(0o755)
        for variables in ({"NODE_99": str(program)}, {"PATH": f"{self.root}/bin:{self.root}"}):
            self.assertEqual(self.last_line("find-node.sh", "99", status=0, **variables), str(program))

    def test_a_missing_node_is_a_skip_with_the_remedy(self):
        self.assertRegex(self.last_line("find-node.sh", "99", status=77), r"^Node 99 is missing: .*NODE_99")

    def test_a_variable_that_names_another_node_fails(self):
        self.assertIn("not the program of Node 99", self.last_line("find-node.sh", "99", status=1, NODE_99="node"))


class Excerpt(unittest.TestCase):
    def excerpt(self, command="cat output.txt absent.txt", output=""):
        """Returns what the summary quotes of a suite that fails. The default command prints `output` first."""
        suites = f'gossamer_suite(a COMMAND {command})\ngossamer_skipped(b "no tool")'
        skipped, failed, *quoted, last = run_summary(suites, output=output).stdout.splitlines()
        self.assertEqual([skipped, failed, last],
                         ["skipped: b: no tool", "failed: a: see its output above", "0 passed, 1 failed, 1 skipped"])
        return [line.removeprefix("  | ") for line in quoted]

    def test_google_test_in_the_middle_of_a_long_output(self):
        self.assertEqual(self.excerpt(output=NOISE + GTEST_FAILURE + NOISE), GTEST_FAILURE.splitlines()[1:6])

    def test_node(self):
        text = "\n".join(self.excerpt("${node_test} fails.mjs"))
        self.assertRegex(text, r"not ok 2 - Breaks\n.*the reason")
        self.assertNotIn("Runs", text)

    def test_unittest(self):
        self.assertRegex("\n".join(self.excerpt("${python} fails.py")),
                         r"^ERROR: testRaises.*\nOSError: another reason\nFAIL: testFails.*\nAssertionError: one reason$")

    def test_sanitizer(self):
        output = f"{NOISE}{SANITIZER_ERROR}\n    #0 0x20 in main\n{SANITIZER_SUMMARY}\n{NOISE}"
        self.assertEqual(self.excerpt(output=output), [SANITIZER_ERROR, SANITIZER_SUMMARY])

    def test_compiler_and_cmake(self):
        causes = ["a.cpp:1:2: error: no such name", "CMake Error at use.cmake:3 (message):", "  one line", "  and another"]
        self.assertEqual(self.excerpt(output="\n".join([*causes, NOISE])), causes)

    def test_many_long_causes_are_cut_but_hide_no_sanitizer(self):
        lines = self.excerpt(output=f"not ok 1 - {'x' * 1000}\n" * 100 + SANITIZER_SUMMARY + "\n")
        self.assertEqual([len(line) for line in lines[:16]], [240] * 16)
        self.assertEqual(lines[16:], ["... and 85 more lines", SANITIZER_SUMMARY])

    def test_without_a_known_cause_the_last_lines_are_shown(self):
        lines = self.excerpt(output=NOISE)
        self.assertEqual(len(lines), 5)
        self.assertIn("absent.txt", lines[-1])


if __name__ == "__main__":
    unittest.main()
