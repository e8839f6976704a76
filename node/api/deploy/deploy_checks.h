/* SPDX-License-Identifier: Apache-2.0 */
/*
 * deploy_checks - the one list of checks that every deploy and every plan goes through.
 *
 * A plan is a dry run of a deploy. A check may complete the request, refuse the request, or add
 * findings (structured warnings for the user). The command line, git, the web UI, Docker's API
 * and rollbacks all come through here, and a plan differs only in what it does afterwards. Loop
 * thread.
 */
#ifndef WHERRY_NODE_API_DEPLOY_DEPLOY_CHECKS_H
#define WHERRY_NODE_API_DEPLOY_DEPLOY_CHECKS_H

#include "node/api/api.h"
#include "node/api/deploy/path_survey.h"
#include "node/plan/plan_facts.h"
#include "node/security/trust/contents.h"
#include "store/deploy/rollback.h"

/* A deploy or a plan, from its request to its reply. */
struct deploying {
    struct api_call *call;
    struct deploy_request request; /* as the checks have completed it */
    bool is_plan;
    struct rollback rollback;  /* of a rollback; @request has taken its services and the like */
    int64_t expected_revision; /* the stack's revision when the request arrived */
    struct deploy_reply reply; /* holds the warnings, even for a plan */
    struct plan_reply plan;    /* holds the findings, even for a deploy */
    /* The new versions of configs and secrets that the deploy must store. */
    struct content_adds adds;
    size_t added;     /* how many of @adds have been stored so far */
    size_t records_n; /* how many deploys the history of the stack had before that */
    /* The remaining fields are used only by the checks. */
    struct path_survey survey; /* what the nodes have at the request's host paths */
    struct plan_facts facts;   /* the nodes' disk space, images and volumes */
    size_t check;              /* the index of the check that is running */
    /* How many warnings have been copied to the findings, and vice versa. */
    size_t warnings_seen, findings_seen;
    struct store *state; /* a copy of the cluster state, while a thread simulates the deploy */
    struct err err;
    void (*on_passed)(struct deploying *w);
};

/* Run all checks on a copy of @request. If they pass, @on_passed is called with the result, and
 * must answer @c and call deploying_free(). Otherwise @c fails. Either may happen before this
 * function returns. */
void deploy_checks_run(struct api_call *c, const struct deploy_request *request, bool is_plan,
                       void (*on_passed)(struct deploying *w));

/* Do the same for the rollback that @request asks for. It skips the checks that complete what a
 * file has left open. @with_data is as in struct rollback_order. */
void deploy_checks_run_rollback(struct api_call *c, const struct rollback_request *request,
                                bool with_data, bool is_plan,
                                void (*on_passed)(struct deploying *w));

/* Return the change that carries out @w in @store. The caller frees the change's array of services.
 * Everything else in the change is borrowed from @w. */
struct change_stack_deploy deploying_change(const struct deploying *w, struct store *store);

/* Free @w. */
void deploying_free(struct deploying *w);

#endif
