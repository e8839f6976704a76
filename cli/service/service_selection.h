/* SPDX-License-Identifier: Apache-2.0 */
/*
 * service_selection - handle deploys that cover only some of a file's services.
 *
 * A service that a profile or --service leaves out is still in the file. So --prune keeps it, as
 * Compose's --remove-orphans does, and nothing advises removing it.
 */
#ifndef WHERRY_CLI_SERVICE_SERVICE_SELECTION_H
#define WHERRY_CLI_SERVICE_SERVICE_SELECTION_H

#include <stdbool.h>
#include <stddef.h>

struct cli;
struct compose_project;
struct deploy_request;
struct err;
struct plan_reply;

/* True if the file of @project has @service, but this deploy leaves it out. */
bool selection_skips(const struct compose_project *project, const char *service);

/* Reduce the skipped services of @project to those that are deployed, which a prune must keep.
 * Older nodes refuse a request that names any. Fails if the cluster cannot be asked. */
int selection_find_deployed(struct cli *cli, struct compose_project *project, struct err *err);

/* The services that selection_drop_sidecars() keeps from being pruned. */
struct selection_spared {
    char **names;
    size_t names_n;
};

/* Free the names in @spared. */
void selection_spared_release(struct selection_spared *spared);
#define cleanup_spared __attribute__((cleanup(selection_spared_release)))

/* A sidecar is part of its partner, so it is removed when the partner is deployed from a file
 * without it. If there is such a sidecar, change @request, which does not prune, so that it prunes
 * only those sidecars. It borrows their names from @spared, which must be zeroed. */
void selection_drop_sidecars(struct cli *cli, const struct compose_project *project,
                             struct deploy_request *request, struct selection_spared *spared);

/* Correct what @plan says about the skipped services of @project. */
void selection_describe(const struct compose_project *project, struct plan_reply *plan);

/* Fail if @stack is no stack, but a deployed service of the project in the working directory. The
 * user then means 'docker compose up SERVICE', and not a second copy of all services. */
int selection_check_stack_name(struct cli *cli, const char *stack, struct err *err);

/* Ask before a deploy with --prune removes services that @project lacks, whose manifests came
 * through a pipe. ERR_CANCELED as from confirm(). */
int selection_confirm_prune(struct cli *cli, const struct compose_project *project,
                            struct err *err);

#endif
