/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/common/locate.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "cli/common/cli.h"

enum {
    ALL_MS = 4000,
};

static bool has_volume(struct cli *cli, const char *node, const char *name, int64_t timeout_ms)
{
    struct volume_request request = {.node = (char *)(uintptr_t)node,
                                     .volume = (char *)(uintptr_t)name};
    struct volume_list_reply reply;
    struct err err;
    if (cli_call_within(cli, "volume.inspect", &request, &reply, timeout_ms, &err) < 0)
        return false;
    record_release(&volume_list_reply_type, &reply);
    return true;
}

static bool has_container(struct cli *cli, const char *node, const char *name, int64_t timeout_ms)
{
    struct container_request request = {.node = (char *)(uintptr_t)node};
    struct container_list_reply reply;
    struct err err;
    bool found = false;
    if (cli_call_within(cli, "container.list", &request, &reply, timeout_ms, &err) < 0)
        return false;
    for (size_t i = 0; i < reply.containers_n && !found; i++)
        found =
            str_equal(reply.containers[i].name, name) || str_equal(reply.containers[i].id, name);
    record_release(&container_list_reply_type, &reply);
    return found;
}

static bool has_image(struct cli *cli, const char *node, const char *name, int64_t timeout_ms)
{
    struct image_request request = {.name = (char *)(uintptr_t)name,
                                    .node = (char *)(uintptr_t)node};
    struct image_record reply;
    struct err err;
    if (cli_call_within(cli, "image.inspect", &request, &reply, timeout_ms, &err) < 0)
        return false;
    record_release(&image_record_type, &reply);
    return true;
}

static const struct {
    const char *kind;
    bool (*has)(struct cli *cli, const char *node, const char *name, int64_t timeout_ms);
} kinds[] = {
    {"volume", has_volume},
    {"container", has_container},
    {"image", has_image},
};

bool locate(struct cli *cli, const char *kind, const char *name, char **ret_node)
{
    struct node_list_reply nodes;
    struct err err;
    size_t k = 0;
    int64_t until_ms = clock_boot_ms() + ALL_MS;
    while (k < ARRAY_SIZE(kinds) && strcmp(kinds[k].kind, kind) != 0)
        k++;
    if (k == ARRAY_SIZE(kinds) ||
        cli_call_within(cli, "node.list", &(struct empty){0}, &nodes, ALL_MS, &err) < 0)
        return false;
    bool found = false;
    for (size_t i = 0; i < nodes.nodes_n && !found; i++) {
        const struct node_info *node = &nodes.nodes[i];
        int64_t left_ms = until_ms - clock_boot_ms();
        if (left_ms <= 0)
            break;
        found = str_equal(node->status, "up") && !str_equal(node->role, "witness") &&
                kinds[k].has(cli, node->name, name, left_ms);
        if (found)
            *ret_node = str_copy(node->name);
    }
    record_release(&node_list_reply_type, &nodes);
    return found;
}
