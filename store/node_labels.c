/* SPDX-License-Identifier: Apache-2.0 */
#include "store/node_labels.h"

#include "base/base.h"
#include "store/model.h"

static void insert(struct pair **list, size_t *n, const char *key, const char *value)
{
    size_t at = (*n)++;
    *list = mem_resize(*list, *n, sizeof(**list));
    for (; at > 0 && strcmp(str_or_empty((*list)[at - 1].key), key) > 0; at--)
        (*list)[at] = (*list)[at - 1];
    (*list)[at] = (struct pair){str_copy(key), str_copy(value)};
}

void node_keep_assigned(struct node *node, const struct node *from)
{
    record_free_list(&pair_type, steal(&node->assigned), node->assigned_n);
    node->assigned_n = 0;
    for (size_t i = 0; i < from->assigned_n; i++) {
        const char *key = str_or_empty(from->assigned[i].key);
        if (pair_get(node->labels, node->labels_n, key))
            continue;
        insert(&node->labels, &node->labels_n, key, from->assigned[i].value);
        insert(&node->assigned, &node->assigned_n, key, from->assigned[i].value);
    }
}

void node_assign(struct node *node, const struct node *from)
{
    size_t kept = 0;
    for (size_t i = 0; i < node->labels_n; i++) {
        if (pair_get(node->assigned, node->assigned_n, str_or_empty(node->labels[i].key)))
            record_release(&pair_type, &node->labels[i]);
        else
            node->labels[kept++] = node->labels[i];
    }
    node->labels_n = kept;
    node_keep_assigned(node, from);
}
