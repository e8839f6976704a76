/* SPDX-License-Identifier: Apache-2.0 */
/*
 * selection - handle deploys that cover only some of a file's services.
 *
 * A service that a profile or --service leaves out is "skipped", but it is still in the file. So
 * --prune keeps the service, as Compose's --remove-orphans does, and no message suggests removing
 * it.
 */
#ifndef WHERRY_CLI_SERVICE_SELECTION_H
#define WHERRY_CLI_SERVICE_SELECTION_H

#include <stddef.h>

struct cli;
struct compose_project;
struct deploy_request;
struct err;
struct plan_reply;

/* True if the file of @project has @service, but this deploy leaves it out. */
bool selection_skips(const struct compose_project *project, const char *service);

/* Reduce project->skipped to the skipped services that are deployed in the cluster, which are the
 * ones that --prune must keep. The list is kept minimal because older nodes refuse a request that
 * names any service to keep. Fails if the cluster cannot be asked. */
int selection_find_deployed(struct cli *cli, struct compose_project *project, struct err *err);

/* The services that selection_drop_sidecars() keeps from being pruned. */
struct selection_spared {
    char **names;
    size_t names_n;
    char **left; /* those of @names that are no one-off commands; borrowed from there */
    size_t left_n;
};

/* Free the names in @spared. */
void selection_spared_release(struct selection_spared *spared);
#define cleanup_spared __attribute__((cleanup(selection_spared_release)))

/* Do for a node before 0.12.0 what prune_left_sidecars() does: make @request, which must not prune
 * yet, remove the sidecars that have left the file, and keep all else. It borrows that list from
 * @spared, which the caller zeroes first. */
void selection_drop_sidecars(struct cli *cli, const struct compose_project *project,
                             struct deploy_request *request, struct selection_spared *spared);

/* Describe the skipped services of @project in @plan as "not selected by --profile or --service".
 */
void selection_describe(const struct compose_project *project, struct plan_reply *plan);

/* Fail if @stack does not name a stack, but names a deployed service of the project in the working
 * directory. The user then wants the equivalent of 'docker compose up SERVICE', and not a second
 * copy of all services. */
int selection_check_stack_name(struct cli *cli, const char *stack, struct err *err);

/* Ask the user to confirm if --prune would remove services that are not in @project. This is for
 * Kubernetes manifests that came through a pipe, and so may be incomplete. Returns ERR_CANCELED if
 * the user does not confirm. */
int selection_confirm_prune(struct cli *cli, const struct compose_project *project,
                            struct err *err);

#endif
