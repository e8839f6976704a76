# SPDX-License-Identifier: Apache-2.0
"""Compares this network namespace with the table of claims, which is generated from runtime/net/claims.h.

    claims.py snapshot
    claims.py installed SNAPSHOT PAGE SUBNET...    fails if a change since the snapshot is not claimed
    claims.py removed SNAPSHOT PAGE                fails unless each change is listed as one that stays
"""
import collections
import fnmatch
import ipaddress
import json
import re
import subprocess
import sys


def run(command):
    return subprocess.run(command.split(), check=True, capture_output=True, text=True).stdout


def snapshot():
    """Yields (kind of claim, value, device, detail)."""
    for link in json.loads(run("ip -j address")):
        name = link["ifname"]
        yield "Devices", name, name, link["mtu"]
        for address in link["addr_info"]:
            if not re.match("fe80::.*ff:fe", address["local"]):  # the kernel adds those when it likes
                yield "Addresses", address["local"], name, ""
        for priority in re.findall(r"pref (\d+)", run(f"tc filter show dev {name} ingress")):
            yield "tc filters", priority, name, ""
    for qdisc in json.loads(run("tc -j qdisc")):
        yield "qdisc", qdisc["kind"], qdisc["dev"], ""
    for family in "-4", "-6":
        for route in json.loads(run(f"ip {family} -j -d -N route show table all")):
            if route["protocol"] != "2":  # the kernel's follow from the addresses
                where = route.get("dev", ""), f"route to {route['dst']} in {route['table']}"
                yield "Route protocols", route["protocol"], *where
                if route["table"] in ("254", "255"):
                    yield "Addresses", route["dst"], *where
                else:
                    yield "Routing tables", hex(int(route["table"]) & ~0xFFFF), *where
        for rule in json.loads(run(f"ip {family} -j -d -N rule")):
            yield "Route protocols", rule.get("protocol", ""), "", str(rule)
            if "fwmark" in rule:
                yield "Marks", hex(int(rule["fwmark"], 16) & ~0xFFFF), "", str(rule)
    for line in run("nft list tables").splitlines():
        yield "nftables tables", line.split()[2], "", line
    for line in (run("iptables-save") + run("ip6tables-save")).splitlines():
        if line[0] in "-:":
            comment = re.search(r"--comment (\w+)|$", line).group(1) or ""
            yield "iptables rules", comment, "", line.split(" [")[0]
    for words in map(str.split, run("ss -Hltun").splitlines()):
        yield "Ports", f"{words[4].rsplit(':', 1)[1]}/{words[0]}", "", words[4]
    for line in run("sysctl -a -r ^net").splitlines():
        name, _, value = line.partition(" = ")
        if name not in ("net.netfilter.nf_conntrack_count", "net.ipv4.tcp_fastopen_key"):  # no settings
            yield "Settings", name, re.search(r"(?:conf|neigh)\.([^.]+)|$", name).group(1) or "", value


def is_claimed(claims, kind, value, device):
    if kind in ("Settings", "qdisc") and is_claimed(claims, "Devices", device, ""):
        return True
    if kind == "qdisc":
        return value == "clsact" and claims["tc filters"]
    if kind == "Addresses" and value != "default":
        net = ipaddress.ip_network(value)
        return any(net.version == c.version and net.subnet_of(c) for c in map(ipaddress.ip_network, claims[kind]))
    return any(fnmatch.fnmatch(value, pattern) for pattern in claims[kind])


def compare(mode, path, page, *subnets):
    claims = collections.defaultdict(list, Addresses=list(subnets))
    table = re.search("generated: claims -->\n(.*?)<!--", open(page).read(), re.S).group(1)
    for row in table.splitlines():
        if mode == "installed" or "stays after an uninstall" in row:
            kind, values = row[2:].split(" | ")[:2]
            claims[kind] += re.findall("`(.*?)`", values)
    before, now = set(map(tuple, json.load(open(path)))), set(snapshot())
    wrong = [item for item in before ^ now if not is_claimed(claims, *item[:3])]
    for item in sorted(wrong):
        print("added:" if item in now else "removed:", *item)
    print("changed:", ", ".join(sorted({item[0] for item in before ^ now})))
    return bool(wrong)


if sys.argv[1] == "snapshot":
    json.dump(list(snapshot()), sys.stdout)
else:
    sys.exit(compare(*sys.argv[1:]))
