/* SPDX-License-Identifier: Apache-2.0 */
/* What guards each method that limited tokens may call, by its handler. */
#include "node/security/auth/scope.h"

#define SCOPE(handler, ...) const struct scope handler##_scope = {.guard = __VA_ARGS__}

/* The name in the request is of a stack. The handler decides what an empty one means. */
#define NAMED .name = SCOPE_STACK_OR_NONE

/* --- nothing of a stack ----------------------------------------------------------------------- */

SCOPE(api_wait, GUARD_PUBLIC);
SCOPE(api_session, GUARD_PUBLIC);
SCOPE(api_cluster_inspect, GUARD_PUBLIC);
SCOPE(api_node_list, GUARD_PUBLIC);
SCOPE(api_node_inspect, GUARD_PUBLIC);
SCOPE(api_page_link, GUARD_PUBLIC);
SCOPE(api_page_rights, GUARD_PUBLIC);
SCOPE(api_page_login, GUARD_PUBLIC);
SCOPE(api_page_logout, GUARD_PUBLIC);
SCOPE(api_template_start, GUARD_PUBLIC);

/* --- marks ------------------------------------------------------------------------------------ */

SCOPE(api_service_list, GUARD_MARKS, NAMED, .form = FORM_OBJECT);
SCOPE(api_service_inspect, GUARD_MARKS, NAMED, .form = FORM_OBJECT);
SCOPE(api_task_list, GUARD_MARKS, NAMED, .form = FORM_OBJECT);
SCOPE(api_job_list, GUARD_MARKS, NAMED, .form = FORM_OBJECT, .missing = REASON_NO_SUCH_JOB);
SCOPE(api_service_history, GUARD_MARKS, NAMED, .form = FORM_SERVICE);
SCOPE(api_service_act, GUARD_MARKS, .form = FORM_SERVICE);
SCOPE(api_task_move, GUARD_MARKS, .form = FORM_TASK, .missing = REASON_NO_SUCH_TASK);
SCOPE(api_service_load, GUARD_MARKS, .row = SCOPE_STACK);
SCOPE(api_stack_history, GUARD_MARKS, NAMED, .missing = REASON_NO_SUCH_STACK);
SCOPE(api_compose_inspect, GUARD_MARKS, NAMED, .missing = REASON_NO_SUCH_STACK);
SCOPE(api_stack_diff, GUARD_MARKS, .missing = REASON_NO_SUCH_STACK);
SCOPE(api_stack_files, GUARD_MARKS, .missing = REASON_NO_SUCH_STACK);
SCOPE(api_stack_act, GUARD_MARKS);
SCOPE(api_stack_cancel, GUARD_MARKS);
SCOPE(api_rollback, GUARD_MARKS);
SCOPE(api_git_add, GUARD_MARKS, .name = SCOPE_OWN_STACK);
SCOPE(api_git_set, GUARD_MARKS, NAMED, .missing = REASON_NO_SUCH_GIT_SOURCE);
SCOPE(api_git_webhook, GUARD_MARKS, .missing = REASON_NO_SUCH_GIT_SOURCE);
SCOPE(api_git_list, GUARD_MARKS);
SCOPE(api_slot_list, GUARD_MARKS);
SCOPE(api_logs_kept, GUARD_MARKS);
SCOPE(api_offsite_snapshots, GUARD_MARKS);
SCOPE(api_content_list, GUARD_MARKS);
SCOPE(api_age_list, GUARD_MARKS);
SCOPE(api_network_list, GUARD_MARKS);
SCOPE(api_ingress_list, GUARD_MARKS);

/* --- changes ---------------------------------------------------------------------------------- */

SCOPE(api_stack_remove, GUARD_CHANGE);
SCOPE(api_scale, GUARD_CHANGE);
SCOPE(api_slot_act, GUARD_CHANGE);
SCOPE(api_git_sync, GUARD_CHANGE);
SCOPE(api_git_pause, GUARD_CHANGE);
SCOPE(api_git_resume, GUARD_CHANGE);
SCOPE(api_git_remove, GUARD_CHANGE);
SCOPE(api_content_remove, GUARD_CHANGE);
SCOPE(api_ingress_weight, GUARD_CHANGE);
SCOPE(api_network_remove, GUARD_CHANGE);

/* --- handlers --------------------------------------------------------------------------------- */

/* They count or add up. */
SCOPE(api_status, GUARD_HANDLER);
SCOPE(api_usage_list, GUARD_HANDLER);
SCOPE(api_usage_history, GUARD_HANDLER, .missing = REASON_NO_SUCH_STACK_OR_SERVICE);
SCOPE(api_offsite_list, GUARD_HANDLER);
SCOPE(api_offsite_progress, GUARD_HANDLER);
SCOPE(api_stack_usage, GUARD_HANDLER, NAMED, .missing = REASON_NO_SUCH_STACK);

/* Their findings name stacks in text. */
SCOPE(api_health, GUARD_HANDLER);
SCOPE(api_service_why, GUARD_HANDLER);

/* A quota or a rule may be for several stacks. */
SCOPE(api_quota_list, GUARD_HANDLER);
SCOPE(api_egress_list, GUARD_HANDLER);

/* They cut a list short, which must happen after filtering. */
SCOPE(api_event_list, GUARD_HANDLER);
SCOPE(api_files_look, GUARD_HANDLER);

/* What a deploy may use is decided by deploy_checks.c and rights.h. */
SCOPE(api_deploy, GUARD_HANDLER);
SCOPE(api_plan, GUARD_HANDLER);
SCOPE(api_files_compare, GUARD_HANDLER);
SCOPE(api_compose_start, GUARD_HANDLER);
SCOPE(builds_find, GUARD_HANDLER);
SCOPE(builds_start, GUARD_HANDLER);

/* No work may start for another stack, but its name is no error. */
SCOPE(api_image_outdated, GUARD_HANDLER);
SCOPE(api_storage_check, GUARD_HANDLER);
SCOPE(api_service_halt, GUARD_HANDLER);

/* A name may be of several kinds. */
SCOPE(api_service_foresee, GUARD_HANDLER);
SCOPE(api_offsite_request, GUARD_HANDLER);

/* They look for the owner of a host name. */
SCOPE(api_site_inspect, GUARD_HANDLER);
SCOPE(api_ingress_pause, GUARD_HANDLER);
SCOPE(api_ingress_log, GUARD_HANDLER);

/* A volume outlives its stack, so volume_rights.h finds its owner. */
SCOPE(api_volume_list, GUARD_HANDLER);
SCOPE(api_volume_inspect, GUARD_HANDLER);
SCOPE(api_volume_remove, GUARD_HANDLER);
SCOPE(api_volume_locate, GUARD_HANDLER);

/* They say which key the token can use instead. */
SCOPE(api_age_create, GUARD_HANDLER);
SCOPE(api_age_unwrap, GUARD_HANDLER);

/* These objects need not be in the state: logs, jobs, builds, uploads, sessions and tunnels. */
SCOPE(api_logs, GUARD_HANDLER);
SCOPE(api_compose_progress, GUARD_HANDLER);
SCOPE(builds_read, GUARD_HANDLER);
SCOPE(api_files_offer, GUARD_HANDLER);
SCOPE(api_upload, GUARD_HANDLER);
SCOPE(api_files_put, GUARD_HANDLER);
SCOPE(api_files_fetch, GUARD_HANDLER);
SCOPE(api_session_read, GUARD_HANDLER);
SCOPE(api_session_write, GUARD_HANDLER);
SCOPE(api_session_end, GUARD_HANDLER);
SCOPE(api_port_read, GUARD_HANDLER);
SCOPE(api_port_write, GUARD_HANDLER);
SCOPE(api_port_end, GUARD_HANDLER);

/* container_target.c finds a container by its many kinds of name. */
SCOPE(api_exec, GUARD_HANDLER);
SCOPE(api_attach, GUARD_HANDLER);
SCOPE(api_port_connect, GUARD_HANDLER);
SCOPE(api_container_list, GUARD_HANDLER);
SCOPE(api_container_inspect, GUARD_HANDLER);
SCOPE(api_container_stats, GUARD_HANDLER);
SCOPE(api_container_top, GUARD_HANDLER);
SCOPE(api_container_logs, GUARD_HANDLER);
SCOPE(api_container_wait, GUARD_HANDLER);
SCOPE(api_container_diff, GUARD_HANDLER);
SCOPE(api_container_look, GUARD_HANDLER);
SCOPE(api_container_upload, GUARD_HANDLER);
SCOPE(api_container_read, GUARD_HANDLER);
SCOPE(api_container_copy_out, GUARD_HANDLER);
SCOPE(api_container_copy_in, GUARD_HANDLER);
SCOPE(api_container_checkpoint, GUARD_HANDLER);
SCOPE(api_container_job, GUARD_HANDLER);
SCOPE(api_container_signal, GUARD_HANDLER);
SCOPE(api_container_pause, GUARD_HANDLER);
SCOPE(api_container_resume, GUARD_HANDLER);
SCOPE(api_container_update, GUARD_HANDLER);
