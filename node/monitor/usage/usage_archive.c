/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/usage/usage_archive.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"

#include <dirent.h>
#include <inttypes.h>
#include <pthread.h>
#include <sys/param.h>
#include <unistd.h>

enum {
    FILE_MAX = 4 << 20,
};

/* One kind of file. */
struct tier {
    const char *prefix;
    int64_t span_ms;
    size_t kept;
};

static const struct tier hour_files = {"hour-", USAGE_HOUR_MS, USAGE_HOURS_KEPT};
static const struct tier day_files = {"day-", USAGE_DAY_MS, USAGE_DAYS_KEPT};

/* The write at shutdown may meet the hourly one. */
static pthread_mutex_t write_lock = PTHREAD_MUTEX_INITIALIZER;

static char *path_of(const char *data_dir, const struct tier *tier, int64_t number)
{
    return str_printf("%s/usage/%s%" PRId64, data_dir, tier->prefix, number);
}

/* --- reading ---------------------------------------------------------------------------------- */

static bool read_file(const char *path, struct usage_block *ret)
{
    cleanup_buf struct buf bytes = BUF_INIT;
    struct err err;
    if (file_read(path, FILE_MAX, &bytes, &err) == 0 &&
        usage_block_decode(bytes.data, bytes.len, ret, &err) == 0)
        return true;
    if (err.code != ERR_NOTFOUND)
        log_warn("usage", "cannot read %s: %s", path, err.msg);
    return false;
}

static void read_tier(const char *data_dir, const struct tier *tier,
                      const struct usage_choice *choice, bool *taken, struct usage_block *block)
{
    const int64_t first = block->start_ms / USAGE_HOUR_MS, each = tier->span_ms / USAGE_HOUR_MS;
    const int64_t end =
        MIN((usage_block_end_ms(block) - 1) / USAGE_HOUR_MS + 1, first + USAGE_QUERY_HOURS);
    for (int64_t hour = first, next; hour < end; hour = next) {
        cleanup_of(usage_block) struct usage_block stored = {0};
        cleanup_free char *path = path_of(data_dir, tier, hour / each);
        next = hour + 1;
        if (taken[hour - first])
            continue;
        while (next < end && next % each != 0 && !taken[next - first])
            next++;
        if (!read_file(path, &stored))
            continue;
        usage_block_add(block, &stored,
                        &(struct usage_choice){hour * USAGE_HOUR_MS, next * USAGE_HOUR_MS,
                                               choice->wants, choice->arg});
        memset(taken + (hour - first), true, (size_t)(next - hour));
    }
}

void usage_archive_read(const char *data_dir, const struct usage_choice *choice,
                        bool taken[USAGE_QUERY_HOURS], struct usage_block *block)
{
    const bool is_coarse = block->step_ms >= USAGE_DAY_STEP_MS;
    read_tier(data_dir, is_coarse ? &day_files : &hour_files, choice, taken, block);
    read_tier(data_dir, is_coarse ? &hour_files : &day_files, choice, taken, block);
}

/* --- writing ---------------------------------------------------------------------------------- */

static int write_file(const char *data_dir, const struct tier *tier,
                      const struct usage_block *block, struct err *err)
{
    cleanup_free char *path = path_of(data_dir, tier, block->start_ms / tier->span_ms);
    cleanup_buf struct buf bytes = BUF_INIT;
    record_encode(&usage_block_type, block, &bytes);
    return file_write(path, bytes.data, bytes.len, 0600, err);
}

struct numbers {
    int64_t *items;
    size_t items_n;
};

/* The caller frees the items. Temporary files that a power cut has left are deleted. */
static struct numbers list_files(const char *data_dir, const struct tier *tier)
{
    cleanup_free char *dir = str_printf("%s/usage", data_dir);
    struct numbers found = {0};
    DIR *d = opendir(dir);
    for (struct dirent *e; d && (e = readdir(d));) {
        char *end;
        if (!str_starts(e->d_name, tier->prefix))
            continue;
        const int64_t number = strtoll(e->d_name + strlen(tier->prefix), &end, 10);
        if (*end)
            unlinkat(dirfd(d), e->d_name, 0);
        else if (number >= 0 && number < INT64_MAX / 2 / tier->span_ms)
            LIST_ADD(found.items) = number;
    }
    if (d)
        closedir(d);
    return found;
}

static int write_day(const char *data_dir, int64_t day, struct err *err)
{
    cleanup_of(usage_block) struct usage_block block =
        usage_block_new(day * USAGE_DAY_MS, USAGE_DAY_STEP_MS, USAGE_DAY_MS / USAGE_DAY_STEP_MS);
    bool taken[USAGE_QUERY_HOURS] = {0};
    read_tier(data_dir, &hour_files, &(struct usage_choice){0}, taken, &block);
    read_tier(data_dir, &day_files, &(struct usage_choice){0}, taken, &block);
    return write_file(data_dir, &day_files, &block, err);
}

/* Those that are farthest from now go, so that files of a clock that ran ahead do not stay. */
static void drop_surplus(const char *data_dir, const struct tier *tier, size_t kept, int64_t now_ms)
{
    struct numbers files = list_files(data_dir, tier);
    const int64_t now = now_ms / tier->span_ms;
    while (files.items_n > kept) {
        size_t farthest = 0;
        for (size_t i = 1; i < files.items_n; i++)
            if (llabs(files.items[i] - now) > llabs(files.items[farthest] - now))
                farthest = i;
        cleanup_free char *path = path_of(data_dir, tier, files.items[farthest]);
        unlink(path);
        files.items[farthest] = files.items[--files.items_n];
    }
    free(files.items);
}

/* Combine the hours of each day before @end_day that has no file yet. */
static int write_missing_days(const char *data_dir, int64_t end_day, int64_t now_ms,
                              struct err *err)
{
    const struct numbers hours = list_files(data_dir, &hour_files);
    int rv = 0;
    for (size_t i = 0; i < hours.items_n && rv == 0; i++) {
        const int64_t day = hours.items[i] * USAGE_HOUR_MS / USAGE_DAY_MS;
        cleanup_free char *path = path_of(data_dir, &day_files, day);
        if (day < end_day && !file_exists(path))
            rv = write_day(data_dir, day, err);
    }
    free(hours.items);
    drop_surplus(data_dir, &day_files, day_files.kept, now_ms);
    return rv;
}

static int write_hour(const char *data_dir, const struct usage_block *hour, int64_t now_ms,
                      struct err *err)
{
    const int64_t day = hour->start_ms / USAGE_DAY_MS;
    cleanup_free char *path = path_of(data_dir, &hour_files, hour->start_ms / USAGE_HOUR_MS);
    cleanup_free char *day_path = path_of(data_dir, &day_files, day);
    /* Dropping comes first, so that it needs no commit of the file system's journal of its own. */
    if (!file_exists(path)) {
        if (write_missing_days(data_dir, MIN(day, now_ms / USAGE_DAY_MS), now_ms, err) < 0)
            return err->code;
        drop_surplus(data_dir, &hour_files, hour_files.kept - 1, now_ms);
    }
    if (write_file(data_dir, &hour_files, hour, err) < 0)
        return err->code;
    return file_exists(day_path) ? write_day(data_dir, day, err) : 0; /* the hour is late */
}

static int write_locked(const char *data_dir, const struct usage_block *hours, size_t n,
                        int64_t now_ms, struct err *err)
{
    cleanup_free char *dir = str_printf("%s/usage", data_dir);
    int rv = file_exists(dir) ? 0 : file_mkdirs(dir, 0700, err) ?: file_sync_parent(dir, err);
    for (size_t i = 0; i < n && rv == 0; i++)
        rv = write_hour(data_dir, &hours[i], now_ms, err);
    return rv ?: write_missing_days(data_dir, now_ms / USAGE_DAY_MS, now_ms, err);
}

int usage_archive_write(const char *data_dir, const struct usage_block *hours, size_t n,
                        int64_t now_ms, struct err *err)
{
    pthread_mutex_lock(&write_lock);
    const int rv = write_locked(data_dir, hours, n, now_ms, err);
    pthread_mutex_unlock(&write_lock);
    return rv;
}
