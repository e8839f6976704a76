/* SPDX-License-Identifier: Apache-2.0 */
/* Errors and warnings about manifests. */
#include "base/base.h"
#include "cli/kube/kube_first_and_last_passes.h"

enum {
    NO_EFFECT_MAX = 64, /* names; a message has no room for more */
};

static void put_path(const struct kube_node *node, struct buf *out)
{
    if (!node->parent)
        return;
    put_path(node->parent, out);
    /* Without a blank after its colon, a key includes its value, which may be a password. */
    const size_t len = node->key ? strcspn(node->key->text, ":=") : 0;
    if (node->key)
        buf_printf(out, "%s%.*s", node->parent->parent ? "." : ": ", len < 64 ? (int)len : 64,
                   node->key->text);
    else
        buf_printf(out, "[%zu]", node->index);
}

static __attribute__((format(printf, 4, 0))) void
report(struct kube *k, bool error, const struct yaml *at, const char *fmt, va_list args)
{
    cleanup_buf struct buf subject = BUF_INIT;
    const struct kube_node *node = kube_node_of(at ? at : k->compose);
    node = node->origin ? node->origin : node;
    if (node->object) {
        buf_printf(&subject, "%.64s%s%.64s", node->object->kind, *node->object->name ? " " : "",
                   node->object->name);
        put_path(node, &subject);
    }
    /* A mapping or a list starts in the line after its key. */
    const bool at_key = node->key && node->yaml.kind != YAML_SCALAR;
    compose_tree_report(k->errs, error, at_key ? node->key : &node->yaml, subject.data, fmt, args);
}

void kube_error(struct kube *k, const struct yaml *at, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    report(k, true, at, fmt, args);
    va_end(args);
}

void kube_warn(struct kube *k, const struct yaml *at, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    report(k, false, at, fmt, args);
    va_end(args);
}

void kube_no_effect_named(struct kube *k, const struct yaml *at, const char *what)
{
    kube_accept(k, at, "");
    for (size_t i = 0; i < k->no_effect_n; i++)
        if (str_equal(k->no_effect[i], what))
            return;
    if (k->no_effect_n < NO_EFFECT_MAX)
        LIST_ADD(k->no_effect) = kube_printf(k, "%s", what);
}

void kube_no_effect(struct kube *k, const struct yaml *node, const char *path)
{
    const struct yaml *value = kube_accept(k, node, path);
    if (kube_is_empty(value))
        return;
    const struct kube_node *named = kube_node_of(value);
    while (!named->key && named->parent)
        named = named->parent;
    kube_no_effect_named(k, value, named->key ? named->key->text : named->object->kind);
}

void kube_report_no_effect(struct kube *k)
{
    cleanup_buf struct buf names = BUF_INIT;
    for (size_t i = 0; i < k->no_effect_n; i++)
        buf_printf(&names, "%s%s", i > 0 ? ", " : "", k->no_effect[i]);
    if (names.len > 0)
        kube_warn(k, NULL, "ignored, because they have no effect without Kubernetes: %s",
                  names.data);
}
