/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rollback_choice - choose the revisions that undo the last deploy of a stack, for a cluster that
 * has no records of deploys.
 *
 * The stack returns to how it was before that deploy. If a service that the deploy changed was on a
 * failed revision at that time, the stack goes further back, to before that revision was deployed,
 * and so on. So the result is a combination of revisions that has worked. Jobs and migrations
 * (store/task/run_once.h) are not rolled back. Pure.
 */
#ifndef WHERRY_CLI_LEGACY_ROLLBACK_CHOICE_H
#define WHERRY_CLI_LEGACY_ROLLBACK_CHOICE_H

#include "cluster/api/api.h"

struct err;

/* Whether the rollback takes a service back to the same earlier deploy as the rest of its stack, or
 * why not. */
enum rollback_fit {
    ROLLBACK_FITS,         /* the service ends up at the same deploy */
    ROLLBACK_ADDED_LATER,  /* the service was created, or re-created, after that deploy */
    ROLLBACK_OTHER_DEPLOY, /* the service was rolled back separately from the others */
    /* The service's rollout is paused, and the undone deploys did not change the service. */
    ROLLBACK_STAYS_PAUSED,
};

struct rollback_choice {
    int64_t revision; /* the revision to go back to; 0: the service stays as it is */
    enum rollback_fit fit;
};

/* Choose a revision for each service of a stack, and store the choices in @ret_choices. @histories
 * has the revision history of each of the stack's @n services. Fails with ERR_NOTFOUND if a
 * revision that is needed is no longer kept. */
int rollback_choice_make(const struct history_reply *histories, size_t n,
                         struct rollback_choice *ret_choices, struct err *err);

#endif
