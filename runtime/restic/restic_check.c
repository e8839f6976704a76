/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/restic/restic_check.h"

#include "base/base.h"
#include "base/reason.h"
#include "runtime/restic/restic_run.h"

enum {
    ID_LEN = RESTIC_ID_SIZE - 1,
    SHORT_ID_LEN = 10,
    PARTS_MAX = 256, /* restic's limit */
    NOTED_MAX = 1000000,
    FIND_BATCH = 10000,
};

static const char hex_digits[] = "0123456789abcdef";

/* The start of the next ID in @text, or NULL. */
static const char *next_id(const char *text)
{
    for (text += strcspn(text, hex_digits); *text; text += strcspn(text, hex_digits)) {
        size_t len = strspn(text, hex_digits);
        if (len == ID_LEN)
            return text;
        text += len;
    }
    return NULL;
}

static void add_once(char ***ids, size_t *n, const char *id, int len)
{
    for (size_t i = 0; i < *n; i++)
        if (strncmp((*ids)[i], id, (size_t)len) == 0)
            return;
    ARRAY_ADD(*ids, *n) = str_printf("%.*s", len, id);
}

static void note_pack(struct restic_damage *damage, const char *line)
{
    const char *id = next_id(line);
    if (!id || str_ends(line, ": does not exist"))
        return;
    add_once(&damage->packs, &damage->packs_n, id, ID_LEN);
    while ((id = next_id(id + ID_LEN)) && damage->bad_blobs_n < NOTED_MAX)
        LIST_ADD(damage->bad_blobs) = str_printf("%.*s", ID_LEN, id);
}

static bool on_finding(void *arg, const char *line)
{
    static const char missing[] = " not found in index", snapshot_mark[] = "<snapshot/";
    struct restic_damage *damage = arg;
    const char *snapshot = strstr(line, snapshot_mark);
    if (restic_fault_of(line) != RESTIC_FAULT_DAMAGED)
        return false;
    if (str_ends(line, missing) && strlen(line) > strlen(missing) + ID_LEN) {
        const char *id = next_id(line + strlen(line) - strlen(missing) - ID_LEN);
        if (id && damage->missing_blobs_n < NOTED_MAX)
            LIST_ADD(damage->missing_blobs) = str_printf("%.*s", ID_LEN, id);
    } else if (str_ends(line, " not found in repository")) {
        damage->lacks_trees = true;
    } else if (str_starts(line, "pack ") || str_starts(line, "Pack ID ")) {
        note_pack(damage, line);
    } else if (snapshot && strspn(snapshot + strlen(snapshot_mark), hex_digits) >= SHORT_ID_LEN) {
        add_once(&damage->snapshots, &damage->snapshots_n, snapshot + strlen(snapshot_mark),
                 SHORT_ID_LEN);
    }
    return false;
}

int restic_check_for(const struct restic *r, int64_t part, int64_t parts,
                     struct restic_damage *damage, struct err *err)
{
    cleanup_restic_run struct restic_run run;
    /* Without a lock: restic lists the snapshots before the index, so a new one is not missed in
     * part. It starts with an empty cache, in that directory. */
    restic_run_init(&run, r, RESTIC_READS, "check", "--quiet", "--cache-dir=/tmp", NULL);
    if (parts > 0)
        restic_run_add(&run, "--read-data-subset=%" PRId64 "/%" PRId64, part, parts);
    run.on_error = on_finding;
    run.arg = damage;
    return restic_run(&run, err);
}

int restic_check(const struct restic *r, int64_t part, int64_t parts, struct err *err)
{
    cleanup_of(restic_damage) struct restic_damage damage = {0};
    if (part < 1 || part > parts || parts > PARTS_MAX)
        return err_set(err, ERR_INVALID, "invalid part %" PRId64 " of %" PRId64, part, parts);
    return restic_check_for(r, part, parts, &damage, err);
}

struct search {
    const struct restic_damage *damage;
    char **lost;
    size_t lost_n;
};

/* Gets the JSON object of each match, and between them two lines of text for each missing tree. */
static bool on_found(void *arg, const char *piece)
{
    struct search *search = arg;
    const char *at = strstr(piece, "\",\"snapshot\":\"");
    if (!at && search->damage->lacks_trees && str_starts(piece, " ... which belongs to snapshot "))
        at = piece;
    const char *id = at ? next_id(at) : NULL;
    if (id)
        add_once(&search->lost, &search->lost_n, id, ID_LEN);
    return true;
}

static int find_users(const struct restic *r, char *const *blobs, size_t n, struct search *search,
                      struct err *err)
{
    cleanup_restic_run struct restic_run run;
    restic_run_init(&run, r, RESTIC_READS | RESTIC_STRICT, "find", "--json", "--blob", NULL);
    for (size_t i = 0; i < n; i++)
        restic_run_add(&run, "%s", blobs[i]);
    if (n == 0) /* it needs one to walk the trees */
        restic_run_add(&run, "%0*d", ID_LEN, 0);
    run.on_output = on_found;
    run.line_ends = "\n}";
    run.arg = search;
    int rv = restic_run(&run, err);
    /* It reports a tree that it could not download as it does a missing one. */
    if (rv == 0 && run.errors.retried)
        rv = err_set_reason(err, ERR_UNAVAILABLE, REASON_TARGET_UNREACHABLE, NULL,
                            "the backup target failed during the search for incomplete backups: %s",
                            run.errors.retried_detail);
    return rv;
}

static int compare_ids(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

static void drop_repeats(char **ids, size_t *n)
{
    size_t kept = 0;
    if (ids)
        qsort(ids, *n, sizeof(*ids), compare_ids);
    for (size_t i = 0; ids && i < *n; i++) {
        if (kept > 0 && str_equal(ids[i], ids[kept - 1]))
            free(ids[i]);
        else
            ids[kept++] = ids[i];
    }
    *n = kept;
}

int restic_find_lost(const struct restic *r, char ***ret_lost, size_t *ret_n, struct err *err)
{
    cleanup_of(restic_damage) struct restic_damage damage = {0};
    struct search search = {.damage = &damage};
    struct err cause;
    int rv = restic_check_for(r, 0, 0, &damage, &cause);
    bool lacks_data = damage.missing_blobs_n > 0 || damage.lacks_trees;
    if (rv < 0 && (cause.reason != REASON_BACKUP_DAMAGED || !lacks_data))
        return err_set_from(err, &cause, rv, "%s", cause.msg);
    drop_repeats(damage.missing_blobs, &damage.missing_blobs_n);
    rv = lacks_data && damage.missing_blobs_n == 0 ? find_users(r, NULL, 0, &search, err) : 0;
    for (size_t at = 0; at < damage.missing_blobs_n && rv == 0; at += FIND_BATCH) {
        size_t left = damage.missing_blobs_n - at;
        rv = find_users(r, damage.missing_blobs + at, left < FIND_BATCH ? left : FIND_BATCH,
                        &search, err);
    }
    if (rv < 0) {
        for (size_t i = 0; i < search.lost_n; i++)
            free(search.lost[i]);
        free(search.lost);
        return rv;
    }
    *ret_lost = search.lost;
    *ret_n = search.lost_n;
    return 0;
}
