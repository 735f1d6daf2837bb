#!/usr/bin/env python3
"""Checks that every C++ block of docs/ is compiled and run: it is an exact part of a file here, or tests/readme checks it
(examples of docs/api, programs of the tutorial). Also that the comparison in docs/migrating-from-node.md quotes its two servers."""

import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[3]
BLOCK = re.compile(r"^(?:<!-- (?:file: (\S+), part: (\w+)|(example).*) -->\n)?```cpp\n(.*?)^```$", re.MULTILINE | re.DOTALL)
PROGRAM = re.compile(r"^<!-- file: \w+\.cpp -->\n```cpp\n.*?^```$", re.MULTILINE | re.DOTALL)
MIGRATING = "docs/migrating-from-node.md"
COMPARED = ("examples/private_messaging/server.mjs", "examples/private_messaging/main.cpp")


def part_of(text, name):
    found = re.search(rf"^ *// begin: {name}\n(.*?)^ *// end$", text, re.MULTILINE | re.DOTALL)
    if not found:
        return None
    lines = found[1].splitlines(keepends=True)
    indent = min(len(line) - len(line.lstrip()) for line in lines if line.strip())
    return "".join(line[indent:] or "\n" for line in lines)


def problems(page, read):
    for file, name, example, text in BLOCK.findall(page):
        first = text.splitlines()[0]
        if example or all(line.startswith("#include <gossamer/") for line in text.splitlines()):
            continue
        if not file:
            yield f"the block '{first}' names no file"
        elif part_of(read(file), name) != text:
            yield f"the block '{first}' is not part {name} of {file}"


def comparison_problems(page, read):
    rows = re.findall(r"^\| `(.*)` \| `(.*)` \|$", page.partition("\n## Porting handlers\n")[2], re.MULTILINE)
    if len(rows) < 10:
        yield f"only {len(rows)} lines are compared"
    for column, name in enumerate(COMPARED):
        whole = " ".join(read(name).split())
        for row in rows:
            if " ".join(row[column].split()) not in whole:
                yield f"`{row[column]}` is not in {name}"


def main():
    read = lambda name: (ROOT / name).read_text()
    found = []
    for path in sorted((ROOT / "docs").rglob("*.md")):
        name = str(path.relative_to(ROOT))
        text = PROGRAM.sub("", read(name)) if name == "docs/tutorial.md" else read(name)
        found += [f"{name}: {one}" for one in problems(text, read)]
    found += [f"{MIGRATING}: {one}" for one in comparison_problems(read(MIGRATING), read)]
    # The checks must detect changes.
    page = read("docs/embedding.md")
    if not list(problems(page.replace("++visitors", "--visitors", 1), read)):
        found.append("a changed block is not noticed")
    if not list(problems(page.replace("<!-- file:", "<!--", 1), read)):
        found.append("a block without a file is not noticed")
    if not list(comparison_problems(read(MIGRATING).replace("s.join(", "s.enter("), read)):
        found.append("a changed line of the comparison is not noticed")
    print("\n".join(found))
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
