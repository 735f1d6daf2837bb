#!/usr/bin/env python3
"""Runs one check of the house style on a tree: tidy.py CHECK [ROOT].

Prints one line per problem and exits with 1 if there is any. Needs no build folder.
"""

import sys
import time
from pathlib import Path

from checks import clang_tidy, format, headers, layers, lengths, parity, scripts, shape, shell, warnings
from checks.tree import CODE, tree

CHECKS = {
    "format": format.check,
    "clang_tidy": clang_tidy.check,
    "shell": shell.check,
    "eslint": scripts.eslint,
    "ruff": scripts.ruff,
    "types": scripts.types,
    "client": scripts.client,
    "package": scripts.package,
    "headers": headers.check,
    "layers": layers.check,
    "lengths": lengths.check,
    "parity": parity.check,
    "shape": shape.check,
    "warnings": warnings.check,
}


def main(arguments):
    if not arguments or arguments[0] not in CHECKS:
        print(f"usage: tidy.py {'|'.join(CHECKS)} [ROOT]", file=sys.stderr)
        return 2
    name = arguments[0]
    root = Path(arguments[1]) if len(arguments) > 1 else Path(__file__).resolve().parents[2]
    started = time.monotonic()
    files = tree(root)
    if not files.named(".cpp", below=CODE):
        print(f"tidy: {root} has no sources in {', '.join(CODE)}", file=sys.stderr)
        return 2
    problems = CHECKS[name](files)
    for problem in problems:
        print(problem)
    print(f"{name}: {len(problems)} problems, {time.monotonic() - started:.1f} s")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
