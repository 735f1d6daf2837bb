"""summary.py REPORT...: prints `N passed, N failed, N skipped` for CTest's JUnit reports.

Passed and failed count suites. Skipped counts suites and single cases, and each is named. A missing or empty report,
and a suite that ran no case, count as failed. The exit code is 1 if anything failed.
"""

import re
import sys
from collections import Counter
from xml.etree import ElementTree

GTEST_SKIPS = re.compile(r"^\[  SKIPPED \] (\S+) \(\d+ ms\)", re.MULTILINE)
TAP_SKIPS = re.compile(r"^ *(?:not )?ok +(?:\d+ - )?(.* # (?:SKIP|TODO)(?! test name does not match).*)", re.MULTILINE)
COUNTED_SKIPS = re.compile(r"^(?:(?:OK|FAILED) \(.*skipped=|  YOU HAVE (?=\d+ DISABLED))(\d+)", re.MULTILINE)
NO_CASE = re.compile(r"^(\[  PASSED  \] 0 tests|# pass 0$|Ran 0 tests)", re.MULTILINE)


def skips_in(output):
    unnamed = sum(int(count) for count in COUNTED_SKIPS.findall(output))
    return GTEST_SKIPS.findall(output) + TAP_SKIPS.findall(output) + ["a case"] * unnamed


def outcomes_of(suite):
    """Yields (outcome, detail)."""
    output = suite.findtext("system-out") or ""
    # CTest also calls a suite skipped when it cannot start its program.
    if suite.find("skipped[@message='SKIP_RETURN_CODE=77']") is not None:
        yield "skipped", output.strip().rpartition("\n")[2]
        return
    skips = skips_in(output)
    yield from (("skipped", case) for case in skips)
    if suite.get("status") != "run":
        yield "failed", "see its output above"
    elif not NO_CASE.search(output):
        yield "passed", ""
    elif not skips:
        yield "failed", "it ran no case"


def outcomes_in(report):
    """Yields (suite, outcome, detail)."""
    try:
        suites = ElementTree.parse(report).findall("testcase")
    except (OSError, ElementTree.ParseError) as error:
        yield report, "failed", str(error)
        return
    if not suites:
        yield report, "failed", "no suite ran"
    for suite in suites:
        yield from ((suite.get("name"), *outcome) for outcome in outcomes_of(suite))


def main(reports):
    counts = Counter()
    for report in reports:
        for name, outcome, detail in outcomes_in(report):
            counts[outcome] += 1
            if outcome != "passed":
                print(f"{outcome}: {name}: {detail}")
    print(f"{counts['passed']} passed, {counts['failed']} failed, {counts['skipped']} skipped")
    return 1 if counts["failed"] else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
