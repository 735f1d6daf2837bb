"""The scripts and CMake files that prepare a build, on made-up systems. Nothing is installed, downloaded or compiled.

A system is a temporary folder. Its PATH has some basic tools, and fakes that record their calls.
"""
import json
import os
import pathlib
import re
import shutil
import sys
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / 'tests/program'), str(ROOT / 'tests/runner')]
from commands import attempt, sh  # noqa: E402
from program import Case  # noqa: E402

BASIC_TOOLS = ('bash cat chmod cmp cp cut dirname env flock grep gzip id ln ls mkdir mktemp nice nproc readlink realpath rm '
               'sed sha256sum sort tail tar tee touch true uname')
GB = 10**9


class System(Case):
    def setUp(self):
        super().setUp()
        self.write('calls', '')
        (self.folder / 'bin').mkdir()
        for name in BASIC_TOOLS.split():
            (self.folder / 'bin' / name).symlink_to(shutil.which(name))

    def write(self, name, text):
        file = self.folder / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.unlink(missing_ok=True)  # It may be a link to a real tool.
        file.write_text(str(text))
        return file

    def fake(self, name, body=''):
        self.write(f'bin/{name}', f'#!/usr/bin/env bash\necho "{name} $*" >> ~/calls\n{body}\n').chmod(0o755)

    def toolchain(self, gcc='16.2.0', cmake='4.4.0', node='26.1.0', python='3.15.1'):
        for name, answer in (('c++', gcc), ('cmake', f'cmake version {cmake}'), ('node', f'v{node}'), ('npm', ''),
                             ('python3', f'Python {python}')):
            self.fake(name, f'echo {answer}')

    def calls(self, name):
        return re.findall(rf'(?m)^{name} (.*)', (self.folder / 'calls').read_text())

    def script(self, name, *arguments, code=0, **variables):
        own = {'PATH': self.folder / 'bin', 'HOME': self.folder, 'GOSSAMER_SYSTEM_ROOT': self.folder}
        ended = attempt(ROOT / 'deploy' / name, *arguments, env=own | variables)
        self.assertEqual(ended.returncode, code, ended.stdout + ended.stderr)
        return ended.stderr + ended.stdout


class BuildJobs(System):
    def jobs(self, available_bytes=100 * GB, **variables):
        self.fake('nproc', 'echo 16')
        self.write('proc/meminfo', f'MemTotal:  999999999 kB\nMemAvailable:  {available_bytes // 1024} kB\n')
        return int(self.script('build-jobs.sh', **variables))

    def test_each_job_gets_a_core_and_three_gigabytes(self):
        self.assertEqual([self.jobs(size * GB) for size in (0, 1, 7, 100)], [1, 1, 2, 16])

    def test_the_limit_of_a_parent_cgroup_counts_without_its_page_cache(self):
        self.write('proc/self/cgroup', '0::/a/b\n')
        self.write('sys/fs/cgroup/a/b/memory.max', 'max')
        self.write('sys/fs/cgroup/a/memory.max', 10 * GB)
        self.write('sys/fs/cgroup/a/memory.stat', f'anon {GB}\nanon_thp 5\nfile {8 * GB}\n')
        self.assertEqual(self.jobs(), 3)

    def test_a_container_with_cgroups_of_version_1_has_its_limit_at_the_top(self):
        self.write('proc/self/cgroup', '5:cpu:/\n4:memory:/docker/1\n')
        for limit, expected in ((7 * GB, 2), (9223372036854771712, 16)):
            self.write('sys/fs/cgroup/memory/memory.limit_in_bytes', limit)
            self.assertEqual(self.jobs(), expected)

    def test_the_variable_of_cmake_wins(self):
        self.assertEqual(self.jobs(GB, CMAKE_BUILD_PARALLEL_LEVEL='40'), 40)
        self.assertIn('positive number', self.script('build-jobs.sh', code=2, CMAKE_BUILD_PARALLEL_LEVEL='many'))


class Toolchain(System):
    def check(self, code=1, **variables):
        return self.script('toolchain.sh', '--check', 'gcc', 'cmake', 'node', 'python', code=code, **variables)

    def micromamba(self, body=''):
        self.fake('micromamba', body)
        self.fake('id', 'echo 1000')

    def test_the_required_versions_and_later_ones_pass(self):
        for versions in ((), ('17.0.1', '4.10.0', '100.0.0', '3.15.0rc1'), ('16.0.0', '5.0.0', '26.0.0', '4.0.0')):
            self.toolchain(*versions)
            self.assertEqual(self.check(code=0), '')

    def test_each_older_tool_is_named_with_a_remedy(self):
        for tool, version, need in (('gcc', '9.5.0', 'GCC 16'), ('cmake', '4.3.9', 'CMake 4.4'), ('node', '25.9.0', 'Node.js 26'),
                                    ('python', '3.9.2', 'Python 3.15')):
            self.toolchain(**{tool: version})
            said = self.check()
            self.assertEqual(re.findall(r'needs (.*) or later, .* (\S+)\n', said), [(need, version)])
            self.assertIn('toolchain.sh --install', said)

    def test_all_missing_tools_are_named_at_once(self):
        self.assertRegex(self.check(), '(?s)GCC 16.*CMake 4.4.*Node.js 26.*Python 3.15.*micromamba')
        self.toolchain()
        (self.folder / 'bin/npm').unlink()
        self.assertIn('needs npm', self.check())

    def test_checks_the_compiler_that_cmake_would_take(self):
        self.toolchain(gcc='12.2.0')
        self.fake('g++-16', 'echo 16.1.0')
        self.check(code=0, CXX='g++-16 -m64')

    def test_installs_once_and_gives_gcc_the_headers_of_the_system(self):
        self.micromamba()
        for _ in range(2):
            tools = pathlib.Path(self.script('toolchain.sh', '--install').splitlines()[-1])
        self.assertEqual(tools, self.folder / '.local/share/gossamer/toolchain/bin')
        self.assertEqual(len(self.calls('micromamba')), 2)
        self.assertIn('--sysroot=/ ', (tools / 'c++').read_text())

    def test_repeats_an_installation_that_failed(self):
        self.assertIn('needs micromamba', self.script('toolchain.sh', '--install', self.folder / 'tools', code=1))
        self.micromamba('[[ $* != *nodejs* ]]')
        self.assertIn('could not install', self.script('toolchain.sh', '--install', code=1))
        self.micromamba()
        self.script('toolchain.sh', '--install')
        self.assertEqual(len(self.calls('micromamba')), 4)

    def test_leaves_a_folder_with_other_files_alone(self):
        self.micromamba()
        own = self.write('mine/bin/program', '')
        self.assertIn('has other files', self.script('toolchain.sh', '--install', self.folder / 'mine', code=1))
        self.assertTrue(own.exists())


class InstallDeps(System):
    def setUp(self):
        super().setUp()
        self.toolchain()

    def debian(self, version=13, user=0, without=(), further=()):
        """Makes a system with all required packages and no optional one."""
        self.write('etc/os-release', f'ID=debian\nVERSION_ID="{version}"\n')
        (self.folder / 'usr/sbin').mkdir(parents=True, exist_ok=True)
        libraries = re.sub(r'(libboost\S*)-dev', rf'\g<1>{1.81 if version == 12 else 1.83}-dev', self.install('--libraries'))
        packages = {'binutils', 'libc6-dev', 'pkg-config', *libraries.split(), *further} - {'libjemalloc-dev', *without}
        self.fake('dpkg-query', f'printf "ii %s\\n" {" ".join(packages)}')
        self.fake('dpkg-deb', 'mkdir -p "$3/usr/include/msgpack/v3"; touch "$3"/usr/include/msgpack{.hpp,/v3/parse.hpp}')
        self.fake('id', f'echo {user}')
        self.fake('apt-get')
        self.fake('make')

    def install(self, *arguments, code=0):
        return self.script('install-deps.sh', *arguments, code=code)

    def installations(self):
        return [call.split('--no-remove ')[1] for call in self.calls('apt-get') if ' install ' in call]

    def test_an_unknown_linux_gets_a_list_and_goes_on(self):
        self.assertIn('CMake will say', self.install())
        for release in ('ID=fedora\nVERSION_ID=42', 'ID=ubuntu\nVERSION_ID="22.04"', 'ID=arch'):
            self.write('etc/os-release', release)
            self.assertRegex(self.install('--tests'), '(?s)Boost 1.81.*deploy/build-caf.sh.*GoogleTest')

    def test_the_site_needs_only_python(self):
        self.debian(12, without=['libfmt-dev'])
        self.toolchain(gcc='12.2.0', cmake='3.25.1', node='18.0.0')
        self.install('--site')
        self.assertEqual(self.installations(), ['ca-certificates'])

    def test_an_old_tool_stops_it_before_apt_runs(self):
        self.debian(without=['libfmt-dev'])
        for tool, arguments in (('gcc', []), ('cmake', ['--package']), ('node', []), ('python', ['--tests']),
                                ('python', ['--site'])):
            self.toolchain(**{tool: '3.0.0'})
            self.assertIn('is version 3.0.0', self.install(*arguments, code=1))
        self.assertEqual(self.calls('apt-get'), [])
        self.install()  # The quickstart needs no Python.

    def test_macos_is_pointed_to_the_container(self):
        self.fake('uname', 'echo Darwin')
        self.assertIn('docker build', self.install(code=1))

    def test_a_user_without_root_goes_on_without_optional_packages(self):
        self.debian(user=1000)
        self.assertRegex(self.install(), 'going on without .*ccache mold .*libjemalloc-dev ninja-build')
        self.assertIn('optional', self.install('--check'))
        self.fake('sudo', 'exit 1')
        self.assertIn('going on without', self.install())
        self.assertEqual(self.calls('apt-get'), [])

    def test_a_user_without_root_learns_which_packages_are_required(self):
        self.debian(user=1000, without=['libfmt-dev'])
        self.assertIn('needs root or sudo to install: libfmt-dev\n', self.install(code=1))
        self.assertIn('missing: libfmt-dev\n', self.install('--check', code=1))
        self.assertRegex(self.install('--package', code=1), 'libjemalloc-dev .*patchelf ninja-build')

    def test_only_a_required_package_can_fail_the_installation(self):
        self.debian(without=['libfmt-dev'])
        self.fake('apt-get', '[[ $* != *mold* ]]')
        self.assertIn('going on without mold', self.install())
        self.assertLessEqual({'libfmt-dev', 'ccache'}, set(self.installations()))
        self.fake('apt-get', '[[ $* != *libfmt* ]]')
        self.assertIn('apt-get install failed', self.install(code=1))
        self.assertEqual(list((self.folder / 'usr/sbin').iterdir()), [])

    def test_boost_is_unpacked_once_beside_the_default_one_of_debian_12(self):
        self.debian(12, without=['libboost1.81-dev', 'libboost-json1.81-dev'], further=['libboost-dev', 'libboost1.74-dev'])
        self.assertIn('libboost-json1.81-dev is unpacked', self.install())
        self.assertIn('libboost-json1.81.0', self.installations()[0])
        self.assertNotIn('1.81-dev', self.installations()[0])
        self.assertNotIn('unpacked', self.install())

    def test_the_headers_of_msgpack_need_no_root(self):
        self.debian(12, user=1000)
        self.install('--check', code=1)
        self.assertIn(f'unpacked in {self.folder}/.local/share/gossamer/usr', self.install())
        self.install('--check')

    def test_the_libraries_of_the_store_are_required_and_its_servers_are_not(self):
        self.debian(without=['libpq-dev', 'libsqlite3-dev'])
        self.assertIn('missing: libpq-dev libsqlite3-dev\n', self.install('--check', code=1))

    def debian_without_databases(self, user, further=()):
        """Makes a system with all other packages that the tests need."""
        self.debian(user=1000)
        required = self.install('--tests', code=1).split('to install: ')[1].split()
        self.debian(user=user, further=[*required, *further])

    def test_the_databases_of_the_tests_need_no_root(self):
        self.debian_without_databases(1000, further=['postgresql-client-17', 'sqlite3'])
        self.assertIn('missing: postgresql-17 postgresql-client-17 pgbouncer', self.install('--tests', '--check', code=1))
        self.assertIn(f'pgbouncer is unpacked in {self.folder}/.local/share/gossamer/databases', self.install('--tests'))
        self.install('--tests', '--check')
        self.assertEqual(self.installations(), [])

    def test_root_installs_no_database_service_and_unpacks_for_all_users(self):
        self.debian_without_databases(0)
        self.assertIn(f'postgresql-17 is unpacked in {self.folder}/opt/', self.install('--tests'))
        self.assertNotRegex(' '.join(self.installations()), 'postgresql|pgbouncer')
        self.fake('id', 'echo 1000')
        self.install('--tests', '--check')

    def test_an_installed_postgresql_is_used(self):
        self.debian_without_databases(0, further=['postgresql-17'])
        self.assertNotIn('postgresql', self.install('--tests'))


class BuildCaf(System):
    def setUp(self):
        super().setUp()
        for header in ('io/caf/io/network/receive_buffer', 'core/caf/detail/atom_val', 'core/caf/detail/ripemd_160'):
            self.write(f'caf/libcaf_{header}.hpp', '#include <memory>\n')
        self.source = self.folder / 'caf.tar.gz'
        sh('tar', '-czf', self.source, '-C', self.folder, 'caf')
        self.fake('apt-helper', 'cp ~/caf.tar.gz "${!#}"')
        self.fake('g++', 'echo 12')
        self.fake('cmake', 'last=${!#}; [[ $last != *PREFIX=* ]] || mkdir -p "${last#*=}/include/caf"; [[ ! -e ~/fails ]]')

    def build(self, *arguments, code=0):
        """Runs a copy of the script that pins the made-up source, and returns its last line."""
        pin = 'checksum=' + sh('sha256sum', self.source).split()[0]
        copy = self.write('build-caf.sh', re.sub(r'checksum=\w{64}', pin, (ROOT / 'deploy/build-caf.sh').read_text()))
        copy.chmod(0o755)
        shutil.copy(ROOT / 'deploy/build-jobs.sh', self.folder)
        return self.script(copy, *arguments, code=code).splitlines()[-1]

    def test_refuses_another_source(self):
        for arguments in ([], ['--source', self.source]):
            self.assertIn('SHA-256 must be', self.script('build-caf.sh', *arguments, code=1))
        self.assertEqual(self.calls('cmake'), [])

    def test_tries_each_address_and_then_asks_for_a_file(self):
        self.fake('apt-get', 'echo http://mirror.test/')
        self.fake('apt-helper', 'exit 1')
        self.assertIn('--source', self.build(code=1))
        self.assertEqual(len(set(self.calls('apt-helper'))), 2)
        self.assertEqual(self.build('--source', self.source, '--prefix', self.folder / 'my caf'), f'{self.folder}/my caf')

    def test_builds_once_for_each_compiler(self):
        for version, count in ((12, 1), (12, 1), (14, 2)):
            self.fake('g++', f'echo {version}')
            self.assertEqual(self.build(), f'{self.folder}/.local/share/gossamer/caf')
            self.assertEqual(len(self.calls('cmake --build')), count)

    def test_repeats_a_build_that_failed(self):
        fails = self.write('fails', '')
        self.assertIn('the build failed', self.build(code=1))
        fails.unlink()
        self.build()
        self.assertEqual(len(self.calls('cmake --install')), 1)

    def test_keeps_the_instrumented_build_apart(self):
        self.assertIn('/.cache/gossamer/caf-tsan-', self.build('--tsan'))
        self.assertIn('-fsanitize=thread', self.calls('cmake')[0])


class CMakeFiles(System):
    def configure(self, text, *options, code=0):
        self.write('CMakeLists.txt', f'cmake_minimum_required(VERSION 4.4)\nproject(trial CXX)\n{text}')
        ended = attempt('cmake', '-G', 'Ninja', '-S', self.folder, '-B', self.folder / 'build', *options,
                        env=os.environ | {'XDG_DATA_HOME': str(self.folder / 'my data')})
        self.assertEqual(ended.returncode, code, ended.stderr)
        return ' '.join((ended.stdout + ended.stderr).split())

    def caf(self, prefix, config):
        for file in ('include/caf/all.hpp', 'include/caf/config.hpp', 'lib/libcaf_core.so', 'lib/libcaf_io.so'):
            self.write(f'{prefix}/{file}', config)

    def test_a_later_caf_is_refused_until_ours_is_built(self):
        text = f'''set(CMAKE_PREFIX_PATH "{self.folder}/system")
                   find_package(Boost 1.81 CONFIG QUIET PATHS "$ENV{{HOME}}/.local/share/gossamer/usr")
                   set(MSGPACK_CXX_INCLUDE_DIR "{self.folder}")
                   include("{ROOT}/cmake/gossamer_dependencies.cmake")'''
        for config in ('#define CAF_VERSION 1805\n', '// The version is in another file.\n'):
            self.caf('system', config)
            self.assertRegex(self.configure(text, code=1), 'Run deploy/build-caf.sh.*system/include has another version')
        self.caf('my data/gossamer/caf', '#define CAF_VERSION 1706\n')
        self.assertIn(f'Found CAF: {self.folder}/my data/gossamer/caf/lib/', self.configure(text))
        self.caf('system', '#define CAF_VERSION 1706\n')
        self.assertIn(f'Found CAF: {self.folder}/system/lib/', self.configure(text, '-UCAF_*'))

    def test_the_quickstart_the_packages_and_the_tests_compile_the_product_alike(self):
        def commands(*options):
            folder = self.folder / 'build'
            sh('cmake', '--fresh', '-B', folder, *options, cwd=ROOT, timeout=600)
            return {one['command'] for one in json.loads((folder / 'compile_commands.json').read_text())}

        options = re.search(r'cmake (--preset \w+) .*?((?: -D\S+)+)', (ROOT / 'deploy/quickstart.sh').read_text()).groups()
        quickstart = commands(*''.join(options).split())
        self.assertEqual(commands('--preset', 'package'), quickstart)
        self.assertLess(quickstart, commands('--preset', 'dev', '-DGOSSAMER_TESTS=OFF'))

    def test_jemalloc_is_optional(self):
        self.write('main.cpp', '')
        self.assertIn('jemalloc is missing', self.configure(f'''set(ENV{{PKG_CONFIG_LIBDIR}} "{self.folder}")
            include("{ROOT}/cmake/gossamer_allocator.cmake")
            add_executable(program main.cpp)
            gossamer_use_jemalloc(program)'''))


class NpmPackage(unittest.TestCase):
    manifest = json.loads((ROOT / 'gateway/npm_package/package.json').read_text())

    def test_has_the_version_of_the_program(self):
        self.assertEqual([self.manifest['version']],
                         re.findall(r'project\(gossamer VERSION (\S+)', (ROOT / 'CMakeLists.txt').read_text()))

    def test_needs_no_registry_and_runs_no_script(self):
        self.assertEqual([field for field in self.manifest if re.search('(?i)dependencies', field)], [])
        # npm runs none of these when it packs or installs.
        self.assertCountEqual(self.manifest['scripts'], ['test', 'test:unit', 'prelint', 'lint'])


class BrowserFiles(System):
    def test_a_missing_npm_is_named(self):
        self.assertIn('npm, which is not installed', self.script('client/fetch.sh', self.folder / 'client', code=1))

    def test_the_notices_cover_each_package_in_the_source_maps_of_the_bundles(self):
        modules = ROOT / 'deploy/client/node_modules'
        maps = [*modules.glob('socket.io-client/dist/*.map'), *modules.glob('@socket.io/admin-ui/ui/dist/js/*.map')]
        bundled = {name for file in maps for source in json.loads(file.read_text())['sources']
                   for name in re.findall(r'node_modules/((?:@[^/]+/)?[^/]+)', source)}
        self.assertIn('vue', bundled)
        bundled |= set(json.loads((ROOT / 'deploy/client/package.json').read_text())['dependencies'])
        covered = re.findall(r'(?m)^==== (\S+) ====$', (ROOT / 'deploy/client/NOTICES').read_text(encoding='utf-8'))
        self.assertEqual(bundled - set(covered), set())


if __name__ == '__main__':
    unittest.main(verbosity=2)
