#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""inside.py CHECK MANIFESTS STACK: compare a stack that runs on stand-in images with its manifests.

CHECK is a function of CHECKS. $WHERRY is the command, and $NODES has the nodes' addresses.
Prints each difference, and fails if there is one.
"""
import hashlib
import json
import os
import re
import subprocess
import sys

from manifests import Application, get, tcp_ports

differences = []


def expect(what, found, *allowed):
    if found not in allowed:
        differences.append(f"{what}: found {found!r}, expected {' or '.join(map(repr, allowed))}")


def output(*command):
    return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False).stdout


def wherry(*arguments):
    return output(os.environ["WHERRY"], *arguments)


class Container:
    """A container of one replica."""

    def __init__(self, stack, workload, manifest, index):
        self.workload, self.manifest, self.index = workload, manifest, index
        self.first = manifest is workload.containers[0]
        self.task = f"{stack}.{workload.name}{'' if self.first else '_' + manifest['name']}.{index + 1}"
        self.hostname = self.run("hostname")

    def run(self, script, *arguments):
        return wherry("exec", self.task, "dash", "-c", script, "dash", *arguments).rstrip("\n")

    def fields(self):
        address = self.run("busybox ip -4 -o address show dev eth0")
        return {"metadata.name": self.hostname, "metadata.namespace": self.workload.namespace,
                "status.podIP": re.search(r"inet ([\d.]+)", address)[1]}


def processes(_, containers):
    """Init containers ran one after the other, then the container: each with its arguments, as its user."""
    for c in containers:
        lines, fields = [], c.fields()
        for manifest in (c.workload.init_containers if c.first else []) + [c.manifest]:
            words = "".join(word + "\0" for word in c.workload.arguments(manifest, fields))
            call = f"{c.workload.user(manifest)} {hashlib.sha256(words.encode()).hexdigest()[:12]}"
            lines += ["start " + call, "exit 0 " + call]
        # A probe may time out on a busy machine, so what follows the first start does not count.
        logged = re.findall(r"stand-in: (.*)", wherry("logs", "--no-history", c.task))
        expect(f"{c.task}: processes", logged[:len(lines) - 1], lines[:-1])


def environment(_, containers):
    for c in containers:
        found = dict(v.split("=", 1) for v in c.run("cat /proc/1/environ").split("\0") if "=" in v)
        for name, value in c.workload.environment(c.manifest, c.fields()).items():
            expect(f"{c.task}: ${name}", found.get(name), value)


def files(_, containers):
    """The container's user reads each file, and cannot change it."""
    for c in containers:
        for path, content, mode in c.workload.files(c.manifest):
            found = c.run('sha256sum <"$1" | cut -c1-64; stat -Lc %a "$1"; [ ! -w "$1" ] || echo writable', path)
            modes = {mode, mode | 0o440} if c.workload.fs_group is not None else {mode}
            expect(f"{c.task}: {path}", found, *(f"{hashlib.sha256(content).hexdigest()}\n{m:o}" for m in modes))


def owners(_, containers):
    """Volumes are writable, new files get the fsGroup, and a replica sees only its own."""
    for c in containers:
        uid, gid = c.workload.user(c.manifest).split(":")
        gid = gid if c.workload.fs_group is None else c.workload.fs_group
        for path, _ in c.workload.directories(c.manifest):
            found = c.run('touch "$1" && stat -c %u:%g "$1"', f"{path}/replica-{c.index}")
            expect(f"{c.task}: a new file in {path}", found, f"{uid}:{gid}")
        read_only = bool(get(c.manifest, "securityContext.readOnlyRootFilesystem"))
        expect(f"{c.task}: read-only root", c.run("awk '$2 == \"/\" {print $4}' /proc/mounts").startswith("ro"), read_only)
    for c in containers:
        for path, shared in c.workload.directories(c.manifest):
            replicas = range(c.workload.replicas) if shared else [c.index]
            expect(f"{c.task}: {path}", c.run('cd "$1" && echo replica-*', path), " ".join(f"replica-{i}" for i in replicas))


def backends(application, containers, service, port):
    """What whoami may answer behind this port of a Service."""
    return [f"{c.hostname} {c.workload.target(port)}" for c in containers
            if c.first and c.workload in application.selected(service)]


def names(application, containers):
    """From each container, every name and port of a Service leads to the target port of one of its pods."""
    for c in containers:
        w = c.workload
        if w.stateful:
            expect(f"{c.task}: hostname -f", c.run("hostname -f"),
                   f"{w.name}-{c.index}.{w.subdomain}.{w.namespace}.svc.cluster.local")
        partner = next(p for p in containers if p.first and (p.workload, p.index) == (w, c.index))
        expect(f"{c.task}: hostname", c.hostname, partner.hostname)
        urls = {f"127.0.0.1:{port}": [f"{c.hostname} {port}"] for port in partner.run("cat /etc/stand-in-ports").split()}
        for service in application.of_kind("Service"):
            name = service["metadata"]["name"]
            for host in name, f"{name}.{w.namespace}", f"{name}.{w.namespace}.svc", f"{name}.{w.namespace}.svc.cluster.local":
                for port in tcp_ports(service):
                    answers = backends(application, containers, service, port)
                    if get(service, "spec.clusterIP") != "None":
                        urls[f"{host}:{port['port']}"] = answers
                        continue
                    urls[f"{host}:{answers[0].split()[1]}"] = answers
                    for pod in containers:
                        if pod.workload.subdomain == name:
                            target = pod.workload.target(port)
                            urls[f"{pod.hostname}.{host}:{target}"] = [f"{pod.hostname} {target}"]
        found = c.run('for url; do echo "$(wget -qO - "http://$url/cgi-bin/whoami" 2>&1)"; done', *urls).split("\n")
        expect(f"{c.task}: number of answers", len(found), len(urls))
        for (url, answers), answer in zip(urls.items(), found):
            expect(f"{c.task}: {url}", answer, *answers)


def ports(application, containers):
    """Node ports, load balancers and Ingress rules answer on every node."""
    for node in os.environ["NODES"].split():
        urls = {}
        for service in application.of_kind("Service"):
            for port in tcp_ports(service):
                outside = port["port"] if get(service, "spec.type") == "LoadBalancer" else port.get("nodePort")
                if outside:
                    urls[f"{node}:{outside}"] = backends(application, containers, service, port)
        for rule in (r for ingress in application.of_kind("Ingress") for r in ingress["spec"]["rules"]):
            backend, = (p["backend"]["service"] for p in rule["http"]["paths"] if p["path"] == "/")
            service = application.find("Service", backend["name"])
            port, = (p for p in tcp_ports(service) if backend["port"] in ({"number": p["port"]}, {"name": p.get("name")}))
            urls[rule["host"]] = backends(application, containers, service, port)
        for url, answers in urls.items():
            found = output("curl", "-sSkL", "-m", "60", "--noproxy", "*", "--connect-to", f"::{node}:",
                           f"http://{url}/cgi-bin/whoami")
            expect(f"{url} through {node}", found.strip(), *answers)


CHECKS = {check.__name__: check for check in (processes, environment, files, owners, names, ports)}


def main(check, manifests, stack):
    application = Application(manifests)
    tasks = [t for t in json.loads(wherry("ps", stack, "--json")) if t["state"] == "running"]
    containers = [Container(stack, w, c, i) for w in application.workloads for c in w.containers for i in range(w.replicas)]
    expect("tasks", sorted(t["name"] for t in tasks), sorted(c.task for c in containers))
    if not differences:
        CHECKS[check](application, containers)
    print("\n".join(differences))
    return 1 if differences else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
