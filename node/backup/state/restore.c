/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/state/restore.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "cluster/log/log_found.h"
#include "cluster/pki/identity.h"
#include "cluster/pki/keyring.h"
#include "node/backup/state/offsite_state.h"
#include "node/backup/state/old_key.h"
#include "node/cluster/join/daemon_state_for_join.h"
#include "node/cluster/join/join.h"
#include "node/cluster/member/clocks.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/security/trust/contents.h"
#include "node/security/trust/keys.h"
#include "node/security/trust/sealing.h"
#include "node/security/trust/site_keys.h"
#include "store/level.h"

#include <errno.h>
#include <unistd.h>

enum {
    UUID_BYTES = 16,
};

/* Work on a thread: it owns all of it. */
struct restoring {
    struct daemon *daemon;
    char *path;
    struct offsite_state *offsite; /* instead of @path; borrowed */
    char *dir;                     /* raft.restored */
    bool dry_run;
    bool has_old_ca;
    struct buf site_key; /* as the user gave it */
    struct buf old_key;  /* likewise */
    struct change_key_set resealed;
    struct seal_key cluster_key;
    struct refound refound;
    struct backup_header header;
    struct refound_result result;
    struct err err;
    restore_cb cb;
    void *arg;
};

static char *restored_dir(const struct daemon *d)
{
    return str_printf("%s/raft.restored", d->data_dir);
}

/* --- on a thread ------------------------------------------------------------------------------ */

static int write_folder(struct restoring *r, struct store *store)
{
    cleanup_buf struct buf image = BUF_INIT;
    if (file_remove_tree(r->dir, &r->err) < 0)
        return r->err.code;
    store_snapshot(store, &image);
    return log_found(r->dir, 1, store_index(store), image.data, image.len, &r->err);
}

static int keep_secrets(struct restoring *r, struct store *store)
{
    struct seal_key old = {0};
    int rv = old_key_find(store, r->old_key.data, &old, &r->err);
    if (rv == 0)
        rv = sealing_rotate(store, SEALED_SECRET_KEY, &old, &r->cluster_key, &r->resealed, &r->err);
    seal_key_wipe(&old);
    r->refound.secret_keys = r->resealed.contents;
    r->refound.secret_keys_n = r->resealed.contents_n;
    return rv;
}

static int restore_state(struct restoring *r, const void *state, size_t len)
{
    struct store *store = store_new();
    int rv = store_restore(store, state, len, &r->err);
    if (rv == 0 && r->site_key.len > 0)
        rv = site_keys_restore(store, r->site_key.data, &r->cluster_key, &r->refound.site_key,
                               &r->err);
    if (rv == 0 && r->old_key.len > 0)
        rv = keep_secrets(r, store);
    if (rv == 0)
        rv = store_refound(store, &r->refound, &r->result, &r->err);
    if (rv == 0 && !r->dry_run)
        rv = write_folder(r, store);
    store_free(store);
    return rv;
}

static void work(void *arg)
{
    struct restoring *r = arg;
    cleanup_buf struct buf file = BUF_INIT;
    const void *state;
    size_t len;
    size_t max = (size_t)BACKUP_PREFIX_BYTES + BACKUP_HEADER_MAX + BACKUP_STATE_MAX;
    if (file_read(r->path, max, &file, &r->err) < 0)
        return;
    if (backup_open(file.data, file.len, &r->header, &state, &len, &r->err) == 0)
        restore_state(r, state, len);
}

static void work_offsite(void *arg)
{
    struct restoring *r = arg;
    if (store_refound(r->offsite->store, &r->refound, &r->result, &r->err) == 0 && !r->dry_run)
        write_folder(r, r->offsite->store);
}

/* --- on the loop ------------------------------------------------------------------------------ */

static void restoring_free(struct restoring *r)
{
    struct err err;
    /* The next cluster that is created here must not get it by accident. */
    if (r->has_old_ca && !identity_is_member(r->daemon->identity) &&
        identity_replace_ca(r->daemon->identity, NULL, NULL, &err) < 0)
        daemon_stop(r->daemon, err.code, &err);
    if (r->path)
        unlink(r->path);
    seal_wipe(&r->site_key);
    seal_wipe(&r->old_key);
    record_release(&change_key_set_type, &r->resealed);
    seal_key_wipe(&r->cluster_key);
    record_release(&sealed_type, &r->refound.site_key);
    record_release(&cluster_type, &r->refound.cluster);
    record_release(&node_type, &r->refound.founder);
    record_release(&backup_header_type, &r->header);
    refound_result_release(&r->result);
    free(r->path);
    free(r->dir);
    free(r);
}

/* From here on this machine is the new cluster, whatever happens. */
static int become_member(struct restoring *r, struct err *err)
{
    struct daemon *d = r->daemon;
    if (d->stopping)
        return err_set(err, ERR_CANCELED, "the daemon is shutting down");
    int rv = join_forget_founding(d, err);
    if (rv == 0 && r->offsite)
        rv = keyring_add(d->keyring, &r->offsite->key, !r->refound.cluster.keys.locked, err);
    if (rv == 0)
        rv = identity_set_member(d->identity, r->refound.cluster.uuid, 1, err);
    if (rv < 0)
        return rv;
    rv = daemon_start_member(d, false, err);
    if (rv < 0) {
        err_wrap(err, "the cluster was restored, but the daemon must be restarted");
        daemon_stop(d, rv, err);
        return rv;
    }
    keys_founded(d);
    return 0;
}

static void done(void *arg)
{
    struct restoring *r = arg;
    struct daemon *d = r->daemon;
    d->join->joining = false;
    if (r->err.code == 0 && !r->dry_run)
        become_member(r, &r->err);
    if (r->err.code != 0 && !identity_is_member(d->identity))
        restore_clean(d);
    r->cb(r->arg, &r->err, &r->header, &r->result);
    restoring_free(r);
}

int restore_check_free(struct daemon *d, struct err *err)
{
    cleanup_free char *raft = str_printf("%s/raft", d->data_dir);
    if (identity_is_member(d->identity))
        return err_set(err, ERR_EXISTS,
                       "this node is already part of cluster %.8s: a backup can only be restored "
                       "on a node that is not in a cluster",
                       identity_cluster(d->identity));
    if (d->join->joining)
        return err_set(err, ERR_BUSY, "this node is already joining or restoring a cluster");
    if (daemon_find_address(d, err) < 0)
        return err->code;
    if (d->witness)
        return err_set(
            err, ERR_INVALID,
            "a witness cannot be the first node of a cluster: start this daemon without --witness");
    if (file_exists(raft))
        return err_set(err, ERR_EXISTS, "%s belongs to a previous cluster: move it away first",
                       raft);
    return clocks_check(NULL, err);
}

static int inherit_keys(struct restoring *r, struct err *err)
{
    cleanup_of(cluster) struct cluster old = {0};
    store_get(r->offsite->store, TABLE_CLUSTER, 1, &old);
    return keys_inherit(r->daemon, &old.keys, &r->offsite->key, &r->refound.cluster.keys, err);
}

/* A token names its cluster's CA, so its holder trusts no other. */
static int inherit_ca(struct restoring *r, struct err *err)
{
    cleanup_of(cluster) struct cluster old = {0};
    cleanup_secret struct buf key = BUF_INIT;
    store_get(r->offsite->store, TABLE_CLUSTER, 1, &old);
    if (seal_open(&r->offsite->key, "ca", "", &old.keys.ca_key, &key, err) < 0)
        return err_wrap(err, "cannot keep the tokens");
    r->refound.cluster.ca_old = steal(&old.ca_old);
    r->refound.cluster.ca_cross = steal(&old.ca_cross);
    r->has_old_ca = true;
    return identity_replace_ca(r->daemon->identity, str_or_empty(old.ca), str_or_empty(key.data),
                               err);
}

/* What CHANGE_CLUSTER_INIT has of a cluster that begins with nothing. */
static int prepare(struct restoring *r, struct err *err)
{
    struct daemon *d = r->daemon;
    struct cluster *c = &r->refound.cluster;
    unsigned char raw[UUID_BYTES];
    char uuid[2 * UUID_BYTES + 1];
    uint32_t random;
    random_bytes(raw, sizeof(raw));
    random_bytes(&random, sizeof(random));
    hex_encode(raw, sizeof(raw), uuid);
    c->uuid = str_copy(uuid);
    c->vxlan_id = 1 + random % 0xfffffe;
    c->level = LEVEL_KNOWN;
    daemon_describe(d, &r->refound.founder);
    if (r->dry_run)
        return 0;
    int rv = *identity_ca_cert(d->identity) ? 0 : identity_make_ca(d->identity, err);
    if (rv == 0 && r->offsite && r->refound.offsite->keep_tokens)
        rv = inherit_ca(r, err);
    if (rv == 0)
        rv = r->offsite ? inherit_keys(r, err) : keys_found(d, &c->keys, err);
    if (rv == 0 && !r->offsite)
        r->cluster_key = *keyring_find(d->keyring, c->keys.generation, &c->keys.check);
    c->ca = str_copy(identity_ca_cert(d->identity));
    return rv;
}

static void begin(struct restoring *r, struct daemon *d, bool dry_run, restore_cb cb, void *arg)
{
    struct err err = {0};
    r->daemon = d;
    r->dir = restored_dir(d);
    r->dry_run = dry_run;
    r->refound.now_ms = clock_wall_ms();
    r->cb = cb;
    r->arg = arg;
    if (restore_check_free(d, &err) < 0 || prepare(r, &err) < 0) {
        cb(arg, &err, &r->header, &r->result);
        restoring_free(r);
        return;
    }
    d->join->joining = true;
    daemon_job(d, POOL_GENERAL, r->offsite ? work_offsite : work, done, r);
}

void restore_begin(struct daemon *d, const char *path, const char *site_key, const char *old_key,
                   bool forget_homes, bool dry_run, restore_cb cb, void *arg)
{
    struct restoring *r = mem_alloc(1, sizeof(*r));
    r->path = str_copy(path);
    buf_puts(&r->site_key, str_or_empty(site_key));
    buf_puts(&r->old_key, str_or_empty(old_key));
    r->refound.forget_homes = forget_homes;
    begin(r, d, dry_run, cb, arg);
}

void restore_begin_offsite(struct daemon *d, struct offsite_state *state,
                           const struct refound_offsite *offsite, bool dry_run, restore_cb cb,
                           void *arg)
{
    struct restoring *r = mem_alloc(1, sizeof(*r));
    r->offsite = state;
    r->refound.offsite = offsite;
    record_copy(&backup_header_type, &state->header, &r->header);
    begin(r, d, dry_run, cb, arg);
}

int restore_adopt(struct daemon *d, struct err *err)
{
    cleanup_free char *from = restored_dir(d);
    cleanup_free char *to = str_printf("%s/raft", d->data_dir);
    if (!file_exists(from))
        return 0;
    if (rename(from, to) < 0)
        return err_errno(err, errno, "rename %s to %s", from, to);
    return file_sync_dir(d->data_dir, err);
}

void restore_clean(struct daemon *d)
{
    cleanup_free char *dir = restored_dir(d);
    struct err err;
    if (file_exists(dir) && file_remove_tree(dir, &err) < 0)
        log_warn("node", "%s", err.msg);
}
