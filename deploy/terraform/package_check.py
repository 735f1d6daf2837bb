"""Says why the instances, which run Debian 12, could not run a package. It reads the file and runs nothing of it."""
import gzip
import hashlib
import io
import lzma
import posixpath
import re
import shutil
import subprocess
import tarfile
import zlib
from pathlib import Path

GOSSAMER = '/usr/bin/gossamer'
ELF_MACHINES = {62: 'amd64', 183: 'arm64'}
# These are Debian 12's packages of the libraries that gossamer links. Other releases have other numbers in their names.
LIBRARIES = ('libboost-json1.81.0', 'libcaf-core0.17', 'libcaf-io0.17', 'libcurl4', 'libfmt9', 'libhiredis0.14',
             'libprometheus-cpp-core1.0', 'libssl3', 'libtomlplusplus3')
# These are its versions of the C and C++ runtimes, as packages and as versions of symbols.
VERSIONS_MAX = {'libc6': (2, 36), 'libstdc++6': (12, 2, 0), 'GLIBC': (2, 36), 'GLIBCXX': (3, 4, 30), 'CXXABI': (1, 3, 13)}
OWN_RUNTIME = 'usr/lib/gossamer/libstdc++.so.6'  # The node's unit has this folder in LD_LIBRARY_PATH.
REMEDY = 'Build it on Debian 12 and add the files of the package gossamer, or pass the archive from `deploy/package.sh --tarball`'


class Unfit(Exception):
    pass


def check_package(file: Path, architecture: str, program: str) -> None:
    """Raises Unfit. `program` is the first word of the module's `command`."""
    try:
        content = file.read_bytes()
        check_sum(file, content)
        if content.startswith(b'!<arch>\n'):
            check_deb(content, architecture, program)
        elif content.startswith(b'\x1f\x8b'):
            check_archive(content, architecture)
        else:
            raise Unfit('it is neither a Debian package nor an archive')
    except (OSError, EOFError, ValueError, zlib.error, lzma.LZMAError, tarfile.TarError, subprocess.CalledProcessError) as error:
        raise Unfit(f'it is damaged or unreadable: {error}') from None


def check_sum(file: Path, content: bytes) -> None:
    sum_file = file.with_name(f'{file.name}.sha256')
    if sum_file.exists() and hashlib.sha256(content).hexdigest() not in sum_file.read_text(errors='replace').lower():
        raise Unfit(f'it does not match {sum_file.name}')


def files_in(name: str, packed: bytes) -> dict[str, bytes]:
    """Reads a tar file. It is decompressed first, because tarfile would stop before the checksum at its end."""
    if name.endswith('.gz'):
        packed = gzip.decompress(packed)
    elif name.endswith('.xz'):
        packed = lzma.decompress(packed)
    elif name.endswith('.zst'):
        if not shutil.which('zstd'):
            raise Unfit('it can only be checked with the program zstd, which is not installed')
        packed = subprocess.run(['zstd', '--decompress', '--stdout'], input=packed, capture_output=True, check=True).stdout
    files = {}
    with tarfile.open(fileobj=io.BytesIO(packed)) as tar:
        for member in tar:
            reader = tar.extractfile(member) if member.isfile() else None
            files[posixpath.normpath(member.name)] = reader.read() if reader else b''
    return files


def check_architecture(found: str, wanted: str) -> None:
    if found != wanted:
        raise Unfit(f'it is for {found}, but its name selects {wanted} instances. '
                    'Only a name that ends in -arm64.tar.gz or _arm64.deb selects Arm')


def architecture_of(program: bytes) -> str:
    machine = int.from_bytes(program[18:20], 'little') if program.startswith(b'\x7fELF') else 0
    return ELF_MACHINES.get(machine, 'another system')


def check_archive(content: bytes, architecture: str) -> None:
    files = files_in('.gz', content)
    folders = {name.split('/')[0] for name in files}
    if len(folders) != 1 or folders & {'', '..'}:
        raise Unfit("it is not gossamer's archive, which has all files in one folder")
    [folder] = folders
    for name in ('bin/gossamer', 'libexec/gossamer', 'share/gossamer/relocatable'):
        if f'{folder}/{name}' not in files:
            raise Unfit(f"it is not gossamer's archive, because it lacks {name}")
    check_architecture(architecture_of(files[f'{folder}/libexec/gossamer']), architecture)


def deb_part(content: bytes, prefix: str) -> dict[str, bytes]:
    """A .deb is an ar file. Each member has a header of 60 bytes with its name and size, and begins at an even offset."""
    offset = len(b'!<arch>\n')
    while offset < len(content):
        name, size_bytes = content[offset:offset + 16].decode().rstrip('/ '), int(content[offset + 48:offset + 58])
        member = content[offset + 60:offset + 60 + size_bytes]
        if len(member) != size_bytes:
            raise ValueError(f'{name} is cut off')
        if name.startswith(prefix):
            return files_in(name, member)
        offset += 60 + size_bytes + size_bytes % 2
    raise ValueError(f'it lacks {prefix}')


def is_too_new(name: str, version: str) -> bool:
    return name in VERSIONS_MAX and tuple(map(int, re.findall(r'\d+', version))) > VERSIONS_MAX[name]


def without_numbers(package: str) -> str:
    return re.sub(r'[\d.]', '', package)


def debian_12_lacks(dependency: str) -> bool:
    """It knows only the libraries above, and that names with t64 came after Debian 12. Any other package passes."""
    name = re.split(r'[\s(:]', dependency.strip())[0]
    minimum = re.search(r'\(\s*>?[>=]\s*([\d.]+)', dependency)
    is_renamed = name not in LIBRARIES and without_numbers(name) in map(without_numbers, LIBRARIES)
    return is_renamed or name.endswith('t64') or (minimum is not None and is_too_new(name, minimum[1]))


def symbol_versions(elf: bytes, libraries: bytes) -> set[tuple[str, str]]:
    """Returns the versions that a file needs or defines. `libraries` is a pattern for their prefixes."""
    return {(name.decode(), version.decode()) for name, version in re.findall(rb'(%s)_([\d.]+)\0' % libraries, elf)}


def check_deb(content: bytes, architecture: str, program: str) -> None:
    control = re.sub(r'\r?\n[ \t]', ' ', deb_part(content, 'control.tar').get('control', b'').decode(errors='replace'))
    fields = {name.lower(): value.strip() for name, value in re.findall(r'(?m)^([\w-]+):(.*)', control)}
    if fields.get('architecture') != 'all':
        check_architecture(fields.get('architecture', 'another system'), architecture)
    dependencies = f'{fields.get("pre-depends", "")},{fields.get("depends", "")}'.split(',')
    missing = [choices.strip() for choices in dependencies if all(map(debian_12_lacks, choices.split('|')))]

    # Another command may come from the image or from a dependency, as /usr/bin/env does.
    files = deb_part(content, 'data.tar')
    executable = files.get(program.lstrip('/'))
    if executable is None and program == GOSSAMER:
        raise Unfit(f"it lacks {GOSSAMER}. For your own program, set the module's variable command")
    if executable and executable.startswith(b'\x7fELF'):
        check_architecture(architecture_of(executable), architecture)
        supplied = symbol_versions(files.get(OWN_RUNTIME, b''), b'GLIBCXX|CXXABI')
        symbols = symbol_versions(executable, b'GLIBC|GLIBCXX|CXXABI') - supplied
        missing += [f'{name}_{version}' for name, version in sorted(symbols) if is_too_new(name, version)]
    if missing:
        raise Unfit(f'the instances run Debian 12, which lacks {", ".join(missing)}. {REMEDY}')
