/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image/image_catalog.h"

#include "base/base.h"
#include "runtime/common/internal.h"
#include "runtime/image/image_newer.h"
#include "runtime/image/image_store.h"
#include "runtime/image/index/index.h"

void image_catalog_free(struct image_catalog_entry *entries, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        free(entries[i].name);
        free(entries[i].digest);
        free(entries[i].architectures);
        free(entries[i].host);
    }
    free(entries);
}

void image_catalog_set(struct runtime *rt, struct image_catalog_entry *entries, size_t n)
{
    struct index_content *c = index_content(rt->index);
    pthread_mutex_lock(&c->catalog_lock);
    image_catalog_free(c->catalog, c->catalog_n);
    c->catalog = entries;
    c->catalog_n = n;
    pthread_mutex_unlock(&c->catalog_lock);
}

static bool find(const struct index_content *c, const struct image_ref *ref,
                 struct image_listing *ret)
{
    cleanup_free char *name = image_ref_key(ref);
    for (size_t i = 0; i < c->catalog_n; i++) {
        const struct image_catalog_entry *e = &c->catalog[i];
        if (strcmp(e->name, name) != 0 || !image_digest_valid(e->digest))
            continue;
        *ret = (struct image_listing){.ref = *ref, .pushed_ms = e->pushed_ms};
        str_fill(ret->ref.digest, sizeof(ret->ref.digest), e->digest);
        str_fill(ret->architectures, sizeof(ret->architectures), e->architectures);
        return true;
    }
    return false;
}

static bool strip_host(const struct index_content *c, const struct image_ref *ref,
                       struct image_ref *ret)
{
    cleanup_free char *name = image_ref_format(ref);
    if (image_ref_parse(name + strlen(ref->registry) + 1, ret, NULL) < 0)
        return false;
    cleanup_free char *manifests = str_printf("%s/%s@", ret->registry, ret->repository);
    for (size_t i = 0; i < c->catalog_n; i++)
        if (strcasecmp(c->catalog[i].host, ref->registry) == 0 &&
            str_starts(c->catalog[i].name, manifests))
            return true;
    return false;
}

bool image_catalog_find(struct runtime *rt, const struct image_ref *ref, struct image_listing *ret)
{
    struct index_content *c = index_content(rt->index);
    struct image_ref bare;
    pthread_mutex_lock(&c->catalog_lock);
    bool found = find(c, ref, ret) || (strip_host(c, ref, &bare) && find(c, &bare, ret));
    pthread_mutex_unlock(&c->catalog_lock);
    return found;
}

bool image_catalog_lookup(struct runtime *rt, const char *name, struct image_listing *ret)
{
    struct image_ref ref;
    return image_ref_parse(name, &ref, NULL) == 0 && image_catalog_find(rt, &ref, ret);
}

void image_catalog_versions(struct runtime *rt, const struct image_listing *listed,
                            struct image_candidates *candidates)
{
    struct index_content *c = index_content(rt->index);
    cleanup_free char *prefix = str_printf("%s/%s:", listed->ref.registry, listed->ref.repository);
    pthread_mutex_lock(&c->catalog_lock);
    for (size_t i = 0; i < c->catalog_n; i++)
        if (str_starts(c->catalog[i].name, prefix))
            image_candidates_add(candidates, listed->ref.tag, c->catalog[i].name + strlen(prefix));
    pthread_mutex_unlock(&c->catalog_lock);
}

bool image_catalog_hides(struct runtime *rt, const struct image_listing *listed)
{
    const struct image_ref *ref = &listed->ref;
    cleanup_free char *tag = str_printf("%s/%s:%s", ref->registry, ref->repository, ref->tag);
    cleanup_free char *bound = image_ref_key(ref);
    struct index_image own = {0}, pushed = {0};
    index_name_find(rt->index, tag, &own, NULL);
    index_name_find(rt->index, bound, &pushed, NULL);
    free(own.name);
    free(pushed.name);
    return own.loaded && own.created_ms > listed->pushed_ms &&
           !str_equal(own.digest, ref->digest) && !str_equal(own.digest, pushed.digest);
}

int image_catalog_follow(struct runtime *rt, const char *name, struct err *err)
{
    struct image_listing listed;
    cleanup_free char *bound =
        image_catalog_lookup(rt, name, &listed) ? image_ref_key(&listed.ref) : NULL;
    int rv = index_follow(rt->index, name, str_or_empty(bound), err);
    atomic_store(&index_content(rt->index)->garbage, true);
    image_store_collect(rt);
    return rv;
}

bool image_catalog_tags(struct runtime *rt, const char *digest)
{
    struct index_content *c = index_content(rt->index);
    char **names = NULL;
    bool tagged = false;
    index_names_of(rt->index, digest, &names, NULL);
    pthread_mutex_lock(&c->catalog_lock);
    for (size_t k = 0; names && names[k]; k++)
        for (size_t i = 0; i < c->catalog_n && !tagged; i++)
            tagged = !strchr(c->catalog[i].name, '@') && str_ends(names[k], c->catalog[i].digest);
    pthread_mutex_unlock(&c->catalog_lock);
    image_strings_free(names);
    return tagged;
}

bool image_catalog_holds(struct runtime *rt, const char *digest)
{
    char **names = NULL;
    bool holds = false;
    index_names_of(rt->index, digest, &names, NULL);
    for (size_t i = 0; names && names[i] && !holds; i++) {
        struct index_image row = {0};
        struct image_listing listed;
        holds = strchr(names[i], '@') && index_name_find(rt->index, names[i], &row, NULL) == 0 &&
                row.loaded && image_catalog_lookup(rt, names[i], &listed);
        free(row.name);
    }
    image_strings_free(names);
    return holds;
}
