/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/backup/offsite_probe.h"

#include "base/base.h"
#include "base/list.h"
#include "base/offsite/offsite_ssh.h"
#include "base/reason.h"
#include "cluster/pki/seal.h"
#include "node/api/api.h"
#include "node/backup/offsite/offsite_repository.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/cluster/peers/forward.h"
#include "node/common/daemon.h"
#include "runtime/restic/restic_file.h"
#include "runtime/volume/volume.h"
#include "store/offsite/offsite_items.h"
#include "store/offsite/offsite_path.h"
#include "store/storage/storage.h"

#include <sys/stat.h>

enum {
    ENTRIES_MAX = 500000, /* files that are measured */
};

struct probe {
    struct offsite_repository *repository;
    struct offsite_access access;
    bool create;
    const char *data_dir;
    char **paths; /* of the volumes */
    size_t paths_n;
    struct offsite_probed probed;
    struct err err;
    offsite_probe_cb cb;
    void *arg;
};

static void probe_end(void *arg)
{
    struct probe *p = arg;
    offsite_repository_free(p->repository);
    p->cb(p->arg, &p->err, &p->probed);
    offsite_access_wipe(&p->access);
    for (size_t i = 0; i < p->paths_n; i++)
        free(p->paths[i]);
    free(p->paths);
    record_release(&offsite_probe_reply_type, &p->probed.reply);
    free(p->probed.known_hosts);
    free(p);
}

/* --- this node -------------------------------------------------------------------------------- */

static char *volume_path(struct daemon *d, const char *name)
{
    cleanup_of(volume) struct volume volume = {0};
    cleanup_free char *key = store_find(d->store, TABLE_VOLUME, name, &volume) == 0
                                 ? storage_key_of_volume(&volume)
                                 : NULL;
    if (offsite_path_is_item(name))
        return str_copy(name);
    return key && *key == '/' ? steal(&key) : volume_folder(d->runtime, name);
}

static void list_paths(struct daemon *d, struct probe *p)
{
    struct offsite_item *items;
    size_t n;
    offsite_items_list(d->store, &items, &n);
    for (size_t i = 0; i < n; i++)
        if (items[i].kind == OFFSITE_VOLUME && items[i].node_id == d->id &&
            !str_equal(items[i].schedule, OFFSITE_OFF))
            LIST_ADD(p->paths) = volume_path(d, str_or_empty(items[i].storage));
    record_free_list(&offsite_item_type, items, n);
}

static void measure(struct probe *p)
{
    struct offsite_probe_reply *reply = &p->probed.reply;
    struct stat target, own;
    int64_t entries = ENTRIES_MAX;
    reply->same_disk = *p->access.url == '/' && stat(p->access.url, &target) == 0 &&
                       stat(p->data_dir, &own) == 0 && target.st_dev == own.st_dev;
    for (size_t i = 0; i < p->paths_n; i++) {
        struct volume_state volume = {.path = p->paths[i]};
        volume_measure(&volume, &entries);
        reply->bytes += volume.size_bytes > 0 ? volume.size_bytes : 0;
        reply->bytes_cut |= volume.size_cut;
    }
}

static int learn_host_keys(struct probe *p)
{
    if (!str_starts(p->access.url, "sftp:") || *str_or_empty(p->access.ssh_known_hosts))
        return 0;
    if (offsite_ssh_scan(p->access.url, &p->probed.known_hosts, &p->err) < 0)
        return p->err.code;
    free(p->access.ssh_known_hosts);
    p->access.ssh_known_hosts = str_copy(p->probed.known_hosts);
    return 0;
}

static int learn_rights(struct probe *p, const struct restic *restic)
{
    const enum restic_deletion deletion = restic_file_probe_deletion(restic);
    p->probed.append_only = deletion == RESTIC_DELETES_LOCKS;
    if (deletion != RESTIC_DELETES_NOTHING)
        return 0;
    return err_set_reason(&p->err, ERR_DENIED, REASON_TARGET_DENIED, NULL,
                          "these credentials cannot remove restic's locks: allow them to delete "
                          "the repository's locks/*, where no backup data is stored");
}

static void work_probe(void *arg)
{
    struct probe *p = arg;
    struct restic restic = p->repository->restic;
    char id[RESTIC_ID_SIZE];
    restic.access = &p->access;
    if (restic_check_installed(p->access.url, &p->err) < 0 || learn_host_keys(p) < 0 ||
        offsite_access_check(&p->access, &p->err) < 0 || learn_rights(p, &restic) < 0 ||
        restic_open(&restic, id, p->create ? &p->probed.created : NULL, &p->err) < 0)
        return;
    p->probed.reply.repository_id = str_copy(id);
    measure(p);
}

void offsite_probe_here(struct daemon *d, const struct offsite_access *access, bool create,
                        offsite_probe_cb cb, void *arg)
{
    struct probe *p = mem_alloc(1, sizeof(*p));
    *p = (struct probe){.create = create, .data_dir = d->data_dir, .cb = cb, .arg = arg};
    if (offsite_repository_new(d, access, &p->repository, &p->err) < 0) {
        probe_end(p);
        return;
    }
    record_copy(&offsite_access_type, access, &p->access);
    list_paths(d, p);
    offsite_jobs_run(d, work_probe, probe_end, p);
}

static void answer(void *arg, const struct err *err, const struct offsite_probed *probed)
{
    if (err->code != 0)
        api_fail(arg, err);
    else
        api_reply(arg, &probed->reply);
}

void api_offsite_probe(struct api_call *c, const void *request)
{
    const struct offsite_probe_request *r = request;
    struct err err;
    if (offsite_access_check(&r->access, &err) < 0)
        api_fail(c, &err);
    else
        offsite_probe_here(c->daemon, &r->access, false, answer, c);
}

/* --- another node ----------------------------------------------------------------------------- */

static void on_reply(void *arg, const struct err *err, const struct reply *reply)
{
    struct probe *p = arg;
    p->err = *err;
    if (err->code == 0 && reply_get_err(reply, &p->err) == 0)
        record_decode(&offsite_probe_reply_type, reply->body.data, reply->body.len, false,
                      &p->probed.reply, &p->err);
    probe_end(p);
}

void offsite_probe_there(struct daemon *d, int64_t node_id, const struct offsite_access *access,
                         offsite_probe_cb cb, void *arg)
{
    cleanup_secret struct buf body = BUF_INIT;
    cleanup_free char *method = str_copy("offsite.probe");
    struct probe *p = mem_alloc(1, sizeof(*p));
    *p = (struct probe){.cb = cb, .arg = arg};
    record_encode(&offsite_probe_request_type, &(struct offsite_probe_request){.access = *access},
                  &body);
    struct call call = {.verb = method, .body = {(unsigned char *)body.data, body.len}};
    forward_call(d->reach->forward, node_id, &call, OFFSITE_CALL_MS / 2, on_reply, p);
}
