/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/machine/copy_safety.h"

#include "base/base.h"
#include "cli/common/cli.h"
#include "store/replication/replication_text.h"

int copy_safety_list(struct cli *cli, struct volume_locate_reply *ret, struct err *err)
{
    cleanup_of(status_reply) struct status_reply status = {0};
    if (cli_call(cli, "cluster.status", &(struct empty){0}, &status, err) < 0)
        return err->code;
    if (status.level >= REPLICATION_LEVEL)
        return cli_call(cli, "volume.locate", &(struct volume_request){0}, ret, err);
    *ret = (struct volume_locate_reply){0};
    return 0;
}

static bool is_in_state(const struct volume_info *volume, const char *state)
{
    return str_equal(volume->copies.state, state);
}

bool copy_safety_has_primary(const struct volume_locate_reply *list, const char *node)
{
    for (size_t i = 0; i < list->volumes_n; i++)
        if (*str_or_empty(list->volumes[i].copies.state) && str_equal(list->volumes[i].node, node))
            return true;
    return false;
}

const struct volume_info *copy_safety_find_busy(const struct volume_locate_reply *list,
                                                const char *node)
{
    for (size_t i = 0; i < list->volumes_n; i++) {
        const struct volume_info *volume = &list->volumes[i];
        bool busy = is_in_state(volume, COPIES_CATCHING_UP) ||
                    is_in_state(volume, COPIES_SWITCHING) || volume->copies.percent > 0;
        if (busy && (str_equal(volume->node, node) || str_equal(volume->copies.second_node, node)))
            return volume;
    }
    return NULL;
}

static bool is_listed(const char *const *nodes, size_t n, const char *node)
{
    for (size_t i = 0; i < n; i++)
        if (str_equal(nodes[i], node))
            return true;
    return false;
}

int copy_safety_check_wipe(const struct volume_locate_reply *list, const char *const *nodes,
                           size_t n, struct err *err)
{
    const char *const *up = (const char *const *)list->nodes;
    for (size_t i = 0; i < list->volumes_n; i++) {
        const struct volume_info *volume = &list->volumes[i];
        const char *second = volume->copies.second_node;
        if (!*str_or_empty(volume->copies.state) || is_in_state(volume, COPIES_CREATING) ||
            is_in_state(volume, COPIES_REMOVING))
            continue;
        bool wipes_primary = is_listed(nodes, n, volume->node);
        bool wipes_second = is_listed(nodes, n, second);
        bool current = is_in_state(volume, COPIES_CURRENT) || is_in_state(volume, COPIES_SWITCHING);
        bool sound = !volume->copies.failed && is_listed(up, list->nodes_n, volume->node);
        bool keeps = (!wipes_primary && sound) ||
                     (!wipes_second && current && is_listed(up, list->nodes_n, second));
        if ((wipes_primary || wipes_second) && !keeps)
            return err_set(
                err, ERR_CONFLICT,
                "the removal would leave no current copy of volume %.60s: wait until 'wherry "
                "volume ls' shows a current copy on a remaining node, or use --keep-volumes",
                volume->name);
    }
    return 0;
}
