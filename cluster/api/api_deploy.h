/* SPDX-License-Identifier: Apache-2.0 */
/* api_deploy - the inputs and findings of the checks that run before a deploy. */
#ifndef WHERRY_CLUSTER_API_API_DEPLOY_H
#define WHERRY_CLUSTER_API_API_DEPLOY_H

#include "store/spec/stack_inputs.h"

enum deploy_level {
    DEPLOY_WARNING,
    /* A running service would lose its data, share it with a second writer, lose a setting or a
     * file, or lose its protection. */
    DEPLOY_DANGEROUS,
} WORDS(deploy_level);

struct deploy_finding {
    enum deploy_level level;
    char *reason; /* base/reason.h */
    char *object; /* the stack, or "STACK.SERVICE" */
    char *message;
    bool is_confirmed; /* the client has asked its user already */
} RECORD(deploy_finding);

/* What a dangerous finding does to a deploy. It depends only on who deploys. */
enum on_danger {
    DANGER_WARN,
    DANGER_REFUSE, /* with ERR_DANGEROUS */
    DANGER_ACCEPT, /* a person has seen the findings */
} WORDS(on_danger);

/* When a deploy from git goes ahead. Otherwise it fails with REASON_NOTHING_NEW. */
enum deploy_when {
    DEPLOY_ALWAYS,
    DEPLOY_UNLESS_UNDONE, /* unless all that it would change is to undo a rollback */
    DEPLOY_IF_NEW_IMAGE,
} WORDS(deploy_when);

/* What only the reader of a stack's files knows. */
struct deploy_files {
    /* The files have no services but those of the request and @unselected. If this is false, the
     * request is about single services, and nothing else here counts. */
    bool is_whole;
    char **unselected;
    size_t unselected_n;
    bool is_unnamed; /* the stack is named after its directory */
    struct stack_inputs inputs;
    char **unset; /* like @inputs.names, but empty or missing */
    size_t unset_n;
    struct deploy_finding *findings; /* which the reader has shown */
    size_t findings_n;
} RECORD(deploy_files);

#endif
