/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stack_rollback - choose the revisions that undo the last deploy of a stack.
 *
 * The stack returns to how it was before that deploy. If one of the services that it changed had a
 * failed revision then, it goes back to before the deploy of that one, and so on. So the result is
 * a combination that has worked. Work that runs once (store/task/run_once.h) stays as it is. Pure.
 */
#ifndef WHERRY_CLI_SERVICE_STACK_ROLLBACK_H
#define WHERRY_CLI_SERVICE_STACK_ROLLBACK_H

#include "cluster/api/api.h"

struct err;

/* Whether a service ends up at the same deploy as the rest of its stack, or why not. */
enum rollback_fit {
    ROLLBACK_FITS,
    ROLLBACK_ADDED_LATER,  /* it did not exist then, or it was removed and created again since */
    ROLLBACK_OTHER_DEPLOY, /* it was rolled back without the others */
    ROLLBACK_STAYS_PAUSED, /* its rollout is paused, and the deploys that are undone did not change
                              it */
};

struct rollback_choice {
    int64_t revision; /* to go back to; 0: the service stays as it is */
    enum rollback_fit fit;
};

/* Fill @ret_choices with a choice for each of the @n @histories, which are those of all services of
 * one stack. Fails with ERR_NOTFOUND if a revision that is needed is no longer kept. */
int stack_rollback_choose(const struct history_reply *histories, size_t n,
                          struct rollback_choice *ret_choices, struct err *err);

#endif
