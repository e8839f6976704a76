/* SPDX-License-Identifier: Apache-2.0 */
/*
 * requirements - install the distribution packages that a node needs, and run 'machine check'
 * on it. 'machine add' and 'machine upgrade' share these steps.
 *
 * All functions block, and run on the thread that works on the machine.
 */
#ifndef WHERRY_CLI_MACHINE_REQUIREMENTS_H
#define WHERRY_CLI_MACHINE_REQUIREMENTS_H

#include "cli/machine/fleet.h"

#define MINIMAL_HELP "skip packages for sites, builds, backups, replicated volumes and wireguard-go"

/* Selects the optional packages to install. A witness (a node that only votes) never gets more than
 * wireguard-go. */
struct package_choice {
    bool minimal;  /* install no optional packages */
    bool restores; /* install the packages for backups, even with @minimal */
    bool bundled;  /* install only the packages that an offline bundle contains */
};

/* Install the optional packages that @choice selects and @m lacks. A package that is unavailable
 * only adds a line to m->notes. The machine remembers @choice->minimal, which later shows in
 * m->facts.minimal. */
int requirements_install(struct machine *m, const struct package_choice *choice, struct err *err);

/* Return the names of the optional packages that @choice selects and @m lacks, separated by spaces.
 * Returns "" if none is missing or the machine does not answer. The caller frees the string. */
char *requirements_missing(struct machine *m, const struct package_choice *choice);

/* When 'machine check' runs, which decides the checks that count. */
enum check_occasion {
    CHECK_BEFORE_INSTALL, /* only the checks that installing cannot fix */
    /* only the other checks: program versions, and running a test container */
    CHECK_AFTER_INSTALL,
    CHECK_DRY_RUN, /* all checks, but those of CHECK_AFTER_INSTALL only give notes */
    CHECK_NODE,    /* for a running node: failed checks only give notes */
};

/* Run 'machine check' on @m with the uploaded binaries, or else with the installed binaries. Fails
 * with the first unmet requirement that counts on this @occasion; other problems are added to
 * m->notes. If @opens_firewall is true, blocked ports that the caller is going to open get no note.
 * A line "REASON/RESULT=WHAT: TEXT" for each check is appended to @out, which may be NULL. */
int requirements_check(struct machine *m, enum check_occasion occasion, bool opens_firewall,
                       struct buf *out, struct err *err);

#endif
