/* SPDX-License-Identifier: Apache-2.0 */
/*
 * project - load a Compose project, and send it to a node for a plan or a deploy.
 */
#ifndef WHERRY_CLI_SERVICE_PROJECT_H
#define WHERRY_CLI_SERVICE_PROJECT_H

#include "cli/common/args.h"
#include "cli/kube/kube.h"
#include "cluster/api/api.h"

struct cli;
struct err;

/* What the command line says about the Compose files; see struct compose_options. */
struct project_options {
    struct arg_texts files;
    struct arg_texts profiles;
    struct arg_texts env_files;
    struct arg_texts services;
    bool no_deps;
    struct arg_texts skip; /* these two as in struct kube_options */
    const char *namespace;
    struct arg_texts replace_secrets; /* see replace_secrets.h */
    /* Not from the command line: */
    struct kube_converted *converted;
    compose_lookup_cb lookup;
    bool (*lookup_is_secret)(void *data, const char *name);
    void *lookup_data;
    struct compose_inputs *inputs;
    compose_secret_file_cb on_secret_file;
    void *secret_file_data;
    bool expects_traefik; /* one will read the labels, although the cluster may have none yet */
};

/* Rows of an option table, for options of @type with a member `project`. */
#define MANIFEST_OPTIONS(type)                                                                     \
    ARG_OPTION(type, ARG_TEXTS, project.skip, 0, "skip", "KIND[/NAME]",                            \
               "leave these objects of Kubernetes manifests out (repeatable)"),                    \
        ARG_OPTION(type, ARG_TEXT, project.namespace, 0, "namespace", "NAME",                      \
                   "the namespace of manifests that name none")
#define NO_DEPS_OPTION(type)                                                                       \
    ARG_OPTION(type, ARG_FLAG, project.no_deps, 0, "no-deps", NULL,                                \
               "with --service, leave the services of depends_on as they are")
#define PROJECT_OPTIONS(type)                                                                      \
    ARG_OPTION(type, ARG_TEXTS, project.files, 'f', "file", "FILE",                                \
               "Compose file (default: compose.yaml) or Kubernetes manifests; repeatable"),        \
        ARG_OPTION(type, ARG_TEXTS, project.profiles, 0, "profile", "NAME",                        \
                   "also enable the services of this profile (repeatable)"),                       \
        ARG_OPTION(type, ARG_TEXTS, project.env_files, 0, "env-file", "FILE",                      \
                   "read Compose variables from this file instead of .env"),                       \
        ARG_OPTION(type, ARG_TEXTS, project.services, 0, "service", "NAME",                        \
                   "select only this service and its dependencies (repeatable)")

/* Read the Compose files or manifests for the stack @stack (NULL: the file's). Warnings and errors
 * are printed to stderr, one per line, as is the name of a file that was found beside the usual
 * one. *err is a summary. On success release *@ret with compose_project_release(). The cluster of
 * @cli decrypts sops files; with a NULL @cli they are not decrypted, and the project must not be
 * deployed. */
int project_load(struct cli *cli, const struct project_options *options, const char *stack,
                 struct compose_project *ret, struct err *err);

/* True if one of the files comes through a pipe, which a failing command may have cut off. */
bool project_is_piped(const struct project_options *options);

/* Fill @ret with the request to deploy @project. It borrows from @project, except for what
 * project_request_release() frees. The project is identified by the host and the directory of its
 * first file. */
void project_request(const struct compose_project *project, struct deploy_request *ret);

/* Free what project_request() allocated, and zero @request. */
void project_request_release(struct deploy_request *request);

/* As cli_call() for "stack.plan" or "stack.deploy", but also works with a node of an older
 * release. */
int project_call(struct cli *cli, const char *verb, const struct deploy_request *request,
                 void *ret_reply, struct err *err);

/* As 'wherry deploy --pull' for a @project that builds nothing. @origin is its identity. */
int project_deploy(struct cli *cli, struct compose_project *project, const char *origin,
                   struct err *err);

/* Where a deploy from git comes from. */
struct project_commit {
    const char *origin; /* the project's identity */
    const char *commit;
    bool prune;
    bool adopt;
    bool holds; /* fail with ERR_DANGEROUS rather than accept a dangerous finding */
    enum deploy_when when;
    bool safe_defaults;          /* as in struct git_source_info */
    bool *ret_applied;           /* set once the cluster has accepted the deploy */
    void (*drop_checkout)(void); /* if set, called once the deploy needs no more of its files */
};

/* As 'wherry deploy' for @project, which was read from a temporary checkout of @from. */
int project_deploy_commit(struct cli *cli, struct compose_project *project,
                          const struct project_commit *from, struct err *err);

/* Have the nodes look for directories that were replaced under the stack's tasks, so that the plan
 * or deploy that follows replaces those tasks. */
void project_check_storage(struct cli *cli, const struct deploy_request *request);

#endif
