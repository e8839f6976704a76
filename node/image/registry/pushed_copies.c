/* SPDX-License-Identifier: Apache-2.0 */
#include "node/image/registry/pushed_copies.h"

#include "base/base.h"
#include "base/log.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/heartbeat.h"
#include "node/cluster/member/propose.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/image/local/blob_verbs.h"
#include "node/image/local/daemon_state_for_images.h"
#include "node/image/local/fileset_sync.h"
#include "node/image/registry/holders.h"
#include "node/image/registry/push.h"
#include "runtime/image/image_adopt.h"
#include "runtime/image/image_catalog.h"
#include "store/offsite/restored_cluster.h"
#include "store/spec/pre_start.h"

enum {
    SOON_MS = 2000,
    LOOK_MS = 60000,
};

struct image_replication {
    struct controller *controller;
    struct daemon *daemon;
    bool counting;
};

struct count {
    struct daemon *daemon;
    size_t members;
    struct pushed *rows; /* manifests */
    size_t rows_n;
    struct buf needed;                /* the images of all services, end to end */
    struct change_pushed_remove gone; /* borrows the names */
};

static void copy_here(struct daemon *d, const char *name)
{
    const struct image_listener listener = {name, push_goes_on, d};
    struct image_adopted adopted;
    struct err err;
    if (image_adopt(d->runtime, name, &listener, &adopted, &err) == 0)
        log_info("image", "%s had only one copy left; copied it to this node", name);
    else
        log_warn("image", "%s has only one copy left: %s", name, err.msg);
}

static void count_some(struct count *c, const struct pushed *rows, size_t n)
{
    cleanup_free struct held_blob *blobs = mem_alloc(n, sizeof(*blobs));
    for (size_t i = 0; i < n; i++)
        str_fill(blobs[i].digest, sizeof(blobs[i].digest), rows[i].digest);
    bool all = holders_count(c->daemon, blobs, n) == c->members;
    for (size_t i = 0; i < n; i++) {
        if (all && blobs[i].copies == 0 && c->gone.names_n < BLOB_HAVE_MAX)
            c->gone.names[c->gone.names_n++] = rows[i].name;
        else if (blobs[i].copies == 1 && blobs[i].holder != c->daemon->id &&
                 strstr(str_or_empty(c->needed.data), rows[i].digest))
            copy_here(c->daemon, rows[i].name);
    }
}

static void work(void *arg)
{
    struct count *c = arg;
    for (size_t i = 0; i < c->rows_n && push_goes_on(c->daemon, ""); i += BLOB_HAVE_MAX)
        count_some(c, c->rows + i, c->rows_n - i < BLOB_HAVE_MAX ? c->rows_n - i : BLOB_HAVE_MAX);
}

static void on_unlisted(void *arg, const struct change_result *result)
{
    (void)arg;
    if (result->err.code != 0)
        log_debug("image", "cannot remove pruned images from the list yet: %s", result->err.msg);
}

static void on_counted(void *arg)
{
    struct count *c = arg;
    struct daemon *d = c->daemon;
    if (d->images->upkeep)
        d->images->upkeep->counting = false;
    if (c->gone.names_n > 0 && !d->stopping)
        propose_change(d->member->propose, CHANGE_PUSHED_REMOVE, &c->gone, NULL, PROPOSE_TIMEOUT_MS,
                       on_unlisted, NULL);
    record_free_list(&pushed_type, c->rows, c->rows_n);
    buf_release(&c->needed);
    free(c->gone.names);
    free(c);
}

static void read_state(struct count *c, struct store *store)
{
    struct service *services;
    size_t n;
    store_list(store, TABLE_SERVICE, BY_NONE, 0, &services, &n);
    for (size_t i = 0; i < n; i++)
        for (size_t step = 0; step <= services[i].spec.pre_start_n; step++) {
            const struct spec used = pre_start_image(&services[i].spec, step);
            buf_printf(&c->needed, "%s %s ", str_or_empty(used.image),
                       str_or_empty(used.image_digest));
        }
    record_free_list(&service_type, services, n);
    pushed_list(store, "", &c->rows, &n);
    for (size_t i = 0; i < n; i++) {
        if (strchr(c->rows[i].name, '@') && image_digest_valid(c->rows[i].digest))
            c->rows[c->rows_n++] = c->rows[i];
        else
            pushed_cleanup(&c->rows[i]);
    }
    c->gone.names = mem_alloc(BLOB_HAVE_MAX, sizeof(char *));
    c->gone.seen_index = store_index(store);
}

static void step(void *self)
{
    struct image_replication *u = self;
    struct daemon *d = u->daemon;
    char **up;
    size_t up_n, members = fileset_sync_members(d->store, &up, &up_n);
    bool ours = up_n > 0 && (str_equal(up[0], d->name) || str_equal(up[1], d->name));
    image_strings_free(up);
    controller_wake_in(u->controller, LOOK_MS);
    if (!ours)
        return;
    if (u->counting || !daemon_is_synced(d) || restored_cluster_lacks_images(d->store)) {
        controller_wake(u->controller);
        return;
    }
    struct count *c = mem_alloc(1, sizeof(*c));
    *c = (struct count){.daemon = d, .members = members};
    read_state(c, d->store);
    u->counting = true;
    controller_job(u->controller, POOL_IMAGES, work, on_counted, c);
}

static void tell_runtime(struct daemon *d)
{
    struct pushed *rows;
    size_t n;
    pushed_list(d->store, "", &rows, &n);
    struct image_catalog_entry *entries = mem_alloc(n, sizeof(*entries));
    for (size_t i = 0; i < n; i++)
        entries[i] = (struct image_catalog_entry){.name = steal(&rows[i].name),
                                                  .digest = steal(&rows[i].digest),
                                                  .architectures =
                                                      str_copy(str_or_empty(rows[i].architectures)),
                                                  .host = str_copy(str_or_empty(rows[i].host)),
                                                  .pushed_ms = rows[i].pushed_ms};
    image_catalog_set(d->runtime, entries, n);
    record_free_list(&pushed_type, rows, n);
}

static const struct controller_ops ops = {
    .gather_ms = SOON_MS,
    .step = step,
    .release = free,
};

void pushed_copies_on_change(struct daemon *d, uint64_t tables)
{
    struct image_replication *u = d->images->upkeep;
    if (d->witness || d->stopping ||
        !(tables & (TABLE_BIT(TABLE_PUSHED) | (u ? TABLE_BIT(TABLE_NODE) : 0))))
        return;
    if (tables & TABLE_BIT(TABLE_PUSHED))
        tell_runtime(d);
    if (store_count(d->store, TABLE_PUSHED) == 0) {
        if (u)
            controller_end(steal(&d->images->upkeep)->controller);
        return;
    }
    if (!u) {
        u = d->images->upkeep = mem_alloc(1, sizeof(*u));
        u->controller = controller_new(d, &ops, u);
        u->daemon = d;
    }
    controller_rest(u->controller); /* until the changes have settled */
    controller_wake(u->controller);
}
