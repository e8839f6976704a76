#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Fails unless tenant_rights.txt names a test that exists for each clause of the manual's table of
what a tenant can and cannot do."""
import pathlib
import re
import sys

TESTS = pathlib.Path(__file__).resolve().parent
PAGE = TESTS.parent / "docs/operate/security.md"


def read_table():
    """Returns the text of each cell by its heading, such as "Git cannot"."""
    section = PAGE.read_text().split("### What a tenant can do\n")[1].split("\n#")[0]
    rows = [line for line in section.splitlines() if line.startswith("|")][2:]
    cells = {}
    for row in rows:
        plain = re.sub(r"\[([^]]*)\]\([^)]*\)", r"\1", row).replace("`", "")
        topic, can, cannot = (cell.strip() for cell in plain.strip("|").split("|"))
        cells.update({f"{topic} can": can, f"{topic} cannot": cannot})
    return cells


def read_clauses():
    """Returns (heading, clause, tests) for each clause."""
    clauses = []
    for line in (TESTS / "tenant_rights.txt").read_text().splitlines():
        if line.startswith("    "):
            clauses[-1][2].append(line.strip())
        elif line and not line.startswith("#"):
            clauses.append((*line.split(": ", 1), []))
    return clauses


def exists(test):
    file, name = test.split(" ", 1)
    path = TESTS / file
    forms = (r"^STAGED_RUN\(%s\)", r"^static void %s\(void \*\*", r'^test_case "%s"', r"^%s +\|")
    text = path.read_text() if path.is_file() else ""
    return any(re.search(form % re.escape(name), text, re.M) for form in forms)


def find_problems():
    cells = read_table()
    for heading, clause, tests in read_clauses():
        if clause not in cells.get(heading, ""):
            yield f"the table does not say '{heading}: {clause}'"
            continue
        cells[heading] = cells[heading].replace(clause, "", 1)
        if not tests:
            yield f"no test for '{heading}: {clause}'"
        yield from (f"no such test: {test}" for test in tests if not exists(test))
    for heading, rest in cells.items():
        if re.sub(r"\b(and|or)\b|\W", "", rest):
            yield f"no test for '{heading}: {rest.strip(' ,.')}'"


problems = [f"tests/tenant_rights.txt: {problem}" for problem in find_problems()]
sys.exit("\n".join(problems) or None)
