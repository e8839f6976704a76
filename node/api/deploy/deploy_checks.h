/* SPDX-License-Identifier: Apache-2.0 */
/*
 * deploy_checks - the one list of checks that every deploy and every plan goes through.
 *
 * A check may complete the request, add findings, or refuse it. The command line, git, the web UI
 * and Docker's API all come through here, and a plan differs only in what it does afterwards.
 * Loop thread.
 */
#ifndef WHERRY_NODE_API_DEPLOY_DEPLOY_CHECKS_H
#define WHERRY_NODE_API_DEPLOY_DEPLOY_CHECKS_H

#include "node/api/api.h"
#include "node/api/deploy/host_path_survey.h"
#include "node/plan/plan_facts.h"
#include "node/security/trust/contents.h"

/* A deploy or a plan, from its request to its reply. */
struct deploying {
    struct api_call *call;
    struct deploy_request request; /* as the checks have completed it */
    bool is_plan;
    int64_t expected_revision; /* of the stack, when the request came */
    struct deploy_reply reply; /* holds the warnings, even for a plan */
    struct plan_reply plan;    /* holds the findings, even for a deploy */
    struct content_adds adds;  /* versions of configs and secrets that it brings */
    size_t added;              /* of them, so far */
    /* For the checks: */
    struct path_survey survey; /* what the nodes have at its host paths */
    struct plan_facts facts;   /* and on their disks */
    size_t check;
    size_t warnings_seen, findings_seen;
    struct store *state; /* a copy, while a thread tries the deploy out */
    struct err err;
    void (*on_passed)(struct deploying *w);
};

/* Check a copy of @request. If all checks pass, @on_passed gets the result, answers @c, and calls
 * deploying_free(). Otherwise @c fails. Either may happen before this returns. */
void deploy_checks_run(struct api_call *c, const struct deploy_request *request, bool is_plan,
                       void (*on_passed)(struct deploying *w));

/* Return the change that carries out @w in @store. It borrows everything from @w but the array of
 * services, which the caller frees. */
struct change_stack_deploy deploying_change(const struct deploying *w, struct store *store);

/* Free @w. */
void deploying_free(struct deploying *w);

#endif
