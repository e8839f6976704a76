/* SPDX-License-Identifier: Apache-2.0 */
/* offsite.files, offsite.download and offsite.read: the files in a backup. */
#include "base/base.h"
#include "base/reason.h"
#include "base/text/utf8.h"
#include "node/api/api.h"
#include "node/api/backup/restore_call.h"
#include "node/backup/restore/backup_download.h"
#include "node/common/daemon.h"

struct listing {
    struct api_call *call;
    struct backup_search search;
    char *entry; /* in the snapshot */
    bool downloads;
    struct restic_entry *entries; /* for a download, those beside @entry */
    size_t entries_n;
    struct err err;
};

static const char *last_component(const char *entry)
{
    const char *slash = strrchr(entry, '/');
    return slash ? slash + 1 : entry;
}

static void work_list(void *arg)
{
    struct listing *l = arg;
    const size_t above = (size_t)(last_component(l->entry) - l->entry);
    cleanup_free char *parent = str_printf("%.*s", (int)(above ? above - 1 : 0), l->entry);
    if (backup_search_run(&l->search, &l->err) == 0)
        restic_list(&l->search.repository->restic, l->search.found,
                    l->downloads ? parent : l->entry, &l->entries, &l->entries_n, &l->err);
}

static int reply_files(struct listing *l)
{
    cleanup_of(backup_files_reply) struct backup_files_reply reply = {0};
    if (l->entries_n > RECORD_LIST_MAX)
        return err_set(
            &l->err, ERR_TOOBIG,
            "the directory has too many entries to list: give a longer path, or use 'wherry "
            "backup get'");
    backup_search_describe(&l->search, &reply.backup);
    reply.files = mem_alloc(l->entries_n, sizeof(*reply.files));
    for (struct restic_entry *e = l->entries; reply.files_n < l->entries_n; e++)
        reply.files[reply.files_n++] = (struct backup_file_info){.name = steal(&e->name),
                                                                 .type = steal(&e->type),
                                                                 .size_bytes = e->size_bytes,
                                                                 .modified_ms = e->modified_ms};
    api_reply(l->call, &reply);
    return 0;
}

/* restic lists U+FFFD in place of each byte that is not UTF-8. */
static char *name_as_listed(const char *name)
{
    struct buf listed = BUF_INIT;
    while (*name) {
        const size_t len = utf8_len((const unsigned char *)name);
        if (len > 0)
            buf_append(&listed, name, len);
        else
            buf_puts(&listed, "\xef\xbf\xbd");
        name += len > 0 ? len : 1;
    }
    return buf_take(&listed);
}

static int start_download(struct listing *l)
{
    cleanup_of(backup_download_reply) struct backup_download_reply reply = {0};
    const char *name = last_component(l->entry);
    cleanup_free char *listed = name_as_listed(name);
    size_t i = 0;
    while (i < l->entries_n && !str_equal(l->entries[i].name, listed))
        i++;
    if (i == l->entries_n)
        return err_set(&l->err, ERR_NOTFOUND, "backup %.8s has no %.150s", l->search.found->id,
                       l->entry + (name == l->entry ? 0 : strlen("data/")));
    const struct restic_entry *found = &l->entries[i];
    reply.is_directory = str_equal(found->type, "dir");
    reply.size_bytes = reply.is_directory ? 0 : found->size_bytes;
    if (!reply.is_directory && !str_equal(found->type, "file"))
        return err_set(
            &l->err, ERR_INVALID,
            "cannot download %.120s, because it is a %.20s: download its directory instead", name,
            found->type);
    backup_search_describe(&l->search, &reply.backup);
    if (backup_download_start(l->call->daemon, &l->search, l->entry, &reply.id, &l->err) < 0)
        return l->err.code;
    api_reply(l->call, &reply);
    return 0;
}

static void done_list(void *arg)
{
    cleanup_free struct listing *l = arg;
    if (l->err.code != 0 || (l->downloads ? start_download(l) : reply_files(l)) < 0)
        api_fail(l->call, &l->err);
    record_free_list(&restic_entry_type, l->entries, l->entries_n);
    backup_search_release(&l->search);
    free(l->entry);
}

static void begin(struct api_call *c, const struct backup_files_request *r, bool downloads)
{
    enum offsite_kind kind;
    if (restore_call_is_forwarded(c, r))
        return;
    cleanup_free char *item = backup_search_item(r->volume, &kind);
    cleanup_free char *path = restore_call_clean_path(r->path);
    struct listing *l = mem_alloc(1, sizeof(*l));
    *l = (struct listing){.call = c, .downloads = downloads};
    l->entry = r->dump ? str_copy("dump") : str_printf("data%s%s", *path ? "/" : "", path);
    if (backup_search_init(&l->search, c->daemon, &r->backup, kind, item, &l->err) < 0)
        done_list(l);
    else
        offsite_jobs_run(c->daemon, work_list, done_list, l);
}

void api_offsite_files(struct api_call *c, const void *request)
{
    begin(c, request, false);
}

void api_offsite_download(struct api_call *c, const void *request)
{
    begin(c, request, true);
}

void api_offsite_read(struct api_call *c, const void *request)
{
    if (!restore_call_is_forwarded(c, request))
        backup_download_read(c, request);
}
