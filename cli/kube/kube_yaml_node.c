/* SPDX-License-Identifier: Apache-2.0 */
/* Allocates and frees the YAML nodes and texts of one translation. */
#include "base/base.h"
#include "cli/kube/kube_passes_internal.h"

void *kube_own(struct kube *k, void *memory)
{
    if ((k->owned_n & (k->owned_n - 1)) == 0)
        k->owned = mem_resize(k->owned, k->owned_n ? 2 * k->owned_n : 1, sizeof(*k->owned));
    return k->owned[k->owned_n++] = memory;
}

const char *kube_printf(struct kube *k, const char *fmt, ...)
{
    cleanup_buf struct buf text = BUF_INIT;
    va_list args;
    va_start(args, fmt);
    buf_vprintf(&text, fmt, args);
    va_end(args);
    return kube_own(k, buf_take(&text));
}

struct kube_node *kube_node_new(struct kube *k, enum yaml_kind kind, const struct yaml *like,
                                const char *text)
{
    struct kube_node *node = mem_alloc(1, sizeof(*node));
    node->yaml = (struct yaml){.kind = kind,
                               .line = like->line,
                               .column = like->column,
                               .text = str_copy(text),
                               .weight = 1,
                               .source = like->source};
    node->next = k->nodes;
    k->nodes = node;
    return node;
}

struct kube_pod *kube_add_pod(struct kube *k, const struct kube_object *object)
{
    struct kube_pod *pod = kube_own(k, mem_alloc(1, sizeof(*pod)));
    pod->object = object;
    LIST_ADD(k->pods) = pod;
    return pod;
}

void kube_release(struct kube *k)
{
    for (size_t i = 0; i < k->pods_n; i++) {
        free(k->pods[i]->sidecars);
        free(k->pods[i]->ports);
    }
    while (k->nodes) {
        struct kube_node *node = k->nodes;
        k->nodes = node->next;
        free(node->yaml.text);
        free(node->yaml.items);
        free(node->yaml.pairs);
        free(node);
    }
    for (size_t i = 0; i < k->owned_n; i++)
        free(k->owned[i]);
    compose_tree_files_free(k->files, k->files_n);
    free(k->owned);
    free(k->pods);
    free(k->objects);
    free(k->no_effect);
    *k = (struct kube){0};
}
