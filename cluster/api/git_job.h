/* SPDX-License-Identifier: Apache-2.0 */
/*
 * git_job - the request that the daemon writes to the standard input of its child `wherry git-job`,
 * and the reply on the child's standard output. Both are the same binary, so these records can
 * change freely.
 *
 * A "source" is a repository that the cluster polls and deploys. A "preview" is a stack that is
 * deployed from another branch of a source.
 */
#ifndef WHERRY_CLUSTER_API_GIT_JOB_H
#define WHERRY_CLUSTER_API_GIT_JOB_H

#include "store/git/git_source.h"

enum {
    GIT_LISTING_MAX = 8 << 20, /* the limit of the output of `git ls-remote`, in bytes */
};

/* This record is stored encrypted in git_source.credentials. */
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

/* The daemon's request to the child. */
struct git_order {
    enum git_job_kind kind;
    struct git_settings settings;
    struct git_credentials credentials;
    struct git_stack stack;
    char *host;                        /* the address of the node that the child calls */
    char *token FIELD(.secret = true); /* the API token for those calls */
    char **volumes;                    /* the volumes that GIT_JOB_CLEAN removes */
    size_t volumes_n;
    bool safe_defaults; /* as in struct git_source_info */
    /* The job may skip a deploy that changes nothing, because all nodes understand the outcomes
     * "unchanged", "awaits_image" and "rewritten". */
    bool may_skip;
    /* What a poll must list for its sources: branches, tags, and the default branch. */
    bool lists_branches;
    bool lists_tags;
    bool lists_default;
} RECORD(git_order);

/* The child's reply. */
struct git_answer {
    struct git_outcome outcome;
    char *listing;     /* for a poll: the output of `git ls-remote --symref` */
    char *reason;      /* for a poll: the code of its error (base/reason.h), or "" */
    char *known_hosts; /* the SSH known_hosts content after the poll */
    bool is_accepted;  /* the fetched commit accepts its dangerous findings (commit_trailer.h) */
} RECORD(git_answer);

#endif
