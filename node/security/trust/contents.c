/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/trust/contents.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/common/daemon.h"
#include "node/security/trust/daemon_state_for_keys.h"
#include "node/security/trust/generated_secret.h"
#include "node/security/trust/keys.h"
#include "node/security/trust/sealing.h"
#include "store/network/route.h"
#include "store/secret/age_key.h"
#include "store/secret/secret_variable.h"

#include <openssl/crypto.h>

enum {
    MODE_DEFAULT = 0444,
};

void content_adds_release(struct content_adds *adds)
{
    for (size_t i = 0; i < adds->n; i++)
        record_release(&change_content_add_type, &adds->changes[i]);
    free(adds->changes);
    *adds = (struct content_adds){0};
}

/* --- sealed and opened ------------------------------------------------------------------------ */

void content_seal(const struct seal_key *key, struct content *content)
{
    cleanup_free char *name = content_source(content);
    struct seal_key own;
    struct sealed sealed = {0};
    seal_key_new(0, &own);
    seal_close(&own, "secret", name, content->data.data, content->data.len, &sealed);
    if (content->data.len > 0)
        OPENSSL_cleanse(content->data.data, content->data.len);
    bytes_set(&content->data, sealed.data.data, sealed.data.len);
    sealing_close(key, SEALED_SECRET_KEY, name, own.bytes, sizeof(own.bytes), &content->key);
    seal_key_wipe(&own);
    record_release(&sealed_type, &sealed);
}

static int open_key(const struct seal_key *key, const struct content *content, struct seal_key *ret,
                    struct err *err)
{
    cleanup_free char *name = content_source(content);
    cleanup_secret struct buf opened = BUF_INIT;
    int rv = sealing_open(key, SEALED_SECRET_KEY, name, &content->key, &opened, err);
    if (rv == 0 && opened.len != sizeof(ret->bytes))
        rv = err_set(err, ERR_CORRUPT, "its key has an invalid length (%zu bytes)", opened.len);
    if (rv < 0)
        return rv;
    *ret = (struct seal_key){0};
    memcpy(ret->bytes, opened.data, sizeof(ret->bytes));
    return 0;
}

int content_open(const struct seal_key *key, const struct content *content, struct buf *out,
                 struct err *err)
{
    cleanup_free char *name = content_source(content);
    if (content->kind == CONTENT_CONFIG) {
        buf_append(out, content->data.data, content->data.len);
        return 0;
    }
    if (content->key.data.len == 0 && content->generate > 0)
        return err_set(err, ERR_UNAVAILABLE,
                       "generated secret %.60s was lost in a restore, and a new value would not "
                       "open its data: set it with 'wherry secret update %.60s FILE'",
                       content->base, content->base);
    if (content->key.data.len == 0)
        return err_set(err, ERR_UNAVAILABLE,
                       "secret %s has no content, because backups do not include secrets: run "
                       "'wherry secret update %s FILE', or deploy its Compose file again",
                       content->base, content->base);
    struct seal_key own;
    struct sealed sealed = {.data = content->data}; /* borrowed */
    int rv = open_key(key, content, &own, err);
    if (rv == 0)
        rv = seal_open(&own, "secret", name, &sealed, out, err);
    seal_key_wipe(&own);
    return rv < 0 ? err_wrap(err, "cannot decrypt secret %s", name) : 0;
}

/* --- versions --------------------------------------------------------------------------------- */

int content_newest(struct store *store, enum content_kind kind, const char *base,
                   struct content *ret, struct err *err)
{
    if (!age_key_stack(base) && store_newest_content(store, kind, base, ret) == 0)
        return 0;
    return err_set_reason(err, ERR_NOTFOUND,
                          kind == CONTENT_SECRET ? REASON_NO_SUCH_SECRET : REASON_NO_SUCH_CONFIG,
                          base, "no such %s: %.120s", content_kind_names[kind], base);
}

static bool same_labels(const struct content *a, const struct content *b)
{
    bool same = a->labels_n == b->labels_n;
    for (size_t i = 0; i < a->labels_n && same; i++)
        same = record_equal(&pair_type, &a->labels[i], &b->labels[i]);
    return same;
}

/* What cannot be opened is not the same. */
static bool same_content(const struct seal_key *key, const struct content *newest,
                         const struct content *given)
{
    cleanup_secret struct buf opened = BUF_INIT;
    struct err err;
    return same_labels(newest, given) && (newest->generate > 0) == (given->generate > 0) &&
           content_open(key, newest, &opened, &err) == 0 && opened.len == given->data.len &&
           (opened.len == 0 || memcmp(opened.data, given->data.data, opened.len) == 0);
}

/* As content_next(), but the newest version counts as the same only if @may_reuse. */
static int next_version(struct daemon *d, const struct content *given, const char *stack,
                        bool may_reuse, struct change_content_add *ret_add, bool *ret_same,
                        struct err *err)
{
    struct content newest = {0};
    const struct seal_key *key = NULL;
    const char *base = str_or_empty(given->base);
    *ret_add = (struct change_content_add){0};
    *ret_same = false;
    if (given->data.len > CONTENT_BYTES_MAX)
        return err_set(err, ERR_TOOBIG, "%s %.100s is too large (limit %d bytes)",
                       content_kind_names[given->kind], base, CONTENT_BYTES_MAX);
    if (given->kind == CONTENT_SECRET && keys_current(d->trust->keys, &key, err) < 0)
        return err_wrap(err, "cannot encrypt a secret on this node");
    bool exists = store_newest_content(d->store, given->kind, base, &newest) == 0;
    *ret_same = may_reuse && exists && str_equal(str_or_empty(newest.stack), stack) &&
                same_content(key, &newest, given);
    int64_t bytes = store_contents_bytes(d->store) + (int64_t)given->data.len;
    if (!*ret_same && bytes > CONTENTS_BYTES_MAX) {
        record_release(&content_type, &newest);
        return err_set(err, ERR_TOOBIG,
                       "%s %.100s: configs and secrets would total %" PRId64
                       " MiB (limit %d MiB): remove some (see 'wherry config ls'), or put large "
                       "files in an image or a volume",
                       content_kind_names[given->kind], base, (bytes + (1 << 20) - 1) >> 20,
                       CONTENTS_BYTES_MAX >> 20);
    }
    if (!*ret_same) {
        struct content *content = &ret_add->content;
        record_copy(&content_type, given, content);
        content->version = newest.version + 1;
        content->size = (int64_t)given->data.len;
        free(content->stack);
        content->stack = str_copy(stack);
        if (content->kind == CONTENT_SECRET)
            content_seal(key, content);
    }
    record_release(&content_type, &newest);
    return 0;
}

bool content_is_version_of(const char *source, const char *base)
{
    return source && str_starts(source, base) && source[strlen(base)] == '@';
}

const char *content_version_in(const struct spec *spec, enum content_kind kind, const char *base)
{
    const bool is_config = kind == CONTENT_CONFIG;
    const struct content_ref *refs = is_config ? spec->configs : spec->secrets;
    for (size_t i = 0; i < (is_config ? spec->configs_n : spec->secrets_n); i++)
        if (content_is_version_of(refs[i].source, base))
            return refs[i].source;
    cleanup_free char ***sources = route_contents(spec, kind);
    for (size_t i = 0; sources[i]; i++)
        if (content_is_version_of(*sources[i], base))
            return *sources[i];
    return NULL;
}

/* A rollback leaves a service with an older version. */
static bool all_have_newest(struct store *store, enum content_kind kind, const char *base)
{
    cleanup_of(content) struct content newest = {0};
    struct service *services;
    size_t n;
    bool all = true;
    if (store_newest_content(store, kind, base, &newest) < 0)
        return true;
    cleanup_free char *source = content_source(&newest);
    store_list(store, TABLE_SERVICE, BY_NONE, 0, &services, &n);
    for (size_t i = 0; i < n && all; i++) {
        const char *own = content_version_in(&services[i].spec, kind, base);
        all = services[i].removed || !own || str_equal(own, source);
    }
    record_free_list(&service_type, services, n);
    return all;
}

int content_next(struct daemon *d, const struct content *given, const char *stack,
                 struct change_content_add *ret_add, bool *ret_same, struct err *err)
{
    const bool may_reuse = all_have_newest(d->store, given->kind, str_or_empty(given->base));
    return next_version(d, given, stack, may_reuse, ret_add, ret_same, err);
}

/* --- a deploy --------------------------------------------------------------------------------- */

static const struct content *find_given(const struct deploy_request *r, enum content_kind kind,
                                        const char *base)
{
    for (size_t i = 0; i < r->contents_n; i++)
        if (r->contents[i].kind == kind && str_equal(r->contents[i].base, base))
            return &r->contents[i];
    return NULL;
}

static struct content *find_add(struct content_adds *adds, enum content_kind kind, const char *base)
{
    for (size_t i = 0; i < adds->n; i++)
        if (adds->changes[i].content.kind == kind && str_equal(adds->changes[i].content.base, base))
            return &adds->changes[i].content;
    return NULL;
}

/* As content_next() for what a deploy brings, which may ask for a generated value. */
static int next_of_deploy(struct daemon *d, const struct content *given, const char *stack,
                          struct change_content_add *ret_add, bool *ret_same, struct err *err)
{
    cleanup_secret struct buf value = BUF_INIT;
    struct content filled = *given; /* borrowed */
    const struct seal_key *key;
    if (*str_or_empty(given->recipient) || age_key_stack(given->base))
        return err_set(err, ERR_DENIED, "a deploy cannot set an age key");
    if (given->generate != 0 && given->data.len == 0) {
        if (keys_current(d->trust->keys, &key, err) < 0)
            return err_wrap(err, "cannot generate a secret on this node");
        if (generated_secret_value(d->store, key, given, stack, &value, err) < 0)
            return err->code;
        filled.data = (struct bytes){(unsigned char *)value.data, value.len};
    }
    return next_version(d, &filled, stack, true, ret_add, ret_same, err);
}

/* After a rollback, a service has an older version of what its stack's files bring. It keeps that
 * until a deploy has other content in @given, and one through Docker's API has none. Returns that
 * version, or NULL. */
static const char *find_kept_version(struct daemon *d, const struct service *live,
                                     enum content_kind kind, const char *base,
                                     const struct content *given)
{
    const char *source = live->removed ? NULL : content_version_in(&live->spec, kind, base);
    if (!source || (given && given->generate != 0))
        return NULL;
    cleanup_free char *name = content_row_name(kind, source);
    cleanup_of(content) struct content row = {0};
    const struct seal_key *key = NULL;
    struct err ignored;
    if (store_find(d->store, TABLE_CONTENT, name, &row) < 0 || !str_equal(row.stack, live->stack))
        return NULL;
    if (!given)
        return row.generate == 0 ? source : NULL;
    if (kind == CONTENT_SECRET && keys_current(d->trust->keys, &key, &ignored) < 0)
        return NULL;
    return same_content(key, &row, given) ? source : NULL;
}

/* The version that @base stands for in this deploy, as a new string. */
static int version_of(struct daemon *d, const struct deploy_request *r, struct content_adds *adds,
                      enum content_kind kind, const char *base, char **ret, struct err *err)
{
    const struct content *given = find_given(r, kind, base);
    struct content *add = find_add(adds, kind, base);
    struct content newest = {0};
    bool same = false;
    if (!add && given) {
        struct change_content_add change;
        int rv = next_of_deploy(d, given, str_or_empty(r->name), &change, &same, err);
        if (rv < 0)
            return rv;
        if (!same) {
            ARRAY_ADD(adds->changes, adds->n) = change;
            add = &adds->changes[adds->n - 1].content;
        }
    }
    if (add) {
        *ret = content_source(add);
        return 0;
    }
    if (content_newest(d->store, kind, base, &newest, err) < 0)
        return err_set_reason(
            err, ERR_NOTFOUND,
            kind == CONTENT_SECRET ? REASON_NO_SUCH_SECRET : REASON_NO_SUCH_CONFIG, base,
            "%s %.100s not found: create it first with 'wherry %s create %.100s FILE'",
            content_kind_names[kind], base, content_kind_names[kind], base);
    *ret = content_source(&newest);
    record_release(&content_type, &newest);
    return 0;
}

/* @live is all zeros if the service is new. */
static int resolve_refs(struct daemon *d, const struct deploy_request *r, struct content_adds *adds,
                        const struct service *live, enum content_kind kind,
                        struct content_ref *refs, size_t n, struct err *err)
{
    for (size_t i = 0; i < n; i++) {
        const char *base = str_or_empty(refs[i].source);
        const char *kept = find_kept_version(d, live, kind, base, find_given(r, kind, base));
        char *source = kept ? str_copy(kept) : NULL;
        int rv = kept ? 0 : version_of(d, r, adds, kind, base, &source, err);
        if (rv < 0)
            return rv;
        free(refs[i].source);
        refs[i].source = source;
    }
    return 0;
}

int contents_resolve(struct daemon *d, struct deploy_request *request,
                     struct content_adds *ret_adds, struct err *err)
{
    struct content_adds adds = {0};
    int rv = 0;
    for (size_t i = 0; i < request->services_n && rv == 0; i++) {
        struct spec *spec = &request->services[i].spec;
        cleanup_free char *title = str_printf("%s.%s", str_or_empty(request->name),
                                              str_or_empty(request->services[i].name));
        cleanup_of(service) struct service live = {0};
        if (store_find(d->store, TABLE_SERVICE, title, &live) < 0)
            live = (struct service){0};
        rv = resolve_refs(d, request, &adds, &live, CONTENT_CONFIG, spec->configs, spec->configs_n,
                          err);
        if (rv == 0)
            rv = resolve_refs(d, request, &adds, &live, CONTENT_SECRET, spec->secrets,
                              spec->secrets_n, err);
        for (enum content_kind kind = CONTENT_CONFIG; kind <= CONTENT_SECRET; kind++) {
            cleanup_free char ***sources = route_contents(spec, kind);
            for (size_t k = 0; sources[k] && rv == 0; k++) {
                struct content_ref ref = {.source = *sources[k]};
                rv = resolve_refs(d, request, &adds, &live, kind, &ref, 1, err);
                *sources[k] = ref.source;
            }
        }
        if (rv < 0)
            err_wrap(err, "service %.63s", str_or_empty(request->services[i].name));
    }
    if (rv < 0)
        content_adds_release(&adds);
    else
        *ret_adds = adds;
    return rv;
}

/* --- a task ----------------------------------------------------------------------------------- */

static int read_file(struct daemon *d, enum content_kind kind, const struct content_ref *ref,
                     struct content_file *to, struct err *err)
{
    cleanup_free char *name = content_row_name(kind, ref->source);
    const struct seal_key *key = NULL;
    struct content content;
    int rv = 0;
    to->uid = (uint32_t)atol(str_or_empty(ref->uid));
    to->gid = (uint32_t)atol(str_or_empty(ref->gid));
    to->mode = ref->mode ? (uint32_t)ref->mode : MODE_DEFAULT;
    if (store_find(d->store, TABLE_CONTENT, name, &content) < 0)
        return err_set(err, ERR_UNAVAILABLE, "%.130s does not exist or was removed", name);
    if (kind == CONTENT_SECRET && content.key.data.len > 0)
        rv = keys_current(d->trust->keys, &key, err);
    if (rv == 0)
        rv = content_open(key, &content, &to->data, err);
    if (rv == 0 && content_ref_is_variable(ref)) {
        cleanup_secret struct buf secret = to->data;
        to->data = (struct buf)BUF_INIT;
        rv = secret_variable_render(ref, secret.data, secret.len, &to->data, err);
    }
    record_release(&content_type, &content);
    return rv < 0 ? err_set(err, ERR_UNAVAILABLE, "%.200s", err->msg) : 0;
}

int contents_of(struct daemon *d, const struct spec *spec, struct content_files *ret,
                struct err *err)
{
    int rv = 0;
    *ret = (struct content_files){.n = spec->configs_n + spec->secrets_n};
    ret->files = mem_alloc(ret->n, sizeof(*ret->files));
    for (size_t i = 0; i < spec->configs_n && rv == 0; i++)
        rv = read_file(d, CONTENT_CONFIG, &spec->configs[i], &ret->files[i], err);
    for (size_t i = 0; i < spec->secrets_n && rv == 0; i++)
        rv = read_file(d, CONTENT_SECRET, &spec->secrets[i], &ret->files[spec->configs_n + i], err);
    return rv;
}

void content_files_release(struct content_files *files)
{
    for (size_t i = 0; i < files->n; i++)
        seal_wipe(&files->files[i].data);
    free(files->files);
    *files = (struct content_files){0};
}
