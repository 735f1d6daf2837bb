#!/usr/bin/env python3
"""Tests README.md, the tutorial and docs/api.

readme.py claims                             the named files, scripts and options exist, and the figures match
                                             docs/performance.md; also checks the links and anchors of all pages
readme.py api                                docs/api shows the examples that run, and every public name has one
readme.py embed                              writes the examples into the pages of docs/api
readme.py generated PROGRAM                  the pages of routes and commands match openapi.json and the program's help
readme.py programs FOLDER [cmake option...]  the programs build, run, and print the output that is shown
readme.py selftest                           `claims` and `api` notice broken pages
"""

import pathlib
import sys

import api
import claims
import generated
import programs

ROOT = pathlib.Path(__file__).resolve().parents[2]

# Changes that break the README, the index or the C++ tutorial, each with a part of the expected problem.
BROKEN = [
    (("](docs/threads.md)", "](docs/thread.md)"), "docs/thread.md"),
    (("`tests/run.sh`", "`tests/runs.sh`"), "tests/runs.sh"),
    (("./deploy/quickstart.sh ", "./deploy/quick.sh "), "no such script"),
    (("./deploy/quickstart.sh ", "./deploy/quickstart.sh --fast "), "--fast"),
    (("`--long`", "`--thread`"), "--thread"),
    (("./tests/run.sh ", "./tests/tsan/suppressions.txt "), "not executable"),
    (("<!-- output: client.mjs -->\n", "<!-- output: client.mjs -->\n\n"), "no block"),
    (("<!-- output: client.mjs -->\n", ""), "no output"),
    (("talks to desk.cpp", "talks to dusk.cpp"), "dusk.cpp"),
    (("`gossamer --print-config`", "`gossamer --show-config`"), "--show-config"),
    (("guarantees.md#recovery", "guarantees.md#recoveries"), "#recoveries"),
    (("operations.md#configuration", "#configuration"), "#configuration"),
    (("[cluster](cluster.md)", "cluster"), "lacks docs/cluster.md"),
    (("<!-- file: bot.cpp -->\n", ""), "a C++ block"),
    (("<!-- numbers -->", ""), "no figures"),
    (("| a delivery of ", "| an arrival of "), "0 rows"),
    (("adds to all processes | ", "adds to all processes | 1"), "differs"),
    (("<!-- example: socket::to -->\n", ""), "a C++ block"),
]

# The same for docs/api: a file, a change, and a part of the expected problem.
BROKEN_API = [
    ("actors/include/gossamer/socket.hpp", "  error_code join(", "  void novelty() const;\n  error_code join(", "socket::novelty"),
    ("gateway/include/gossamer/options.hpp", "  bool serve_client", "  int novelty = 0;\n  bool serve_client", "options::novelty"),
    ("docs/api/examples/socket.cpp", "// example: socket::local", "// local", "socket::local"),
    ("docs/api/examples/socket.cpp", "s.local()", "s.broadcast()", "socket::local does not use it"),
    ("docs/api/examples/socket.cpp", "// example: socket::local", "// example: socket::global", "no public name"),
    ("docs/api/socket.md", "  s.local()", "  s.locale()", "not as in"),
    ("README.md", "sender.in(", "sender.within(", "not as in"),
    ("docs/api/socket.md", "### `local()`", "### `near()`", "says nothing about socket::local"),
    ("docs/api/socket.md", "<!-- example: socket::local -->", "", "no page shows socket::local"),
    ("docs/api/README.md", "(socket.md)", "(server.md)", "does not link"),
    ("tests/unit/server/any_thread_calls.cpp", '{"server::counts"', '{"server::count"', "server::counts is not called"),
]


def selftest_of_numbers():
    head, row = "<!-- numbers -->\n\n| | a | b | |\n|---|---|---|---|\n", "| echo | 2 us | 8 us | 4 times less |\n"
    changed = [row.replace(old, new) for old, new in (("2", "3"), ("8", "9"), ("4", "14"), ("us", "ms"), ("echo", "echo, new"))]
    return [f"selftest: wrong verdict on the figures {measured!r}" for measured in (row, "", row + row, row + changed[0], *changed)
            if bool(claims.check_numbers({"README.md": head + row, claims.PERFORMANCE: measured})) == (measured == row)]


def selftest(pages, files):
    problems = selftest_of_numbers()
    before = set(claims.check(pages, ROOT, files))
    for (old, new), word in BROKEN:
        broken = {name: pages[name].replace(old, new, 1) for name in ("README.md", claims.INDEX, "docs/tutorial.md")}
        if pages | broken == pages:
            problems.append(f"selftest: the pages do not contain {old!r} any more")
        elif not any(word in found for found in set(claims.check(pages | broken, ROOT, files)) - before):
            problems.append(f"selftest: nobody complained about {new!r}")
    for name, old, new, word in BROKEN_API:
        texts = []
        found = api.check(ROOT, lambda file, text: (texts.append(file), text.replace(old, new, 1))[1] if file == name else text)
        if not texts or old not in (ROOT / name).read_text():
            problems.append(f"selftest: {name} does not contain {old!r} any more")
        elif not any(word in one for one in found):
            problems.append(f"selftest: nobody complained about {new!r} in {name}")
    return problems


def main(arguments):
    files = claims.tracked(ROOT)
    pages = claims.load(ROOT, files)
    what = arguments[0] if arguments else ""
    problems = []
    if what == "claims":
        problems = claims.check(pages, ROOT, files)
    elif what == "api":
        problems = api.check(ROOT)
    elif what == "embed":
        api.embed(ROOT)
    elif what == "generated" and len(arguments) == 2:
        problems = generated.check(ROOT, arguments[1])
    elif what == "selftest":
        problems = selftest(pages, files)
    elif what == "programs" and len(arguments) > 1:
        try:
            programs.check(claims.tour(pages), ROOT, pathlib.Path(arguments[1]), arguments[2:])
        except AssertionError as failed:
            problems = [str(failed)]
    else:
        sys.exit(__doc__)
    for problem in problems:
        print(problem)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
