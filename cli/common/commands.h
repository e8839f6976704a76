/* SPDX-License-Identifier: Apache-2.0 */
/*
 * commands - the table of commands, and the commands that it or a noun in another directory lists.
 */
#ifndef WHERRY_CLI_COMMON_COMMANDS_H
#define WHERRY_CLI_COMMON_COMMANDS_H

#include "cli/common/cli.h"

/* These are the three tables of struct program (cli/command_table.c). */
extern const struct command *const all_commands[];
extern const struct help_line command_overview[];
extern const struct old_spelling old_spellings[];

extern const struct command command_attach, command_backup, command_backup_inspect, command_build,
    command_bundle, command_ca, command_cancel, command_check_host, command_cluster_backup,
    command_cluster_inspect, command_cluster_set, command_completion, command_config,
    command_connect, command_container, command_context, command_convert, command_debug,
    command_deploy, command_dns, command_docker, command_egress, command_events, command_exec,
    command_git, command_git_job, command_help, command_checkout, command_deploy_history,
    command_history, command_image_load, command_image_ls, command_image_pull, command_image_push,
    command_image_rm, command_image_tag, command_import, command_ingress, command_init,
    command_inspect, command_job, command_join, command_key, command_kill, command_leave,
    command_lock, command_login, command_logout, command_logs, command_ls, command_machine_add,
    command_manual, command_move, command_network, command_node, command_notify, command_os,
    command_pasted, command_template_job, command_path, command_plan, command_port_forward,
    command_promote, command_ps, command_push, command_quota, command_recover, command_registry,
    command_release_copies, command_restart, command_restore, command_rm, command_rollback,
    command_rollout, command_run, command_scale, command_secret, command_start, command_status,
    command_stop, command_support, command_token, command_ui, command_uninstall, command_unlock,
    command_upgrade, command_usage, command_user, command_version, command_volume, command_why;

#endif
