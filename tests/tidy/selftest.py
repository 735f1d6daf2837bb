#!/usr/bin/env python3
"""Each check finds what it is there for: small trees, good and bad, in a temporary folder."""

import contextlib
import io
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

HEADER = '// A word.\n#pragma once\n\nnamespace gossamer {\nint word();\n}  // namespace gossamer\n'
SOURCE = '#include "runtime/base/word.hpp"\n\nnamespace gossamer {\n\nint word() {\n  return 1;\n}\n\n}  // namespace gossamer\n'
ROOT = Path(__file__).parents[2]

GOOD = {
    "CMakeLists.txt": "",
    "CMakePresets.json": "{}",
    "README.md": "A tree.\n",
    "LICENSE": "MIT\n",
    "docs/page.md": "A page.\n",
    "deploy/go.sh": "#!/usr/bin/env bash\necho go\n",
    "examples/minimal/README.md": "Minimal.\n",
    "tests/CMakeLists.txt": "",
    "tests/consumer/main.cpp": "",
    "tests/consumer/test.cpp": "",
    "runtime/base/include/gossamer/text.hpp": "#pragma once\n",
    "runtime/base/README.md": "Words.\n",
    "runtime/base/word.hpp": HEADER,
    "runtime/base/word.cpp": SOURCE,
    "actors/README.md": "Sockets.\n",
    "actors/socket.hpp": "// A socket.\n#pragma once\n\n#include \"runtime/base/word.hpp\"\n",
    "gateway/README.md": "All of it.\n",
    "gateway/server/README.md": "The server.\n",
    "gateway/server/main.cpp": "#include \"actors/socket.hpp\"\n",
}


class tidy(unittest.TestCase):
    def problems(self, check, changes=None, without=()):
        """What a check says about the good tree with some files changed."""
        with tempfile.TemporaryDirectory() as folder:
            for name, text in {**GOOD, **(changes or {})}.items():
                if name in without:
                    continue
                path = Path(folder, name)
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_text(text)
                if text.startswith("#!"):
                    path.chmod(0o755)
            for settings in (".clang-format", ".clang-tidy"):
                Path(folder, settings).write_text((ROOT / settings).read_text())
            with contextlib.redirect_stdout(io.StringIO()):
                return check(tree(folder))

    def expect(self, check, words, changes, without=()):
        self.assertEqual(self.problems(check), [])
        found = self.problems(check, changes, without)
        self.assertTrue(any(words in problem for problem in found), f"{words!r} not in {found}")

    # Each test below: the good tree has no problem, the change brings the named one.

    def test_format(self):
        self.expect_only_in_new_files(format.check, ":1: not as clang-format", ["runtime/base/a.cpp"], "int  f( ){return 1 ;}\n")

    def test_clang_tidy(self):
        self.expect(clang_tidy.check, "readability-identifier-naming",
                    {"runtime/base/word.cpp": "namespace gossamer {\nint WordCount = 1;\n}\n"})

    def test_clang_tidy_checks_each_source_of_a_folder_and_allows_equal_private_names(self):
        private = "namespace {\nint one() { return 1; }\n}\n"
        self.assertEqual(self.problems(clang_tidy.check, {"actors/a.cpp": private, "actors/b.cpp": private}), [])
        self.expect(clang_tidy.check, "identifier-naming", {"actors/a.cpp": "int Word();\n", "actors/b.cpp": private})

    def test_clang_tidy_checks_sources_that_include_caf_or_beast(self):
        for header in ("caf/config.hpp", "boost/beast/version.hpp"):
            self.expect(clang_tidy.check, "identifier-naming", {"actors/a.cpp": f"#include <{header}>\nint Word();\n"})

    def test_clang_tidy_checks_again_when_a_header_changes(self):
        self.expect(clang_tidy.check, "readability-identifier-naming",
                    {"runtime/base/word.hpp": HEADER.replace("word()", "Word()"),
                     "runtime/base/word.cpp": SOURCE.replace("word()", "Word()")})

    def expect_only_in_new_files(self, check, words, names, text, others=None):
        """The fault is reported in each of these files, and not in exempt or frozen copies of them."""
        old = [str(Path(name).with_stem("exempted")) for name in names]
        frozen = [f"tests/compat/{commit}/{name}" for commit in ("0668357", "994e7de", "be50522") for name in names]
        files = {"tests/tidy/exempt.txt": "\n".join(old), **dict.fromkeys(old + frozen, text), **(others or {})}
        self.assertEqual(self.problems(check, files), [])
        found = self.problems(check, {**files, **dict.fromkeys(names, text)})
        for name in names:
            self.assertTrue(any(name in problem and words in problem for problem in found), f"{name} not in {found}")

    def test_clang_tidy_in_tests_and_examples(self):
        self.expect_only_in_new_files(
            clang_tidy.check, "identifier-naming", ["tests/actors/a.hpp", "tests/b.cpp", "examples/c.cpp", "docs/d.cpp"], "int Word();\n",
            {"tests/good.cpp": '#include "tests/actors/exempted.hpp"\nconst char* folder = FOLDER;\n',
             "tests/CMakeLists.txt": 'target_compile_definitions(good PRIVATE FOLDER="${PROJECT_SOURCE_DIR}")\n'})

    def test_clang_tidy_checks_a_changed_header_without_a_source(self):
        with mock.patch.object(clang_tidy, "changed", return_value={"actors/socket.hpp"}):
            self.expect(clang_tidy.check, "identifier-naming", {"actors/socket.hpp": "int Word();\n"})
            self.assertEqual(self.problems(clang_tidy.check, {"runtime/base/word.cpp": "int Word();\n"}), [])

    def test_clang_tidy_gives_its_flags_to_a_header_that_nothing_includes(self):
        text = '#pragma once\n#include "runtime/base/word.hpp"\nconsteval int one() { return 1; }\n'
        self.assertEqual(self.problems(clang_tidy.check, {"actors/alone.hpp": text}), [])

    def test_compilers_have_the_library_of_cpp23(self):
        text = "#pragma once\n#include <generator>\nstd::generator<int> numbers();\n"
        for check in (clang_tidy.check, headers.check, warnings.check):
            self.assertEqual(self.problems(check, {"actors/include/gossamer/numbers.hpp": text}), [])

    def test_clang_tidy_allows_copied_arguments_in_programs_only(self):
        text = "struct text { text(const text&); int size() const; };\nint size(text t) { return t.size(); }\n"
        self.expect(clang_tidy.check, "unnecessary-value-param", {"gateway/server/main.cpp": text})
        self.assertEqual(self.problems(clang_tidy.check, {"examples/main.cpp": text}), [])

    def test_eslint(self):
        self.expect_only_in_new_files(scripts.eslint, "no-undef", ["tests/a.mjs", "examples/web/b.js", "deploy/c.cjs"], "nothing();\n",
                                      {"tests/good.mjs": "process.exit();\n", "examples/web/good.js": "document.close();\n"})

    def test_ruff(self):
        self.expect_only_in_new_files(scripts.ruff, "F821", ["tests/a.py", "deploy/b"], "#!/usr/bin/env python3\nnothing()\n",
                                      {"tests/good.py": "print()\n"})

    def test_javascript_types(self):
        text = "export const size = Math.abs('one');\n"
        good = "import { exit } from 'node:process';\nimport { size } from './exempted.mjs';\nexit(size);\n"
        self.expect_only_in_new_files(scripts.types, "TS2345", ["deploy/a.mjs"], text, {"tests/a.mjs": text, "deploy/good.mjs": good})

    def test_only_the_client_module_is_held_to_old_javascript(self):
        module = "gateway/client_module/gossamer.mjs"
        for text, words in (("export const last = [1].at(-1);\n", "TS2550"), ("export const size = 1_000;\n", "Parsing error")):
            self.assertEqual(self.problems(scripts.package, {"gateway/npm_package/a.mjs": text}), [])
            self.assertIn(words, "".join(self.problems(scripts.client, {module: text})))

    def test_only_the_scripts_of_instances_are_held_to_old_python(self):
        text = "type Size = int\n"
        self.assertEqual(self.problems(scripts.ruff, {"deploy/terraform/a.py": text}), [])
        self.expect(scripts.ruff, "Python 3.11", {"deploy/terraform/instance/a.py": text})

    def test_python_types(self):
        text = "size = 1\ndef same(x):\n    return x\n"
        self.expect_only_in_new_files(scripts.types, "no-untyped-def", ["deploy/a.py", "examples/a.py"], text,
                                      {"tests/a.py": text, "deploy/good.py": "from exempted import size\nprint(size)\n"})

    def test_frozen_copies_are_not_in_the_tree(self):
        files = {f"tests/compat/{folder}a.c": "" for folder in ("0668357/", "994e7de/", "be50522/", "")}
        self.assertEqual(self.problems(lambda found: found.named(".c"), files), ["tests/compat/a.c"])

    def test_linter_that_fails_without_output(self):
        for module, check in ((shell, shell.check), (scripts, scripts.eslint), (scripts, scripts.types)):
            with mock.patch.object(module, "find", return_value="false"):
                self.assertIn("failed with status 1", self.problems(check, {"deploy/a.mjs": ""})[0])

    def test_missing_tools(self):
        with mock.patch("shutil.which", return_value=None), mock.patch.object(scripts, "PYTHON_TOOLS", ROOT / "nothing"):
            for check in (format.check, clang_tidy.check, shell.check, headers.check, warnings.check, scripts.eslint,
                          scripts.ruff, scripts.types):
                self.assertRaises(SystemExit, self.problems, check)

    def test_empty_tree(self):
        with tempfile.TemporaryDirectory() as folder, contextlib.redirect_stderr(io.StringIO()):
            self.assertEqual(main(["layers", folder]), 2)

    def test_warnings_without_their_input(self):
        self.expect(warnings.check, "no public headers", {}, without=("runtime/base/include/gossamer/text.hpp",))
        self.expect(warnings.check, "is missing", {}, without=("tests/consumer/main.cpp",))

    def test_layer_upwards_through_a_relative_path(self):
        self.expect(layers.check, "may not include", {"runtime/base/word.cpp": '#include "../../actors/socket.hpp"\n'})

    def test_shellcheck(self):
        self.expect(shell.check, "SC2086", {"deploy/go.sh": "#!/usr/bin/env bash\necho $1\n"})

    def test_shellcheck_reads_scripts_without_ending(self):
        self.expect(shell.check, "SC2086", {".ci/run": "#!/bin/bash\necho $1\n"})

    def test_header_that_needs_another_one(self):
        self.expect(headers.check, "std::string",
                    {"runtime/base/text.hpp": "// T.\n#pragma once\nnamespace gossamer { std::string text(); }\n"})

    def test_header_without_guard(self):
        self.expect(headers.check, "redefinition", {"runtime/base/word.hpp": "struct word {};\n"})

    def test_public_header_with_a_warning(self):
        self.expect(warnings.check, "onversion",
                    {"actors/include/gossamer/ack.hpp": "#pragma once\ninline int low(long x) { return x; }\n"})

    def test_layers_of_the_npm_package(self):
        def package(changes):
            files = {"index.cjs": "require('./lib/engine/a.cjs');", "lib/engine/a.cjs": "require('../base/a.cjs');",
                     "lib/base/a.cjs": "require('./b.cjs');", "lib/base/b.cjs": "/** @type {import('./a.cjs')} */"}
            return {f"gateway/npm_package/{name}": text for name, text in (files | changes).items()}

        self.assertEqual(self.problems(layers.check, package({})), [])
        for target, words in (("../engine/a.cjs", "b.cjs:2: base may not require"), ("../../index.cjs", "base may not require"),
                              ("./a.cjs", "in a circle"), ("./c.cjs", "no such file")):
            self.expect(layers.check, words, package({"lib/base/b.cjs": f"\nconst load = () => require('{target}');"}))
        self.expect(layers.check, "may not name a type", package({"lib/base/b.cjs": "/** @type {import('../engine/a.cjs')} */"}))
        for name in ("lib/other/a.cjs", "lib/a.cjs"):
            self.expect(layers.check, "is not in the order", package({name: ""}))

    def test_layer_upwards(self):
        self.expect(layers.check, "runtime/base may not include actors/socket.hpp",
                    {"runtime/base/word.cpp": '#include "actors/socket.hpp"\n'})

    def test_layer_upwards_through_the_public_path(self):
        self.expect(layers.check, "actors may not include gossamer/server.hpp",
                    {"gateway/include/gossamer/server.hpp": "#pragma once\n",
                     "actors/socket.hpp": "#include <gossamer/server.hpp>\n"})

    def test_thread_in_a_pure_folder(self):
        self.expect(layers.check, "(thread)", {"runtime/directory/README.md": "D.\n",
                                               "runtime/directory/table.cpp": "#include <mutex>\n"})

    def test_clock_in_a_pure_folder(self):
        self.expect(layers.check, "asks no clock",
                    {"runtime/cluster/image.cpp": "auto t = std::chrono::steady_clock::now();\n"})

    def test_asio_in_a_pure_folder(self):
        self.expect(layers.check, "(asio)",
                    {"gateway/engineio/session.hpp": "#include <boost/asio/ip/tcp.hpp>\n"})

    def test_beast_streams_in_a_pure_folder(self):
        self.expect(layers.check, "(beast)",
                    {"gateway/websocket/frame.hpp": "#include <boost/beast/websocket.hpp>\n"})

    def test_caf_outside_its_files(self):
        self.expect(layers.check, "only files with _caf",
                    {"actors/rooms/room.cpp": "#include <caf/group.hpp>\n"})

    def test_caf_in_a_public_header(self):
        self.expect(layers.check, "shows caf",
                    {"actors/socket_caf.hpp": "#include <caf/actor.hpp>\n",
                     "actors/include/gossamer/socket.hpp": '#include "actors/socket_caf.hpp"\n'})

    def test_beast_in_a_public_header(self):
        self.expect(layers.check, "shows beast",
                    {"gateway/include/gossamer/http.hpp": "#include <boost/beast/http.hpp>\n"})

    def test_public_header_includes_an_inner_one(self):
        self.expect(layers.check, "which is not installed",
                    {"runtime/base/word.hpp": "#pragma once\n",
                     "gateway/include/gossamer/server.hpp": '#include "runtime/base/word.hpp"\n'})

    def test_too_many_files_see_beast(self):
        files = {f"gateway/http/file_{n}.cpp": '#include "gateway/http/all.hpp"\n' for n in range(41)}
        self.expect(layers.check, "41 .cpp files see CAF or Beast",
                    {"gateway/http/all.hpp": "#include <boost/beast/http.hpp>\n", **files})

    def test_unknown_folder(self):
        self.expect(layers.check, "not in the table", {"runtime/misc/helper.cpp": "\n"})

    def test_include_of_nothing(self):
        self.expect(layers.check, "no such file", {"gateway/server/main.cpp": '#include "actors/nothing.hpp"\n'})

    def test_long_function(self):
        body = "  word();\n" * 60
        self.expect(lengths.check, "run has 62 lines", {"gateway/server/main.cpp": f"void run() {{\n{body}}}\n"})

    def test_long_member_function_after_confusing_text(self):
        body = "    if (x) { word('{', \"{\"); /* { */ }  // {\n" * 60
        text = f"namespace a {{\nstruct b final : c<d> {{\n  b(int x) : x_{{x}} {{}}\n  int e() const {{\n{body}  }}\n}};\n}}\n"
        self.expect(lengths.check, "e has 62 lines", {"gateway/server/main.cpp": text})

    def test_long_class_and_table_are_no_functions(self):
        members = "  int word() { return 1; }\n" * 100
        text = f"class a {{\n{members}}};\nconstexpr int b[] = {{\n{'  1,' * 3}\n" + "  1,\n" * 100 + "};\n"
        self.assertEqual(self.problems(lengths.check, {"gateway/server/main.cpp": text}), [])

    def test_stranger_on_the_top_level(self):
        self.expect(shape.check, "notes.txt", {"notes.txt": "\n"})

    def test_missing_on_the_top_level(self):
        self.expect(shape.check, "LICENSE: is missing", {}, without=("LICENSE",))

    def test_folder_without_readme(self):
        self.expect(shape.check, "actors: has no README.md", {}, without=("actors/README.md",))

    def test_lock_file_that_names_a_host(self):
        self.expect(shape.check, "resolved", {"tests/clients/package-lock.json": '{"resolved": "x"}'})

    def test_registry_host(self):
        self.expect(shape.check, "a package registry", {"docs/page.md": "From registry." + "npmjs.org\n"})

    def test_parity_row_without_its_test(self):
        row = "| `path` | `path` | same | | `Words.AreSaid` |\n"
        test = {"tests/unit/words/word_test.cpp": "TEST(Words, AreSaid) {}\n"}
        self.assertEqual(self.problems(parity.check, {"docs/reference/parity.md": row, **test}), [])
        for words, page in (("no test Words.AreSaid", row.replace("said", "sad")), ("no rows", ""),
                            ("needs a note", row.replace("same", "differs")),
                            ("'like' is none of", row.replace("same", "like"))):
            found = self.problems(parity.check, {"docs/reference/parity.md": page, **({} if "no test" in words else test)})
            self.assertTrue(any(words in problem for problem in found), f"{words!r} not in {found}")


class changed_files(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = Path(folder.name)
        (self.root / "actors").mkdir()
        self.git("init")

    def git(self, *arguments, hour=0):
        env = {**os.environ, "GIT_CONFIG_GLOBAL": os.devnull, "GIT_COMMITTER_DATE": f"{1700000000 + hour * 3600} +0000"}
        return subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@example.invalid", *arguments],
                              cwd=self.root, env=env, capture_output=True, text=True, check=True).stdout.strip()

    def commit_at(self, hours):
        """Commit N adds actors/N.cpp."""
        for number, hour in enumerate(hours):
            (self.root / f"actors/{number}.cpp").touch()
            self.git("add", ".")
            self.git("commit", "-m", "add", hour=hour)

    def changed(self, **env):
        with mock.patch.dict(os.environ, env), contextlib.redirect_stdout(io.StringIO()):
            return sorted(int(Path(name).stem) for name in changes.changed(tree(self.root)))

    def test_every_commit_of_the_last_hours(self):
        self.commit_at([0, 5] + [10] * 25 + [15])
        self.assertEqual(self.changed(), list(range(2, 28)))

    def test_at_least_twenty_commits(self):
        self.commit_at(range(0, 2300, 100))
        self.assertEqual(self.changed(), list(range(3, 23)))

    def test_never_before_the_earliest_commit(self):
        self.commit_at([0, 0, 0])
        with mock.patch.object(changes, "EARLIEST", self.git("rev-parse", "HEAD~1")):
            self.assertEqual(self.changed(), [2])
            self.assertEqual(self.changed(GOSSAMER_TIDY_BASE="HEAD~2"), [2])
            self.assertEqual(self.changed(GOSSAMER_TIDY="all"), [0, 1, 2])

    def test_changes_count_from_the_last_commit_that_passed_as_it_is(self):
        self.enterContext(mock.patch.object(changes, "PASSED", self.root / ".git/passed"))
        self.commit_at([0, 0, 0])
        changes.note_pass(tree(self.root), self.git("rev-parse", "HEAD"))
        self.edit(1)
        self.commit("edit")
        with mock.patch.dict(os.environ, GOSSAMER_TIDY_BASE="HEAD"):
            changes.note_pass(tree(self.root), self.git("rev-parse", "HEAD"))
        self.edit(2)
        changes.note_pass(tree(self.root), self.git("rev-parse", "HEAD"))
        self.assertEqual(self.changed(), [1, 2])

    def test_uncommitted_work(self):
        self.commit_at([0, 0])
        for number in (0, 2):
            (self.root / f"actors/{number}.cpp").write_text("\n")
        self.assertEqual(self.changed(GOSSAMER_TIDY_BASE="HEAD"), [0, 2])

    def start_with_files(self, count):
        """Commits files whose lines differ, so that git can follow them. The tag `start` names that commit."""
        for number in range(count):
            (self.root / f"actors/{number}.cpp").write_text("".join(f"int {chr(97 + number) * 20}{i};\n" for i in range(20)))
        self.commit("add")
        self.git("tag", "start")

    def commit(self, message):
        self.git("add", ".")
        self.git("commit", "-m", message)

    def edit(self, *numbers):
        for number in numbers:
            with (self.root / f"actors/{number}.cpp").open("a") as file:
                file.write("int more;\n")

    def move(self, new_numbers):
        for old, new in new_numbers.items():
            self.git("mv", f"actors/{old}.cpp", f"actors/{new}.cpp")
        self.commit("move\n\nMechanical: move")

    def changed_since_start(self):
        return self.changed(GOSSAMER_TIDY_BASE="start")

    def test_mechanical_commits_select_nothing(self):
        self.start_with_files(3)
        self.move({0: 10})
        self.edit(10, 1)
        self.commit("rename\n\nThe reason.\n\nMechanical: rename")
        self.assertEqual(self.changed_since_start(), [])
        self.assertEqual(self.changed(GOSSAMER_TIDY="all"), [1, 2, 10])

    def test_only_the_known_trailers_make_a_commit_mechanical(self):
        self.start_with_files(4)
        for number, message in enumerate(("Mechanical: move", "a\n\nMechanical: fix", "a\n\nMechanical: move\n\nAnd a fix.")):
            self.edit(number)
            self.commit(message)
        self.assertEqual(self.changed_since_start(), [0, 1, 2])

    def test_edited_files_keep_their_selection_under_their_present_names(self):
        self.start_with_files(4)
        self.edit(0)
        self.commit("edit")
        self.move({0: 10, 1: 11, 2: 12, 3: 13})
        self.edit(11)
        self.commit("edit")
        self.edit(10, 11, 12, 13)
        self.move({10: 20, 11: 21, 12: 22})
        self.assertEqual(self.changed_since_start(), [20, 21])
        self.edit(22, 30)
        self.assertEqual(self.changed_since_start(), [20, 21, 22, 30])

    def test_edited_file_that_a_mechanical_commit_joins_to_another(self):
        self.start_with_files(2)
        self.edit(0)
        self.commit("edit")
        (self.root / "actors/0.cpp").unlink()
        self.edit(1)
        self.move({})
        self.assertEqual(self.changed_since_start(), [])

    def test_merge_of_a_branch_that_edits_with_a_branch_that_moves(self):
        self.start_with_files(3)
        self.edit(0)
        self.commit("edit")
        edited = self.git("rev-parse", "HEAD")
        self.git("checkout", "start")
        self.move({0: 10, 1: 11, 2: 12})
        moved = self.git("rev-parse", "HEAD")
        for first, second in ((edited, moved), (moved, edited)):
            self.git("checkout", first)
            self.git("merge", "--no-commit", second)
            self.edit(11)
            self.commit("merge, with an edit of its own")
            self.assertEqual(self.changed_since_start(), [10, 11])

    def test_edit_that_was_taken_back(self):
        self.start_with_files(1)
        self.edit(0)
        self.commit("edit")
        self.git("revert", "--no-edit", "HEAD")
        self.assertEqual(self.changed_since_start(), [])

    def test_history_without_the_base(self):
        self.commit_at([0, 0])
        self.assertEqual(self.changed(), [0, 1])

    def test_wrong_settings(self):
        self.commit_at([0])
        self.assertRaises(SystemExit, self.changed, GOSSAMER_TIDY_BASE="nothing")
        self.assertRaises(SystemExit, self.changed, GOSSAMER_TIDY="al")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as store:
        os.environ["XDG_CACHE_HOME"] = store  # nothing remembered from other runs
        for variable in ("GOSSAMER_TIDY", "GOSSAMER_TIDY_BASE", "GIT_DIR", "GIT_INDEX_FILE", "GIT_WORK_TREE"):
            os.environ.pop(variable, None)
        from checks import changes, clang_tidy, format, headers, layers, lengths, parity, scripts, shape, shell, warnings
        from checks.tree import tree
        from tidy import main
        unittest.main()
