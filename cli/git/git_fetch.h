/* SPDX-License-Identifier: Apache-2.0 */
/*
 * git_fetch - the git commands of a poll and of a checkout. They are stages of git_sandbox.h.
 */
#ifndef WHERRY_CLI_GIT_GIT_FETCH_H
#define WHERRY_CLI_GIT_GIT_FETCH_H

#include "cluster/api/git_job.h"

/* List the refs that @order asks for into answer->listing, and tell the server's host key. */
void git_fetch_refs(const struct git_order *order, struct git_answer *answer);

/* Check the commit of order->stack out into GIT_CHECKOUT, with its submodules. Except for a
 * preview, the commit that was deployed from the same ref must be one of its ancestors. */
void git_fetch_commit(const struct git_order *order, struct git_answer *answer);

#endif
