/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/kept_names.h"

#include "base/base.h"
#include "store/git/git_stack.h"
#include "store/level.h"
#include "store/owner.h"

enum {
    KEPT_NAMES_MAX = 50000,
    OF_SERVICE_MAX = 256,
};

struct keeping {
    struct apply *apply;
    const char *stack;
    size_t n;
};

static void forget(void *arg, enum owned_kind kind, const char *name)
{
    struct apply *apply = arg;
    cleanup_of(kept_name) struct kept_name row = {0};
    cleanup_free char *title = kept_name_title(kind, name);
    if (store_find(apply->store, TABLE_KEPT_NAME, title, &row) == 0)
        apply_delete(apply, TABLE_KEPT_NAME, row.id);
}

static bool is_in_use(struct store *store, const struct kept_name *row)
{
    cleanup_of(stack) struct stack stack = {0};
    return row->kind == OWNED_IMAGE ||
           (row->kind == OWNED_DNS_NAME && store_find(store, TABLE_STACK, row->stack, &stack) == 0);
}

/* The oldest half goes at once, so that the table is rarely read whole. */
static void make_room(struct apply *apply)
{
    struct kept_name *rows;
    size_t n;
    if (store_count(apply->store, TABLE_KEPT_NAME) < KEPT_NAMES_MAX)
        return;
    store_list(apply->store, TABLE_KEPT_NAME, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n / 2; i++)
        if (!is_in_use(apply->store, &rows[i]))
            apply_delete(apply, TABLE_KEPT_NAME, rows[i].id);
    record_free_list(&kept_name_type, rows, n);
}

static void keep(void *arg, enum owned_kind kind, const char *name)
{
    struct keeping *k = arg;
    if (owner_of(k->apply->store, kind, name).kind != OWNER_NONE || k->n++ >= OF_SERVICE_MAX)
        return;
    make_room(k->apply);
    apply_put(k->apply, TABLE_KEPT_NAME,
              &(struct kept_name){.id = apply_next_id(k->apply),
                                  .kind = kind,
                                  .name = (char *)(uintptr_t)name,
                                  .stack = (char *)(uintptr_t)k->stack});
}

void kept_names_add(struct apply *apply, const char *stack, enum owned_kind kind, const char *name)
{
    keep(&(struct keeping){apply, stack, 0}, kind, name);
}

void kept_names_on_remove(struct apply *apply, const struct service *service)
{
    cleanup_free char *source = git_preview_source(apply->store, service->stack);
    if (store_level(apply->store) >= OWNER_LEVEL && !source && !spec_is_standalone(&service->spec))
        spec_each_name(&service->spec, keep, &(struct keeping){apply, service->stack, 0});
}

/* What a limited token builds has a name of its own kind (node/security/auth/image_rights.h). Such
 * a token could also claim that any other image was built for it. */
static void keep_built(struct apply *apply, const char *stack, const struct spec *spec)
{
    const char *digest = str_or_empty(spec->image_digest), *image = str_or_empty(spec->image);
    const char *tag = strchr(strrchr(image, '/') ?: image, ':');
    cleanup_free char *name =
        str_printf("%.*s%s", (int)strcspn(digest, "@"), digest, tag ?: ":latest");
    if (*str_or_empty(spec->built.source) && *digest && !str_starts(name, CONFINED_IMAGES))
        kept_names_add(apply, stack, OWNED_IMAGE, name);
}

void kept_names_on_deploy(struct apply *apply, const struct change_stack_deploy *change)
{
    struct kept_name *rows = NULL;
    size_t n = 0;
    if (store_level(apply->store) < OWNER_LEVEL)
        return;
    const bool any = store_count(apply->store, TABLE_KEPT_NAME) > 0;
    if (any)
        rows_mentioning(apply->store, TABLE_KEPT_NAME, MENTION_STACK, change->name, &rows, &n);
    for (size_t i = 0; i < n; i++)
        if (rows[i].kind < OWNED_IMAGE && str_equal(rows[i].stack, change->name))
            apply_delete(apply, TABLE_KEPT_NAME, rows[i].id);
    record_free_list(&kept_name_type, rows, n);
    for (size_t i = 0; i < change->services_n; i++) {
        if (any)
            spec_each_name(&change->services[i].spec, forget, apply);
        if (!change->by_tenant)
            keep_built(apply, change->name, &change->services[i].spec);
    }
}

void kept_names_on_push(struct apply *apply, const char *name)
{
    cleanup_of(stack) struct stack row = {0};
    cleanup_free char *repository = str_printf("%.*s", (int)strcspn(name, "@"), name);
    const char *path = strchr(repository, '/');
    if (store_level(apply->store) < OWNER_LEVEL || !path)
        return;
    path += str_starts(path, "/library/") ? strlen("/library/") : 1;
    cleanup_free char *stack = str_printf("%.*s", (int)strcspn(path, "/"), path);
    if (store_find(apply->store, TABLE_STACK, stack, &row) == 0 ||
        stack_has_tenant(apply->store, stack))
        kept_names_add(apply, stack, OWNED_IMAGE, repository);
}

void kept_names_migrate(struct apply *apply)
{
    struct service *services;
    struct pushed *pushed;
    size_t n;
    store_list(apply->store, TABLE_SERVICE, BY_NONE, 0, &services, &n);
    for (size_t i = 0; i < n; i++)
        keep_built(apply, services[i].stack, &services[i].spec);
    record_free_list(&service_type, services, n);
    store_list(apply->store, TABLE_PUSHED, BY_NONE, 0, &pushed, &n);
    for (size_t i = 0; i < n; i++)
        if (strchr(pushed[i].name, '@'))
            kept_names_on_push(apply, pushed[i].name);
    record_free_list(&pushed_type, pushed, n);
}
