/* SPDX-License-Identifier: Apache-2.0 */
/* The build cache on this machine, and its cleanup. */
#include "runtime/builder/build_internal.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "runtime/common/internal.h"
#include "runtime/image/image_store.h"
#include "runtime/net/network.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <glob.h>
#include <pthread.h>
#include <unistd.h>

enum {
    RESERVE_MIN = 512 << 20, /* bytes that stay free for the log and the services */
    RESERVE_MAX = 2000 << 20,
    CLEAR_MS = 10000,
    DEPTH_MAX = 128, /* of folders that are measured: nftw(3) uses the stack */
};

/* The cache that each lane uses, from build_init() to build_release(); NULL: the lane is free. One
 * runtime a process. */
static const char *lanes[BUILDER_LANES];
static pthread_mutex_t lanes_lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t lane_freed = PTHREAD_COND_INITIALIZER;

int64_t builder_room(const struct runtime *rt)
{
    struct image_disk disk = image_store_disk(rt);
    int64_t reserve = disk.bytes / 20 < RESERVE_MAX ? disk.bytes / 20 : RESERVE_MAX;
    return disk.free - (reserve > RESERVE_MIN ? reserve : RESERVE_MIN);
}

static thread_local int64_t measured; /* nftw(3) passes no argument on */

static int measure_one(const char *path, const struct stat *st, int kind, struct FTW *place)
{
    (void)path;
    if (kind != FTW_NS)
        measured += st->st_blocks * 512;
    return place->level < DEPTH_MAX ? FTW_CONTINUE : FTW_SKIP_SUBTREE;
}

int64_t build_measure(const char *path)
{
    measured = 0;
    nftw(path, measure_one, 32, FTW_PHYS | FTW_MOUNT | FTW_ACTIONRETVAL);
    return measured;
}

static char *cache_path(const struct runtime *rt, const char *stack)
{
    return str_printf("%s/builds/caches/%s", rt->data_dir, stack);
}

/* With the lock. */
static bool is_in_use(const char *cache)
{
    for (size_t i = 0; i < BUILDER_LANES; i++)
        if (lanes[i] && str_equal(lanes[i], cache))
            return true;
    return false;
}

/* With the lock. Returns BUILDER_LANES if none is free. */
static size_t free_lane(void)
{
    size_t lane = 0;
    while (lane < BUILDER_LANES && lanes[lane])
        lane++;
    return lane;
}

/* With the lock. The first lane has the names that earlier releases may have left behind. */
static void take_lane(struct build *b, struct runtime *rt, size_t lane, const char *stack)
{
    cleanup_free char *suffix = lane > 0 ? str_printf("-%zu", lane) : str_copy("");
    *b = (struct build){.rt = rt, .lane = lane, .agent_fds = {-1, -1}};
    b->root = str_printf("%s/builds/work%s", rt->data_dir, suffix);
    b->unpacked = str_printf("%s/builds/unpacked%s", rt->data_dir, suffix);
    lanes[lane] = b->cache = cache_path(rt, stack);
    b->layers = str_printf("%s/layers", b->cache);
    b->run = str_printf("%s/build%s", rt->run_dir, suffix);
    b->secrets = str_printf("%s/secrets", b->run);
    b->netns = str_printf("%s/netns", b->run);
    b->group = str_printf("%s/build%s", rt->cgroup_parent, suffix);
    b->box = (struct build_sandbox){.root = b->root,
                                    .cache = b->layers,
                                    .secrets = b->secrets,
                                    .netns = b->netns,
                                    .group = b->group,
                                    .userns_fd = -1,
                                    .net_fd = -1};
}

/* What cannot be removed must not stand in the next build's way. */
static void remove_work(const char *path)
{
    struct err err;
    if (file_remove_tree(path, &err) == 0)
        return;
    cleanup_free char *aside = str_printf("%s.%lld", path, (long long)clock_wall_ms());
    if (rename(path, aside) == 0)
        log_warn("build", "%s; delete %s manually", err.msg, aside);
}

/* Delete the caches that have a file @mark ("": all) and that no other lane uses, and return their
 * size if @measures. With @dry_run, delete nothing. */
static int64_t remove_caches(const struct build *b, const char *mark, bool measures, bool dry_run)
{
    cleanup_free char *pattern = cache_path(b->rt, "*");
    int64_t bytes = 0;
    glob_t found;
    if (glob(pattern, 0, NULL, &found) != 0)
        return 0;
    for (size_t i = 0; i < found.gl_pathc; i++) {
        const char *cache = found.gl_pathv[i];
        cleanup_free char *marked = str_printf("%s/%s", cache, mark);
        pthread_mutex_lock(&lanes_lock);
        /* In one step: half a cache must never be taken for a whole one. */
        const bool goes = (str_equal(cache, b->cache) || !is_in_use(cache)) &&
                          file_exists(marked) && (dry_run || rename(cache, b->root) == 0);
        pthread_mutex_unlock(&lanes_lock);
        if (goes && measures)
            bytes += build_measure(dry_run ? cache : b->root);
        if (goes && !dry_run)
            remove_work(b->root);
    }
    globfree(&found);
    return bytes;
}

static void remove_leftovers(const struct build *b)
{
    cgroup_clear(b->rt, b->group, CLEAR_MS, NULL);
    network_netns_remove(b->netns, NULL);
    file_remove_tree(b->run, NULL);
    remove_work(b->root);
    remove_work(b->unpacked);
    /* buildah syncs nothing, so after a power cut a cache that was open may have layers with empty
     * files. */
    remove_caches(b, "open", false, false);
}

void build_init(struct build *b, struct runtime *rt, const char *stack)
{
    cleanup_free char *cache = cache_path(rt, stack);
    pthread_mutex_lock(&lanes_lock);
    while (free_lane() == BUILDER_LANES || is_in_use(cache))
        pthread_cond_wait(&lane_freed, &lanes_lock);
    take_lane(b, rt, free_lane(), stack);
    pthread_mutex_unlock(&lanes_lock);
    remove_leftovers(b);
}

void build_release(struct build *b)
{
    char *owned[] = {b->root,  b->cache, b->layers,   b->run,     b->secrets,
                     b->netns, b->group, b->platform, b->unpacked};
    build_sandbox_close_namespaces(&b->box);
    remove_leftovers(b);
    pthread_mutex_lock(&lanes_lock);
    lanes[b->lane] = NULL;
    pthread_cond_broadcast(&lane_freed);
    pthread_mutex_unlock(&lanes_lock);
    for (size_t i = 0; i < ARRAY_SIZE(owned); i++)
        free(owned[i]);
    for (size_t i = 0; b->bases && i < b->file.inputs_n; i++) {
        image_release(&b->bases[i].image);
        free(b->bases[i].shell);
    }
    free(b->bases);
    free(b->steps);
    free(b->downloads);
    image_strings_free(b->imports.items);
    dockerfile_cleanup(&b->file);
    cleanup_close_fn(&b->agent_fds[0]);
    cleanup_close_fn(&b->agent_fds[1]);
    buf_release(&b->agent_input);
}

/* Take @lane for work on no stack's cache. Returns false if it is in use. */
static bool borrow_lane(struct build *b, struct runtime *rt, size_t lane)
{
    pthread_mutex_lock(&lanes_lock);
    const bool is_free = !lanes[lane];
    if (is_free)
        take_lane(b, rt, lane, "");
    pthread_mutex_unlock(&lanes_lock);
    return is_free;
}

void builder_sweep(struct runtime *rt)
{
    struct build b;
    for (size_t lane = 0; lane < BUILDER_LANES; lane++)
        if (borrow_lane(&b, rt, lane))
            build_release(&b);
}

int64_t builder_prune(struct runtime *rt, bool dry_run)
{
    struct build b;
    size_t lane = 0, busy = 0;
    while (!borrow_lane(&b, rt, lane))
        if (++lane == BUILDER_LANES)
            return 0;
    remove_work(b.root);
    const int64_t bytes = remove_caches(&b, "", true, dry_run);
    pthread_mutex_lock(&lanes_lock);
    for (size_t i = 0; i < BUILDER_LANES; i++)
        busy += lanes[i] != NULL;
    if (busy == 1 && !dry_run) /* another lane may be about to create its cache in there */
        rmdir(b.cache);
    pthread_mutex_unlock(&lanes_lock);
    build_release(&b);
    return bytes;
}

int build_cache_open(struct build *b, struct err *err)
{
    cleanup_free char *top = str_printf("%s/builds", b->rt->data_dir);
    cleanup_free char *mark = str_printf("%s/open", b->cache);
    cleanup_free char *tmp = str_printf("%s/tmp", b->layers);
    if (file_exists(b->root) || file_exists(mark))
        return err_set(err, ERR_IO, "cannot remove %s, left over from an earlier build", b->root);
    if (file_mkdirs(top, 0700, err) < 0 || file_mkdirs(b->cache, 0700, err) < 0 ||
        file_write(mark, "", 0, 0600, err) < 0)
        return err->code;
    b->new_cache = !file_exists(b->layers);
    if (!b->new_cache)
        return 0;
    return file_mkdirs(tmp, 0755, err) < 0 ? err->code : build_sandbox_give(b->layers, err);
}

void build_cache_close(struct build *b, bool sound)
{
    cleanup_close int fd = open(b->cache, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    file_remove_tree(b->root, NULL); /* so that it is not written out first */
    if (sound && fd >= 0 && syncfs(fd) == 0)
        unlinkat(fd, "open", 0);
}

static char *result_path(const struct runtime *rt, const char *stack, const char *image)
{
    cleanup_free char *key = str_printf("%s %s", stack, image);
    unsigned char raw[DIGEST_BYTES];
    char hex[DIGEST_HEX + 1];
    digest_of(key, strlen(key), raw);
    hex_encode(raw, sizeof(raw), hex);
    return str_printf("%s/builds/results/%s", rt->data_dir, hex);
}

int build_generation(const struct build *b, struct buf *out, struct err *err)
{
    cleanup_free char *result = result_path(b->rt, b->order->stack, b->order->image);
    cleanup_free char *path = str_printf("%s/%s.anew", b->cache, basename(result));
    if (!b->order->no_cache)
        return file_exists(path) ? file_read(path, 64, out, err) : 0;
    buf_printf(out, "%lld", (long long)b->host->now_ms);
    return file_write_fast(path, out->data, out->len, 0600, err);
}

int build_remember(const struct build *b, const struct build_result *result, struct err *err)
{
    cleanup_free char *folder = str_printf("%s/builds/results", b->rt->data_dir);
    cleanup_free char *path = result_path(b->rt, b->order->stack, b->order->image);
    cleanup_buf struct buf bytes = BUF_INIT;
    record_encode(&build_result_type, result, &bytes);
    int rv = file_mkdirs(folder, 0700, err);
    return rv < 0 ? rv : file_write(path, bytes.data, bytes.len, 0600, err);
}

bool builder_last(const struct runtime *rt, const char *stack, const char *image,
                  struct build_result *ret)
{
    cleanup_free char *path = result_path(rt, stack, image);
    cleanup_buf struct buf bytes = BUF_INIT;
    struct err err;
    return file_read(path, 4096, &bytes, &err) == 0 &&
           record_decode(&build_result_type, bytes.data, bytes.len, false, ret, &err) == 0;
}
