# SPDX-License-Identifier: Apache-2.0
"""ExecSync, which runs a kubelet's probes and hooks."""
import os

from cri import DIR, PATIENCE, case, fails, finish, same, wait_for
from node import Node
from stream_node import SLEEP, commands, count, memory_kib, open_files

OUTPUT_MAX = (8 << 20) - 4096

node = Node().start()
pod = node.pod()
box = node.launch(pod, SLEEP)


def sh(script, container=box, **fields):
    return node.ExecSync(container_id=container, cmd=["sh", "-c", script], **fields)


def begin(number):
    """A call whose command runs, with children that ignore SIGHUP or leave its session."""
    call = node.begin("ExecSync", container_id=box, cmd=["sh", "-c", stubborn(number)])
    wait_for("the command", lambda: count(f"sleep {number}") == 2)
    return call


def stubborn(number):
    return f"trap '' HUP TERM; setsid sleep {number} & sleep {number}; true"


def only_process_1_is_left(container=box):
    """Zombies count too. Process 1 is sleep, which never reaps."""
    wait_for("the commands' shims to exit", lambda: not commands(node))
    same(sh("cd /proc; for p in [0-9]*; do [ $p = $$ -o $p = $PPID ] || echo $p; done", container).stdout, b"1\n")


@case
def the_streams_are_separate_and_the_exit_code_is_no_error():
    result = sh(r"printf 'out\0\377'; echo err >&2; cat; exit 42")
    same((result.stdout, result.stderr, result.exit_code), (b"out\0\xff", b"err\n", 42))
    same(sh("kill -9 $$").exit_code, 137)
    same(sh("nosuch").exit_code, 127)


@case
def it_has_the_user_environment_and_directory_of_the_container():
    other = node.launch(pod, SLEEP, working_dir="/tmp", envs=[{"key": "A", "value": "b c"}], security={
        "run_as_user": {"value": 1001}, "run_as_group": {"value": 1002}, "supplemental_groups": [77]})
    same(sh("id -u; id -G; pwd; echo $A", other[:20]).stdout, b"1001\n1002 77\n/tmp\nb c\n")


@case
def output_beyond_the_limit_is_dropped_and_the_command_goes_on():
    result = sh("dd if=/dev/zero bs=1M count=9; dd if=/dev/zero bs=1M count=9 >&2; exit 3")
    same((len(result.stdout), len(result.stderr), result.exit_code), (OUTPUT_MAX, OUTPUT_MAX, 3))


@case
def a_timeout_kills_the_command_and_its_children():
    fails("DEADLINE_EXCEEDED", "timed out after 1000 ms", sh, stubborn(801), timeout=1)
    same(count("sleep 801"), 0)
    only_process_1_is_left()


@case
def so_does_a_canceled_call():
    begin(802).cancel()
    only_process_1_is_left()


@case
def so_does_a_killed_server():
    call = begin(803)
    node.kill()
    call.cancel()
    wait_for("the command to end", lambda: count("sleep 803") == 0)
    node.start()
    only_process_1_is_left()


@case
def a_timeout_also_works_when_a_volume_hides_the_reaper():
    os.mkdir(DIR + "/volume")
    other = node.launch(pod, SLEEP, mounts=[{"container_path": "/run", "host_path": DIR + "/volume", "readonly": True}])
    fails("DEADLINE_EXCEEDED", "timed out", sh, "trap '' HUP; sleep 804 & sleep 804; true", other, timeout=1)
    wait_for("the children to end", lambda: count("sleep 804") == 0)
    fails("UNKNOWN", "nosuch", node.ExecSync, container_id=other, cmd=["nosuch"])


@case
def a_background_child_runs_on_and_does_not_hold_the_call():
    other = node.launch(pod, SLEEP)
    same(sh("sleep 805 & echo done", other).stdout, b"done\n")
    same(sh("yes & exit 4", other).exit_code, 4)
    wait_for("the shims to exit", lambda: not commands(node))
    wait_for("the child", lambda: count("sleep 805") == 1)

    call = node.begin("ExecSync", container_id=other, cmd=["sleep", "806"])
    wait_for("the command", lambda: count("sleep 806") == 1)
    node.StopContainer(container_id=other)
    same(call.result().exit_code, 137)
    fails("FAILED_PRECONDITION", "is not running", sh, "true", other)


@case
def bad_requests_are_refused():
    fails("UNKNOWN", "nosuch", node.ExecSync, container_id=box, cmd=["nosuch"])
    fails("UNKNOWN", "Permission denied", node.ExecSync, container_id=box, cmd=["/proc"])
    fails("INVALID_ARGUMENT", "no command", node.ExecSync, container_id=box)
    fails("INVALID_ARGUMENT", "no command", node.ExecSync, container_id=box, cmd=[""])
    fails("INVALID_ARGUMENT", "longer than", sh, "#" * (1 << 20))
    fails("INVALID_ARGUMENT", "negative", sh, "true", timeout=-1)
    fails("NOT_FOUND", "", sh, "true", "0" * 64)
    same(sh("echo ok", timeout=2**63 - 1).stdout, b"ok\n")


@case
def many_probes_leave_nothing_behind():
    def probes(rounds):
        for turn in range(rounds):
            hangs = [node.begin("ExecSync", container_id=box, cmd=["sh", "-c", stubborn(807)], timeout=1)
                     for _ in range(10 if turn % 20 == 19 else 0)]
            calls = [node.begin("ExecSync", container_id=box, cmd=["echo", str(i)], timeout=PATIENCE) for i in range(10)]
            same([call.result().stdout for call in calls], [b"%d\n" % i for i in range(10)])
            for call in hangs:
                fails("DEADLINE_EXCEEDED", "timed out", call.result)

    probes(1)
    files, memory = open_files(node), memory_kib(node, "RssAnon")
    probes(3 * int(os.environ["LONG"]) - 1)
    only_process_1_is_left()
    wait_for("descriptors to be closed", lambda: open_files(node) <= files)
    assert memory_kib(node, "RssAnon") < memory + 2048, f"{memory} KiB, then {memory_kib(node, 'RssAnon')}"


finish()
