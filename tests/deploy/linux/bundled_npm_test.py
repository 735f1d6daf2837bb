"""The npm packages on systems where the program needs its bundled glibc. It takes the variables of npm_test.py."""
import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))
from archive_test import Case
from bundled_archive_test import OtherLinux
from npm_test import InRoot, main


class WithOwnNode(OtherLinux, InRoot):
    def add_node(self):
        """The root has its own."""


class Musl(WithOwnNode, Case):
    release = 'musl'


class Debian11(WithOwnNode, Case):
    release = 'debian11'


if __name__ == '__main__':
    main(Musl, Debian11)
