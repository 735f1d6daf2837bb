"""Reserves ports for servers that cannot use port 0: others must know the port first, or the server restarts on it.

A port belongs to the process that has bound UDP port `port + LOCK_OFFSET` of 127.0.0.1. The kernel releases that lock when the
process ends. tests/clients/lib/ports.mjs follows the same rule.
"""
import errno
import os
import random
import socket

# Below the ports that systems give to outgoing connections (Linux: from 32768). Otherwise a client of some test may take a port
# between our look at it and the server's start.
LOWEST, HIGHEST = 12_000, 20_000
LOCK_OFFSET = 12_000

locks = {}  # port: file descriptor


def is_free(host, port):
    family = socket.AF_INET6 if ':' in host else socket.AF_INET
    for kind in (socket.SOCK_STREAM, socket.SOCK_DGRAM):
        with socket.socket(family, kind) as one:
            try:
                one.bind((host, port))
            except OSError as why:
                if why.errno != errno.EADDRINUSE:
                    raise
                return False
    return True


def reserve(host, port):
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as lock:
        try:
            lock.bind(('127.0.0.1', port + LOCK_OFFSET))
        except OSError as why:
            if why.errno != errno.EADDRINUSE:
                raise
            return False
        locks[port] = lock.detach()
    return is_free(host, port)


def release(port):
    """For long runs, which would otherwise use up their file descriptors."""
    os.close(locks.pop(port))


def free_ports(count=1, host='127.0.0.1'):
    """The first of so many ports in a row that are free for TCP and UDP. No test gets one of them again while this process runs."""
    for _ in range(100):
        first = random.randrange(LOWEST, HIGHEST - count)
        if all(reserve(host, port) for port in range(first, first + count)):
            return first
    raise RuntimeError(f'no {count} free ports in a row on {host}')
