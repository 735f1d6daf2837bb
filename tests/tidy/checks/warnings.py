"""The public headers as a careful program compiles them: with the warnings of WARNINGS, by g++ and by clang.

One translation unit has them all, and tests/consumer after them, so that templates are instantiated.
"""

from .tools import CLANG_VERSION, compile_flags, failures, find, gcc_library_flag, input_hash, run_cached

USERS = ("tests/consumer/main.cpp", "tests/consumer/test.cpp")
WARNINGS = ("-Wall", "-Wextra", "-Wpedantic", "-Wconversion", "-Wshadow", "-Werror")


def check(tree):
    headers = [name for name in tree.named(".hpp") if "/include/gossamer/" in name]
    if not headers:
        return ["no public headers found"]
    missing = [f"{name}: is missing, so its templates are not checked" for name in USERS if not tree.has(name)]
    users = [name for name in USERS if name in tree.files]
    unit = "".join(f'#include <{name}>\n' for name in headers)
    for number, name in enumerate(users):
        unit += f'#define main main_{number}\n#include <{name}>\n#undef main\n'
    seen = [tree.text(file) for name in headers + users for file in tree.closure(name)]
    jobs = []
    for compiler, *own_flags in ([find("g++")], [find(f"clang++-{CLANG_VERSION}"), gcc_library_flag()]):
        flags = [*own_flags, *compile_flags(tree.root), *WARNINGS, "-fsyntax-only"]
        jobs.append((input_hash(tree, headers[0], compiler, unit, *flags, *seen), [compiler, *flags, "-x", "c++", "-"], unit))
    return missing + failures(run_cached(jobs, "warnings"))
