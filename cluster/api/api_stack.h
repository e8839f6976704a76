/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_stack - the API methods for what is done to a deployed stack. Included by api.h.
 *
 * The methods, as request -> reply:
 *
 *     stack.act            stack_act_request -> stack_act_reply
 *     stack.rollback       rollback_request -> deploy_reply; service.foresee has its plan
 *     stack.rollback_data  rollback_request -> restore_list_reply; the same with the stack's data
 *     stack.history        name_request -> stack_history_reply
 *     stack.diff           stack_diff_request -> plan_reply
 *     stack.files          stack_files_request -> stack_files_reply
 */
#ifndef WHERRY_CLUSTER_API_API_STACK_H
#define WHERRY_CLUSTER_API_API_STACK_H

#include "cluster/api/api_deploy.h"
#include "cluster/api/api_ui.h"
#include "store/deploy/deploy_record.h"

/* "stop", "start" or "restart" services of one stack, in one change. */
struct stack_act_request {
    /* "app.web", or "app" for all its services but jobs. A restart of "app" also leaves out what a
     * rollback has withdrawn. */
    char **names FIELD(.scope = SCOPE_STACK_OR_NONE);
    size_t names_n;
    char *action;
} RECORD(stack_act_request);

struct stack_act_reply {
    char **services; /* that the names stood for */
    size_t services_n;
} RECORD(stack_act_reply);

struct rollback_request {
    char *name FIELD(.scope = SCOPE_STACK_OR_NONE); /* "app" or "app.web" */
    int64_t to; /* a deploy of the stack, or a revision of the service; 0: the last good one */
    enum on_danger on_danger;
    int64_t planned_index; /* as in struct deploy_request */
} RECORD(rollback_request);

/* What would change on the way from the deploy @from to the deploy @to. */
struct stack_diff_request {
    char *name FIELD(.scope = SCOPE_STACK_OR_NONE);
    int64_t from; /* 0: the one before @to */
    int64_t to;   /* 0: the current one */
} RECORD(stack_diff_request);

struct stack_files_request {
    char *name FIELD(.scope = SCOPE_STACK_OR_NONE);
    int64_t number; /* of the deploy; 0: the current one */
} RECORD(stack_files_request);

/* The project of a deploy, with its secrets. */
struct stack_files_reply {
    int64_t number;
    /* The first @named are the Compose files that the deploy merged, in order. A name is relative
     * to the directory of the first, or absolute if the file was outside it. */
    struct pasted_file *files;
    size_t files_n;
    int64_t named;
    struct pair *variables; /* that the Compose files use */
    size_t variables_n;
    char **options; /* that selected the services, such as "--profile debug" */
    size_t options_n;
    char **warnings; /* about what the project lacks */
    size_t warnings_n;
} RECORD(stack_files_reply);

#endif
