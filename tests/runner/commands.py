"""Running commands and waiting for state, for the suites that drive containers and hosts."""
import shlex
import subprocess
import time

PATIENCE_S = 120


def attempt(*command, timeout=PATIENCE_S, **more):
    return subprocess.run([str(word) for word in command], capture_output=True, text=True, timeout=timeout, check=False, **more)


def output_of(done):
    printed = done.stdout[-4000:] + done.stderr[-4000:]
    assert done.returncode == 0, f'{shlex.join(done.args)} exits with {done.returncode}:\n{printed}'
    return done.stdout.strip()


def sh(*command, check=True, **more):
    done = attempt(*command, **more)
    return output_of(done) if check else done.stdout.strip()


def until(holds, saying):
    """Returns the first true result of `holds`. `saying` gives the text of a timeout."""
    end = time.monotonic() + PATIENCE_S
    while not (found := holds()):
        assert time.monotonic() < end, f'not within {PATIENCE_S} s: {saying()}'
        time.sleep(0.1)
    return found
