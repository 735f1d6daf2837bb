#!/usr/bin/env python3
"""Compiles wrong programs and checks the compiler's first message for each of them.

usage: check.py COMPILER INCLUDE_FOLDER... (the folders that hold gossamer/)
"""
import pathlib
import re
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
SAYS = "gossamer: "
FIRST_HEADERS = ("server", "actors", "http", "parser", "testing", "tokens", "redis_emitter")


def errors_of(command, source, standard):
    """The compiler's lines, in English."""
    run = subprocess.run(
        [*command, f"-std={standard}", "-fsyntax-only", "-x", "c++", source],
        capture_output=True, text=True, check=False,
        env={"LC_ALL": "C", "PATH": "/usr/local/bin:/usr/bin:/bin"})
    return run.returncode, run.stderr.splitlines()


def cases(lines):
    """(name, first line, expected text) of each function in wrong.cpp, in order."""
    expected = None
    for number, line in enumerate(lines, 1):
        if line.startswith("// expect: "):
            expected = line.removeprefix("// expect: ")
        elif expected and (found := re.match(r"void (\w+)\(", line)):
            yield found[1], number, expected
            expected = None


def first_errors(output, file, starts):
    """The first error of each case: one in its own lines, or one that they caused."""
    first = {}
    inside = None
    for line in output:
        place = re.match(rf".*{re.escape(file)}:(\d+):", line)
        if place:
            inside = max((s for s in starts if s <= int(place[1])), default=None)
        found = re.search(r": (?:fatal )?error: (.*)", line)
        if found:
            first.setdefault(inside, found[1])
    return first


def main():
    compiler, *folders = sys.argv[1:]
    command = [compiler, *(f"-I{folder}" for folder in folders)]
    source = HERE / "wrong.cpp"
    all_cases = list(cases(source.read_text().splitlines()))
    _, output = errors_of(command, str(source), "c++23")
    first = first_errors(output, source.name, [start for _, start, _ in all_cases])
    wrong = 0
    for name, start, expected in all_cases:
        said = first.get(start, "nothing")
        if f"{SAYS}{expected}" not in said:
            print(f"{name}: expected '{expected}', the compiler said first: {said}")
            wrong += 1
    _, output = errors_of(command, str(HERE / "without_http.cpp"), "c++23")
    said = next((line for line in output if "error: " in line), "nothing")
    if f"{SAYS}include <gossamer/http.hpp>" not in said:
        print(f"without_http.cpp: the compiler said first: {said}")
        wrong += 1
    for header in FIRST_HEADERS:
        _, output = errors_of([*command, "-fmax-errors=1", "-include", f"gossamer/{header}.hpp"], "/dev/null", "c++20")
        said = next((line for line in output if "error: " in line), "nothing")
        if f"{SAYS}C++23" not in said:
            print(f"{header}.hpp in C++20: the compiler said first: {said}")
            wrong += 1
    print(f"{len(all_cases) + 1 + len(FIRST_HEADERS)} wrong programs, {wrong} with a message that is not ours")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
