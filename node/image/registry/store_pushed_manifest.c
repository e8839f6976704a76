/* SPDX-License-Identifier: Apache-2.0 */
/*
 * push.manifest: an image is acknowledged once two nodes have it on disk and the state lists it.
 *
 *     work_here ─► ask_next ─► on_kept ─► on_listed ─► work_names ─► on_done
 *     stored here     ▲ failed   │        in the state  the tag moves on the nodes
 *                     └──────────┘
 *
 * A push that breaks off leaves a copy that is pruned like any unused image.
 */
#include "node/image/registry/push.h"

#include "base/base.h"
#include "base/fs/fileset.h"
#include "base/log.h"
#include "node/cluster/call/call.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/cluster/peers/forward.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/image/local/blob_wants.h"
#include "node/image/registry/holders.h"
#include "runtime/image/format/manifest_summary.h"
#include "runtime/image/image_adopt.h"
#include "runtime/image/image_upload.h"

struct commit {
    struct api_call *call;
    struct daemon *daemon;
    struct image_ref ref;
    struct bytes manifest;
    struct change_pushed_add change;
    struct image_adopted adopted;
    struct node *nodes;
    size_t nodes_n;
    struct node *second; /* the one that was asked last */
    struct err refusal;  /* of the first that was asked */
    struct err err;
};

/* Why the image will not run, or NULL. */
static char *warning_of(const struct commit *m)
{
    const char *all = m->adopted.architectures;
    cleanup_free char *list = str_printf(",%s,", all);
    if (m->adopted.unpacking.code != 0)
        return str_printf("the image was stored, but cannot be run: %s", m->adopted.unpacking.msg);
    for (size_t i = 0; i < m->nodes_n; i++) {
        cleanup_free char *own = str_printf(",%s,", str_or_empty(m->nodes[i].arch));
        if (!*all || (!m->nodes[i].witness && strstr(list, own)))
            return NULL;
    }
    return str_printf(
        "the image is for %s, which matches no node; build it with --platform linux/%s", all,
        image_host_architecture());
}

static void on_done(void *arg)
{
    struct commit *m = arg;
    char *members[] = {m->daemon->name, m->second ? m->second->name : NULL};
    cleanup_free char *warning = m->err.code == 0 && m->change.tag ? warning_of(m) : NULL;
    if (warning)
        log_warn("image", "%s was pushed: %s", m->change.tag, warning);
    if (m->err.code != 0)
        api_fail(m->call, &m->err);
    else
        api_reply(m->call, &(struct push_manifest_reply){m->ref.digest, m->change.manifest.subject,
                                                         members, m->second ? 2 : 1, warning});
    record_free_list(&node_type, m->nodes, m->nodes_n);
    change_pushed_add_cleanup(&m->change);
    free(m->manifest.data);
    free(m);
}

static void work_names(void *arg)
{
    struct commit *m = arg;
    push_rename_everywhere(m->daemon, m->change.tag);
}

static void on_listed(void *arg, const struct change_result *result)
{
    struct commit *m = arg;
    m->err = result->err;
    if (m->err.code == 0 && m->change.tag && !m->daemon->stopping)
        daemon_job(m->daemon, POOL_PUSHES, work_names, on_done, m);
    else
        on_done(m);
}

static void list(struct commit *m)
{
    m->change.manifest.pushed_ms = daemon_now_ms(m->daemon);
    propose_change_for(m->daemon->member->propose, &m->call->caller, CHANGE_PUSHED_ADD, &m->change,
                       NULL, PROPOSE_TIMEOUT_MS, on_listed, m);
}

static void ask_next(void *arg);

static void on_kept(void *arg, const struct err *err, const struct reply *reply)
{
    struct commit *m = arg;
    struct err why = *err;
    if (why.code == 0 && reply_get_err(reply, &why) == 0 && !m->daemon->stopping) {
        list(m);
        return;
    }
    if (m->refusal.code == 0)
        err_set(&m->refusal, ERR_UNAVAILABLE, "%.63s: %.150s", m->second->name, why.msg);
    m->second->status = NODE_DOWN; /* in our copy */
    ask_next(m);
}

/* Each repository has its own order of nodes, so its images share their layers there. */
static bool is_better(const struct commit *m, const struct node *a, const struct node *b)
{
    char key[DIGEST_TEXT];
    if ((a->availability == AVAILABLE_ACTIVE) != (b->availability == AVAILABLE_ACTIVE))
        return a->availability == AVAILABLE_ACTIVE;
    fileset_digest(m->ref.repository, strlen(m->ref.repository), key);
    return blob_ranks_before(key, a->id, b->id);
}

static void ask_next(void *arg)
{
    struct commit *m = arg;
    struct daemon *d = m->daemon;
    bool alone = true;
    m->second = NULL;
    for (struct node *n = m->nodes; n < m->nodes + m->nodes_n; n++) {
        if (n->witness || n->id == d->id)
            continue;
        alone = false;
        if (n->status == NODE_UP && (!m->second || is_better(m, n, m->second)))
            m->second = n;
    }
    if (d->stopping)
        err_set(&m->err, ERR_UNAVAILABLE, "this node is shutting down");
    else if (m->err.code == 0 && !alone && !m->second)
        err_set(&m->err, ERR_FAILED,
                "cannot store the image on a second node (%.160s); 'wherry image load' needs only "
                "one node",
                m->refusal.code ? m->refusal.msg : "all other nodes are down");
    if (m->err.code != 0) {
        on_done(m);
    } else if (!m->second) {
        list(m);
    } else {
        cleanup_buf struct buf body = BUF_INIT;
        record_encode(&name_request_type, &(struct name_request){.name = m->change.manifest.name},
                      &body);
        struct call call = {.verb = "push.keep", .body = {(unsigned char *)body.data, body.len}};
        forward_call(d->reach->forward, m->second->id, &call, PUSH_STORE_MS, on_kept, m);
    }
}

static int describe(struct commit *m, const char *text, size_t len)
{
    struct pushed *row = &m->change.manifest;
    struct manifest_summary outline;
    char digest[DIGEST_TEXT];
    fileset_digest(text, len, digest);
    if (*m->ref.digest && !str_equal(m->ref.digest, digest))
        return err_set(&m->err, ERR_CONFLICT,
                       "the image's manifest has digest %s, but was pushed as %s", digest,
                       m->ref.digest);
    if (manifest_summary_parse(text, len, &outline, &m->err) < 0)
        return m->err.code;
    str_fill(m->ref.digest, sizeof(m->ref.digest), digest);
    if (*m->ref.tag)
        m->change.tag = str_printf("%s/%s:%s", m->ref.registry, m->ref.repository, m->ref.tag);
    row->name = image_ref_key(&m->ref);
    row->digest = str_copy(digest);
    row->media_type = str_copy(outline.media_type);
    row->subject = str_copy(outline.subject);
    row->blobs.data = mem_alloc(outline.parts_n, PUSHED_BLOB_BYTES);
    for (size_t i = 0; i < outline.parts_n; i++, row->blobs.len += PUSHED_BLOB_BYTES) {
        unsigned char raw[DIGEST_BYTES];
        check(hex_decode(outline.parts[i].digest + strlen("sha256:"), raw, sizeof(raw)));
        memcpy(row->blobs.data + row->blobs.len, raw, PUSHED_BLOB_BYTES);
    }
    free(outline.parts);
    return 0;
}

static void work_here(void *arg)
{
    struct commit *m = arg;
    struct runtime *rt = m->daemon->runtime;
    const struct image_listener listener = {m->ref.repository, push_goes_on, m->daemon};
    const char *text = str_or_empty((const char *)m->manifest.data);
    if (describe(m, text, m->manifest.len) < 0 ||
        image_upload_bytes(rt, text, m->manifest.len, m->ref.digest, &m->err) < 0 ||
        image_adopt(rt, m->change.manifest.name, &listener, &m->adopted, &m->err) < 0)
        return;
    m->change.manifest.size_bytes = m->adopted.size_bytes;
    m->change.manifest.architectures = str_copy(m->adopted.architectures);
}

void push_manifest(struct api_call *c, const void *request)
{
    const struct push_manifest_request *r = request;
    if (!push_admit(c))
        return;
    struct commit *m = mem_alloc(1, sizeof(*m));
    m->call = c;
    m->daemon = c->daemon;
    m->change.manifest.host = str_printf("%.*s", IMAGE_NAME_MAX, str_or_empty(r->host));
    bytes_set(&m->manifest, r->manifest.data, r->manifest.len);
    store_list(c->daemon->store, TABLE_NODE, BY_NONE, 0, &m->nodes, &m->nodes_n);
    if (image_ref_parse(str_or_empty(r->name), &m->ref, &m->err) < 0)
        on_done(m);
    else
        daemon_job(c->daemon, POOL_COPIES, work_here, ask_next, m);
}
