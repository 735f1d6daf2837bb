"""summary.py [--slowest | --repeatable] REPORT...: prints `N passed, N failed, N skipped` for CTest's JUnit reports.

Passed and failed count suites. Skipped counts suites and single cases, and each is named. A missing or empty report,
and a suite that ran no case, count as failed. The exit code is 1 if anything failed.

A CI service may show only the end of a long log. So the failed suites come last, each with the lines that name the cause.

A suite that fails in one report and passes in a later one counts as passed, and is named as flaky. Its first output goes to
flaky/NAME.txt beside its report.

--slowest prints only the slowest suites. --repeatable prints only the names of the failed suites that may run again.
"""

import re
import sys
from collections import Counter
from pathlib import Path
from xml.etree import ElementTree

GTEST_SKIPS = re.compile(r"^\[  SKIPPED \] (\S+) \(\d+ ms\)", re.MULTILINE)
TAP_SKIPS = re.compile(r"^ *(?:not )?ok +(?:\d+ - )?(.* # (?:SKIP|TODO)(?! test name does not match).*)", re.MULTILINE)
UNITTEST_SKIPS = re.compile(r"^(.*) \.\.\. skipped ['\"](.*)['\"]$", re.MULTILINE)  # only with verbosity=2
COUNTED_SKIPS = re.compile(r"^(?:(?:OK|FAILED) \(.*skipped=|  YOU HAVE (?=\d+ DISABLED))(\d+)", re.MULTILINE)
NO_CASE = re.compile(r"^(\[  PASSED  \] 0 tests|# pass 0$|Ran 0 tests)", re.MULTILINE)
EMPTY_PLAN = re.compile(r"^1\.\.0$", re.MULTILINE)

# Each pattern matches a line that names a cause. The number says how many of the following lines explain that cause.
CAUSES = [(re.compile(pattern), following) for pattern, following in (
    (r"^(\S+:\d+|unknown file): Failure$", 4),  # GoogleTest
    (r"^\[  FAILED  \] .* \(\d+ ms\)$", 0),
    (r"^ *not ok\b(?!.* # (SKIP|TODO))", 0),  # TAP
    (r"^ +error: [|>]-?$", 2),
    (r"^ +error: (?!'\d+ subtests? failed')", 0),
    (r"^(FAIL|ERROR):? ", 0),  # unittest, and the scripts in tests/cluster
    (r"^[\w.]*(Error|Exception|Expired): ", 0),
    (r"(ERROR|WARNING|SUMMARY): \w+Sanitizer|ERROR: libFuzzer|: runtime error: ", 0),
    (r"^\S+:\d+:\d+: (fatal )?error: ", 0),  # compilers and clang-tidy
    (r"^CMake Error", 2),
)]
SANITIZER_SUMMARY = re.compile(r"SUMMARY: \w+Sanitizer")
# A crash, a sanitizer's report or a checker's violation is a fault of the product, however rarely it shows.
FINAL = re.compile(r"\b(crash|violation): |\w+Sanitizer|: runtime error: |terminate called|Segmentation fault|core dumped"
                   r"|\d+ (Aborted|Bus error|Illegal instruction)|exits with -(4|6|7|8|11)\b")
# These lines fail a suite whatever its exit code is.
FAULT_LINE = re.compile(r"^(# )?((crash|violation): |==\d+==ERROR: \w+Sanitizer)", re.MULTILINE)
SLOWEST_COUNT = 10
EXCERPT_LINES_MAX = 16
LAST_LINES = 5
LINE_LENGTH_MAX = 240


def causes_in(lines):
    """Returns the lines that name or explain a cause, in their order."""
    chosen = set()
    for number, line in enumerate(lines):
        for pattern, following in CAUSES:
            if pattern.search(line):
                chosen.update(range(number, min(number + 1 + following, len(lines))))
    return [lines[number] for number in sorted(chosen) if not lines[number].startswith("[ RUN ")]


def excerpt_of(output):
    """Returns a few lines that say why a suite failed. If no line names a cause, they are the last lines of the output."""
    lines = [line.rstrip()[:LINE_LENGTH_MAX] for line in output.splitlines() if line.strip()]
    causes = causes_in(lines) or lines[-LAST_LINES:]
    shown, rest = causes[:EXCERPT_LINES_MAX], causes[EXCERPT_LINES_MAX:]
    if rest:
        # A server that has crashed fails many cases, and its report may come after all of them.
        shown += [f"... and {len(rest)} more lines", *[line for line in rest if SANITIZER_SUMMARY.search(line)][:1]]
    return shown


def skips_in(output):
    named = [f"{name}: {reason}" for name, reason in UNITTEST_SKIPS.findall(output)]
    unnamed = sum(int(count) for count in COUNTED_SKIPS.findall(output)) - len(named)
    return GTEST_SKIPS.findall(output) + TAP_SKIPS.findall(output) + named + ["a case"] * unnamed


def ran_no_case(output):
    """Node 26 prints an empty plan for a file whose cases the filter leaves out, and counts that file as passed."""
    empty_files = len(EMPTY_PLAN.findall(output))
    return bool(NO_CASE.search(output)) or f"\n# pass {empty_files}\n" in output


def outcomes_of(suite):
    """Yields (outcome, detail)."""
    output = suite.findtext("system-out") or ""
    # CTest also calls a suite skipped when it cannot start its program.
    if suite.find("skipped[@message='SKIP_RETURN_CODE=77']") is not None:
        yield "skipped", output.strip().rpartition("\n")[2]
        return
    skips = skips_in(output)
    yield from (("skipped", case) for case in skips)
    if suite.get("status") != "run" or FAULT_LINE.search(output):
        yield "failed", "\n  | ".join(["see its output above", *excerpt_of(output)])
    elif not ran_no_case(output):
        yield "passed", ""
    elif not skips:
        yield "failed", "it ran no case"


def is_repeatable(suite):
    return suite.get("status") == "fail" and not FINAL.search(suite.findtext("system-out") or "")


def read(reports):
    """Returns (report, suite) for each run of a suite, and an outcome for each report that has none."""
    runs, faults = [], []
    for report in reports:
        try:
            suites = ElementTree.parse(report).findall("testcase")
        except (OSError, ElementTree.ParseError) as error:
            faults.append((report, "failed", str(error)))
            continue
        if not suites:
            faults.append((report, "failed", "no suite ran"))
        runs += [(report, suite) for suite in suites]
    return runs, faults


def keep_output(report, suite):
    """Saves the output of a flaky suite, and returns its description."""
    output = suite.findtext("system-out") or ""
    file = Path(report).parent / "flaky" / f"{suite.get('name')}.txt"
    file.parent.mkdir(exist_ok=True)
    file.write_text(output)
    return "\n  | ".join([f"it passed alone, and its first output is in {file}", *excerpt_of(output)])


def outcomes_in(runs):
    """Yields (suite, outcome, detail)."""
    latest = {suite.get("name"): suite for _, suite in runs}
    for report, suite in runs:
        name = suite.get("name")
        has_run_again = suite is not latest[name] and latest[name].get("status") in ("run", "fail")
        if not has_run_again or not is_repeatable(suite):
            yield from ((name, *outcome) for outcome in outcomes_of(suite))
        elif latest[name].get("status") == "run":
            yield name, "flaky", keep_output(report, suite)


def main(arguments):
    runs, faults = read(one for one in arguments if not one.startswith("--"))
    if "--repeatable" in arguments:
        sys.stdout.writelines(f"{suite.get('name')}\n" for _, suite in runs if is_repeatable(suite))
        return 0
    if "--slowest" in arguments:
        times = sorted(((float(suite.get("time")), suite.get("name")) for _, suite in runs), reverse=True)
        sys.stdout.writelines(f"{seconds:6.0f} s  {name}\n" for seconds, name in times[:SLOWEST_COUNT])
        return 0
    outcomes = [*outcomes_in(runs), *faults]
    counts = Counter(outcome for _, outcome, _ in outcomes)
    for listed in ("skipped", "flaky", "failed"):
        for name, outcome, detail in outcomes:
            if outcome == listed:
                print(f"{outcome}: {name}: {detail}")
    print(f"{counts['passed']} passed, {counts['failed']} failed, {counts['skipped']} skipped")
    return 1 if counts["failed"] else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
