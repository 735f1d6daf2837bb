"""A node tries a reloaded file again after a failure, even if the file keeps its inode, size and modification time."""
import base64
import json
import os
import ssl
import subprocess
import time
import unittest
from urllib.parse import urlsplit

from ports import free_ports
from program import PATIENCE_S, Case, Running, open_session, wait_until
from waiting import poll

NOBODY = 65534
API_KEY = 'the-key-of-the-api-in-this-test-file'


def openssl(*arguments):
    return subprocess.run(['openssl', *arguments], capture_output=True, timeout=PATIENCE_S, check=True).stdout


def base64url(content):
    return base64.urlsafe_b64encode(content).decode().rstrip('=')


def replace(file, content, mode=0o644):
    made = file.with_suffix('.made')
    made.write_bytes(content)
    made.chmod(mode)
    made.replace(file)


def unreadable(file, content):
    """Replaces the file, and returns a function that makes it readable."""
    replace(file, content, 0)
    return lambda: file.chmod(0o644)


def half_written(file, content):
    """Replaces the file by one of the full size, and returns a function that writes its second half."""
    replace(file, content[:len(content) // 2].ljust(len(content), b'\0'))
    before = file.stat()

    def complete():
        with file.open('r+b') as opened:
            opened.write(content)
        os.utime(file, ns=(before.st_atime_ns, before.st_mtime_ns))
    return complete


def in_utf16(file, content):
    """Replaces the file by one in UTF-16, and returns a function that converts it."""
    replace(file, content.decode().encode('utf-16'))
    return lambda: replace(file, content)


def served_certificate(node):
    return ssl.get_server_certificate(('127.0.0.1', urlsplit(node.urls[0]).port)).encode()


def admission(node, token):
    """Returns the node's answer to a CONNECT packet with this token."""
    session = open_session(node)
    node.ask(session, 'POST', '40' + json.dumps({'token': token}))
    return node.ask(session)[1].decode()


def retry_until(holds, what):
    """Each attempt costs the node a handshake, so the pause is longer than that of `wait_until`."""
    poll(holds, lambda: what, PATIENCE_S, 0.25)


class Reloads(Case):
    """The nodes wait seconds between attempts, so each test runs its variants side by side."""

    def setUp(self):
        super().setUp()
        self.folder.chmod(0o777)

    def node(self, *arguments):
        # Root can read a file of any mode.
        node = Running('--listen=127.0.0.1:0', '--ops-listen=', '--lanes=1', *arguments,
                       user=NOBODY if os.geteuid() == 0 else None, XDG_RUNTIME_DIR=str(self.folder))
        self.addCleanup(node.__exit__)
        return node

    def backend(self, keys, *arguments):
        return self.node('--app=backend', f'--auth-jwks={keys}', '--auth-audience=shop', f'--api-key={API_KEY}', *arguments)

    def certificate(self):
        key = self.folder / 'made.key'
        chain = openssl('req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-days', '1',
                        '-subj', '/CN=localhost', '-keyout', key)
        return {'cert': chain, 'key': key.read_bytes()}

    def issuer(self, kid):
        """Returns a key set with a new key, and a token of that key for the user `ada`."""
        key = self.file('issuer.key', openssl('genpkey', '-algorithm', 'ed25519').decode())
        public = openssl('pkey', '-in', key, '-pubout', '-outform', 'DER')[-32:]
        parts = ({'alg': 'EdDSA', 'kid': kid}, {'sub': 'ada', 'aud': 'shop', 'exp': time.time() + 3600})
        signed = '.'.join(base64url(json.dumps(part).encode()) for part in parts)
        signature = openssl('pkeyutl', '-sign', '-rawin', '-inkey', key, '-in', self.file('signed', signed))
        keys = {'keys': [{'kty': 'OKP', 'crv': 'Ed25519', 'kid': kid, 'x': base64url(public)}]}
        return json.dumps(keys).encode(), f'{signed}.{base64url(signature)}'

    def test_a_certificate_and_its_key(self):
        old, new = self.certificate(), self.certificate()
        variants = []
        for damage in (unreadable, half_written):
            for damaged, intact in (('key', 'cert'), ('cert', 'key')):
                name = f'{damage.__name__}_{damaged}'
                files = {part: self.folder / f'{name}.{part}' for part in old}
                for part, file in files.items():
                    replace(file, old[part])
                node = self.node(*(f'--tls-{part}={file}' for part, file in files.items()))
                replace(files[intact], new[intact])
                variants.append((name, node, damage(files[damaged], new[damaged])))

        def has_failed(node):
            self.assertEqual(served_certificate(node), old['cert'])
            return any('certificates are not used' in line for line in node.lines)

        for name, node, repair in variants:
            retry_until(lambda node=node: has_failed(node), f'{name}: no warning')
            repair()
        for name, node, _ in variants:
            retry_until(lambda node=node: served_certificate(node) == new['cert'], f'{name}: the old certificate stays')
            self.assertEqual(node.stop(), 0)

    def test_a_key_set(self):
        (old_keys, old_token), (new_keys, new_token) = self.issuer('old'), self.issuer('new')
        nodes = []
        for damage in (unreadable, half_written, in_utf16):
            file = self.folder / damage.__name__
            replace(file, old_keys)
            node = self.backend(file)
            repair = damage(file, new_keys)
            node.ask(open_session(node), 'POST', '40' + json.dumps({'token': new_token}))
            node.line('auth_jwks not loaded')
            self.assertRegex(admission(node, old_token), '^40')
            repair()
            nodes.append(node)
        for node in nodes:
            retry_until(lambda node=node: admission(node, new_token).startswith('40'), 'the old keys stay')
            self.assertEqual(node.stop(), 0)

    def test_a_seed_file(self):
        port = free_ports(3)
        nodes = [self.node(f'--cluster-listen=127.0.0.1:{port}')]
        for i, damage in enumerate((unreadable, half_written), 1):
            file = self.folder / damage.__name__
            repair = damage(file, f'127.0.0.1:{port}\n'.encode())
            nodes.append(self.node(f'--cluster-listen=127.0.0.1:{port + i}', f'--cluster-name={file.name}',
                                   f'--cluster-join=file:{file}', '--cluster-join-time=1'))
            nodes[i].line('seed source failed')
            repair()
            nodes[0].line(f'member {file.name}')
        for node in nodes:
            self.assertEqual(node.stop(), 0)

    def test_the_revocations_of_another_process(self):
        keys, token = self.issuer('key')
        replace(self.folder / 'keys', keys)

        def start(name):
            state = self.folder / name
            state.mkdir()
            state.chmod(0o777)
            return self.backend(self.folder / 'keys', f'--cluster-state-dir={state}'), state / 'revocations'

        writer, saved = start('writer')
        self.assertEqual(writer.ask('/api/v1/revoke', 'POST', '{"user":"ada"}', Authorization=f'Bearer {API_KEY}')[0].status, 200)
        wait_until(saved.exists)
        self.assertEqual(writer.stop(), 0)
        for damage in (unreadable, half_written):
            node, file = start(damage.__name__)
            repair = damage(file, saved.read_bytes())
            node.line('the revoked users are not saved')
            repair()
            retry_until(lambda node=node: 'token_revoked' in admission(node, token), 'the user is not revoked')
            self.assertEqual(node.stop(), 0)


if __name__ == '__main__':
    unittest.main(verbosity=2)
