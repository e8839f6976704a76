/* SPDX-License-Identifier: Apache-2.0 */
/* api_deploy - the inputs and findings of the checks that run before a deploy. */
#ifndef WHERRY_CLUSTER_API_API_DEPLOY_H
#define WHERRY_CLUSTER_API_API_DEPLOY_H

#include "store/spec/stack_inputs.h"

/* How serious a finding is. */
enum deploy_level {
    DEPLOY_WARNING,
    /* A running service would lose its data, share it with a second writer, lose a setting or a
     * file, or lose its protection. */
    DEPLOY_DANGEROUS,
} WORDS(deploy_level);

/* A "finding": one problem that a check has found, as a warning that programs can read too. */
struct deploy_finding {
    enum deploy_level level;
    char *reason; /* a fixed word for the kind of problem (base/reason.h) */
    char *object; /* the stack, or "STACK.SERVICE" */
    char *message;
    bool is_confirmed; /* the client has already had its user confirm this finding */
} RECORD(deploy_finding);

/* What a dangerous finding does to a deploy. It depends only on who deploys. */
enum on_danger {
    DANGER_WARN,
    DANGER_REFUSE, /* with ERR_DANGEROUS */
    DANGER_ACCEPT, /* a person has seen the findings */
} WORDS(on_danger);

/* The condition under which a deploy from git goes ahead. If the condition is not met, the deploy
 * fails with REASON_NOTHING_NEW. */
enum deploy_when {
    DEPLOY_ALWAYS,
    DEPLOY_UNLESS_UNDONE, /* unless the deploy's only effect would be to undo a rollback */
    DEPLOY_IF_NEW_IMAGE,  /* only if a service would get a new image */
} WORDS(deploy_when);

/* The Compose files let the service @unselected write to what @service mounts at @target. */
struct shared_mount {
    char *service;
    char *target;
    char *unselected;
} RECORD(shared_mount);

/* Facts about a stack's Compose files that only the client knows, because it has read them. */
struct deploy_files {
    /* True if every active service in the files is in the request or in @unselected. If false, the
     * request changes single services, and the other fields are ignored. */
    bool is_whole;
    char **unselected; /* the services that --service leaves out */
    size_t unselected_n;
    bool is_unnamed;            /* the stack is named after its directory */
    struct stack_inputs inputs; /* the variables and files that the Compose files used */
    /* The env files that were empty or missing, the variables that had neither a value nor a
     * default, and the passwords and the like that had no value. */
    char **unset;
    size_t unset_n;
    struct deploy_finding *findings; /* the client's own findings, which it has already printed */
    size_t findings_n;
    bool knows_shared; /* @shared has all storage that the request shares with @unselected */
    struct shared_mount *shared;
    size_t shared_n;
} RECORD(deploy_files);

/* What a deploy or a plan needs to know if it takes its services over from Docker. */
struct deploy_import {
    bool on; /* a mounted docker.sock is Wherry's, since the containers are leaving Docker */
    /* The ports that Docker will have released by then, such as "80/tcp". Only a plan uses them. */
    char **freed_ports;
    size_t freed_ports_n;
    bool on_any_node; /* they may be held on other nodes than the one that is called */
} RECORD(deploy_import);

#endif
