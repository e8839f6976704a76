#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Usage: cpu_time.py NAME COMMAND...
       cpu_time.py --top

Run COMMAND, print its wall time and CPU time, and exit with its status. The times are also
appended to the file $WHERRY_TIMES, if that is set. --top prints the most expensive entries.

The CPU time includes daemons and containers that detach, whichever cgroup they move to: this
process is a subreaper (prctl(2)), so it inherits them, and the kernel adds up what they used.
A process is not counted if it outlives COMMAND, or if the kernel kills it because the init
process of its PID namespace has exited.
"""
import ctypes
import os
import resource
import signal
import sys
import time

PR_SET_CHILD_SUBREAPER = 36
TOP = 15


def run(name, *command):
    if ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, ctypes.c_ulong(1), 0, 0, 0) != 0:
        sys.exit("cpu_time.py: cannot become a subreaper")
    start = time.monotonic()
    child = os.fork()
    if child == 0:
        # Python ignores these two, and the command would inherit that.
        signal.signal(signal.SIGPIPE, signal.SIG_DFL)
        signal.signal(signal.SIGXFSZ, signal.SIG_DFL)
        os.execvp(command[0], command)
    # Ctrl-C reaches the command too: wait until it has cleaned up.
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    pid = None
    while pid != child:
        pid, status = os.wait()
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    wall, cpu = time.monotonic() - start, usage.ru_utime + usage.ru_stime
    print(f"time   {name}: {wall:.0f} s wall, {cpu:.0f} s CPU")
    if os.environ.get("WHERRY_TIMES"):
        with open(os.environ["WHERRY_TIMES"], "a", encoding="utf-8") as times:
            print(f"{cpu:.1f} {wall:.1f} {name}", file=times)
    code = os.waitstatus_to_exitcode(status)
    sys.exit(code if code >= 0 else 128 - code)


def print_top():
    with open(os.environ["WHERRY_TIMES"], encoding="utf-8") as times:
        rows = [(float(cpu), float(wall), name) for cpu, wall, name in map(str.split, times)]
    print(" CPU s  wall s")
    for cpu, wall, name in sorted(rows, reverse=True)[:TOP]:
        print(f"{cpu:6.0f}  {wall:6.0f}  {name}")
    print(f"{sum(row[0] for row in rows):6.0f}          total of all {len(rows)}")


if sys.argv[1:] == ["--top"]:
    print_top()
elif len(sys.argv) >= 3:
    run(*sys.argv[1:])
else:
    sys.exit(__doc__)
