/* SPDX-License-Identifier: Apache-2.0 */
/* Which commands there are, how 'wherry --help' presents them, and what they used to be called. */
#include "cli/backup/backup_own.h"
#include "cli/common/commands.h"
#include "cli/machine/apply_steps.h"
#include "cli/machine/remove.h"
#include "cli/resource/image_commands.h"
#include "cli/resource/volume_abandon.h"
#include "cli/resource/volume_copy.h"
#include "cli/resource/volume_slots.h"
#include "cli/template/commands.h"

/* These nouns gather commands from several directories. */

static const struct command command_service = {
    .name = "service",
    .usage = "",
    .summary = "inspect a service, see its history, move its tasks or connect to them",
    .details = "The everyday commands for services stand alone: deploy, rollback, rm, ls, ps,\n"
               "logs, scale, start, stop, restart and exec.",
    .examples = "  wherry service history shop.web\n"
                "  wherry service port-forward shop.db 5432\n",
    .subcommands = (const struct command *const[]){&command_inspect, &command_history,
                                                   &command_kill, &command_move, &command_rollout,
                                                   &command_attach, &command_port_forward, NULL},
};

static const struct command command_image = {
    .name = "image",
    .usage = "",
    .summary = "build, upload and manage images, and log in to registries",
    .details = "Most of these commands act on one node: the connected one, or that given with\n"
               "--node. Nodes copy images from each other, so an image that a service needs must\n"
               "be on at least one node or in a registry that the nodes can reach.",
    .examples = "  wherry image load app.tar\n",
    .subcommands =
        (const struct command *const[]){
            &command_image_load, &command_image_pull, &command_image_push, &command_image_ls,
            &command_image_inspect, &command_image_history, &command_image_tag, &command_image_rm,
            &command_image_save, &command_image_prune, &command_image_check,
            &command_image_outdated, &command_build, &command_push, &command_registry, NULL},
};

static const struct command command_machine = {
    .name = "machine",
    .usage = "COMMAND",
    .summary = "install, upgrade and remove Wherry on machines",
    .examples = "  wherry machine add root@192.0.2.1 root@192.0.2.2 root@192.0.2.3\n"
                "  wherry machine export >cluster.yaml\n",
    .subcommands =
        (const struct command *const[]){&command_machine_add, &machine_rm, &machine_apply,
                                        &machine_export, &command_upgrade, &command_check_host,
                                        &command_uninstall, &command_bundle, &command_os, NULL},
};

static const struct command command_cluster = {
    .name = "cluster",
    .usage = "",
    .summary = "manage settings, alerts, quotas and keys, and restore a lost cluster",
    .subcommands =
        (const struct command *const[]){&command_cluster_inspect, &command_cluster_set,
                                        &command_events, &command_usage, &command_notify,
                                        &command_quota, &command_init, &command_cluster_backup,
                                        &command_restore, &command_recover, &command_ca,
                                        &command_key, &command_lock, &command_support, NULL},
};

const struct command *const all_commands[] = {
    &command_deploy,
    &command_plan,
    &command_rollback,
    &command_deploy_history,
    &command_checkout,
    &command_rm,
    &command_template,
    &command_git,
    &command_cancel,
    &command_import,
    &command_convert,
    &command_status,
    &command_why,
    &command_ui,
    &command_ls,
    &command_ps,
    &command_logs,
    &command_start,
    &command_stop,
    &command_restart,
    &command_scale,
    &command_run,
    &command_exec,
    &command_service,
    &command_job,
    &command_container,
    &command_image,
    &command_volume,
    &command_backup,
    &command_secret,
    &command_config,
    &command_network,
    &command_ingress,
    &command_docker,
    &command_machine,
    &command_node,
    &command_cluster,
    &command_login,
    &command_context,
    &command_token,
    &command_user,
    &command_version,
    &command_completion,
    &command_manual,
    &command_help,
    /* These are hidden. */
    &command_pasted,
    &command_git_job,
    &command_template_job,
    &command_release_copies,
    &command_debug,
    NULL,
};

const struct help_line command_overview[] = {
    {"deploy, plan, rm", "deploy a Compose file, preview that, or remove a stack"},
    {"history, rollback", "list the deploys of a stack, or undo the last one"},
    {"template, checkout", "start a project from a catalog, or from a deploy"},
    {"git, cancel", "deploy from git at every push; cancel that, or a build"},
    {"status, why, ui", "see what is wrong and why, here or in the web UI"},
    {"ls, ps, logs", "list services, list their tasks, or show their logs"},
    {"start, stop, restart", "start, stop or restart services"},
    {"scale", "set the number of replicas of a service"},
    {"run, exec", "run a command in a new or a running container"},
    {"service, job", "see revisions, move tasks, forward ports; run jobs"},
    {"container, image", "manage single containers; build and upload images"},
    {"secret, config", "manage passwords and configuration files"},
    {"network, ingress", "manage networks, DNS and egress; sites and HTTPS"},
    {"volume", "manage data; restore or abandon it if a disk has died"},
    {"backup", "back up off site, and restore stacks from there"},
    {"machine, node", "add, upgrade and remove machines; list and drain nodes"},
    {"cluster", "settings, events, alerts, quotas; restore a lost cluster"},
    {"login, context", "use a cluster from another machine"},
    {"user, token", "give access to people and programs"},
    {0},
};

const struct old_spelling old_spellings[] = {
    {"attach", "service attach", &command_attach},
    {"backup", "cluster backup save", &command_backup},
    {"backup inspect", "cluster backup inspect", &command_backup_inspect},
    {"backup schedule", "cluster backup schedule", &command_backup_schedule},
    {"build", "image build", &command_build},
    {"bundle", "machine bundle", &command_bundle},
    {"ca", "cluster ca", &command_ca},
    {"check-host", "machine check", &command_check_host},
    {"connect", "node connect", &command_connect},
    {"dns", "network dns", &command_dns},
    {"egress", "network egress", &command_egress},
    {"events", "cluster events", &command_events},
    {"init", "cluster init", &command_init},
    {"inspect", "service inspect", &command_inspect},
    {"join", "node join", &command_join},
    {"key", "cluster key", &command_key},
    {"kill", "service kill", &command_kill},
    {"leave", "node leave", &command_leave},
    {"lock", "cluster lock", &command_lock},
    {"logout", "context rm", &command_logout},
    {"move", "service move", &command_move},
    {"node", "node run", &command_node},
    {"notify", "cluster notify", &command_notify},
    {"os", "machine os", &command_os},
    {"path", "volume path", &command_path},
    {"path forget", "volume abandon", &command_path_forget},
    {"port-forward", "service port-forward", &command_port_forward},
    {"promote", "ingress promote", &command_promote},
    {"push", "image upload", &command_push},
    {"quota", "cluster quota", &command_quota},
    {"recover", "cluster recover", &command_recover},
    {"registry", "image registry", &command_registry},
    {"restore", "cluster restore", &command_restore},
    {"rollout", "service rollout", &command_rollout},
    {"support", "cluster support", &command_support},
    {"uninstall", "machine uninstall", &command_uninstall},
    {"unlock", "node unlock", &command_unlock},
    {"upgrade", "machine upgrade", &command_upgrade},
    {"usage", "cluster usage", &command_usage},
    {"volume backup", "volume export", &command_volume_backup},
    {"volume recover", "volume old restore", &command_volume_recover},
    {"volume start-empty", "volume abandon", &command_volume_start_empty},
    {0},
};
