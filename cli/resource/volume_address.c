/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/resource/volume_address.h"

#include "base/base.h"

enum {
    MEASURE_MS = 120000,
};

static int locate(struct cli *cli, const char *name, struct volume_locate_reply *ret,
                  struct err *err)
{
    const struct volume_request request = {.volume = (char *)(uintptr_t)name};
    return cli_call(cli, "volume.locate", &request, ret, err);
}

bool volume_address_locate(struct cli *cli, const char *name, struct volume_info *ret)
{
    cleanup_of(volume_locate_reply) struct volume_locate_reply found = {0};
    struct err ignored;
    if (!*name || locate(cli, name, &found, &ignored) < 0 || found.volumes_n != 1)
        return false;
    record_copy(&volume_info_type, &found.volumes[0], ret);
    return true;
}

bool volume_address_is_new(struct cli *cli, const char *name, char **ret_meant)
{
    cleanup_of(volume_locate_reply) struct volume_locate_reply all = {0};
    cleanup_free char *suffix = str_printf("_%s", name);
    const char *meant = NULL;
    struct err ignored;
    if (locate(cli, NULL, &all, &ignored) < 0)
        return false;
    for (size_t i = 0; i < all.volumes_n; i++) {
        if (str_equal(all.volumes[i].name, name))
            return false;
        if (!meant && str_ends(all.volumes[i].name, suffix))
            meant = all.volumes[i].name;
    }
    *ret_meant = meant ? str_copy(meant) : NULL;
    return true;
}

struct volume_address volume_address_resolve(struct cli *cli, const char *node, const char *name)
{
    cleanup_of(volume_locate_reply) struct volume_locate_reply found = {0};
    struct volume_address address = {0};
    const struct volume_info *known = &address.known;
    struct err ignored;
    if (*name)
        locate(cli, name, &found, &ignored);
    if (found.slot_volumes_n == 1 && !node)
        record_copy(&volume_info_type, found.slot_volumes, &address.known);
    else if (found.volumes_n == 1)
        record_copy(&volume_info_type, found.volumes, &address.known);
    if (!node && known->home && !str_equal(known->status, VOLUME_NODE_GONE))
        node = known->node;
    address.node = node ? str_copy(node) : NULL;
    address.name = str_copy(known->name ?: name);
    return address;
}

void volume_address_release(struct volume_address *address)
{
    free(address->node);
    free(address->name);
    record_release(&volume_info_type, &address->known);
}

/* Move the volumes of @from to @to. */
static void take_all(struct volume_list_reply *from, struct volume_list_reply *to)
{
    for (size_t i = 0; i < from->volumes_n; i++) {
        if (!*str_or_empty(from->volumes[i].status)) {
            free(from->volumes[i].status);
            from->volumes[i].status = str_copy(VOLUME_AVAILABLE);
        }
        LIST_ADD(to->volumes) = from->volumes[i];
    }
    from->volumes_n = 0;
}

static void mark_silent(struct volume_locate_reply *known, const char *node)
{
    for (size_t i = 0; i < known->volumes_n; i++)
        if (str_equal(known->volumes[i].node, node)) {
            free(known->volumes[i].status);
            known->volumes[i].status = str_copy(VOLUME_NODE_DOWN);
        }
}

static void list_node(struct cli *cli, char *node, struct volume_locate_reply *known,
                      struct volume_list_reply *all)
{
    cleanup_of(volume_list_reply) struct volume_list_reply reply = {0};
    struct err err;
    if (cli_call_within(cli, "volume.list", &(struct volume_request){.node = node}, &reply,
                        MEASURE_MS, &err) == 0) {
        take_all(&reply, all);
        return;
    }
    cli_warn("cannot list the volumes on %s: %s", node, err.msg);
    mark_silent(known, node);
}

static bool is_listed(const struct volume_list_reply *all, const struct volume_info *known)
{
    for (size_t i = 0; i < all->volumes_n; i++)
        if (str_equal(all->volumes[i].name, known->name) &&
            (!known->home || str_equal(all->volumes[i].node, known->node)))
            return true;
    return false;
}

static int compare_volumes(const void *a, const void *b)
{
    const struct volume_info *x = a, *y = b;
    int order = strcmp(str_or_empty(x->name), str_or_empty(y->name));
    if (order == 0)
        order = y->home - x->home;
    return order ? order : strcmp(str_or_empty(x->node), str_or_empty(y->node));
}

int volume_address_list_cluster(struct cli *cli, struct volume_list_reply *ret, struct err *err)
{
    cleanup_of(volume_locate_reply) struct volume_locate_reply known = {0};
    struct volume_list_reply all = {0};
    struct err ignored;
    if (locate(cli, NULL, &known, &ignored) < 0)
        return cli_call_within(cli, "volume.list", &(struct volume_request){0}, ret, MEASURE_MS,
                               err);
    for (size_t i = 0; i < known.nodes_n; i++)
        list_node(cli, known.nodes[i], &known, &all);
    for (size_t i = 0; i < known.volumes_n; i++) {
        struct volume_info *volume = &known.volumes[i];
        if (*str_or_empty(volume->copies.state) && !*str_or_empty(volume->status)) {
            free(volume->status);
            volume->status = str_copy(VOLUME_NOT_MOUNTED);
        }
        if (*str_or_empty(volume->status) && !is_listed(&all, volume))
            record_copy(&volume_info_type, volume, &LIST_ADD(all.volumes));
    }
    if (all.volumes_n > 0)
        qsort(all.volumes, all.volumes_n, sizeof(*all.volumes), compare_volumes);
    *ret = all;
    return 0;
}
