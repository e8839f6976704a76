/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Repairing a repository.
 *
 * A damaged blob must leave the index, or new backups would refer to it. The other blobs of its
 * pack may be the only copy of older files, so they go into a new pack first.
 */
#include "runtime/restic/restic_check.h"

#include "base/base.h"
#include "base/reason.h"
#include "runtime/restic/restic_crypto.h"
#include "runtime/restic/restic_files.h"
#include "runtime/restic/restic_pack.h"
#include "runtime/restic/restic_program.h"
#include "runtime/restic/restic_run.h"

#include <jansson.h>

/* 'restic cat KIND [ID]', from the target. */
static int fetch(const struct restic *r, const char *kind, const char *id, struct buf *ret,
                 struct err *err)
{
    cleanup_restic_run struct restic_run run;
    restic_run_init(&run, r, RESTIC_READS | RESTIC_UNCACHED, "cat", kind, id, NULL);
    int rv = restic_run(&run, err);
    if (rv == 0) {
        *ret = run.out;
        run.out = (struct buf)BUF_INIT;
    }
    return rv;
}

/* Add the index entries of the damaged packs to the object @found, by their IDs. */
static int find_entries(const struct restic *r, const struct restic_damage *damage, json_t *found,
                        struct err *err)
{
    cleanup_buf struct buf ids = BUF_INIT;
    int rv = restic_list_files(r, "index", &ids, err);
    for (char *rest = ids.data;
         rv == 0 && rest && *rest && json_object_size(found) < damage->packs_n;) {
        cleanup_buf struct buf index = BUF_INIT;
        struct err cause;
        if (fetch(r, "index", strsep(&rest, "\n"), &index, &cause) < 0 &&
            cause.reason != REASON_BACKUP_DAMAGED)
            rv = err_set_from(err, &cause, cause.code, "%s", cause.msg);
        for (size_t i = 0; i < damage->packs_n; i++) {
            cleanup_free char *start = str_printf("{\"id\":\"%s\",\"blobs\":", damage->packs[i]);
            const char *at = strstr(str_or_empty(index.data), start);
            if (at)
                json_object_set_new(found, damage->packs[i],
                                    json_loads(at, JSON_DISABLE_EOF_CHECK, NULL));
        }
    }
    return rv;
}

static int upload(const struct restic *r, const struct buf *pack, struct err *err)
{
    cleanup_buf struct buf stored = BUF_INIT;
    char id[RESTIC_ID_SIZE], stored_id[RESTIC_ID_SIZE];
    restic_file_id(pack, id);
    cleanup_free char *name = str_printf("data/%.2s/%s", id, id);
    int rv = restic_file_put(r, name, pack, err);
    if (rv < 0 || (rv = fetch(r, "pack", id, &stored, err)) < 0)
        return rv;
    restic_file_id(&stored, stored_id);
    return str_equal(id, stored_id)
               ? 0
               : err_set(err, ERR_CORRUPT, "the target altered the repaired pack");
}

static int replace_pack(const struct restic *r, const struct restic_damage *damage,
                        const struct restic_key *key, const char *id, const json_t *entry,
                        struct err *err)
{
    cleanup_buf struct buf damaged = BUF_INIT;
    cleanup_buf struct buf salvaged = BUF_INIT;
    cleanup_free char *name = str_printf("data/%.2s/%s", id, id);
    if (!entry)
        return err_set(err, ERR_CORRUPT, "no index lists it");
    int rv = fetch(r, "pack", id, &damaged, err);
    if (rv < 0)
        return rv;
    restic_pack_salvage(key, &damaged, json_object_get(entry, "blobs"), damage->bad_blobs,
                        damage->bad_blobs_n, &salvaged);
    if (salvaged.len > 0 && (rv = upload(r, &salvaged, err)) < 0)
        return rv;
    return restic_file_delete(r, name, err);
}

static int read_key(const struct restic *r, struct restic_key *ret, struct err *err)
{
    cleanup_restic_run struct restic_run run;
    restic_run_init(&run, r, RESTIC_READS | RESTIC_BRIEF, "cat", "masterkey", NULL);
    int rv = restic_run(&run, err);
    if (rv == 0 && !restic_key_parse(str_or_empty(run.out.data), ret))
        rv = err_set(err, ERR_FAILED, "restic did not print the repository's key");
    return rv;
}

static int replace_packs(const struct restic *r, const struct restic_damage *damage,
                         struct err *err)
{
    struct restic_key key;
    struct err cause;
    json_t *entries = json_object();
    int rv = read_key(r, &key, err);
    if (rv == 0)
        rv = find_entries(r, damage, entries, err);
    for (size_t i = 0; i < damage->packs_n && rv == 0; i++) {
        const char *id = damage->packs[i];
        rv = replace_pack(r, damage, &key, id, json_object_get(entries, id), &cause);
        if (rv < 0)
            err_set_reason(err, rv, REASON_BACKUP_DAMAGED, NULL,
                           "cannot repair a pack (%.90s); with restic 0.17 or newer, run 'restic "
                           "repair packs %s'",
                           cause.msg, id);
    }
    explicit_bzero(&key, sizeof(key));
    json_decref(entries);
    return rv;
}

static int repair_packs(const struct restic *r, const struct restic_damage *damage, struct err *err)
{
    if (damage->packs_n == 0)
        return 0;
    if (!restic_program_is_at_least("0.17"))
        return replace_packs(r, damage, err);
    cleanup_restic_run struct restic_run run;
    restic_run_init(&run, r, RESTIC_UNCACHED, "repair", "packs", "--quiet", NULL);
    for (size_t i = 0; i < damage->packs_n; i++)
        restic_run_add(&run, "%s", damage->packs[i]);
    return restic_run(&run, err);
}

/* Nobody can read them, and every backup fails while it looks for its parent among them. */
static int delete_snapshots(const struct restic *r, const struct restic_damage *damage,
                            struct err *err)
{
    cleanup_buf struct buf ids = BUF_INIT;
    int rv = damage->snapshots_n > 0 ? restic_list_files(r, "snapshots", &ids, err) : 0;
    for (char *rest = ids.data; rv == 0 && rest && *rest;) {
        const char *id = strsep(&rest, "\n");
        cleanup_free char *name = str_printf("snapshots/%s", id);
        for (size_t i = 0; i < damage->snapshots_n && rv == 0; i++)
            if (str_starts(id, damage->snapshots[i]))
                rv = restic_file_delete(r, name, err);
    }
    return rv;
}

static int rebuild_index(const struct restic *r, struct err *err)
{
    bool renamed = restic_program_is_at_least("0.16");
    cleanup_restic_run struct restic_run run;
    restic_run_init(&run, r, RESTIC_UNCACHED, "--quiet", renamed ? "repair" : "rebuild-index",
                    renamed ? "index" : NULL, NULL);
    return restic_run(&run, err);
}

static int repair_once(const struct restic *r, bool reads_data, struct err *err)
{
    cleanup_of(restic_damage) struct restic_damage damage = {0};
    struct err cause;
    int rv = restic_check_for(r, 1, reads_data, &damage, &cause);
    if (rv == 0)
        return 0;
    if (cause.reason != REASON_BACKUP_DAMAGED)
        return err_set_from(err, &cause, rv, "%s", cause.msg);
    if ((rv = repair_packs(r, &damage, err)) < 0 || (rv = delete_snapshots(r, &damage, err)) < 0)
        return rv;
    return rebuild_index(r, err);
}

int restic_repair(const struct restic *r, char ***ret_lost, size_t *ret_n, struct err *err)
{
    /* A missing pack or a damaged index ends a check before it has read the data. */
    int rv = repair_once(r, false, err);
    if (rv < 0 || (rv = repair_once(r, true, err)) < 0)
        return rv;
    return restic_find_lost(r, ret_lost, ret_n, err);
}
