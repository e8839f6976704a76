/* SPDX-License-Identifier: Apache-2.0 */
/*
 * image_pull - an image from wherever it is.
 *
 *     by tag      the registry says what it stands for; blobs come from peers that have them or are
 *                 getting them, else from the registry
 *     by digest   the same without a word of the registry, as far as peers have it
 *     otherwise   when the registry fails: what peers have by that name or digest
 */
#include "runtime/image/image.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/fileset.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "runtime/common/internal.h"
#include "runtime/image/format/platform.h"
#include "runtime/image/image_catalog.h"
#include "runtime/image/image_fetch.h"
#include "runtime/image/image_peers.h"
#include "runtime/image/index/index.h"
#include "runtime/image/registry_settings.h"

#include <sys/param.h>

enum {
    ROUNDS_MAX = 16,              /* peers that promised a blob may fail */
    KNOWN_MANIFEST_MAX = 1 << 20, /* bytes; a larger one might not fit into the helper's settings */
};

struct pull {
    struct image_fetch fetch;
    struct image_supply supply;
    struct image_ref ref;
    struct image_platform platform;
    const char *name; /* normalized */
    const struct image_pull_options *options;
    struct image_listener listener;
    char manifest[IMAGE_DIGEST_SIZE]; /* "": not known yet */
    bool pushed;                      /* to the cluster, which is its registry */
};

/* Run the helper, unless the registry has a pause. A new login or mirror is tried at once, since
 * that is the usual fix for a rate limit. */
static int run_helper(struct pull *p, const char *name, int settings_fd,
                      const unsigned char fingerprint[DIGEST_BYTES], struct err *err)
{
    struct image_pauses *pauses = &index_content(p->fetch.rt->index)->pauses;
    char access[2 * DIGEST_BYTES + 1];
    hex_encode(fingerprint, DIGEST_BYTES, access);
    cleanup_free char *key = str_printf("%s %s", p->name, access);
    if (p->options->is_repeated && image_pauses_check(pauses, key, clock_boot_ms(), err) < 0)
        return err->code;
    const int rv = image_fetch_run(&p->fetch, "pull", name, settings_fd, &p->listener, err);
    if (rv != ERR_CANCELED)
        image_pauses_note(pauses, key, clock_boot_ms(), rv < 0 ? p->fetch.busy_s : -1, err);
    return rv;
}

/* Have the registry give what it is asked for (image_supply_have). Asked again, it is for the same
 * bits, whatever the tag stands for meanwhile. */
static int ask_registry(struct pull *p, struct err *err)
{
    struct image_fetch *f = &p->fetch;
    struct image_ref ref = p->ref;
    cleanup_close int settings_fd = -1;
    cleanup_buf struct buf manifest = BUF_INIT;
    unsigned char fingerprint[DIGEST_BYTES];
    struct registry_wish wish = {.registry = ref.registry,
                                 .platform = p->options->platform,
                                 .plain_http = p->options->plain_http,
                                 .mirrors = true,
                                 .ret_fingerprint = fingerprint};
    if (p->manifest[0] && image_store_read(f->rt, p->manifest, &manifest, NULL) == 0 &&
        manifest.len <= KNOWN_MANIFEST_MAX)
        wish.known_manifest = manifest.data;
    if (f->n == 1) {
        ref.tag[0] = '\0';
        str_fill(ref.digest, sizeof(ref.digest), p->manifest);
    }
    image_fetch_release(f);
    cleanup_free char *name = image_ref_format(&ref);
    int rv = registry_settings(f->rt, &wish, &settings_fd, err);
    if (rv < 0 || (rv = run_helper(p, name, settings_fd, fingerprint, err)) < 0)
        return rv;
    if (f->n != 1)
        return err_set(err, ERR_INTERNAL, "unexpected response from wherry-image");
    str_fill(p->manifest, sizeof(p->manifest), f->images[0].digest);
    return 0;
}

/* Get all blobs, each from where it is. */
static int gather(struct pull *p, struct err *err)
{
    for (int round = 0; round < ROUNDS_MAX; round++) {
        int rv = 0;
        if (!p->manifest[0] || image_supply_missing(&p->supply) > 0)
            rv = ask_registry(p, err);
        if (rv == 0)
            rv = image_supply_fetch(&p->supply, false, err);
        if (rv < 0 || image_supply_missing(&p->supply) == 0)
            return rv;
    }
    return err_set(err, ERR_UNAVAILABLE,
                   "other nodes started pulling the image but did not finish; try again");
}

/* Find out what peers have for it, and get that. */
static int take_from_peers(struct pull *p, struct err *err)
{
    struct image_supply *s = &p->supply;
    char digest[IMAGE_DIGEST_SIZE];
    str_fill(digest, sizeof(digest), p->ref.digest);
    int rv = 0;
    if (!p->manifest[0]) {
        if (!digest[0])
            rv = image_supply_resolve(s, p->name, digest, err);
        if (rv == 0)
            rv = image_supply_manifest(s, digest, &p->platform, p->manifest, err);
    }
    if (rv == 0)
        rv = image_supply_fetch(s, true, err);
    if (rv == 0 && image_supply_missing(s) > 0)
        return err_set(err, ERR_NOTFOUND, "no other node has a complete copy");
    return rv;
}

/* The registry failed with @err: what peers have is as good. */
static int gather_from_peers(struct pull *p, struct err *err)
{
    struct image_listener listener = p->listener;
    cleanup_free char *label = str_printf("%.60s (without its registry)", listener.label);
    struct err why = {0};
    if (!p->pushed)
        listener.label = label;
    if (!p->manifest[0]) { /* what it began with may be other bits than peers have */
        image_supply_release(&p->supply);
        image_supply_init(&p->supply, p->fetch.rt, p->name, &listener);
    }
    p->supply.listener = &listener;
    int rv = take_from_peers(p, &why);
    p->supply.listener = &p->listener;
    if (rv == 0) {
        if (!p->pushed && !str_starts(p->name, FILESET_NAME "@"))
            log_info("image",
                     "fetched %.100s from other nodes because the registry pull failed: %s",
                     p->name, err->msg);
        return 0;
    }
    if (rv == ERR_CANCELED || rv == ERR_NOSPACE)
        *err = why;
    else if (rv != ERR_NOTFOUND)
        log_info("image", "cannot fetch %.100s from other nodes: %s", p->name, why.msg);
    return err->code;
}

/* True when peers may stand in for a registry that said @code. */
static bool registry_failed(const struct pull *p, int code)
{
    struct index_image row;
    if (code == ERR_CANCELED || code == ERR_NOSPACE || code == ERR_INTERNAL)
        return false;
    if (p->ref.digest[0] || p->manifest[0])
        return true;
    /* Whoever has the name here asks what it stands for now. */
    if (index_name_find(p->fetch.rt->index, p->name, &row, NULL) < 0)
        return true;
    free(row.name);
    return false;
}

static int pull(struct pull *p, struct err *err)
{
    bool peers_only = p->pushed || p->options->peers_only || str_starts(p->name, FILESET_NAME "@");
    struct err why = {0};
    int rv = 0;
    if (p->ref.digest[0] && !p->options->registry_only)
        image_supply_manifest(&p->supply, p->ref.digest, &p->platform, p->manifest, NULL);
    if (p->pushed)
        rv = err_set(&why, ERR_NOTFOUND,
                     "no reachable node has it for this platform; push it again");
    else if (peers_only)
        rv = err_set(&why, ERR_NOTFOUND,
                     "no node has it, and pulling from a registry is disabled; run 'wherry image "
                     "load' on one of the nodes");
    else
        rv = gather(p, &why);
    if (rv < 0 && !p->options->registry_only && (peers_only || registry_failed(p, rv)))
        rv = gather_from_peers(p, &why);
    if (rv == 0)
        rv = image_fetch_install(p->fetch.rt, p->manifest, p->name, &p->platform, &p->listener,
                                 &why);
    if (rv < 0 && err)
        *err = why;
    return rv;
}

static int pull_once(struct pull *p, struct err *err)
{
    struct runtime *rt = p->fetch.rt;
    int rv = image_store_fetch_begin(rt, &p->listener, err);
    if (rv < 0)
        return rv;
    image_supply_init(&p->supply, rt, p->name, &p->listener);
    p->fetch.supply = &p->supply;
    p->manifest[0] = '\0';
    rv = pull(p, err);
    image_supply_release(&p->supply);
    image_store_fetch_end(rt);
    image_fetch_release(&p->fetch);
    return rv;
}

int image_pull_with(struct runtime *rt, const char *ref, const struct image_pull_options *options,
                    struct err *err)
{
    cleanup_free char *ingest = str_printf("%s/images/ingest/pull", rt->data_dir);
    struct pull p = {
        .fetch = {.rt = rt, .ingest = ingest},
        .options = options,
        .listener = {.label = ref, .progress = options->progress, .arg = options->arg}};
    int rv = image_ref_parse(ref, &p.ref, err);
    if (rv < 0 || (rv = image_platform_parse(options->platform, &p.platform, err)) < 0)
        return rv;
    if (p.ref.digest[0]) /* the tag says nothing more */
        p.ref.tag[0] = '\0';
    cleanup_free char *name = image_ref_format(&p.ref);
    p.name = name;
    struct image_listing listed;
    p.pushed = image_catalog_find(rt, &p.ref, &listed);
    if (p.pushed)
        p.ref = listed.ref;
    rv = pull_once(&p, err);
    if (image_made_room(rt, rv))
        rv = pull_once(&p, err);
    /* A digest would push the reason out of sight. */
    return rv < 0 ? err_wrap(err, "pull %.*s", (int)MIN(strcspn(ref, "@"), 100), ref) : 0;
}

int image_pull(struct runtime *rt, const char *ref, const char *const *plain_http,
               image_progress_cb progress, void *arg, struct err *err)
{
    struct image_pull_options options = {
        .plain_http = plain_http, .progress = progress, .arg = arg};
    return image_pull_with(rt, ref, &options, err);
}
