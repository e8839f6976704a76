# SPDX-License-Identifier: Apache-2.0
"""wherry-cri's image service, against real registries."""
import base64
import gzip
import hashlib
import io
import json
import os
import platform
import socket
import ssl
import subprocess
import sys
import tarfile
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from cri import BUSYBOX, BUSYBOX_ARCHIVE, DIR, PATIENCE, PROGRAM, TOP, Server, case, fails, finish, run, same, wait_for

# All serve one store: OPEN without TLS, PRIVATE with a password, TOKENS with a token service.
OPEN, PRIVATE, TOKENS, PLAIN = "127.0.0.1:5000", "registry.test:5443", "registry.test:5444", "registry.test:5000"
PASSWORD = "pass:w\u00f6rd" + os.urandom(4).hex()
LOGIN = {"username": "ann", "password": PASSWORD}
OCI = "application/vnd.oci.image."
ARCHITECTURE = {"x86_64": "amd64", "aarch64": "arm64"}[platform.machine()]
CERT, KEY = DIR + "/tls.pem", DIR + "/tls.key"


def write(path, text):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w") as f:
        f.write(text)


def background(*argv):
    subprocess.Popen(argv, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


def start_registry(port, **more):
    config = {"version": "0.1", "storage": {"filesystem": {"rootdirectory": DIR + "/store"}},
              "http": {"addr": f"127.0.0.1:{port}", **({"tls": {"certificate": CERT, "key": KEY}} if more else {})}, **more}
    write(f"{DIR}/{port}.yaml", json.dumps(config))
    background("docker-registry", "serve", f"{DIR}/{port}.yaml")


def start_registries():
    write(DIR + "/hosts", "127.0.0.1 localhost registry.test\n")
    run("mount", "--bind", DIR + "/hosts", "/etc/hosts")
    run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", "/CN=registry.test",
        "-addext", "subjectAltName=DNS:registry.test", "-keyout", KEY, "-out", CERT)
    write(DIR + "/htpasswd", "ann:" + run("perl", "-e", "print crypt($ARGV[0], $ARGV[1])", PASSWORD, "$2y$04$" + "a" * 21 + "u"))
    start_registry(5000)
    start_registry(5443, auth={"htpasswd": {"realm": "test", "path": DIR + "/htpasswd"}})
    start_registry(5444, auth={"token": {"realm": "https://registry.test:5445/token", "service": "tokens",
                                         "issuer": "test-issuer", "rootcertbundle": CERT}})
    background(sys.executable, TOP + "/tests/e2e/lib/registries/token_server.py", "5445", CERT, KEY, CERT, KEY, DIR + "/tokens.log")
    for port in 5000, 5443, 5444, 5445:
        wait_for(f"port {port}", lambda: socket.socket().connect_ex(("127.0.0.1", port)) == 0)


def digest_of(data):
    return "sha256:" + hashlib.sha256(data).hexdigest()


def send(method, url, data, kind="application/octet-stream"):
    return urllib.request.urlopen(urllib.request.Request(url, data, {"Content-Type": kind}, method=method), timeout=PATIENCE)


def push_blob(repository, kind, data):
    upload = send("POST", f"http://{OPEN}/v2/{repository}/blobs/uploads/", b"").headers["Location"]
    send("PUT", f"{upload}&digest={digest_of(data)}", data)
    return {"mediaType": OCI + kind, "digest": digest_of(data), "size": len(data)}


def push_manifest(repository, tags, kind, fields):
    data = json.dumps({"schemaVersion": 2, "mediaType": OCI + kind, **fields}).encode()
    for tag in tags:
        send("PUT", f"http://{OPEN}/v2/{repository}/manifests/{tag}", data, OCI + kind)
    return {"mediaType": OCI + kind, "digest": digest_of(data), "size": len(data)}


def push_image(repository, *tags, user="", size=100):
    """A new image with one file of random bytes. Returns the descriptor of its manifest."""
    layer, member = io.BytesIO(), tarfile.TarInfo("data")
    member.size = size
    with tarfile.open(fileobj=layer, mode="w") as tar:
        tar.addfile(member, io.BytesIO(os.urandom(size)))
    config = {"os": "linux", "architecture": ARCHITECTURE, "config": {"User": user},
              "rootfs": {"type": "layers", "diff_ids": [digest_of(layer.getvalue())]}}
    return push_manifest(repository, tags, "manifest.v1+json", {
        "config": push_blob(repository, "config.v1+json", json.dumps(config).encode()),
        "layers": [push_blob(repository, "layer.v1.tar+gzip", gzip.compress(layer.getvalue(), 1))]})


def push(*arguments, **options):
    return push_image(*arguments, **options)["digest"]


def pull(name, **auth):
    return server.PullImage(image={"image": name}, auth=auth).image_ref


def status(name):
    return server.ImageStatus(image={"image": name}).image


def remove(name):
    server.RemoveImage(image={"image": name})


def listed():
    return sorted(image.id for image in server.ListImages().images)


def disk_bytes():
    return int(run("du", "-sB1", server.data + "/images/blobs", server.data + "/images/layers", "-c").split()[-2])


start_registries()
server = Server("--registry-certs-dir", DIR + "/certs", "--log-level", "debug").start()
app = push("team/app", "1", "latest", user="1000:50")


@case
def a_pulled_image_is_found_by_tag_digest_and_id():
    same(listed(), [])
    assert not server.ImageStatus(image={"image": OPEN + "/team/app:1"}).HasField("image")
    same(pull(OPEN + "/team/app:1"), app)
    same(pull(OPEN + "/team/app"), app)
    image = status(OPEN + "/team/app:1")
    same((image.id, list(image.repo_tags), list(image.repo_digests)),
         (app, [OPEN + "/team/app:1", OPEN + "/team/app:latest"], [f"{OPEN}/team/app@{app}"]))
    assert image.size > 0
    for name in OPEN + "/team/app", f"{OPEN}/team/app@{app}", f"{OPEN}/team/app:1@{app}", app, app[7:], app[7:20]:
        same(status(name), image)
    same(list(server.ListImages().images), [image])
    same(list(server.ListImages(filter={"image": {"image": app}}).images), [image])
    same(list(server.ListImages(filter={"image": {"image": "other"}}).images), [])


@case
def the_user_is_a_number_or_a_name():
    for user, wanted in ("1000:50", (1000, "")), ("0", (0, "")), ("www:www", (None, "www")), ("", (None, "")):
        push("users", "latest", user=user)
        image = status(pull(OPEN + "/users"))
        same((image.uid.value if image.HasField("uid") else None, image.username), wanted)


@case
def an_image_is_pulled_by_the_digest_of_its_index():
    manifest = push_image("multi", "one")
    index = push_manifest("multi", ["all"], "index.v1+json", {
        "manifests": [{**manifest, "platform": {"os": "linux", "architecture": ARCHITECTURE}}]})["digest"]
    same(pull(f"{OPEN}/multi:all@{index}"), manifest["digest"])
    image = status(f"{OPEN}/multi:all@{index}")
    same((image.id, list(image.repo_tags), list(image.repo_digests)), (manifest["digest"], [], [f"{OPEN}/multi@{index}"]))
    remove(image.id)
    assert image.id not in listed()


@case
def bad_names_and_missing_images_are_errors():
    fails("NOT_FOUND", "has no image team/app:none", pull, OPEN + "/team/app:none")
    fails("UNAVAILABLE", "refused", pull, "127.0.0.1:1/app")
    for name in "", "UPPER/Case", "app@sha256:12", "../../etc/passwd", BUSYBOX_ARCHIVE:
        for function in pull, status, remove:
            fails("INVALID_ARGUMENT", "", function, name)
    fails("NOT_FOUND", "nonesuch", server.PullImage, image={"image": OPEN + "/team/app", "runtime_handler": "nonesuch"})


@case
def a_private_ca_is_trusted_once_it_is_installed():
    fails("UNKNOWN", "--registry-certs-dir", pull, PRIVATE + "/team/app:1", **LOGIN)
    for host in PRIVATE, TOKENS:
        write(f"{DIR}/certs/{host}/ca.crt", open(CERT).read())
    same(pull(PRIVATE + "/team/app:1", **LOGIN), app)


@case
def credentials_count_for_one_pull_even_if_the_image_is_here():
    for name in PRIVATE + "/team/app:1", f"{PRIVATE}/team/app@{app}":
        same(pull(name, **LOGIN), app)
        fails("PERMISSION_DENIED", "imagePullSecret", pull, name)
        fails("PERMISSION_DENIED", "", pull, name, username="ann", password="wrong")


@case
def each_form_of_credentials_works():
    name = PRIVATE + "/team/app:1"
    same(pull(name, auth=base64.b64encode(f"ann:{PASSWORD}".encode()).decode()), app)
    same(pull(name, server_address=f"https://{PRIVATE}/v1/", **LOGIN), app)
    fails("PERMISSION_DENIED", "requires authentication", pull, name, server_address="other.test", **LOGIN)
    for auth in "not base64!", base64.b64encode(b"no colon").decode(), base64.b64encode(b"a:b\0c").decode():
        fails("INVALID_ARGUMENT", "USER:PASSWORD in base64", pull, name, auth=auth)
    name = TOKENS + "/team/app:1"
    fails("PERMISSION_DENIED", "", pull, name)
    same(pull(name, username="u", password="pass"), app)
    same(pull(name, identity_token="refresh-u"), app)
    fails("PERMISSION_DENIED", "", pull, name, identity_token="expired")
    request = urllib.request.Request("https://registry.test:5445/token?service=tokens&scope=repository:team/app:pull",
                                     headers={"Authorization": "Basic " + base64.b64encode(b"u:pass").decode()})
    token = json.load(urllib.request.urlopen(request, context=ssl.create_default_context(cafile=CERT)))["token"]
    same(pull(name, registry_token=token), app)
    fails("INVALID_ARGUMENT", "line break", pull, name, registry_token=token + "\r\nHost: other")


@case
def concurrent_pulls_keep_their_credentials_apart():
    ids = {f"{PRIVATE}/many/app{n}": push(f"many/app{n}", "latest", size=200000) for n in range(2)}
    pulls = [(name, login, server.begin("PullImage", image={"image": name}, auth=login))
             for name in ids for login in (LOGIN, {}, LOGIN, {}, LOGIN)]
    for name, login, future in pulls:
        if login:
            same(future.result().image_ref, ids[name])
        else:
            fails("PERMISSION_DENIED", "", future.result)


@case
def credentials_are_neither_logged_nor_stored():
    assert "PullImage" in server.log()
    secrets = ["-e", PASSWORD, "-e", base64.b64encode(f"ann:{PASSWORD}".encode()).decode(), "-e", "refresh-u"]
    same(subprocess.run(["grep", "-rlF", *secrets, server.log_path, server.data, server.run_dir]).returncode, 1)


@case
def removing_an_image_frees_its_disk_space():
    def used():
        usage, = server.ImageFsInfo().image_filesystems
        assert usage.timestamp > 1e18 and os.path.isdir(usage.fs_id.mountpoint) and usage.inodes_used.value > 0
        return usage.used_bytes.value
    before, on_disk = used(), disk_bytes()
    big = push("big", "1", "2", size=2000000)
    for name in "/big:1", "/big:2", "/big@" + big:
        pull(OPEN + name)
    assert 4000000 < used() - before < 4200000, used() - before  # packed and unpacked
    for _ in range(2):
        remove(big)
    remove(OPEN + "/big:1")
    remove(big[7:])
    assert big not in listed() and not status(OPEN + "/big:2").id
    assert used() - before < 100000 and disk_bytes() - on_disk < 100000


@case
def concurrent_removals_all_succeed_and_leave_nothing():
    def remove_and_look(image):
        remove(image)
        return image in listed() or status(image).id
    image = push("twice", "1", "2")
    with ThreadPoolExecutor(5) as pool:
        for _ in range(10):
            pull(OPEN + "/twice:1")
            pull(OPEN + "/twice:2")
            same(list(pool.map(remove_and_look, [image] * 5)), [""] * 5)


@case
def a_damaged_image_looks_missing_and_a_pull_repairs_it():
    layers = set(os.listdir(server.data + "/images/layers"))
    damaged = push("damaged", "latest")
    pull(OPEN + "/damaged")
    layer, = set(os.listdir(server.data + "/images/layers")) - layers
    run("rm", "-r", f"{server.data}/images/layers/{layer}")
    assert not status(OPEN + "/damaged").id and damaged in listed()
    pull(OPEN + "/damaged")
    same(status(OPEN + "/damaged").id, damaged)


@case
def an_archive_is_imported_without_a_registry():
    same(server.load(BUSYBOX_ARCHIVE), [BUSYBOX])
    same(list(status("demo/busybox:1").repo_tags), [BUSYBOX])
    for path, text in (CERT, ""), (DIR, "not a regular file"), (DIR + "/none", "No such file"):
        done = subprocess.run([PROGRAM, "--socket", server.socket, "import", path], capture_output=True, text=True)
        assert done.returncode != 0 and path in done.stderr and text in done.stderr, done.stderr


@case
def images_survive_kill_9_and_archives_are_imported_at_the_start():
    before = listed()
    remove(BUSYBOX)
    server.kill()
    server.start("--import", DIR + "/none", "--import", BUSYBOX_ARCHIVE)
    same(listed(), before)


@case
def plain_http_and_mirrors_need_their_options():
    fails("UNKNOWN", "--insecure-registry", pull, PLAIN + "/team/app:1")
    server.stop()
    server.start("--insecure-registry", PLAIN, "--registry-mirror", f"docker.io=http://{OPEN}")
    same(pull(PLAIN + "/team/app:1"), app)
    same(pull("team/app:1"), app)
    assert "docker.io/team/app:1" in status(app).repo_tags


finish()
