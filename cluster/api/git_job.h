/* SPDX-License-Identifier: Apache-2.0 */
/*
 * git_job - the request that the daemon writes to the standard input of its child `wherry git-job`,
 * and the reply on the child's standard output. Both are the same binary, so these records can
 * change freely.
 */
#ifndef WHERRY_CLUSTER_API_GIT_JOB_H
#define WHERRY_CLUSTER_API_GIT_JOB_H

#include "store/git/git_source.h"

enum {
    GIT_LISTING_MAX = 8 << 20, /* bytes of `git ls-remote` */
};

/* Sealed in git_source.credentials. */
struct git_credentials {
    char *token FIELD(.secret = true);
    char *ssh_key FIELD(.secret = true);
    char *webhook_secret FIELD(.secret = true);
} RECORD(git_credentials);

enum git_job_kind {
    GIT_JOB_POLL,
    GIT_JOB_DEPLOY,
    GIT_JOB_CLEAN, /* remove the volumes of a preview */
} WORDS(git_job_kind);

struct git_order {
    enum git_job_kind kind;
    struct git_settings settings;
    struct git_credentials credentials;
    struct git_stack stack;
    char *host; /* of the node to call */
    char *token FIELD(.secret = true);
    char **volumes; /* to remove */
    size_t volumes_n;
    bool safe_defaults; /* of the source */
    bool may_skip;      /* all nodes know "unchanged", "awaits_image" and "rewritten" */
    /* What the sources of a poll need to know: branches, tags, and which branch is the default. */
    bool lists_branches;
    bool lists_tags;
    bool lists_default;
} RECORD(git_order);

struct git_answer {
    struct git_outcome outcome;
    char *listing;     /* of a poll: the output of `git ls-remote --symref` */
    char *known_hosts; /* after the poll */
} RECORD(git_answer);

#endif
