/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/resource/volume_replacement.h"

#include "base/base.h"
#include "base/reason.h"
#include "cli/common/cli.h"
#include "cli/common/resolve.h"
#include "cli/common/restore_follow.h"
#include "cli/resource/volume_address.h"
#include "cli/resource/volume_copies.h"
#include "cli/resource/volume_copy.h"
#include "cli/service/hand.h"
#include "cli/service/rollout.h"

/* Services, by name. */
struct names {
    char **list;
    size_t n;
};

/* Add the service @name unless it is stopped, and also the service that it runs beside. */
static int note_running(struct cli *cli, char *name, struct names *running, struct err *err)
{
    struct service_info service;
    for (size_t i = 0; i < running->n; i++)
        if (str_equal(running->list[i], name))
            return 0;
    int rv = cli_call(cli, "service.inspect", &(struct name_request){.name = name}, &service, err);
    if (rv < 0)
        return rv;
    if (!service.stopped) {
        ARRAY_ADD(running->list, running->n) = str_copy(name);
    }
    const char *host = spec_beside(&service.spec);
    cleanup_free char *full =
        *host ? str_printf("%s.%s", spec_network_stack(&service.spec, service.stack), host) : NULL;
    record_release(&service_info_type, &service);
    return full ? note_running(cli, full, running, err) : 0;
}

static int move_stopped(struct cli *cli, const struct volume_info *volume, char *to, bool force,
                        struct err *err)
{
    const struct volume_home_request home = {
        .volume = volume->name, .from = volume->node, .to = to};
    if (volume_copy_through_client(cli, volume, to, force, err) < 0)
        return err->code;
    return cli_call(cli, "volume.home", &home, &(struct empty){0}, err);
}

/* Move the volume @name to the node @to. With @force, the files of a volume of the same name on @to
 * are replaced. @timeout_ms limits each wait for the services to stop or start. On success
 * *@ret_from is the name of the old node, which the caller frees. Fails with ERR_INVALID if the
 * volume is on @to already, or belongs to one replica.
 *
 * Such a cluster cannot carry out a move itself, so the client stops the services, copies the
 * volume and starts them again. */
static int volume_move_legacy(struct cli *cli, char *name, char *to, bool force, int64_t timeout_ms,
                              char **ret_from, struct err *err)
{
    cleanup_of(volume_info) struct volume_info volume = {0};
    struct names stopped = {0};
    struct err later;
    int rv = volume_find_home(cli, name, &volume, err);
    if (rv < 0)
        return rv;
    if (*str_or_empty(volume.slot))
        return err_set(err, ERR_INVALID,
                       "cannot move this volume by itself, because it moves with its task: run "
                       "'wherry service move %s %s'",
                       volume.slot, to);
    if (str_equal(volume.node, to))
        return err_set(err, ERR_INVALID, "volume %s is already on %s", name, to);
    cli_warn("until all nodes are upgraded, this command copies the volume itself; if it is "
             "interrupted, "
             "run 'wherry start' for the volume's services");
    for (size_t i = 0; rv == 0 && i < volume.services_n; i++)
        rv = note_running(cli, volume.services[i], &stopped, err);
    if (rv == 0)
        rv = stopped.n ? hand_services(cli, "stop", stopped.list, stopped.n, timeout_ms, err) : 0;
    if (rv == 0)
        rv = move_stopped(cli, &volume, to, force, err);
    if (stopped.n > 0 && hand_services(cli, "start", stopped.list, stopped.n, timeout_ms,
                                       rv == 0 ? err : &later) < 0)
        rv = err->code;
    for (size_t i = 0; i < stopped.n; i++)
        free(stopped.list[i]);
    free(stopped.list);
    if (rv == 0)
        *ret_from = steal(&volume.node);
    return rv;
}

enum {
    SERVICES_MS = 5 * 60 * 1000,
};

static int await_restart(struct cli *cli, const struct restore_list_reply *done, int64_t timeout_ms,
                         struct err *err)
{
    const struct rollout_request services = {.filter = "",
                                             .names = (const char *const *)done->services,
                                             .names_n = done->services_n,
                                             .timeout_ms = timeout_ms,
                                             .may_be_removed = true,
                                             .what = "The start"};
    return done->services_n > 0 ? rollout_wait(cli, &services, err) : 0;
}

int volume_replacement_await(struct cli *cli, struct restore_list_reply *started, struct err *err)
{
    if (restore_await(cli, started, SERVICES_MS, stderr, err) < 0)
        return err->code;
    return await_restart(cli, started, SERVICES_MS, err);
}

bool volume_replacement_request(struct cli *cli, const struct volume_replace_request *request,
                                int *ret_code, struct err *err)
{
    cleanup_of(restore_list_reply) struct restore_list_reply reply = {0};
    struct err why = {0};
    const int rv = cli_call(cli, "volume.replace", request, &reply, &why);
    if (rv == 0 ? reply.restores_n == 0
                : rv == ERR_UNAVAILABLE || why.reason == REASON_UNKNOWN_METHOD)
        return false;
    *ret_code = rv < 0 ? err_set_from(err, &why, rv, "%s", why.msg)
                       : volume_replacement_await(cli, &reply, err);
    return true;
}

/* --- move ------------------------------------------------------------------------------------- */

/* The other volumes of a stopped service do not come along. */
static void warn_of_siblings(struct cli *cli, char *name, const char *moved, const char *to)
{
    cleanup_of(service_info) struct service_info service = {0};
    struct err ignored;
    if (cli_call(cli, "service.inspect", &(struct name_request){.name = name}, &service, &ignored) <
            0 ||
        mode_is_global(service.spec.mode))
        return;
    for (size_t i = 0; i < service.spec.mounts_n; i++) {
        const struct mount_spec *mount = &service.spec.mounts[i];
        cleanup_of(volume_info) struct volume_info other = {0};
        if (mount->kind == MOUNT_VOLUME && !str_equal(mount->source, moved) &&
            volume_address_locate(cli, str_or_empty(mount->source), &other) && other.home &&
            !str_equal(other.node, to))
            cli_warn("%s also mounts volume %s, which is on %s, and cannot start until you run "
                     "'wherry volume move %s %s'",
                     name, other.name, other.node, other.name, to);
    }
}

/* @note is about the user's directory that the volume has left, if any. */
static void tell_moved(struct cli *cli, const char *name, const char *from, const char *to,
                       const char *note)
{
    cleanup_of(volume_info) struct volume_info volume = {0};
    if (*str_or_empty(note))
        printf("Volume %s is now on %s. %s.\n", name, to, note);
    else
        printf("Volume %s is now on %s. The old copy is still on %s: run 'wherry volume rm --node "
               "%s %s' to remove it.\n",
               name, to, from, from, name);
    fflush(stdout);
    volume_address_locate(cli, name, &volume);
    for (size_t i = 0; i < volume.services_n; i++)
        warn_of_siblings(cli, volume.services[i], name, to);
}

static int follow_move(struct cli *cli, struct restore_list_reply *started, int64_t timeout_ms,
                       struct err *err)
{
    if (restore_await(cli, started, timeout_ms, stdout, err) < 0)
        return err->code;
    const int rv = await_restart(cli, started, timeout_ms, err);
    for (size_t i = 0; i < started->restores_n; i++) {
        const struct restore_info *r = &started->restores[i];
        tell_moved(cli, r->name, str_or_empty(r->from_node), str_or_empty(r->node), r->note);
    }
    return rv;
}

/* The volume wins, because it has no other name, while a stack's services can be listed. */
static void warn_of_namesake(struct cli *cli, const char *word)
{
    cleanup_of(volume_info) struct volume_info volume = {0};
    if (resolve_is_stack(cli, word) && volume_address_locate(cli, word, &volume))
        cli_warn(
            "using the volume %s, not the stack %s; to move the stack's volumes, name its services",
            word, word);
}

static int run_move(struct cli *cli, const void *options, int words_n, char **words,
                    struct err *err)
{
    const struct restore_options *o = options;
    const struct volume_move_request request = {.names = words,
                                                .names_n = (size_t)words_n - 1,
                                                .to = words[words_n - 1],
                                                .force = o->force};
    cleanup_of(volume_info) struct volume_info known = {0};
    cleanup_of(restore_list_reply) struct restore_list_reply reply = {0};
    cleanup_free char *from = NULL;
    for (size_t i = 0; i < request.names_n; i++)
        warn_of_namesake(cli, words[i]);
    if (words_n == 2 && volume_address_locate(cli, words[0], &known) &&
        *str_or_empty(known.copies.state))
        return volume_copies_switch(cli, &known, request.to, o->timeout_ms, err);
    if (cli_call(cli, "volume.move", &request, &reply, err) == 0)
        return follow_move(cli, &reply, o->timeout_ms ?: SERVICES_MS, err);
    if (err->reason != REASON_UNKNOWN_METHOD || words_n > 2 ||
        volume_move_legacy(cli, words[0], request.to, o->force, o->timeout_ms, &from, err) < 0)
        return err->code;
    tell_moved(cli, words[0], from, request.to, NULL);
    return 0;
}

const struct command command_volume_move = {
    .name = "move",
    .usage = "[--force] [--timeout DURATION] VOLUME|SERVICE|STACK... NODE",
    .summary = "move volumes and their services to another node",
    .details = "Copy the volumes to NODE while their services keep running, stop the services\n"
               "for the last changes, and start them there. The other volumes of those services\n"
               "come along. If anything fails, the volumes and services stay where they were.\n"
               "The old copies are kept until you remove them.\n\n"
               "A project's directory, such as ./data, becomes an ordinary volume on NODE. The\n"
               "directory is left as it is, and later deploys no longer use it.\n\n"
               "The cluster carries out the move, so Ctrl-C does not stop it. Run the command\n"
               "again to follow it, or 'wherry volume cancel' to give it up.\n\n"
               "A volume with two copies switches to its second copy without copying. If that is\n"
               "not on NODE, NODE gets a new copy first, while the services keep running.",
    .examples = "  wherry volume move shop_data n3\n"
                "  wherry volume move shop n3\n",
    .options =
        (const struct arg_option[]){
            RESTORE_OPTION(ARG_FLAG, force, 'f', "force", NULL,
                           "set aside an unrelated volume of the same name on NODE"),
            RESTORE_OPTION(ARG_DURATION, timeout_ms, 0, "timeout", "DURATION",
                           "how long to wait for services (default 5m)"),
            ARG_END,
        },
    .options_size = sizeof(struct restore_options),
    .words_min = 2,
    .words_max = -1,
    .run = run_move,
};

/* --- cancel ----------------------------------------------------------------------------------- */

static int run_cancel(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    (void)options, (void)words_n;
    return restore_cancel(cli, &(struct restore_options){0}, words[0], false, err);
}

const struct command command_volume_cancel = {
    .name = "cancel",
    .usage = "VOLUME|STACK",
    .summary = "cancel a restore, a move or a conversion",
    .details =
        "Stop a restore or a move, and put back the files that it has replaced. One that has\n"
        "failed already is cleared from 'wherry status'. If the volume has no other data,\n"
        "its services would start without any, so that takes 'wherry volume abandon'.\n\n"
        "A volume that is being converted to another number of copies keeps those that it\n"
        "has, until a deploy asks for the change again.",
    .examples = "  wherry volume cancel shop_db\n",
    .words_min = 1,
    .words_max = 1,
    .run = run_cancel,
};
