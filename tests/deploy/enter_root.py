"""enter_root.py ROOT FOLDER USER GROUP COMMAND...: confines a command as containers.py does, in a root that lacks setpriv."""

import ctypes
import os
import shutil
import signal
import sys

PR_SET_PDEATHSIG, PR_SET_NO_NEW_PRIVS = 1, 38

root, folder, user, group, *command = sys.argv[1:]
os.chroot(root)
os.chdir(folder)
os.setgroups([])
os.setgid(int(group))
os.setuid(int(user))
for option, value in ((PR_SET_PDEATHSIG, signal.SIGKILL), (PR_SET_NO_NEW_PRIVS, 1)):
    assert ctypes.CDLL(None).prctl(option, *map(ctypes.c_ulong, (value, 0, 0, 0))) == 0
os.execv(shutil.which(command[0]), command)
