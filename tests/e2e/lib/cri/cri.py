# SPDX-License-Identifier: Apache-2.0
"""A gRPC client for wherry-cri, and what its tests share. run.sh starts a file of cases:

    from cri import Server, case, fails, finish, same

    server = Server("--log-level", "debug").start()

    @case
    def the_version_is_v1():
        same(server.Version().runtime_api_version, "v1")
        fails("INVALID_ARGUMENT", "names no image", server.ImageStatus, image={"image": ""})

    finish()

A call takes the fields of its request as keywords, with dicts for messages and maps, and names for enums.
"""
import os
import signal
import socket
import subprocess
import sys
import time
import traceback

os.environ.update(GRPC_ENABLE_FORK_SUPPORT="0", GRPC_VERBOSITY="ERROR")
import grpc
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

TOP, DIR, PROGRAMS = (os.environ["CRI_" + name] for name in ("TOP", "DIR", "PROGRAMS"))
CGROUP = os.environ["CRI_CGROUP"]  # it is removed afterwards, with all below it
PROGRAM = PROGRAMS + "/wherry-cri"
BUSYBOX_ARCHIVE, BUSYBOX = TOP + "/build/images/busybox.tar", "docker.io/demo/busybox:1"
PATIENCE = 120  # seconds; a busy machine makes a test slower, not red
MESSAGE_MAX = 16 << 20


def run(*argv, **options):
    """Run a program that must succeed, and return its output."""
    done = subprocess.run(argv, capture_output=True, text=True, timeout=PATIENCE, **options)
    assert done.returncode == 0, f"{' '.join(argv)}: {done.returncode}: {done.stdout}{done.stderr}"
    return done.stdout


def _load_api():
    folder = TOP + "/build/cri"
    run("protoc-c", "-I", folder, "-o", DIR + "/api.desc", folder + "/api.proto")
    with open(DIR + "/api.desc", "rb") as f:
        proto = descriptor_pb2.FileDescriptorSet.FromString(f.read()).file[0]
    for field in (field for message in proto.message_type for field in message.field):
        field.name = field.name.rstrip("_")  # "linux_" is only for C
    pool = descriptor_pool.DescriptorPool()
    pool.Add(proto)
    services = pool.FindFileByName(proto.name).services_by_name.values()
    return pool, {method.name: method for service in services for method in service.methods}


_pool, METHODS = _load_api()
_factory = message_factory.MessageFactory(_pool)


def message(name):
    """The class of a message: message("PodSandboxConfig")(hostname="a")."""
    return _factory.GetPrototype(_pool.FindMessageTypeByName("runtime.v1." + name))


def enum(name):
    """The number of an enum's value: enum("CONTAINER_RUNNING")."""
    return next(e.values_by_name[name].number for e in _pool.FindFileByName("api.proto").enum_types_by_name.values()
                if name in e.values_by_name)


def path_of(name):
    return f"/{METHODS[name].containing_service.full_name}/{name}"


class Server:
    """A wherry-cri with folders of its own. Its CRI methods are attributes: server.ListImages()."""

    def __init__(self, *options, name="cri"):
        self.data, self.run_dir, self.log_path = f"{DIR}/{name}", f"/run/{name}", f"{DIR}/{name}.log"
        self.socket, self.cni_dir = self.run_dir + "/cri.sock", f"{DIR}/{name}-cni"
        self.argv = [PROGRAM, "--data-dir", self.data, "--run-dir", self.run_dir, "--cni-conf-dir", self.cni_dir,
                     "--cgroup-parent", f"{CGROUP}/{name}", *options]
        self.process = self.channel = None
        os.makedirs(self.cni_dir, exist_ok=True)
        _servers.append(self)

    def start(self, *options, env=None):
        """Start it, with these further options this time, and wait until it answers."""
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen([*self.argv, *options], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                            env={**os.environ, **(env or {})}, start_new_session=True)

        def listens():
            if self.process.poll() is not None:
                raise RuntimeError("wherry-cri exited: " + self.log()[-2000:])
            return self.listens()
        wait_for("wherry-cri to listen", listens)  # gRPC would wait for seconds after a refused connection
        self.channel = self.connect()
        self.Version()
        return self

    def connect(self):
        """A new channel, with a connection of its own."""
        return grpc.insecure_channel("unix://" + self.socket, options=[
            ("grpc.use_local_subchannel_pool", 1), ("grpc.max_receive_message_length", MESSAGE_MAX)])

    def stop(self, how=signal.SIGTERM):
        """Signal it, wait, and return its exit status."""
        self.process.send_signal(how)
        status = self.process.wait(PATIENCE)
        self.channel.close()
        return status

    def kill(self):
        """A child that it was just starting has its socket until that child executes its program."""
        self.stop(signal.SIGKILL)
        wait_for("its socket to close", lambda: not self.listens())

    def listens(self):
        with socket.socket(socket.AF_UNIX) as probe:
            return probe.connect_ex(self.socket) == 0

    def log(self):
        with open(self.log_path, errors="replace") as f:
            return f.read()

    def load(self, *archives):
        """Import image archives, and return the names."""
        return run(PROGRAM, "--socket", self.socket, "import", *archives).split()

    def _stub(self, name, fields):
        method = METHODS[name]
        stub = self.channel.unary_unary(path_of(name), response_deserializer=message(method.output_type.name).FromString)
        return stub, message(method.input_type.name)(**fields).SerializeToString()

    def begin(self, name, deadline=PATIENCE, **fields):
        """Begin a call. The result has result(), done() and cancel(). The deadline is in seconds."""
        stub, request = self._stub(name, fields)
        return stub.future(request, timeout=deadline)

    def call(self, name, deadline=PATIENCE, **fields):
        stub, request = self._stub(name, fields)
        return stub(request, timeout=deadline)

    def raw(self, path, request, **options):
        """Send bytes as the message, and return bytes."""
        return self.channel.unary_unary(path)(request, timeout=PATIENCE, **options)

    def __getattr__(self, name):
        if name not in METHODS:
            raise AttributeError(name)
        return lambda **fields: self.call(name, **fields)


def wait_for(what, condition):
    """Return the first true value of condition()."""
    end = time.monotonic() + PATIENCE
    while not (value := condition()):
        assert time.monotonic() < end, "timed out waiting for " + what
        time.sleep(0.05)
    return value


def same(got, wanted):
    assert got == wanted, f"got {got!r:.1000}, wanted {wanted!r:.1000}"


def fails(code, text, function, *arguments, **fields):
    """The call must fail with this status code, and with this text in its message, which is returned."""
    try:
        result = function(*arguments, **fields)
    except grpc.RpcError as e:
        assert e.code().name == code and text in e.details(), f"got {e.code().name}: {e.details()}; wanted {code}: {text}"
        return e.details()
    raise AssertionError(f"it succeeded: {result!r:.1000}")


_servers, _counts = [], {"ok": 0, "FAIL": 0}
_name = "cri " + os.path.basename(sys.argv[0]).removesuffix(".py")


def case(function):
    """Run it now, as one test case. Its name says what holds."""
    what = function.__name__.replace("_", " ")
    if sys.argv[1:] and sys.argv[1].replace("_", " ") not in what:
        return
    outcome, problem = "ok", ""
    try:
        function()
    except Exception:
        outcome, problem = "FAIL", traceback.format_exc()
    _counts[outcome] += 1
    print(f"{outcome:4} {_name}: {what}")
    for line in problem.splitlines()[-20:]:
        print("     | " + line)
    if problem and os.environ["STOP"]:
        finish()


def finish():
    """Print the counts and exit. The namespaces' end takes all processes and mounts with it."""
    for server in _servers if _counts["FAIL"] else []:
        if server.process:
            print(f"--- {server.log_path}", *server.log().splitlines()[-15:], sep="\n")
    print(f"{_counts['ok']} passed, {_counts['FAIL']} failed")
    if os.environ["WHERRY_COUNTS"]:
        with open(os.environ["WHERRY_COUNTS"], "a") as f:
            print(_counts["ok"], _counts["FAIL"], 0, file=f)
    os._exit(1 if _counts["FAIL"] else 0)
