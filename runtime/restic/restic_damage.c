/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/restic/restic_damage.h"

#include "base/base.h"
#include "runtime/restic/restic_run.h"

#include <sys/param.h>

enum {
    ID_LEN = RESTIC_ID_SIZE - 1,
    SHORT_ID_LEN = 10,
    NOTED_MAX = 100000,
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

static void note(struct restic_damage *damage, char ***ids, size_t *n, const char *id, int len)
{
    if (id && *n < NOTED_MAX)
        ARRAY_ADD(*ids, *n) = str_printf("%.*s", len, id);
    else
        damage->is_cut = true;
}

void restic_damage_note(struct restic_damage *damage, const char *line)
{
    static const char missing[] = " not found in index", snapshot_mark[] = "<snapshot/";
    const char *snapshot = strstr(line, snapshot_mark);
    const char *pack = strcasestr(line, "pack ");
    if (restic_fault_of(line) != RESTIC_FAULT_DAMAGED)
        return;
    if (str_ends(line, missing) && strlen(line) > strlen(missing) + ID_LEN)
        note(damage, &damage->blobs, &damage->blobs_n,
             next_id(line + strlen(line) - strlen(missing) - ID_LEN), ID_LEN);
    else if (str_ends(line, " not found in repository"))
        damage->lacks_trees = true;
    else if (pack && next_id(pack))
        note(damage, &damage->packs, &damage->packs_n, next_id(pack), ID_LEN);
    else if (snapshot && strspn(snapshot + strlen(snapshot_mark), hex_digits) >= SHORT_ID_LEN)
        note(damage, &damage->snapshots, &damage->snapshots_n, snapshot + strlen(snapshot_mark),
             SHORT_ID_LEN);
}

/* --- from packs to blobs ---------------------------------------------------------------------- */

static int compare_ids(const void *a, const void *b)
{
    return strncmp(*(const char *const *)a, *(const char *const *)b, ID_LEN);
}

static void sort_unique(char **ids, size_t *n)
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

/* An index has {"id":PACK,"blobs":[{"id":BLOB,"type":"data",...},...]} for each pack. Parsed, it
 * would take ten times its size. Returns how many of the damaged packs it lists. */
static size_t note_blobs(struct restic_damage *damage, const char *index)
{
    size_t found = 0;
    bool is_damaged = false;
    for (const char *id = next_id(index); id; id = next_id(id + ID_LEN)) {
        if (str_starts(id + ID_LEN, "\",\"blobs\":")) {
            is_damaged = bsearch(&id, damage->packs, damage->packs_n, sizeof(id), compare_ids);
            found += is_damaged;
        } else if (is_damaged && str_starts(id + ID_LEN, "\",\"type\":\"tree\"")) {
            note(damage, &damage->trees, &damage->trees_n, id, ID_LEN);
        } else if (is_damaged) {
            note(damage, &damage->blobs, &damage->blobs_n, id, ID_LEN);
        }
    }
    return found;
}

/* 'restic find --pack' would read the packs themselves, and pass over their trees. */
static bool read_indexes(const struct restic *r, struct restic_damage *damage)
{
    cleanup_buf struct buf ids = BUF_INIT;
    struct err ignored;
    size_t found = 0;
    if (damage->packs_n == 0)
        return true;
    sort_unique(damage->packs, &damage->packs_n);
    if (restic_list_files(r, "index", &ids, &ignored) < 0)
        return false;
    for (char *rest = ids.data; rest && *rest && found < damage->packs_n;) {
        cleanup_restic_run struct restic_run run;
        restic_run_init(&run, r, RESTIC_READS, "cat", "index", strsep(&rest, "\n"), NULL);
        if (restic_run(&run, &ignored) < 0)
            return false;
        found += note_blobs(damage, str_or_empty(run.out.data));
    }
    return found >= damage->packs_n;
}

/* --- from blobs to snapshots ------------------------------------------------------------------ */

/* Gets the JSON object of each match, and between them two lines of text for each missing tree. */
static bool on_found(void *arg, const char *piece)
{
    struct restic_affected *affected = arg;
    const char *at = strstr(piece, "\",\"snapshot\":\"");
    if (!at && str_starts(piece, " ... which belongs to snapshot "))
        at = piece;
    const char *id = at ? next_id(at) : NULL;
    /* The matches of a snapshot come together. */
    if (id && (affected->ids_n == 0 || !str_starts(id, affected->ids[affected->ids_n - 1])))
        LIST_ADD(affected->ids) = str_printf("%.*s", ID_LEN, id);
    return true;
}

static bool find_users(const struct restic *r, const char *option, char *const *ids, size_t n,
                       struct restic_affected *affected)
{
    for (size_t at = 0; at < n; at += FIND_BATCH) {
        cleanup_restic_run struct restic_run run;
        struct err ignored;
        restic_run_init(&run, r, RESTIC_READS, "find", "--json", option, NULL);
        for (size_t i = at; i < MIN(n, at + FIND_BATCH); i++)
            restic_run_add(&run, "%s", ids[i]);
        run.on_output = on_found;
        run.line_ends = "\n}";
        run.arg = affected;
        if (restic_run(&run, &ignored) < 0)
            return false;
    }
    return true;
}

void restic_damage_trace(const struct restic *r, struct restic_damage *damage,
                         struct restic_affected *ret)
{
    bool complete = read_indexes(r, damage);
    *ret = (struct restic_affected){0};
    if (damage->lacks_trees && damage->blobs_n == 0) /* it needs one to walk the trees */
        LIST_ADD(damage->blobs) = str_printf("%0*d", ID_LEN, 0);
    sort_unique(damage->blobs, &damage->blobs_n);
    complete &= find_users(r, "--blob", damage->blobs, damage->blobs_n, ret);
    complete &= find_users(r, "--tree", damage->trees, damage->trees_n, ret);
    for (size_t i = 0; i < damage->snapshots_n; i++)
        LIST_ADD(ret->ids) = str_copy(damage->snapshots[i]);
    sort_unique(ret->ids, &ret->ids_n);
    /* A damaged index, for one, names nothing. */
    ret->is_complete = complete && !damage->is_cut && (ret->ids_n > 0 || damage->packs_n > 0);
}
