/* SPDX-License-Identifier: Apache-2.0 */
/* ConfigMaps and Secrets: each key that is used becomes a config or secret of its own. */
#include "base/base.h"
#include "base/text/base64.h"
#include "base/text/drawn_secret.h"
#include "cli/compose/compose_files.h"
#include "cli/kube/kube_passes_internal.h"
#include "cli/text/utf8.h"

#include <ctype.h>

enum {
    KEY_BYTES_MAX = 253,
    INLINE_MAX = 32 << 10, /* bytes of a config in the Compose file itself */
    INLINE_TOTAL_MAX = 256 << 10,
};

static const char *kind_of(bool secret)
{
    return secret ? "Secret" : "ConfigMap";
}

/* --- decoding -------------------------------------------------------------------------------- */

static bool is_valid_key(const char *key)
{
    for (const char *c = key; *c; c++)
        if (!isalnum((unsigned char)*c) && !strchr("-._", *c))
            return false;
    return *key && strlen(key) <= KEY_BYTES_MAX && !str_equal(key, ".") && !str_starts(key, "..");
}

static bool check_key(struct kube *k, const struct yaml *key)
{
    const bool valid = is_valid_key(key->text);
    if (!valid)
        kube_error(k, key, "invalid key: use letters, digits, '-', '_' and '.'");
    return valid;
}

/* Kubernetes skips line breaks, which the base64 command adds. */
static bool decode(const char *text, struct buf *out)
{
    cleanup_buf struct buf packed = BUF_INIT;
    for (; *text; text++)
        if (!isspace((unsigned char)*text))
            buf_putc(&packed, *text);
    /* Without its padding it is more likely a password that nobody encoded. */
    return packed.len % 4 == 0 && base64_decode(str_or_empty(packed.data), out);
}

static void add_entries(struct kube *k, struct kube_data *data, const struct yaml *map, bool base64,
                        const struct yaml *over)
{
    for (size_t i = 0; i < kube_count(map); i++) {
        const struct yaml_pair *pair = &map->pairs[i];
        cleanup_buf struct buf value = BUF_INIT;
        if (!check_key(k, pair->key) || yaml_get(over, pair->key->text))
            continue;
        if (!base64)
            buf_puts(&value, pair->value->text);
        else if (!decode(pair->value->text, &value))
            kube_error(k, pair->value, "is not valid base64; put plain text under %s:",
                       data->secret ? "stringData" : "data");
        struct kube_entry *entry = kube_own(k, mem_alloc(1, sizeof(*entry)));
        *entry = (struct kube_entry){
            .key = pair->key->text, .len = value.len, .at = pair->value, .data = data};
        entry->value = kube_own(k, buf_take(&value));
        data->entries[data->entries_n++] = entry;
    }
}

static int compare_entries(const void *a, const void *b)
{
    return strcmp((*(struct kube_entry *const *)a)->key, (*(struct kube_entry *const *)b)->key);
}

static void read_object(struct kube *k, struct kube_object *object, bool secret)
{
    const struct yaml *encoded = kube_texts(k, object->root, secret ? "data" : "binaryData");
    const struct yaml *plain = kube_texts(k, object->root, secret ? "stringData" : "data");
    const size_t n = kube_count(encoded) + kube_count(plain);
    struct kube_data *data = object->data = kube_own(k, mem_alloc(1, sizeof(*data)));
    *data = (struct kube_data){.secret = secret, .name = object->name, .object = object};
    kube_get(k, object->root, "immutable");
    if (secret)
        kube_text(k, object->root, "type");
    if (n > KUBE_KEYS_MAX) {
        kube_error(k, object->root, "has too many keys (limit %d)", KUBE_KEYS_MAX);
        return;
    }
    data->entries = kube_own(k, mem_alloc(n + 1, sizeof(struct kube_entry *)));
    add_entries(k, data, encoded, true, plain);
    add_entries(k, data, plain, false, NULL);
    qsort(data->entries, data->entries_n, sizeof(struct kube_entry *), compare_entries);
}

/* Helm draws values at each rendering, since it cannot look up those of the last one. */
static bool is_from_helm(const struct kube_object *object)
{
    static const char *const marks[][2] = {{"app.kubernetes.io/managed-by", "Helm"},
                                           {"heritage", "Helm"},
                                           {"helm.sh/chart"},
                                           {"chart"}};
    const struct yaml *labels = yaml_get(yaml_get(object->root, "metadata"), "labels");
    for (size_t i = 0; i < ARRAY_SIZE(marks); i++) {
        const struct yaml *label = yaml_get(labels, marks[i][0]);
        if (label && (!marks[i][1] || str_equal(label->text, marks[i][1])))
            return true;
    }
    return object->rendered;
}

/* True if the file of object number @first, which is the first of that file, is the output of a
 * chart. Many charts label only some of their objects. */
static bool starts_chart(const struct kube *k, size_t first)
{
    const void *file = k->objects[first]->root->source;
    for (size_t i = first; i < k->objects_n && k->objects[i]->root->source == file; i++)
        if (!k->objects[i]->left_out && is_from_helm(k->objects[i]))
            return true;
    return false;
}

void kube_read_data(struct kube *k)
{
    bool in_chart = false;
    for (size_t i = 0; i < k->objects_n; i++) {
        struct kube_object *object = k->objects[i];
        const bool secret = str_equal(object->kind, "Secret");
        if (i == 0 || object->root->source != k->objects[i - 1]->root->source)
            in_chart = starts_chart(k, i);
        if (object->left_out || !(secret || str_equal(object->kind, "ConfigMap")))
            continue;
        const struct compose_file *file = object->root->source;
        if (secret)
            compose_note_secret_file(&k->options->compose, file->name, true);
        read_object(k, object, secret);
        object->data->in_chart = in_chart;
    }
}

void kube_report_unused_data(struct kube *k)
{
    KUBE_EACH (k, NULL, object)
        if (object->data && !object->data->used && object->data->entries_n > 0)
            kube_no_effect_named(k, NULL,
                                 kube_printf(k, "unused %s %.64s", object->kind, object->name));
}

/* --- lookups --------------------------------------------------------------------------------- */

static struct kube_entry *external_entry(struct kube *k, const struct yaml *at, const char *name,
                                         const char *key)
{
    struct kube_data *data = kube_own(k, mem_alloc(1, sizeof(*data)));
    struct kube_entry *entry = kube_own(k, mem_alloc(1, sizeof(*entry)));
    *data = (struct kube_data){.secret = true, .name = name};
    *entry = (struct kube_entry){.key = key, .at = at, .data = data};
    return entry;
}

static const struct kube_data *managed_data(struct kube *k, const char *namespace, const char *name)
{
    size_t n;
    cleanup_free const struct yaml **keys = kube_managed_keys(k, namespace, name, &n);
    if (!keys)
        return NULL;
    struct kube_data *data = kube_own(k, mem_alloc(1, sizeof(*data)));
    *data = (struct kube_data){.secret = true, .name = name};
    data->entries = kube_own(k, mem_alloc(n, sizeof(struct kube_entry *)));
    for (size_t i = 0; i < n; i++)
        if (check_key(k, keys[i]))
            data->entries[data->entries_n++] = external_entry(k, keys[i], name, keys[i]->text);
    qsort(data->entries, data->entries_n, sizeof(struct kube_entry *), compare_entries);
    return data;
}

const struct kube_data *kube_data_find(struct kube *k, bool secret, const char *namespace,
                                       const char *name)
{
    const struct kube_object *object = name ? kube_find(k, kind_of(secret), namespace, name) : NULL;
    if (object) {
        object->data->used = true;
        return object->data;
    }
    return secret && name ? managed_data(k, namespace, name) : NULL;
}

const struct kube_data *kube_data_all(struct kube *k, const struct yaml *at, bool secret,
                                      const char *namespace, const char *name, bool optional)
{
    const struct kube_data *data = kube_data_find(k, secret, namespace, name);
    if (data || !name)
        return data;
    if (optional && secret)
        kube_warn(k, at,
                  "the optional Secret %.64s is left out, because it is not in the input; to use "
                  "it, add its manifest with another -f",
                  name);
    if (!optional)
        kube_error(k, at,
                   "%s %.64s is not in the input; add its manifest with another -f (to export it, "
                   "run: kubectl get %s %.64s -n %s -o yaml)",
                   kind_of(secret), name, secret ? "secret" : "configmap", name, namespace);
    return NULL;
}

static const char *suggest_key(struct kube *k, const struct kube_data *data, const char *key)
{
    for (size_t i = 0; i < data->entries_n; i++)
        if (kube_is_typo(key, data->entries[i]->key))
            return kube_printf(k, " (did you mean '%.64s'?)", data->entries[i]->key);
    if (data->entries_n > 0)
        return "";
    return data->secret ? "; it has nothing under data: or stringData:"
                        : "; it has nothing under data:";
}

struct kube_entry *kube_data_entry(struct kube *k, const struct yaml *at, bool secret,
                                   const char *namespace, const char *name, const char *key,
                                   bool optional)
{
    if (!name || !key)
        return NULL;
    if (secret && !optional && !kube_data_find(k, true, namespace, name))
        return external_entry(k, at, name, key);
    const struct kube_data *data = kube_data_all(k, at, secret, namespace, name, optional);
    if (!data)
        return NULL;
    for (size_t i = 0; i < data->entries_n; i++)
        if (str_equal(data->entries[i]->key, key))
            return data->entries[i];
    if (!optional)
        kube_error(k, at, "%s %.64s has no key '%.64s'%s", kind_of(secret), name, key,
                   suggest_key(k, data, key));
    return NULL;
}

/* --- in the Compose document ----------------------------------------------------------------- */

/* @name as a key of @section that is free, and short enough to follow the stack's name. */
static const char *free_source(struct kube *k, const struct yaml *section, const char *name)
{
    const size_t skip = strlen(k->stack) + 1;
    for (size_t i = 0;; i = i ? i + 1 : section->n + 1) {
        const char *whole = i ? kube_printf(k, "%s-%zu", name, i) : name;
        const char *dot = strchr(whole, '.');
        const char *base = kube_printf(k, "%s_%.*s", k->stack, (int)strcspn(whole, "."), whole);
        const char *full = kube_own(k, compose_content_part_name(base, dot ? dot + 1 : "value"));
        if (!yaml_get(section, full + skip))
            return full + skip;
    }
}

static bool is_text(const char *value, size_t len)
{
    for (size_t i = 0, n; i < len; i += n) {
        n = utf8_length(value + i, len - i);
        if (n == 0 || (iscntrl((unsigned char)value[i]) && value[i] != '\n' && value[i] != '\t'))
            return false;
    }
    return true;
}

/* Add a config or secret. Returns its key. */
static const char *define(struct kube *k, const struct yaml *at, bool secret, const char *name,
                          const char *value, size_t len)
{
    struct yaml *section = kube_put_map(k, k->compose, secret ? "secrets" : "configs", NULL);
    const char *source = free_source(k, section, name);
    struct yaml *definition = kube_put_key_map(k, section, source, at);
    if (!secret && len <= INLINE_MAX && k->inline_bytes + len <= INLINE_TOTAL_MAX &&
        is_text(value, len)) {
        k->inline_bytes += len;
        kube_put_text(k, definition, "content", at, value);
        return source;
    }
    struct compose_tree_file file = {
        .path = str_printf("./%s.%s/%s", k->stack, secret ? "secrets" : "configs", source),
        .secret = secret};
    buf_append(&file.data, value, len);
    LIST_ADD(k->files) = file;
    kube_put_text(k, definition, "file", at, file.path);
    if (secret && sops_is_encrypted(value, len))
        kube_put_bool(k, definition, "x-wherry.decrypt", at, false);
    return source;
}

static const char *define_external(struct kube *k, const struct kube_entry *entry)
{
    struct yaml *section = kube_put_map(k, k->compose, "secrets", NULL);
    const char *name = kube_own(k, compose_content_part_name(entry->data->name, entry->key));
    if (kube_peek(yaml_get(section, name), "external"))
        return name;
    const char *source = yaml_get(section, name) ? free_source(k, section, name) : name;
    struct yaml *definition = kube_put_key_map(k, section, source, entry->at);
    kube_put_bool(k, definition, "external", NULL, true);
    kube_put_text(k, definition, "name", NULL, source == name ? NULL : name);
    kube_warn(
        k, entry->at,
        "Secret %.64s is not in the input, so the cluster's secret %s is used; create it with "
        "'wherry secret create %s FILE', or add the Secret with another -f",
        entry->data->name, name, name);
    return source;
}

const char *kube_entry_source(struct kube *k, struct kube_entry *entry)
{
    const struct kube_data *data = entry->data;
    if (entry->source)
        return entry->source;
    if (!entry->value)
        return entry->source = define_external(k, entry);
    if (data->secret && entry->at->kind == YAML_NULL && !data->in_chart)
        kube_warn(k, entry->at,
                  "is empty; a value that starts with '#' or '&' needs quotes, and so does 'null'");
    entry->source =
        define(k, entry->at, data->secret, kube_printf(k, "%s.%s", data->name, entry->key),
               entry->value, entry->len);
    if (data->secret && entry->len > 0 && data->in_chart &&
        drawn_secret_is_possible(entry->key, drawn_secret_trim(entry->value, entry->len)))
        kube_put_bool(k, kube_put_key_map(k, kube_peek(k->compose, "secrets"), entry->source, NULL),
                      "x-wherry.keep", NULL, true);
    return entry->source;
}

const char *kube_derived_secret(struct kube *k, const struct yaml *at, const char *name,
                                const char *text)
{
    return define(k, at, true, name, text, strlen(text));
}

const char *kube_derived_config(struct kube *k, const struct yaml *at, const char *name,
                                const char *text)
{
    return define(k, at, false, name, text, strlen(text));
}
