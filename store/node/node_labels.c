/* SPDX-License-Identifier: Apache-2.0 */
#include "store/node/node_labels.h"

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

void node_labels_keep_assigned(struct node *node, const struct node *from)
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

void node_labels_assign(struct node *node, const struct node *from)
{
    size_t kept = 0;
    for (size_t i = 0; i < node->labels_n; i++) {
        if (pair_get(node->assigned, node->assigned_n, str_or_empty(node->labels[i].key)))
            record_release(&pair_type, &node->labels[i]);
        else
            node->labels[kept++] = node->labels[i];
    }
    node->labels_n = kept;
    node_labels_keep_assigned(node, from);
}

static int check_key(const struct node *node, const char *key, struct err *err)
{
    if (!label_key_is_valid(key))
        return err_set(err, ERR_INVALID,
                       "invalid label '%.80s': use 1 to 63 printable characters, without spaces "
                       "or '='",
                       key);
    if (pair_get(node->assigned, node->assigned_n, key))
        return 0;
    if (str_starts(key, "wherry."))
        return err_set(err, ERR_INVALID,
                       "invalid label '%s': names that start with 'wherry.' are reserved", key);
    if (pair_get(node->labels, node->labels_n, key))
        return err_set(err, ERR_CONFLICT,
                       "cannot change label %s, because the daemon of %s sets it: change the "
                       "daemon's --label option, or the file for 'wherry machine apply'",
                       key, node->name);
    return 0;
}

static int check_value(const char *key, const char *value, struct err *err)
{
    if (strlen(value) > NODE_LABEL_VALUE_MAX)
        return err_set(err, ERR_INVALID, "the value of label %s is too long (limit %d bytes)", key,
                       NODE_LABEL_VALUE_MAX);
    for (const char *c = value; *c; c++)
        if ((unsigned char)*c < ' ' || *c == '\x7f')
            return err_set(err, ERR_INVALID, "the value of label %s has a control character", key);
    return 0;
}

static bool is_removed(const struct label_edit *edit, const char *key)
{
    for (size_t i = 0; i < edit->remove_n; i++)
        if (str_equal(edit->remove[i], key))
            return true;
    return false;
}

static bool has_key(const struct pair *list, size_t n, const char *key)
{
    for (size_t i = 0; i < n; i++)
        if (str_equal(list[i].key, key))
            return true;
    return false;
}

static int too_many(struct err *err)
{
    return err_set(err, ERR_INVALID, "too many labels (limit %d)", NODE_ASSIGNED_MAX);
}

static int check_edit(const struct node *node, const struct label_edit *edit, struct err *err)
{
    if (edit->add_n > NODE_ASSIGNED_MAX || edit->remove_n > NODE_ASSIGNED_MAX)
        return too_many(err);
    int rv = 0;
    for (size_t i = 0; i < edit->remove_n && rv == 0; i++)
        rv = check_key(node, str_or_empty(edit->remove[i]), err);
    for (size_t i = 0; i < edit->add_n && rv == 0; i++) {
        const char *key = str_or_empty(edit->add[i].key);
        rv = check_key(node, key, err);
        if (rv == 0)
            rv = check_value(key, str_or_empty(edit->add[i].value), err);
        if (rv == 0 && (is_removed(edit, key) || has_key(edit->add, i, key)))
            rv = err_set(err, ERR_INVALID, "label %s is specified more than once", key);
    }
    return rv;
}

int node_labels_edit(struct node *node, const struct label_edit *edit, struct err *err)
{
    cleanup_of(node) struct node wanted = {0};
    int rv = check_edit(node, edit, err);
    if (rv < 0)
        return rv;
    for (size_t i = 0; i < node->assigned_n; i++) {
        const char *key = str_or_empty(node->assigned[i].key);
        if (!is_removed(edit, key) && !has_key(edit->add, edit->add_n, key))
            insert(&wanted.assigned, &wanted.assigned_n, key, node->assigned[i].value);
    }
    for (size_t i = 0; i < edit->add_n; i++)
        insert(&wanted.assigned, &wanted.assigned_n, edit->add[i].key, edit->add[i].value);
    if (wanted.assigned_n > NODE_ASSIGNED_MAX && wanted.assigned_n > node->assigned_n)
        return too_many(err);
    node_labels_assign(node, &wanted);
    return 0;
}

const char *node_labels_site(const struct node *node)
{
    return str_or_empty(pair_get(node->labels, node->labels_n, NODE_LABEL_SITE));
}

bool node_labels_share_site(const struct node *a, const struct node *b)
{
    return *node_labels_site(a) && strcmp(node_labels_site(a), node_labels_site(b)) == 0;
}

bool node_labels_match(const struct constraint *constraint, const struct node *node)
{
    static const char labels[] = "node.labels.";
    const char *key = str_or_empty(constraint->key);
    const char *value = NULL;
    char id[24];
    if (strcmp(key, "node.id") == 0) {
        snprintf(id, sizeof(id), "%" PRId64, node->id);
        value = id;
    } else if (strcmp(key, "node.hostname") == 0) {
        value = node->name;
    } else if (strcmp(key, "node.platform.os") == 0) {
        value = node->os;
    } else if (strcmp(key, "node.platform.arch") == 0) {
        value = node->arch;
    } else if (str_starts(key, labels)) {
        value = pair_get(node->labels, node->labels_n, key + sizeof(labels) - 1);
    } else {
        return false; /* nobody knows: better no node than a wrong one */
    }
    bool equal = value && strcmp(value, str_or_empty(constraint->value)) == 0;
    return equal != constraint->negated;
}
