#!/usr/bin/env python3
"""What it costs a program to include the public headers, and to handle events with structs of its own, in CPU time of the compiler.

usage: compile_time.py [COMPILER]

Compares <gossamer/server.hpp> with the standard headers and Boost.JSON, which a program needs anyway, and <gossamer/actors.hpp>
with <gossamer/server.hpp>. The runs take turns, and the best of each counts. Then compiles 10 and 100 described structs, each with a handler that
takes, emits and answers.
"""

import resource
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
ROUNDS = 7
NEEDED = ("string", "vector", "functional", "memory", "chrono", "optional", "boost/json/value.hpp")
UNITS = {
    "needed anyway": NEEDED,
    "gossamer/server.hpp": ("gossamer/server.hpp",),
    "gossamer/actors.hpp": ("gossamer/server.hpp", "gossamer/actors.hpp"),
}


def program(structs):
    """A program with so many structs and handlers."""
    text = "#include <gossamer/server.hpp>\n#include <boost/describe.hpp>\n"
    for i in range(structs):
        text += f"struct order{i} {{ std::string symbol; int quantity = 0; double price = 0; std::optional<std::string> note; std::vector<int> lots; }};\n"
        text += f"BOOST_DESCRIBE_STRUCT(order{i}, (), (symbol, quantity, price, note, lots))\n"
    text += "void install(gossamer::server& io) {\n"
    for i in range(structs):
        text += f'io.on("order{i}", [](gossamer::socket s, order{i} what) {{ s.emit("done", what); return what.quantity; }});\n'
    return text + "}\n"


def seconds(command, text):
    """CPU time of one compilation."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    subprocess.run([*command, "-c", "-o", "/dev/null", "-x", "c++", "-"], input=text, text=True, check=True)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def main():
    folders = sorted({*ROOT.glob("*/include"), *ROOT.glob("*/*/include")})
    command = [sys.argv[1] if len(sys.argv) > 1 else "g++", "-std=c++23", *(f"-I{folder}" for folder in folders)]
    units = {name: "".join(f"#include <{header}>\n" for header in headers) for name, headers in UNITS.items()}
    best = {name: seconds(command, text) for name, text in units.items()}
    for _ in range(ROUNDS):
        for name, text in units.items():
            best[name] = min(best[name], seconds(command, text))
    needed, server, actors = best.values()
    print(f"the standard headers and boost/json/value.hpp  {needed:.2f} s")
    print(f"<gossamer/server.hpp>                          {server:.2f} s, {server / needed:.2f} times as long")
    print(f"<gossamer/actors.hpp> after it                 {actors - server:.2f} s more")
    for structs in (10, 100):
        each = (min(seconds(command, program(structs)) for _ in range(2)) - server) / structs
        print(f"a described struct with a handler, {structs:3} of them   {each:.3f} s each")


if __name__ == "__main__":
    main()
