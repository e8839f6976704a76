/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/resource/volume_move_legacy.h"

#include "base/base.h"
#include "cli/resource/volume_copy.h"
#include "cli/service/hand.h"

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

int volume_move_legacy(struct cli *cli, char *name, char *to, bool force, int64_t timeout_ms,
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
