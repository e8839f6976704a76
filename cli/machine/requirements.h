/* SPDX-License-Identifier: Apache-2.0 */
/*
 * requirements - install the distribution packages that a node needs, and run 'machine check' on
 * it. 'machine add' and 'machine upgrade' share these steps.
 *
 * All functions block, and run on the thread that works on the machine.
 */
#ifndef WHERRY_CLI_MACHINE_REQUIREMENTS_H
#define WHERRY_CLI_MACHINE_REQUIREMENTS_H

#include "cli/machine/parallel_fleet.h"

#define MINIMAL_HELP "skip packages for sites, builds, backups, replicated volumes and wireguard-go"

/* What narrows the optional packages. A witness gets only wireguard-go in any case. */
struct package_choice {
    bool minimal;  /* none at all */
    bool restores; /* those for backups, even with @minimal */
    bool bundled;  /* only those that a bundle has */
};

/* Install the optional packages of @choice that @m lacks. One that cannot be had is only a note of
 * @m. The machine remembers @choice->minimal, which the next probe reports. */
int requirements_install(struct machine *m, const struct package_choice *choice, struct err *err);

/* Return the names of those packages, separated by spaces. It is "" if there are none, or if the
 * machine does not answer. The caller frees it. */
char *requirements_missing(struct machine *m, const struct package_choice *choice);

enum check_occasion {
    CHECK_BEFORE_INSTALL, /* what the installation cannot change */
    CHECK_AFTER_INSTALL,  /* the rest: the versions of programs, and the trial */
    CHECK_DRY_RUN,        /* both, but a trial may fail for lack of what would be installed */
    CHECK_NODE,           /* a node that is in service; no finding is a failure */
};

/* Run 'machine check' with the staged binaries, or else with the installed ones. Fails with the
 * first requirement that is not met on this @occasion; other findings become notes of @m. With
 * @opens_firewall, ports that the caller is going to open are no finding. @out, which may be NULL,
 * gets a line "REASON/RESULT=WHAT: TEXT" for each check. */
int requirements_check(struct machine *m, enum check_occasion occasion, bool opens_firewall,
                       struct buf *out, struct err *err);

#endif
