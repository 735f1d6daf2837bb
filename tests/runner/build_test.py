"""The progress of a build, and the objects that the quickstart and the default tests share, with the real CMake."""

import json
import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from commands import sh

ROOT = Path(__file__).resolve().parents[2]
PROJECT = """cmake_minimum_required(VERSION 4.4)
project(sample CXX)
file(GLOB sources CONFIGURE_DEPENDS *.cpp)
set(CMAKE_UNITY_BUILD ON)
foreach(name large small unwanted)
  add_library(${name} STATIC ${name}.cpp)
endforeach()
add_custom_target(pause COMMAND timeout 300 sh -c "until test -e resume; do sleep 0.05; done" VERBATIM)
add_dependencies(pause large)
add_dependencies(small pause)
"""


class Build(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(suffix=" with a space")))

    def test_progress_is_the_share_of_the_sources_that_the_targets_need(self):
        (self.folder / "CMakeLists.txt").write_text(PROJECT)
        for name, size_bytes in (("large", 240_000), ("small", 0), ("unwanted", 500_000)):
            (self.folder / f"{name}.cpp").write_text("\n" * size_bytes)
        for generator in ("Ninja", "Unix Makefiles"):
            build = self.folder / generator
            sh("cmake", "-S", self.folder, "-B", build, "-G", generator)
            with subprocess.Popen([ROOT / "deploy/watch-build.sh", build / "log.txt", build, "small"], stdout=subprocess.PIPE,
                                  text=True, env=os.environ | {"GOSSAMER_PROGRESS_SECONDS": "0.05"}) as watcher:
                first_progress = next((line for line in watcher.stdout if " 0 %" not in line), "")
                (build / "resume").touch()
                watcher.communicate()
            self.assertRegex(first_progress, r"compiled 90 % after \d+:\d\d", generator)
            self.assertEqual(watcher.returncode, 0)

    def commands_of(self, preset, *options):
        build = self.folder / preset
        sh("cmake", "-S", ROOT, "--preset", preset, "-B", build, *options)
        return {entry["command"].replace(str(build), "") for entry in json.loads((build / "compile_commands.json").read_text())}

    def test_the_default_tests_compile_the_product_exactly_as_the_quickstart_does(self):
        line = re.search(r"cmake --preset (\w+) .*", (ROOT / "deploy/quickstart.sh").read_text())
        quickstart = self.commands_of(line[1], *re.findall(r"-D\S+", line[0]))
        self.assertGreater(len(quickstart), 10)
        self.assertEqual(quickstart - self.commands_of("dev"), set())


if __name__ == "__main__":
    unittest.main()
