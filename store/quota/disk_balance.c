/* SPDX-License-Identifier: Apache-2.0 */
#include "store/quota/disk_balance.h"

#include "base/base.h"
#include "store/level.h"
#include "store/quota/quota_demand.h"
#include "store/quota/quota_scope.h"
#include "store/store.h"

enum {
    BYTES_PER_FILE = 16 << 10,
    FILES_MIN = 10000,
    MARGIN_PARTS = 100,
    MARGIN_MIN_BYTES = 256 << 10,
};

int64_t disk_files_allowed(int64_t bytes)
{
    return bytes / BYTES_PER_FILE > FILES_MIN ? bytes / BYTES_PER_FILE : FILES_MIN;
}

static void add_stack(void *arg, const char *stack)
{
    struct disk_limit *limit = arg;
    LIST_ADD(limit->stacks) = str_copy(stack);
}

void disk_balance_read(struct store *store, struct disk_balance *ret_balance)
{
    struct stack_quota *quotas;
    size_t n;
    *ret_balance = (struct disk_balance){0};
    store_list(store, TABLE_STACK_QUOTA, BY_NONE, 0, &quotas, &n);
    for (size_t i = 0; i < n; i++) {
        int64_t bytes = quotas[i].limits.disk_bytes;
        if (bytes <= 0)
            continue;
        struct disk_limit limit = {.title = quota_scope_title(quotas[i].kind, quotas[i].name),
                                   .bytes = bytes,
                                   .files = disk_files_allowed(bytes)};
        quota_scope_each_stack(store, &quotas[i], add_stack, &limit);
        for (size_t k = 0; k < limit.stacks_n && store_level(store) >= QUOTA_SHARES_LEVEL; k++)
            if (!quota_scope_overlooks_previews(store, limit.stacks[k]))
                LIST_ADD(limit.previews) = str_copy(limit.stacks[k]);
        LIST_ADD(ret_balance->limits) = limit;
    }
    record_free_list(&stack_quota_type, quotas, n);
    store_list(store, TABLE_DISK_REPORT, BY_NONE, 0, &ret_balance->reports,
               &ret_balance->reports_n);
}

struct disk_report *disk_balance_report(const struct disk_balance *balance, int64_t node_id)
{
    for (size_t i = 0; i < balance->reports_n; i++)
        if (balance->reports[i].id == node_id)
            return &balance->reports[i];
    return NULL;
}

struct disk_use *disk_report_find(const struct disk_report *report, const char *stack)
{
    for (size_t i = 0; report && i < report->stacks_n; i++)
        if (str_equal(report->stacks[i].stack, stack))
            return &report->stacks[i];
    return NULL;
}

static struct disk_amount used_by(const struct disk_balance *balance, char *const *stacks, size_t n)
{
    struct disk_amount used = {0};
    for (size_t i = 0; i < balance->reports_n; i++)
        for (size_t k = 0; k < n; k++) {
            const struct disk_use *use = disk_report_find(&balance->reports[i], stacks[k]);
            used.bytes += use ? use->bytes : 0;
            used.files += use ? use->files : 0;
        }
    return used;
}

struct disk_amount disk_balance_used(const struct disk_balance *balance,
                                     const struct disk_limit *limit)
{
    return used_by(balance, limit->stacks, limit->stacks_n);
}

static bool is_among(char *const *stacks, size_t n, const char *stack)
{
    for (size_t i = 0; i < n; i++)
        if (str_equal(stacks[i], stack))
            return true;
    return false;
}

bool disk_limit_covers(const struct disk_limit *limit, const char *stack)
{
    return is_among(limit->stacks, limit->stacks_n, stack);
}

/* A preview cannot give space back, so production may use it once more. */
static struct disk_room room_in(const struct disk_balance *balance, const struct disk_limit *limit,
                                const char *stack)
{
    struct disk_amount used = disk_balance_used(balance, limit);
    if (!is_among(limit->previews, limit->previews_n, stack)) {
        const struct disk_amount overlooked = used_by(balance, limit->previews, limit->previews_n);
        used.bytes -= overlooked.bytes;
        used.files -= overlooked.files;
    }
    struct disk_room room = {.limit = limit,
                             .left = {limit->bytes - used.bytes, limit->files - used.files},
                             .margin = {limit->bytes / MARGIN_PARTS, limit->files / MARGIN_PARTS}};
    if (room.margin.bytes < MARGIN_MIN_BYTES)
        room.margin.bytes = MARGIN_MIN_BYTES;
    if (room.left.bytes < 0 || room.left.files < 0)
        room.level = DISK_OVER;
    else if (room.left.bytes < room.margin.bytes || room.left.files < room.margin.files)
        room.level = DISK_FULL;
    return room;
}

struct disk_room disk_balance_room(const struct disk_balance *balance, const char *stack)
{
    struct disk_room room = {0};
    for (size_t i = 0; i < balance->limits_n; i++) {
        if (!disk_limit_covers(&balance->limits[i], stack))
            continue;
        struct disk_room one = room_in(balance, &balance->limits[i], stack);
        if (!room.limit) {
            room = one;
            continue;
        }
        if (one.level > room.level ||
            (one.level == room.level && one.left.bytes < room.left.bytes)) {
            room.limit = one.limit;
            room.level = one.level;
            room.margin = one.margin;
        }
        if (one.left.bytes < room.left.bytes)
            room.left.bytes = one.left.bytes;
        if (one.left.files < room.left.files)
            room.left.files = one.left.files;
    }
    return room;
}

void disk_balance_describe(const struct disk_balance *balance, const struct disk_limit *limit,
                           struct buf *out)
{
    const struct disk_amount used = disk_balance_used(balance, limit);
    if ((double)used.files / (double)limit->files > (double)used.bytes / (double)limit->bytes) {
        buf_printf(out, "%s has %" PRId64 " files, and its disk quota allows %" PRId64,
                   limit->title, used.files, limit->files);
        return;
    }
    buf_printf(out, "%s uses ", limit->title);
    quota_bytes_text(used.bytes, out);
    buf_puts(out, " of its disk quota of ");
    quota_bytes_text(limit->bytes, out);
}
