/* SPDX-License-Identifier: Apache-2.0 */
/*
 * census - what an admin's lists show of the cluster at one moment.
 *
 * Steps choose their objects from it, and checks read it in place of any message. It is taken by a
 * client on one of the machines, through the API. Its pointers are valid until the next census.
 */
#ifndef WHERRY_TESTS_SIM_SYSTEM_CENSUS_H
#define WHERRY_TESTS_SIM_SYSTEM_CENSUS_H

#include "cluster/api/api.h"
#include "cluster/api/api_git.h"
#include "cluster/api/api_health.h"
#include "cluster/api/api_offsite.h"
#include "cluster/api/api_offsite_restore.h"
#include "cluster/api/api_service.h"
#include "cluster/api/api_storage.h"

struct census {
    struct service_list_reply services;
    struct task_list_reply tasks;
    struct node_list_reply nodes;
    struct volume_locate_reply volumes;
    struct restore_list_reply operations;
    struct offsite_list_reply backups;
    struct git_list_reply git;
    struct job_list_reply jobs;
    struct health_reply health; /* empty unless it was asked for */
};

/* The last census that has succeeded. */
extern struct census census;

/* Take a census on @machine, which lets a little time pass. If the cluster does not answer within a
 * second, this returns false and leaves the last one in place. */
bool census_take(int machine, bool with_health);

/* The main() of the client that census_take() runs. */
int census_main(int argc, char **argv);

/* Return the service that has @role in @stack under either of its names, or NULL. A service that is
 * being removed does not count. */
const struct service_info *census_service(int stack, int role);

/* Return true if this service is stopped under either of its names. */
bool census_is_stopped(int stack, int role);

/* Return the release that this service is to run, or 0 if there is no such service. */
int census_release(int stack, int role);

/* Return the next task of this service after @after, which may be NULL, or NULL. */
const struct task_info *census_task(int stack, int role, const struct task_info *after);

/* Return true if a change of this service, or of data in its stack, is under way or still to come.
 * A paused rollout is neither. */
bool census_is_changing(int stack, int role);

/* Return true if this migration or job has completed, or the job only waits for its schedule. */
bool census_has_completed(int stack, int role);

/* Return true if all services of @stack run as wanted or have completed, and none is changing. */
bool census_is_well(int stack);

/* Return the node of @machine, or NULL. */
const struct node_info *census_node(int machine);

/* Return the machine of the node called @name, or -1. */
int census_machine(const char *name);

/* Return the named volume of this service, or NULL if it has none with a home. */
const struct volume_info *census_volume(int stack, int role);

/* Return true if a move, restore or conversion of data in @stack has not ended. */
bool census_has_operation(int stack);

/* Return the git source of @stack, or NULL. */
const struct git_source_info *census_git(int stack);

/* Return true if "wherry status" reports a problem with this service or one of its tasks. Unless
 * @reason is NULL, the problem must have that reason code. */
bool census_has_problem(int stack, int role, const char *reason);

/* Return true if "wherry status" has a note about this service, likewise. */
bool census_has_note(int stack, int role, const char *reason);

/* Return true if "wherry status" reports a problem with the volume @name. */
bool census_has_volume_problem(const char *name);

#endif
