#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compare what a case observed with Docker's recorded answers and the table of differences.

  compare.py case NAME TARGET OBSERVED [VERSIONS]   with VERSIONS, record it instead; status 77: skipped
  compare.py table                                  each row of the table is used by a case
"""
import fnmatch
import os
import re
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
TABLE = "docs/reference/docker-differences.md"
SKIPPED = 77


def read(path):
    with open(os.path.join(HERE, path), encoding="utf-8", errors="backslashreplace", newline="") as file:
        return file.read()


def table_rows():
    return set(re.findall(r"^\|.*<!-- ([a-z0-9-]+) -->", read("../../" + TABLE), re.M))


def printable(value):
    """Escape control characters and trailing spaces, which editors and Git would change."""
    return re.sub(r"[\x00-\x08\x0b-\x1f\x7f]|[ \t]$", lambda m: f"\\x{ord(m[0]):02x}", value, flags=re.M)


def entry(name, value):
    if "\n" not in value:
        return f"{name}: {value}".rstrip(" ") + "\n"
    return f"{name}:\n" + "".join(f"  | {line}".rstrip(" ") + "\n" for line in value.split("\n"))


def read_recording(path):
    entries = re.findall(r"^([^#\s].*?):(?: (.*))?\n((?:  \|.*\n)*)", read(path), re.M)
    return {name: value or re.sub(r"^  \| ?", "", lines, flags=re.M)[:-1] for name, value, lines in entries}


class Run:
    """What case.sh reported: records of four fields, each ended by a NUL."""

    def __init__(self, path):
        self.observed, self.pinned, self.skips, self.errors = {}, {}, {}, []
        fields = iter(read(path).split("\0"))
        for kind, name, value, row in zip(fields, fields, fields, fields):
            if kind == "observe":
                if name in self.observed or not re.fullmatch(r"[^#\s]((?!: ).)*", name):
                    self.errors.append(f"invalid or repeated name '{name}'")
                self.observed[name] = printable(value)
            elif kind == "differs":
                self.pinned[name] = (printable(value), row)
            elif kind == "skip":
                self.skips[name] = value
            else:
                self.errors.append(name)

    def skipped(self, name):
        return name not in self.observed and any(fnmatch.fnmatchcase(name, glob) for glob in self.skips)


def compare(run, recorded, target):
    rows = table_rows()
    for name in {**recorded, **run.observed, **run.pinned}:
        if run.skipped(name):
            continue
        if name not in recorded:
            yield f"{name}: not recorded: run tests/differential/run.sh --record on this case"
            continue
        if name not in run.observed:
            yield f"{name}: not observed"
            continue
        docker, answer = recorded[name], run.observed[name]
        expected, row = run.pinned.get(name, (docker, None))
        if row and row not in rows:
            yield f"{name}: no row <!-- {row} --> in {TABLE}"
        elif row and answer == docker:
            yield f"{name}: no longer differs: remove its 'differs' line, and the row '{row}' if nothing else uses it"
        elif answer != expected:
            text = entry("recorded", docker) + (entry("pinned", expected) if row else "") + entry(target.ljust(8), answer)
            yield name + ("\n" + text.rstrip("\n")).replace("\n", "\n    ")


def run_case(name, target, observed, versions=None):
    run, path = Run(observed), os.path.join(HERE, "recorded", name + ".txt")
    title = f"{name} on {target}"
    if "*" in run.skips and not run.observed and not run.errors:
        print(f"skip {title}: {run.skips['*']}")
        return SKIPPED
    recorded = read_recording(path) if os.path.exists(path) else {}
    problems = run.errors + ([] if run.observed else ["the case observed nothing"])
    if versions and not problems:
        answers = {**run.observed, **{key: value for key, value in recorded.items() if run.skipped(key)}}
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "w", encoding="utf-8") as file:
            file.write(f"# Recorded from {versions}\n" + "".join(entry(*item) for item in answers.items()))
        recorded, title = read_recording(path), title + ", recorded"
    if not run.errors:
        problems += compare(run, recorded, target)
    for glob, reason in run.skips.items():
        print(f"skip {title}, answers '{glob}': {reason}")
    print(f"{'FAIL' if problems else 'ok  '} {title}: {len(run.observed)} answers, {len(run.pinned)} known to differ")
    for problem in problems:
        print("     " + problem.replace("\n", "\n     "))
    return 1 if problems else 0


def check_table():
    used = set()
    for group in ("commands", "compose"):
        for name in os.listdir(os.path.join(HERE, group)):
            if name.endswith(".sh"):
                used.update(re.findall(r"^[^#\n]*\bdiffers ([a-z0-9-]+) ", read(f"{group}/{name}"), re.M))
    unused = sorted(table_rows() - used)
    for row in unused:
        print(f"{TABLE}: no case has 'differs {row}'")
    return 1 if unused else 0


if __name__ == "__main__":
    sys.exit({"case": run_case, "table": check_table}[sys.argv[1]](*sys.argv[2:]))
