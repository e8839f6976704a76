/* SPDX-License-Identifier: Apache-2.0 */
/* Errors and warnings about manifests. */
#include "base/base.h"
#include "cli/kube/kube_passes_internal.h"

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

static const struct kube_node *origin_of(const struct yaml *at)
{
    const struct kube_node *node = kube_node_of(at);
    return node->origin ? node->origin : node;
}

static void put_subject(const struct kube_node *node, struct buf *out)
{
    buf_printf(out, "%.64s%s%.64s", node->object->kind, *node->object->name ? " " : "",
               node->object->name);
    put_path(node, out);
}

/* Messages begin with the keys that lead to the mistake, as in "scratch: duplicate mount point". */
static const char *skip_keys(const char *message)
{
    static const char *const keys[] = {"services.",     "volumes",   "x-wherry",
                                       "scratch",       "pre_start", "names",
                                       "service-ports", "pod",       "stateful"};
    const char *end = message + strcspn(message, " :");
    end += strspn(end, " 0123456789");
    for (size_t i = 0; i < ARRAY_SIZE(keys) && str_starts(end, ": "); i++)
        if (str_starts(message, keys[i]))
            return skip_keys(end + strlen(": "));
    return message;
}

/* Append @message, with each Compose key in it replaced by what leads to that in a manifest. */
static void put_translated(const char *message, struct buf *out)
{
    static const char *const terms[][2] = {
        {"network_mode: host", "hostNetwork"},
        {"network_mode host", "hostNetwork"},
        {"userns_mode: auto", "hostUsers: false"},
        {"pid: host", "hostPID"},
        {"ipc: host", "hostIPC"},
        {"uts: host", "hostNetwork"},
        {"network_mode is", "hostNetwork, or a second container, is"},
        {"use ports and networks", "use a Service"},
        {"runtime vm", "runtimeClassName: vm"},
        {"a shared pid", "shareProcessNamespace"},
        {"pre_start steps", "init containers"},
        {"scratch mounts", "volumeMounts"},
        {"per-replica volumes", "volumeClaimTemplates"},
        {"names with ports", "Services that need an address of their own"},
        {"extra_hosts", "hostAliases"},
        {"cap_add", "capabilities.add"},
        {"cap_drop", "capabilities.drop"},
        {"group_add", "supplementalGroups"},
    };
    while (*message) {
        size_t i = 0;
        while (i < ARRAY_SIZE(terms) && !str_starts(message, terms[i][0]))
            i++;
        if (i == ARRAY_SIZE(terms)) {
            buf_putc(out, *message++);
            continue;
        }
        buf_puts(out, terms[i][1]);
        message += strlen(terms[i][0]);
    }
}

void kube_report_reword(const struct yaml *at, const char *message, struct buf *out)
{
    if (at && origin_of(at)->object) {
        put_subject(origin_of(at), out);
        buf_puts(out, ": ");
    }
    put_translated(skip_keys(message), out);
}

static __attribute__((format(printf, 4, 0))) void
report(struct kube *k, bool error, const struct yaml *at, const char *fmt, va_list args)
{
    cleanup_buf struct buf subject = BUF_INIT;
    const struct kube_node *node = origin_of(at ? at : k->compose);
    if (node->object)
        put_subject(node, &subject);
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
