/* SPDX-License-Identifier: Apache-2.0 */
/*
 * resticdriver - runtime/restic without the rest, for tests.
 *
 *     resticdriver DATA-DIR URL COMMAND...
 *
 *     create | open
 *     backup PATH [NAME=SOURCE | tag:TAG | live | force | at:MILLISECONDS]...
 *     snapshots
 *     restore ID PATH ENTRY DESTINATION | dump ID PATH ENTRY | ls ID PATH ENTRY
 *     forget ID... | forget-old DAYS | prune | check
 *     unlock ENDED-HOLDER...
 *
 * The environment has the rest: KEY, SSH_KEY, KNOWN_HOSTS, CA, the AWS variables, HOLDER, STALL_MS
 * and LIMIT_BYTES. SIGTERM cancels. A failure prints "CODE REASON: MESSAGE" to stderr.
 */
#include "base/base.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "runtime/common/internal.h"
#include "runtime/container/mounts/mount_probe.h"
#include "runtime/restic/restic_retention.h"

#include <signal.h>
#include <unistd.h>

#define CLUSTER "test-cluster"

enum {
    ARGUMENTS_MAX = 16,
};

static atomic_bool canceled;

static void on_terminate(int signal_number)
{
    (void)signal_number;
    atomic_store(&canceled, true);
}

static int64_t number(const char *text)
{
    return strtoll(str_or_empty(text), NULL, 10);
}

static void on_progress(void *arg, int64_t done_bytes, int64_t total_bytes)
{
    (void)arg;
    if (getenv("PROGRESS"))
        fprintf(stderr, "progress %" PRId64 " of %" PRId64 "\n", done_bytes, total_bytes);
}

static int open_repository(const struct restic *r, bool creates, struct err *err)
{
    char id[RESTIC_ID_SIZE];
    bool created = false;
    int rv = restic_open(r, id, creates ? &created : NULL, err);
    if (rv == 0)
        printf("%s %s\n", created ? "created" : "opened", id);
    return rv;
}

static int back_up(const struct restic *r, char **words, struct err *err)
{
    struct restic_source sources[ARGUMENTS_MAX];
    const char *tags[ARGUMENTS_MAX + 1] = {0};
    size_t tags_n = 0;
    struct restic_backup backup = {.path = words[0],
                                   .cluster = CLUSTER,
                                   .tags = tags,
                                   .sources = sources,
                                   .time_ms = clock_wall_ms()};
    struct restic_saved saved;
    for (size_t i = 1; i < ARGUMENTS_MAX && words[i]; i++) {
        char *word = words[i];
        if (str_starts(word, "tag:")) {
            tags[tags_n++] = word + strlen("tag:");
        } else if (str_starts(word, "at:")) {
            backup.time_ms = number(word + strlen("at:"));
        } else if (strchr(word, '=')) {
            sources[backup.sources_n].name = strsep(&word, "=");
            sources[backup.sources_n++].path = word;
        } else {
            *(str_equal(word, "live") ? &backup.is_live : &backup.force) = true;
        }
    }
    int rv = restic_backup(r, &backup, &saved, err);
    if (*saved.id)
        printf("%s %" PRId64 " %" PRId64 " %" PRId64 "\n", saved.id, saved.files, saved.bytes,
               saved.added_bytes);
    return rv;
}

static int print_records(const struct record_type *type, void *records, size_t n)
{
    cleanup_buf struct buf json = BUF_INIT;
    record_json_list(type, records, n, -1, &json);
    puts(json.data);
    record_free_list(type, records, n);
    return 0;
}

static int forget_old(const struct restic *r, int64_t days, struct err *err)
{
    struct restic_snapshot *snapshots;
    size_t n, expired_n;
    if (restic_snapshots(r, NULL, &snapshots, &n, err) < 0)
        return err->code;
    cleanup_free const char **expired =
        restic_retention_expired(snapshots, n, CLUSTER, &(struct restic_retention){.daily = days},
                                 clock_wall_ms(), &expired_n);
    int rv = restic_forget(r, expired, expired_n, err);
    record_free_list(&restic_snapshot_type, snapshots, n);
    return rv;
}

static int list_snapshots(const struct restic *r, struct err *err)
{
    struct restic_snapshot *snapshots;
    size_t n;
    int rv = restic_snapshots(r, NULL, &snapshots, &n, err);
    return rv < 0 ? rv : print_records(&restic_snapshot_type, snapshots, n);
}

static int read_snapshot(const struct restic *r, char **words, struct err *err)
{
    struct restic_snapshot snapshot = {.id = words[1], .path = words[2]};
    struct restic_entry *entries;
    size_t n;
    if (str_equal(words[0], "restore"))
        return restic_restore(r, &snapshot, words[3], words[4], err);
    if (str_equal(words[0], "dump"))
        return restic_dump(r, &snapshot, words[3], STDOUT_FILENO, err);
    int rv = restic_list(r, &snapshot, words[3], &entries, &n, err);
    return rv < 0 ? rv : print_records(&restic_entry_type, entries, n);
}

/* Prints the affected snapshots, and "incomplete" if there may be others. */
static int check_all(const struct restic *r, struct err *err)
{
    cleanup_of(restic_affected) struct restic_affected affected = {0};
    int rv = restic_check(r, 1, 1, &affected, err);
    for (size_t i = 0; i < affected.ids_n; i++)
        puts(affected.ids[i]);
    if (rv < 0 && !affected.is_complete)
        puts("incomplete");
    return rv;
}

static bool is_named(void *arg, const char *holder)
{
    for (char **name = arg; *name; name++)
        if (str_equal(*name, holder))
            return true;
    return false;
}

static int run(const struct restic *r, char **words, size_t n, struct err *err)
{
    const char *command = words[0];
    if (str_equal(command, "create") || str_equal(command, "open"))
        return open_repository(r, str_equal(command, "create"), err);
    if (str_equal(command, "backup") && n > 2)
        return back_up(r, words + 1, err);
    if (str_equal(command, "snapshots"))
        return list_snapshots(r, err);
    if (str_equal(command, "forget"))
        return restic_forget(r, (const char *const *)words + 1, n - 1, err);
    if (str_equal(command, "forget-old"))
        return forget_old(r, number(words[1]), err);
    if (str_equal(command, "prune"))
        return restic_prune(r, err);
    if (str_equal(command, "check"))
        return check_all(r, err);
    if (str_equal(command, "unlock"))
        return restic_unlock(r, is_named, words + 1, err);
    return n >= 4 ? read_snapshot(r, words, err) : err_set(err, ERR_INVALID, "invalid command");
}

int main(int argc, char **argv)
{
    if (argc < 4)
        return 2;
    struct runtime rt = {.data_dir = argv[1]};
    struct offsite_access access = {.url = argv[2],
                                    .recovery_key = getenv("KEY"),
                                    .access_key_id = getenv("AWS_ACCESS_KEY_ID"),
                                    .secret_access_key = getenv("AWS_SECRET_ACCESS_KEY"),
                                    .region = getenv("AWS_DEFAULT_REGION"),
                                    .ca = getenv("CA"),
                                    .ssh_key = getenv("SSH_KEY"),
                                    .ssh_known_hosts = getenv("KNOWN_HOSTS")};
    struct restic r = {.rt = &rt,
                       .access = &access,
                       .holder = getenv("HOLDER"),
                       .limit_bytes = number(getenv("LIMIT_BYTES")),
                       .stall_ms = number(getenv("STALL_MS")),
                       .cancel = &canceled,
                       .progress = on_progress};
    struct err err;
    signal(SIGTERM, on_terminate);
    if (getenv("SHIM_DIR"))
        mount_probe_open(getenv("SHIM_DIR"));
    if (run(&r, argv + 3, (size_t)argc - 3, &err) == 0)
        return 0;
    fprintf(stderr, "%s %s: %s\n", err_name(err.code), reason_name(err.reason), err.msg);
    return 1;
}
