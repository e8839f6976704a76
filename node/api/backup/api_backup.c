/* SPDX-License-Identifier: Apache-2.0 */
/* Verbs about backups, and a cluster that begins with one. */
#include "base/base.h"
#include "base/digest.h"
#include "cluster/pki/identity.h"
#include "node/api/api.h"
#include "node/api/daemon_state_for_api.h"
#include "node/backup/state/backup.h"
#include "node/backup/state/backup_folder.h"
#include "node/backup/state/backup_schedule.h"
#include "node/backup/state/daemon_state_for_backup.h"
#include "node/backup/state/restore.h"
#include "node/cluster/call/elsewhere.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"

static void answer_piece(struct api_call *c, const char *id, int64_t offset)
{
    struct backup_read_reply reply = {.id = (char *)(uintptr_t)id};
    const void *data;
    struct err err;
    if (backups_read(c->daemon->backup->backups, id, offset, &data, &reply.data.len, &reply.size,
                     &err) < 0) {
        api_fail(c, &err);
        return;
    }
    reply.data.data = (unsigned char *)(uintptr_t)data;
    api_reply(c, &reply);
}

static void on_ready(void *arg, const struct err *err, const char *id)
{
    struct api_call *c = arg;
    if (err->code != 0)
        api_fail(c, err);
    else
        answer_piece(c, id, 0);
}

void api_backup_read(struct api_call *c, const void *request)
{
    const struct backup_read_request *r = request;
    struct err err;
    if (*str_or_empty(r->id) == '\0') {
        if (backups_take(c->daemon->backup->backups, on_ready, c, &err) < 0)
            api_fail(c, &err);
    } else if (r->done) {
        struct backup_read_reply reply = {0};
        backups_drop(c->daemon->backup->backups, r->id);
        api_reply(c, &reply);
    } else {
        answer_piece(c, r->id, r->offset);
    }
}

/* --- those that members write by themselves --------------------------------------------------- */

enum {
    READERS_MAX = 2, /* threads that a share which hangs may hold up */
};

struct list_work {
    struct api_call *call;
    char *folder;
    char *node;
    struct backup_file *files;
    size_t n;
    struct err err;
};

static void list_files(void *arg)
{
    struct list_work *w = arg;
    backup_folder_list(w->folder, w->node, &w->files, &w->n, &w->err);
}

static void list_done(void *arg)
{
    struct list_work *w = arg;
    struct backup_list_reply reply = {.backups = mem_alloc(w->n, sizeof(*reply.backups)),
                                      .backups_n = w->n};
    w->call->daemon->verbs->backup_readers--;
    for (size_t i = 0; i < w->n; i++) {
        const struct backup_file *f = &w->files[i];
        char name[BACKUP_NAME_BYTES];
        backup_name_format(f, name);
        reply.backups[i] = (struct backup_entry){.node = str_copy(w->node),
                                                 .path = str_printf("%s/%s", w->folder, name),
                                                 .cluster = str_copy(f->cluster),
                                                 .at_ms = f->at_ms,
                                                 .index = f->index,
                                                 .size = f->size};
    }
    if (w->err.code != 0)
        api_fail(w->call, &w->err);
    else
        api_reply(w->call, &reply);
    record_release(&backup_list_reply_type, &reply);
    free(w->files);
    free(w->folder);
    free(w->node);
    free(w);
}

void api_backup_list(struct api_call *c, const void *request)
{
    const struct backup_list_request *r = request;
    if (call_elsewhere(c, r->node, r, 0))
        return;
    cleanup_free char *folder = backup_schedule_folder(c->daemon);
    if (c->daemon->verbs->backup_readers == READERS_MAX) {
        api_fail_with(c, ERR_BUSY, "directory %s is not responding to earlier requests; try again",
                      folder);
        return;
    }
    c->daemon->verbs->backup_readers++;
    struct list_work *w = mem_alloc(1, sizeof(*w));
    w->call = c;
    w->folder = steal(&folder);
    w->node = str_copy(c->daemon->name);
    daemon_job(c->daemon, POOL_CALLS, list_files, list_done, w);
}

/* --- restore ---------------------------------------------------------------------------------- */

struct restore_work {
    struct api_call *call;
    struct restore_reply reply;
};

static void restore_answer(struct restore_work *work, const struct err *err)
{
    if (err->code != 0)
        api_fail(work->call, err);
    else
        api_reply(work->call, &work->reply);
    record_release(&restore_reply_type, &work->reply);
    free(work);
}

static void on_token(struct api_call *c, const struct err *err, const struct token_reply *token)
{
    struct restore_work *work = c->work;
    if (err->code == 0)
        work->reply.join_token = str_copy(token->token);
    restore_answer(work, err);
}

static void on_restored(void *arg, const struct err *failed, const struct backup_header *h,
                        const struct refound_result *result)
{
    struct restore_work *work = arg;
    struct daemon *d = work->call->daemon;
    struct restore_reply *r = &work->reply;
    struct err err = *failed;
    r->from = str_copy(h->cluster);
    r->from_index = h->index;
    r->from_ms = h->time_ms;
    r->stacks = (int64_t)h->stacks_n;
    r->services = h->services;
    r->members = (int64_t)h->members_n;
    r->tasks = result->tasks;
    r->tokens = result->tokens;
    r->secrets = result->secrets;
    r->certificates = result->certificates;
    r->git_sources = result->git_sources;
    r->homes_here = result->homes_here;
    r->homes_away = result->homes_away;
    r->homes_forgot = result->homes_forgot;
    for (; result->logins && result->logins[r->logins_n]; r->logins_n++) {
        r->logins = mem_resize(r->logins, r->logins_n + 1, sizeof(char *));
        r->logins[r->logins_n] = str_copy(result->logins[r->logins_n]);
    }
    if (err.code != 0 || !identity_is_member(d->identity)) {
        restore_answer(work, &err);
        return;
    }
    r->cluster = str_copy(identity_cluster(d->identity));
    r->address = str_copy(d->address);
    struct token_request first = {.kind = TOKEN_JOIN};
    work->call->work = work;
    if (!api_token_make(work->call, &first, on_token, &err))
        restore_answer(work, &err);
}

void api_restore(struct api_call *c, const void *request)
{
    const struct restore_request *r = request;
    unsigned char raw[8];
    if (!hex_decode(str_or_empty(r->upload), raw, sizeof(raw))) {
        api_fail_with(c, ERR_INVALID, "invalid upload ID");
        return;
    }
    cleanup_free char *path = str_printf("%s/upload/%s", c->daemon->data_dir, r->upload);
    struct restore_work *work = mem_alloc(1, sizeof(*work));
    work->call = c;
    restore_begin(c->daemon, path, r->site_key, r->old_key, r->forget_homes, r->dry_run,
                  on_restored, work);
}
