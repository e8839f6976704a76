# SPDX-License-Identifier: Apache-2.0
"""What exec_sync.py and streams.py look at while commands come and go."""
import glob
import os

from node import processes, read

SLEEP = "exec sleep 10000"  # as process 1, it never reaps


def count(command):
    """How many processes have exactly this command line."""
    return list(processes().values()).count(command + " ")


def commands(node):
    """The shims of commands, and their directories."""
    return [line for line in processes().values() if "wherry-shim exec " in line] + \
        glob.glob(node.run_dir + "/containers/*/exec/*")


def open_files(node):
    return len(os.listdir(f"/proc/{node.process.pid}/fd"))


def memory_kib(node, field):
    return int(read(f"/proc/{node.process.pid}/status").split(field + ":")[1].split()[0])
