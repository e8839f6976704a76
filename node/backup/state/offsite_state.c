/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/state/offsite_state.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "cluster/raft/consensus.h"
#include "node/backup/state/backup.h"
#include "node/common/daemon.h"
#include "node/security/trust/daemon_state_for_keys.h"
#include "node/security/trust/keys.h"

#include <errno.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#define STATE_FILE "cluster.backup"
#define KEY_FILE   "cluster.key"
#define KEY_FORMAT "wherry key 1\n" /* as in cluster/pki/keyring.h */

enum {
    KEY_FILE_MAX = 4096,
    KEY_DIGITS = 2 * SEAL_KEY_BYTES,
};

static char *copies_dir(const struct daemon *d)
{
    return str_printf("%s/offsite-state", d->run_dir);
}

/* --- saving ----------------------------------------------------------------------------------- */

int offsite_state_copy(struct daemon *d, struct offsite_state_copy *ret, struct err *err)
{
    cleanup_free char *parent = copies_dir(d);
    const struct seal_key *key;
    uint64_t tag;
    if (keys_current(d->trust->keys, &key, err) < 0)
        return err->code;
    random_bytes(&tag, sizeof(tag));
    *ret = (struct offsite_state_copy){.header = {.index = store_index(d->store),
                                                  .term = consensus_term(d->consensus),
                                                  .time_ms = daemon_now_ms(d),
                                                  .node = str_copy(d->name),
                                                  .version = str_copy(WHERRY_VERSION)},
                                       .key = *key,
                                       .dir = str_printf("%s/%016" PRIx64, parent, tag)};
    store_snapshot(d->store, &ret->state);
    offsite_images_list(d->store, NULL, &ret->images, &ret->images_n);
    return 0;
}

/* The copy is opened as a restore opens it. */
static int describe(struct offsite_state_copy *copy, struct err *err)
{
    if (copy->state.len > BACKUP_STATE_MAX)
        return err_set(err, ERR_TOOBIG, "the cluster state is too large to back up (%zu bytes)",
                       copy->state.len);
    struct store *store = store_new();
    int rv = store_restore(store, copy->state.data, copy->state.len, err);
    if (rv == 0) {
        struct backup_header header;
        backup_describe(store, &header);
        header.term = copy->header.term;
        header.time_ms = copy->header.time_ms;
        header.node = steal(&copy->header.node);
        header.version = steal(&copy->header.version);
        copy->header = header;
    }
    store_free(store);
    return rv;
}

static int write_source(struct offsite_state_copy *copy, size_t i, const char *name,
                        const struct buf *content, struct err *err)
{
    copy->paths[i] = str_printf("%s/%s", copy->dir, name);
    copy->sources[i] = (struct restic_source){.name = name, .path = copy->paths[i]};
    copy->bytes += (int64_t)content->len;
    return file_write_fast(copy->paths[i], content->data, content->len, 0600, err);
}

int offsite_state_write(struct offsite_state_copy *copy, struct err *err)
{
    cleanup_buf struct buf file = BUF_INIT;
    cleanup_secret struct buf key = BUF_INIT;
    char hex[KEY_DIGITS + 1];
    if (describe(copy, err) < 0 || file_mkdirs(copy->dir, 0700, err) < 0)
        return err_wrap(err, "copy the cluster state");
    backup_begin(&copy->header, copy->state.data, copy->state.len, &file);
    buf_append(&file, copy->state.data, copy->state.len);
    buf_release(&copy->state);
    hex_encode(copy->key.bytes, SEAL_KEY_BYTES, hex);
    buf_printf(&key, KEY_FORMAT "%" PRId64 " %s\n", copy->key.generation, hex);
    explicit_bzero(hex, sizeof(hex));
    if (write_source(copy, 0, STATE_FILE, &file, err) < 0 ||
        write_source(copy, 1, KEY_FILE, &key, err) < 0)
        return err_wrap(err, "copy the cluster state");
    return 0;
}

void offsite_state_copy_release(struct offsite_state_copy *copy)
{
    if (copy->dir)
        file_remove_tree(copy->dir, NULL);
    record_free_list(&offsite_image_type, copy->images, copy->images_n);
    record_release(&backup_header_type, &copy->header);
    buf_release(&copy->state);
    seal_key_wipe(&copy->key);
    for (size_t i = 0; i < OFFSITE_STATE_FILES; i++)
        free(copy->paths[i]);
    free(copy->dir);
    *copy = (struct offsite_state_copy){0};
}

void offsite_state_sweep(const struct daemon *d)
{
    cleanup_free char *dir = copies_dir(d);
    file_remove_tree(dir, NULL);
}

/* --- opening ---------------------------------------------------------------------------------- */

static int fetch_file(const struct restic *r, const struct restic_snapshot *snapshot,
                      const char *name, size_t max, struct buf *out, struct err *err)
{
    cleanup_close int fd = memfd_create(name, MFD_CLOEXEC);
    if (fd < 0)
        return err_errno(err, errno, "create a file in memory");
    int rv = restic_dump(r, snapshot, name, fd, err);
    if (rv == ERR_NOTFOUND && err->reason != REASON_NO_REPOSITORY)
        return err_set_reason(err, ERR_CORRUPT, REASON_BACKUP_DAMAGED, NULL,
                              "the file %s is missing from the backup", name);
    if (rv < 0)
        return rv;
    cleanup_free char *path = str_printf("/proc/self/fd/%d", fd);
    return file_read(path, max, out, err);
}

static int parse_key(const struct buf *file, struct store *store, struct seal_key *ret,
                     struct err *err)
{
    cleanup_of(cluster) struct cluster cluster = {0};
    const char *text = str_or_empty(file->data), *space = strrchr(text, ' ');
    char hex[KEY_DIGITS + 1];
    if (str_starts(text, "wherry key ") && !str_starts(text, KEY_FORMAT))
        return err_set(err, ERR_UNSUPPORTED,
                       "the backup was made by a newer release; upgrade Wherry");
    store_get(store, TABLE_CLUSTER, 1, &cluster);
    ret->generation = cluster.keys.generation;
    str_fill(hex, sizeof(hex), space ? space + 1 : "");
    bool fits =
        hex_decode(hex, ret->bytes, SEAL_KEY_BYTES) && seal_key_matches(ret, &cluster.keys.check);
    explicit_bzero(hex, sizeof(hex));
    return fits ? 0 : err_set(err, ERR_CORRUPT, "its " KEY_FILE " is not the key of its state");
}

int offsite_state_fetch(const struct restic *r, const struct restic_snapshot *snapshot,
                        struct offsite_state *ret, struct err *err)
{
    const size_t max = (size_t)BACKUP_PREFIX_BYTES + BACKUP_HEADER_MAX + BACKUP_STATE_MAX;
    cleanup_buf struct buf file = BUF_INIT;
    cleanup_secret struct buf key = BUF_INIT;
    struct offsite_state state = {.store = store_new()};
    const void *data;
    size_t len;
    if (fetch_file(r, snapshot, STATE_FILE, max, &file, err) < 0 ||
        backup_open(str_or_empty(file.data), file.len, &state.header, &data, &len, err) < 0 ||
        store_restore(state.store, data, len, err) < 0 ||
        fetch_file(r, snapshot, KEY_FILE, KEY_FILE_MAX, &key, err) < 0 ||
        parse_key(&key, state.store, &state.key, err) < 0) {
        offsite_state_release(&state);
        return err->code;
    }
    *ret = state;
    return 0;
}

void offsite_state_release(struct offsite_state *state)
{
    record_release(&backup_header_type, &state->header);
    store_free(state->store);
    seal_key_wipe(&state->key);
    *state = (struct offsite_state){0};
}
