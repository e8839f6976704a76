/* SPDX-License-Identifier: Apache-2.0 */
/*
 * git_fetch - run git to list a repository's refs, or to check out a commit. Both functions are
 * callbacks for git_sandbox_run(). On failure they put a message into answer->outcome.error.
 */
#ifndef WHERRY_CLI_GIT_GIT_FETCH_H
#define WHERRY_CLI_GIT_GIT_FETCH_H

#include "cluster/api/git_job.h"

/* List the refs that @order asks for into answer->listing. If @order has no SSH host keys,
 * answer->known_hosts gets those that the server has shown. */
void git_fetch_refs(const struct git_order *order, struct git_answer *answer);

/* Check the commit of order->stack out into GIT_CHECKOUT, with its submodules. Except for a
 * preview, the commit that was deployed from the same ref must be one of its ancestors. */
void git_fetch_commit(const struct git_order *order, struct git_answer *answer);

#endif
