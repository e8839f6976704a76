/* SPDX-License-Identifier: Apache-2.0 */
/*
 * themes - what a story is mostly about.
 *
 * A fault of the product often needs three or four particular steps on a service with a particular
 * feature. A story that draws from all actions hardly ever has those, so most stories keep to the
 * few actions and features that bear on one guarantee. The seeds take the themes in turn.
 */
#ifndef WHERRY_TESTS_SIM_SYSTEM_THEMES_H
#define WHERRY_TESTS_SIM_SYSTEM_THEMES_H

#include "stacks.h"

/* Each list ends at its first zero. An entry that stands twice is drawn twice as often. */
struct theme {
    const char *name;
    const char *actions[28];      /* the starts of their texts; none: the story has no theme */
    const char *features[10];     /* likewise; most services that can have one of these do */
    enum storage_kind storage[8]; /* of the services that have any */
    unsigned roles;               /* the set of the services that each stack has for sure */
    int defect_percent;           /* of the releases */
    int hasty_percent;            /* of the commands, which nobody waits for */
    int copies_percent;           /* of the named volumes, which have two copies */
    int heir_percent;             /* of the releases, which give storage to another service */
    int sidecar_percent;          /* of the releases, which add or remove the sidecar */
    int long_percent;             /* of the faults, which last for over half a minute; 0: few */
    bool is_calm;                 /* no fault is aimed at a command, and all faults are short */
    bool is_about_tenant;
    bool backs_up; /* there is a target from the start, and the files have backup-before-deploy */
};

/* Return the theme of @seed. */
const struct theme *theme_of(uint64_t seed);

#endif
