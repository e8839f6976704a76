#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""cri_client.py IMAGE NAME...: creates pods, waits until all run, and prints "KEY MILLISECONDS" lines.

It runs inside a lab of tests/e2e/lib/kubelet, whose kubelet logs its calls to the runtime.

    running   from the first request until the API server reports every pod as running
    output    from the first request until the last container wrote its line
    runtime   from the first RunPodSandbox until the last StartContainer returned
    sandbox   the first RunPodSandbox alone
"""
import datetime
import glob
import http.client
import json
import os
import ssl
import sys
import time

PODS = "/api/v1/namespaces/default/pods"


def connect():
    context = ssl.create_default_context(cafile="certs/apiserver.crt")
    connection = http.client.HTTPSConnection("192.0.2.1", 6443, context=context, timeout=120)
    connection.connect()
    return connection


def request(connection, method, path, body=None):
    with open("token.header") as file:
        name, value = file.read().strip().split(": ")
    connection.request(method, path, body, {name: value, "Content-Type": "application/json"})
    response = connection.getresponse()
    if response.status >= 300:
        sys.exit(response.read().decode())
    return response


def pod(image, name):
    container = {"name": "main", "image": image, "command": ["sh", "-c", "echo up; exec sleep 100000"]}
    spec = {"nodeName": "node1", "terminationGracePeriodSeconds": 1, "containers": [container]}
    return json.dumps({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec})


def first_output(name):
    for _ in range(1000):
        for path in glob.glob(f"/var/log/pods/default_{name}_*/main/0.log"):
            with open(path) as file:
                stamp = file.readline().partition(" ")[0]
            if stamp:
                return datetime.datetime.fromisoformat(stamp).timestamp()
        time.sleep(0.01)
    sys.exit(f"pod {name} wrote nothing")


def call_times(lines, message):
    """When the kubelet logged this message. Its lines begin with "I1229 20:51:43.868306", in local time."""
    year = datetime.date.today().year
    return [
        datetime.datetime.strptime(f"{year}{line[1:21]}", "%Y%m%d %H:%M:%S.%f").timestamp()
        for line in lines
        if f'"[RemoteRuntimeService] {message}"' in line
    ]


def main(image, *names):
    log_start = os.path.getsize("kubelet.log")
    writer = connect()
    version = json.load(request(writer, "GET", f"{PODS}?limit=1"))["metadata"]["resourceVersion"]
    events = request(connect(), "GET", f"{PODS}?watch=1&resourceVersion={version}")
    start = time.time()
    for name in names:
        request(writer, "POST", PODS, pod(image, name)).read()
    waiting = set(names)
    while waiting:
        changed = json.loads(events.readline())["object"]
        if changed["status"]["phase"] == "Running":
            waiting.discard(changed["metadata"]["name"])
    seconds = {"running": time.time() - start, "output": max(map(first_output, names)) - start}

    with open("kubelet.log", errors="replace") as file:
        file.seek(log_start)
        lines = file.readlines()
    begun, started = call_times(lines, "RunPodSandbox"), call_times(lines, "StartContainer Response")
    if len(begun) != len(names) or len(started) != len(names):
        sys.exit(f"the kubelet logged {len(begun)} sandboxes and {len(started)} starts for {len(names)} pods")
    seconds["runtime"] = started[-1] - begun[0]
    seconds["sandbox"] = call_times(lines, "RunPodSandbox Response")[0] - begun[0]
    for key, value in seconds.items():
        print(key, round(value * 1000, 1))


main(*sys.argv[1:])
