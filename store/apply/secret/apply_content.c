/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Configs and secrets. A row is one version and never changes; what a service has names the version
 * ("app_site@3"), so that another content is another spec: it rolls out, and back.
 */
#include "store/apply/apply.h"

#include "base/base.h"
#include "base/reason.h"
#include "store/level.h"
#include "store/network/route.h"
#include "store/secret/age_key.h"

/* --- what a spec has ----------------------------------------------------------------------- */

static int check_refs(struct apply *apply, const struct content_ref *refs, size_t n,
                      enum content_kind kind, const char *stack, const char *object,
                      struct err *err)
{
    for (size_t i = 0; i < n; i++) {
        cleanup_free char *name = content_row_name(kind, refs[i].source);
        struct content *found;
        size_t found_n;
        contents_between(apply, name, name, &found, &found_n);
        if (found_n == 0)
            return err_set(err, ERR_CONFLICT, "%s: %s does not exist or was removed", object, name);
        bool foreign = *str_or_empty(found->stack) && !str_equal(found->stack, stack);
        record_free_list(&content_type, found, found_n);
        if (age_key_stack(refs[i].source))
            return err_set(err, ERR_DENIED, "%s: services cannot use age keys", object);
        if (foreign)
            return err_set(err, ERR_DENIED, "%s: %s belongs to another stack", object, name);
    }
    return 0;
}

int contents_check(struct apply *apply, const struct spec *spec, const char *stack,
                   const char *object, struct err *err)
{
    int rv = check_refs(apply, spec->configs, spec->configs_n, CONTENT_CONFIG, stack, object, err);
    for (enum content_kind kind = CONTENT_CONFIG; kind <= CONTENT_SECRET; kind++) {
        cleanup_free char ***sources = route_contents(spec, kind);
        for (size_t i = 0; sources[i] && rv == 0; i++)
            rv = check_refs(apply, &(struct content_ref){.source = *sources[i]}, 1, kind, stack,
                            object, err);
    }
    return rv < 0 ? rv
                  : check_refs(apply, spec->secrets, spec->secrets_n, CONTENT_SECRET, stack, object,
                               err);
}

/* --- another version ----------------------------------------------------------------------- */

static bool is_age_key(const struct content *content)
{
    const char *stack = age_key_stack(content->base);
    return stack && (!*stack || name_is_valid(stack)) && content->kind == CONTENT_SECRET &&
           *str_or_empty(content->recipient) && !*str_or_empty(content->stack);
}

static int check_content(struct apply *apply, const struct content *content, struct err *err)
{
    const char *base = str_or_empty(content->base);
    bool secret = content->kind == CONTENT_SECRET;
    size_t most = secret ? CONTENT_SEALED_MAX : CONTENT_BYTES_MAX;
    if (!content_name_is_valid(base) && !is_age_key(content))
        return err_set(
            err, ERR_INVALID,
            "'%.120s' is not a valid %s name: use at most %d letters, digits, '_', '.' and '-'",
            base, content_kind_names[content->kind], CONTENT_NAME_MAX);
    if (content->data.len > most || content->size < 0 || content->size > CONTENT_BYTES_MAX)
        return err_set(err, ERR_TOOBIG, "%s %s is too large (limit %d bytes)",
                       content_kind_names[content->kind], base, CONTENT_BYTES_MAX);
    if (store_count(apply->store, TABLE_CONTENT) >= CONTENTS_MAX)
        return err_set(err, ERR_TOOBIG, "too many config and secret versions (limit %d)",
                       CONTENTS_MAX);
    cleanup_of(cluster) struct cluster cluster = {0};
    check(store_get(apply->store, TABLE_CLUSTER, 1, &cluster) == 0);
    int64_t generation = cluster.keys.generation;
    if (secret && (content->key.generation != generation || content->key.data.len == 0))
        return err_set(err, ERR_CONFLICT, "the cluster key was changed concurrently; try again");
    return 0;
}

/* Services that have the version before of what was made by hand get the new one. */
static void roll(struct apply *apply, const char *from, const char *to, enum content_kind kind)
{
    struct service *services;
    size_t n;
    cleanup_free char *name = content_row_name(kind, from);
    rows_mentioning(apply->store, TABLE_SERVICE, MENTION_CONTENT, name, &services, &n);
    for (size_t i = 0; i < n; i++) {
        cleanup_of(spec) struct spec spec = {0};
        if (services[i].removed || !spec_has_content(&services[i].spec, kind, from))
            continue;
        record_copy(&spec_type, &services[i].spec, &spec);
        struct content_ref *refs = kind == CONTENT_CONFIG ? spec.configs : spec.secrets;
        size_t refs_n = kind == CONTENT_CONFIG ? spec.configs_n : spec.secrets_n;
        for (size_t k = 0; k < refs_n; k++)
            if (str_equal(refs[k].source, from)) {
                free(refs[k].source);
                refs[k].source = str_copy(to);
            }
        cleanup_free char ***sources = route_contents(&spec, kind);
        for (size_t k = 0; sources[k]; k++)
            if (str_equal(*sources[k], from)) {
                free(*sources[k]);
                *sources[k] = str_copy(to);
            }
        cleanup_free char *cause = str_printf("%s changed", content_kind_names[kind]);
        service_revise(apply, &services[i], &spec, cause);
    }
    record_free_list(&service_type, services, n);
}

/* @version has only the head of its row. */
static void adopt(struct apply *apply, struct content *version, const char *stack)
{
    cleanup_of(content) struct content whole = {0};
    cleanup_free char *source = content_source(version);
    cleanup_free char *name = content_row_name(version->kind, source);
    check(store_get(apply->store, TABLE_CONTENT, version->id, &whole) == 0);
    if (!stack_may_adopt(apply, stack, MENTION_CONTENT, name, whole.labels, whole.labels_n))
        return;
    free(whole.stack);
    whole.stack = str_copy(stack);
    apply_delete(apply, TABLE_CONTENT, whole.id); /* only a new row is indexed by its stack */
    whole.created_index = 0;
    apply_put(apply, TABLE_CONTENT, &whole);
    free(version->stack);
    version->stack = steal(&whole.stack);
}

static int add_version(struct apply *apply, const struct change_content_add *change,
                       struct content *versions, size_t n, struct err *err)
{
    const struct content *given = &change->content;
    const char *word = content_kind_names[given->kind];
    int64_t newest = n > 0 ? versions[n - 1].version : 0;
    for (size_t i = 0; i < n && *str_or_empty(given->stack); i++)
        if (!*str_or_empty(versions[i].stack))
            adopt(apply, &versions[i], given->stack);
    if (n > 0 && !str_equal(versions[n - 1].stack, given->stack))
        return err_set_reason(err, ERR_EXISTS,
                              given->kind == CONTENT_SECRET ? REASON_SECRET_EXISTS
                                                            : REASON_CONFIG_EXISTS,
                              given->base, "%s %s %s; rename one of them", word, given->base,
                              *str_or_empty(versions[n - 1].stack) ? "belongs to another stack"
                                                                   : "was created manually");
    if (given->version <= newest || (newest > 0 && given->version != newest + 1))
        return err_set(err, ERR_CONFLICT, "%s %s was modified concurrently; try again", word,
                       given->base);
    struct content content = *given; /* borrowed */
    content.id = apply->made = apply_next_id(apply);
    content.created_ms = apply->now_ms;
    content.created_index = 0;
    apply_put(apply, TABLE_CONTENT, &content);
    if (*str_or_empty(given->stack) && !change->by_hand)
        return 0;
    apply_event(apply, word, given->base, "%s, version %" PRId64, n > 0 ? "changed" : "created",
                given->version);
    /* A service that was rolled back has an older version. Release 0.9.0 left it there. */
    const size_t first = n > 0 && store_level(apply->store) < 10 ? n - 1 : 0;
    for (size_t i = first; i < n; i++) {
        cleanup_free char *from = content_source(&versions[i]);
        cleanup_free char *to = content_source(&content);
        roll(apply, from, to, given->kind);
    }
    if (n > 1) /* versions that nobody has, but for the newest two */
        contents_drop_unused(apply, versions, n - 1, 0);
    return 0;
}

int apply_content_add(struct apply *apply, const struct change_content_add *change, struct err *err)
{
    const struct content *content = &change->content;
    struct content *versions;
    size_t n;
    int rv = check_content(apply, content, err);
    if (rv < 0)
        return rv;
    contents_versions(apply, content->kind, str_or_empty(content->base), &versions, &n);
    rv = add_version(apply, change, versions, n, err);
    record_free_list(&content_type, versions, n);
    return rv;
}

/* --- removed ------------------------------------------------------------------------------- */

/* Refuse to remove a version that a service has. */
static int check_unused(struct apply *apply, const struct content *content, struct err *err)
{
    cleanup_free char *source = content_source(content);
    cleanup_free char *name = content_row_name(content->kind, source);
    struct service *services;
    size_t n;
    int rv = 0;
    rows_mentioning(apply->store, TABLE_SERVICE, MENTION_CONTENT, name, &services, &n);
    for (size_t i = 0; i < n && rv == 0; i++)
        if (spec_has_content(&services[i].spec, content->kind, source))
            rv = err_set_reason(err, ERR_CONFLICT, REASON_IN_USE, content->base,
                                "%s %s is in use by %s.%s; remove it from that service first",
                                content_kind_names[content->kind], content->base, services[i].stack,
                                services[i].name);
    record_free_list(&service_type, services, n);
    return rv;
}

static int remove_versions(struct apply *apply, const char *word, const char *base,
                           struct content *versions, size_t n, struct err *err)
{
    int rv = 0;
    bool generated = false;
    for (size_t i = 0; i < n; i++)
        generated |= versions[i].generate > 0;
    if (n == 0 || age_key_stack(base))
        return err_set_reason(err, ERR_NOTFOUND,
                              str_equal(word, content_kind_names[CONTENT_SECRET])
                                  ? REASON_NO_SUCH_SECRET
                                  : REASON_NO_SUCH_CONFIG,
                              base, "no such %s: %.120s", word, base);
    if (*str_or_empty(versions[0].stack) && !generated)
        return err_set(err, ERR_DENIED, "%s %s belongs to stack %s and can only be removed with it",
                       word, base, versions[0].stack);
    for (size_t i = 0; i < n && rv == 0; i++)
        rv = check_unused(apply, &versions[i], err);
    for (size_t i = 0; i < n && rv == 0; i++)
        apply_delete(apply, TABLE_CONTENT, versions[i].id);
    if (rv == 0)
        apply_event(apply, word, base, "removed");
    return rv;
}

int apply_content_remove(struct apply *apply, const struct change_content_remove *change,
                         struct err *err)
{
    struct content *versions;
    size_t n;
    const char *base = str_or_empty(change->base);
    contents_versions(apply, change->kind, base, &versions, &n);
    int rv = remove_versions(apply, content_kind_names[change->kind], base, versions, n, err);
    record_free_list(&content_type, versions, n);
    return rv;
}
