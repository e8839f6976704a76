/* SPDX-License-Identifier: Apache-2.0 */
#include "base/os/user_namespace.h"

#include "base/base.h"
#include "base/fs/file.h"

#include <pthread.h>

enum {
    MAP_MAX = 16 << 10,
};

struct extent {
    uint64_t first, end;
};

static pthread_once_t once = PTHREAD_ONCE_INIT;
static struct buf maps[2];

/* Read the line at *@map, and step past it. */
static bool next_extent(const char **map, struct extent *ret)
{
    uint64_t numbers[3];
    for (size_t i = 0; i < ARRAY_SIZE(numbers); i++) {
        char *end;
        numbers[i] = strtoull(*map, &end, 10);
        if (end == *map)
            return false;
        *map = end;
    }
    *ret = (struct extent){numbers[0], numbers[0] + numbers[2]};
    return true;
}

uint32_t id_map_count(const char *map)
{
    uint64_t count = 0;
    struct extent e;
    /* The lines may come in any order. */
    for (const char *at = map; next_extent(&at, &e);) {
        if (e.first == count && e.end > count) {
            count = e.end;
            at = map;
        }
    }
    return (uint32_t)count;
}

static void add_unchanged(struct buf *out, uint64_t first, uint64_t end)
{
    if (first < end)
        buf_printf(out, "%" PRIu64 " %" PRIu64 " %" PRIu64 "\n", first, first, end - first);
}

/* The kernel refuses a line that spans two lines of the outer map. */
char *id_map_inner(const char *map)
{
    const uint64_t spare = USER_NAMESPACE_SPARE_ID;
    struct buf out = BUF_INIT;
    struct extent e;
    buf_printf(&out, "0 %" PRIu64 " 1\n", spare);
    while (next_extent(&map, &e)) {
        add_unchanged(&out, e.first ?: 1, e.end < spare ? e.end : spare);
        add_unchanged(&out, e.first > spare ? e.first : spare + 1, e.end);
    }
    return buf_take(&out);
}

static void read_maps(void)
{
    static const char *const paths[] = {
        [ID_USER] = "/proc/self/uid_map", [ID_GROUP] = "/proc/self/gid_map"};
    for (size_t i = 0; i < ARRAY_SIZE(paths); i++) {
        struct err ignored;
        /* A kernel without user namespaces has no such file. */
        const bool exists = file_read(paths[i], MAP_MAX, &maps[i], &ignored) == 0;
        buf_puts(&maps[i], exists ? "" : "0 0 4294967295");
    }
}

uint32_t user_namespace_ids(void)
{
    pthread_once(&once, read_maps);
    const uint32_t users = id_map_count(maps[ID_USER].data);
    const uint32_t groups = id_map_count(maps[ID_GROUP].data);
    return users < groups ? users : groups;
}

bool user_namespace_is_nested(void)
{
    return user_namespace_ids() < UINT32_MAX;
}

int user_namespace_refuse(const char *what, struct err *err)
{
    if (!user_namespace_is_nested())
        return 0;
    return err_set(err, ERR_UNSUPPORTED,
                   "%s cannot work on a node in an unprivileged container: use a virtual machine",
                   what);
}

char *user_namespace_inner_map(enum id_kind kind)
{
    pthread_once(&once, read_maps);
    return id_map_inner(maps[kind].data);
}

int user_namespace_check_ids(int64_t uid, int64_t gid, const char *subject, struct err *err)
{
    if (uid < user_namespace_ids() && gid < user_namespace_ids())
        return 0;
    return err_set(err, ERR_UNSUPPORTED,
                   "%s %" PRId64 ":%" PRId64
                   ", but this node is an unprivileged container with only the IDs 0 to %u",
                   subject, uid, gid, user_namespace_ids() - 1);
}
