/* SPDX-License-Identifier: Apache-2.0 */
#include "node/automation/update/architectures.h"

#include "base/base.h"
#include "base/container/architecture.h"
#include "runtime/image/format/platform.h"
#include "runtime/image/image_newer.h"
#include "store/model.h"
#include "store/store.h"

static bool has(const char *list, const char *architecture)
{
    cleanup_free char *all = str_printf(",%s,", list), *one = str_printf(",%s,", architecture);
    return strstr(all, one) != NULL;
}

static void add(char list[IMAGE_ARCHITECTURES_SIZE], const char *architecture)
{
    size_t len = strlen(list);
    if (*str_or_empty(architecture) && !has(list, architecture) &&
        len + strlen(architecture) + 1 < IMAGE_ARCHITECTURES_SIZE)
        snprintf(list + len, IMAGE_ARCHITECTURES_SIZE - len, "%s%s", len ? "," : "", architecture);
}

/* The one that @node takes from an image for @offered ("": not known), or NULL. */
static const char *chosen_by(const struct node *node, const char *offered)
{
    const char *own = str_or_empty(node->arch), *narrow = architecture_in_32_bits(own);
    if (!*offered || has(offered, own))
        return own;
    return narrow && has(offered, narrow) ? narrow : NULL;
}

void architectures_of_service(struct store *store, const struct service *service,
                              struct architecture_needs *ret)
{
    const struct spec *spec = &service->spec;
    struct image_platform platform;
    struct node *nodes;
    struct task *tasks;
    size_t nodes_n, tasks_n;
    char runnable[IMAGE_ARCHITECTURES_SIZE] = "";
    *ret = (struct architecture_needs){0};
    if (*str_or_empty(spec->platform) &&
        image_platform_parse(spec->platform, &platform, NULL) == 0) {
        add(ret->required, platform.architecture);
        add(ret->possible, platform.architecture);
        return;
    }
    store_list(store, TABLE_NODE, BY_NONE, 0, &nodes, &nodes_n);
    store_list(store, TABLE_TASK, BY_SERVICE_ID, service->id, &tasks, &tasks_n);
    for (size_t i = 0; i < nodes_n; i++) {
        const char *chosen = chosen_by(&nodes[i], str_or_empty(spec->image_architectures));
        if (nodes[i].witness)
            continue;
        add(ret->possible, nodes[i].arch);
        add(ret->possible, chosen);
        add(runnable, chosen);
        for (size_t k = 0; k < tasks_n; k++)
            if (tasks[k].node_id == nodes[i].id && tasks[k].desired != DESIRED_END)
                add(ret->required, chosen);
    }
    if (!*ret->required)
        memcpy(ret->required, runnable, sizeof(runnable));
    record_free_list(&node_type, nodes, nodes_n);
    record_free_list(&task_type, tasks, tasks_n);
}
