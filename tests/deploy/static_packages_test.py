"""deploy/terraform/package_check.py on small packages that dpkg-deb and tar make."""
import hashlib
import pathlib
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / 'deploy/terraform'), str(ROOT / 'tests/runner')]
from commands import sh  # noqa: E402
from package_check import Unfit, check_package  # noqa: E402

DEBIAN_12 = ('procps, libboost-json1.81.0 (>= 1.81.0), libc6 (>= 2.34), libcurl4 (>= 7.63.0), libfmt9 (>= 9.1.0+ds1), '
             'libpq5 (>= 12~~), libssl3 (>= 3.0.0), libstdc++6 (>= 12), zlib1g (>= 1:1.2.0)')
ARCHIVE_FILES = ('bin/gossamer', 'libexec/gossamer', 'share/gossamer/relocatable')


def elf(machine=62, symbols=b'GLIBC_2.4\0GLIBC_2.36\0GLIBCXX_3.4.30\0'):
    return b'\x7fELF'.ljust(18, b'\0') + machine.to_bytes(2, 'little') + symbols


class Packages(unittest.TestCase):
    def folder_with(self, files):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix='with blanks '))) / 'top'
        for name, content in files.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_bytes(content)
        return folder

    def deb(self, depends=DEBIAN_12, architecture='amd64', files=None, compression='gzip'):
        control = f'Package: test\nVersion: 1\nArchitecture: {architecture}\nMaintainer: t\nDescription: t\nDepends: {depends}\n'
        folder = self.folder_with({'DEBIAN/control': control.encode(), **(files or {'usr/bin/gossamer': elf()})})
        sh('dpkg-deb', '--nocheck', f'-Z{compression}', '--build', folder, folder.with_suffix('.deb'))
        return folder.with_suffix('.deb')

    def archive(self, names=ARCHIVE_FILES, machine=62, members=('top',)):
        folder = self.folder_with(dict.fromkeys(names, elf(machine, b'GLIBC_2.41\0')))
        sh('tar', '-C', folder.parent, '-czf', folder.with_suffix('.tar.gz'), *members)
        return folder.with_suffix('.tar.gz')

    def reason(self, file, architecture='amd64', program='/usr/bin/gossamer'):
        try:
            check_package(file, architecture, program)
        except Unfit as reason:
            return str(reason)
        return ''

    def test_a_package_for_debian_12_fits_with_any_compression(self):
        self.assertEqual([self.reason(self.deb(compression=name)) for name in ('gzip', 'xz', 'none')], [''] * 3)
        self.assertEqual(self.reason(self.deb('libssl3t64 | libssl3, libgame7 (>= 99), libc6 (<< 3)')), '')

    def test_a_package_of_another_distribution_names_what_is_missing(self):
        for dependency in ('libc6 (>= 2.38)', 'libstdc++6 (>= 13.1)', 'libssl3t64 (>= 3.0.0)', 'libssl1.1', 'libfmt8', 'libfmt10',
                           'libboost-json1.83.0', 'libhiredis1.1.0', 'libc6:any (>> 2.37)'):
            self.assertIn(f'Debian 12, which lacks {dependency}. Build it', self.reason(self.deb(f'procps,\n {dependency}')))

    def test_a_program_of_the_user_is_checked_by_its_symbols(self):
        old, new = (self.deb(architecture='all', files={'usr/bin/game': program})
                    for program in (elf(), elf(symbols=b'GLIBC_2.38\0GLIBCXX_3.4.32\0')))
        self.assertEqual([self.reason(old, program=program) for program in ('/usr/bin/game', '/usr/bin/env')], ['', ''])
        self.assertIn('lacks GLIBC_2.38, GLIBCXX_3.4.32.', self.reason(new, program='/usr/bin/game'))
        self.assertIn('it is for amd64', self.reason(old, 'arm64', '/usr/bin/game'))
        self.assertIn('it lacks /usr/bin/gossamer', self.reason(old))

    def test_a_program_may_use_the_libstdcxx_in_its_package(self):
        program, runtime = elf(symbols=b'GLIBCXX_3.4.35\0CXXABI_1.3.15\0'), 'usr/lib/gossamer/libstdc++.so.6'
        for files, lacking in (({}, 'CXXABI_1.3.15, GLIBCXX_3.4.35.'), ({runtime: b'CXXABI_1.3.15\0'}, 'GLIBCXX_3.4.35.')):
            self.assertIn(f'lacks {lacking}', self.reason(self.deb(files={'usr/bin/gossamer': program, **files})))
        self.assertEqual(self.reason(self.deb(files={'usr/bin/gossamer': program, runtime: program})), '')

    def test_the_architecture_must_be_that_of_the_instances(self):
        for file in (self.archive(machine=183), self.deb(architecture='arm64', files={'usr/bin/gossamer': elf(183)})):
            self.assertIn('it is for arm64, but its name selects amd64', self.reason(file))
            self.assertEqual(self.reason(file, 'arm64'), '')

    def test_an_archive_from_any_distribution_fits_but_no_foreign_one(self):
        self.assertEqual(self.reason(self.archive()), '')
        self.assertIn('lacks bin/gossamer', self.reason(self.archive(['README.md'])))
        self.assertIn('in one folder', self.reason(self.archive(members=('-C', 'top', 'bin', 'libexec', 'share'))))

    def test_a_damaged_file_is_refused(self):
        for file in (self.archive(), self.deb(), self.deb(compression='xz')):
            content = file.read_bytes()
            for damaged in (content[:-4], content[:len(content) // 2], content[:-7] + bytes([content[-7] ^ 1]) + content[-6:]):
                file.write_bytes(damaged)
                self.assertIn('damaged', self.reason(file))
            for foreign in (b'', b'<html>Not Found</html>'):
                file.write_bytes(foreign)
                self.assertIn('neither', self.reason(file))

    def test_a_checksum_beside_the_file_must_match(self):
        file = self.archive()
        sum_file = file.with_name(f'{file.name}.sha256')
        sum_file.write_text(f'{hashlib.sha256(file.read_bytes()).hexdigest().upper()}  renamed.tar.gz\r\n')
        self.assertEqual(self.reason(file), '')
        sum_file.write_text(f'{"0" * 64}  {file.name}\n')
        self.assertIn('does not match', self.reason(file))


if __name__ == '__main__':
    unittest.main()
