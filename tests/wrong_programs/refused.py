"""Compiles refused*.cpp, and compares the compiler's complaints with the comments in them.

refused.py COMPILER [flag...]
"""

import pathlib
import re
import subprocess
import sys

SOURCES = sorted(pathlib.Path(__file__).parent.glob("refused*.cpp"))
MARK = re.compile(r"// refused: (.*)$")


def check(source, compiler, *flags):
    lines = source.read_text().splitlines()
    wanted = {number: mark[1] for number, line in enumerate(lines, 1) if (mark := MARK.search(line))}
    command = [compiler, "-std=c++23", "-fsyntax-only", "-ftemplate-backtrace-limit=0", "-fno-diagnostics-color", *flags, str(source)]
    said = subprocess.run(command, capture_output=True, text=True, timeout=300, check=False).stderr
    found = {}
    number = 0  # of the last line of the file that was mentioned; for clang it comes after the complaint
    for line in said.splitlines():
        place = re.search(r"refused\w*\.cpp:(\d+):", line)
        if place:
            number = int(place[1])
        if "error:" in line:
            found.setdefault(number, []).append(line)
    problems = [f"line {number}: nobody said {sentence!r}, but {found.get(number)}" for number, sentence in wanted.items()
                if not any(sentence in one for one in found.get(number, []))]
    problems += [f"line {number}: {all_of_it[0]}" for number, all_of_it in found.items() if number not in wanted]
    print(f"{source.name}:", "\n".join(problems) or f"{len(wanted)} lines are refused")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(max(check(source, *sys.argv[1:]) for source in SOURCES))
