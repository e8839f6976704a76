/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stack_rollback - the revisions that undo the last deploy of a stack.
 *
 * The stack returns to how it was before that deploy. If one of the services that it changed had a
 * failed revision then, it goes back to before the deploy of that one, and so on. So the result is
 * a combination that has worked. Work that runs once (store/run_once.h) stays as it is. Pure.
 */
#ifndef WHERRY_CLI_SERVICE_STACK_ROLLBACK_H
#define WHERRY_CLI_SERVICE_STACK_ROLLBACK_H

#include "cluster/api/api.h"

struct err;

/* Fill @ret_revisions with a revision for each of the @n @histories, which are those of all
 * services of one stack. It is 0 for a service that stays as it is, and -1 for one that stays
 * because it was added later. Fails with ERR_NOTFOUND if a revision that is needed is no longer
 * kept. */
int stack_rollback_choose(const struct history_reply *histories, size_t n, int64_t *ret_revisions,
                          struct err *err);

#endif
