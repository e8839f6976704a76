/* SPDX-License-Identifier: Apache-2.0 */
/*
 * git_fetch - run git to list a repository's refs, or to check out a commit. Both functions are
 * callbacks for git_sandbox_run(). @order is the daemon's request (cluster/api/git_job.h): the
 * repository, its credentials and what to fetch. On failure the functions put a message into
 * answer->outcome.error.
 */
#ifndef WHERRY_CLI_GIT_GIT_FETCH_H
#define WHERRY_CLI_GIT_GIT_FETCH_H

#include "cluster/api/git_job.h"

/* List the refs that @order asks for into answer->listing. If @order has no SSH host keys,
 * answer->known_hosts gets the host keys that the server presented. */
void git_fetch_refs(const struct git_order *order, struct git_answer *answer);

/* Check the commit of order->stack out into GIT_CHECKOUT, with its submodules. Fails unless the
 * commit last deployed from the same ref is an ancestor of the new commit. That check is skipped
 * for a preview (a temporary stack for a branch). */
void git_fetch_commit(const struct git_order *order, struct git_answer *answer);

#endif
