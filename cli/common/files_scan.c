/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/common/files_scan.h"

#include "base/base.h"
#include "cli/text/units.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

enum {
    READ_BYTES = 64 << 10,
    PACK_BYTES = 512 << 10, /* what a pack of small files should have; a larger file is not small */
    SMALL_PACKS = 64,       /* the others are for large files */
};

/* --- names ------------------------------------------------------------------------------------ */

static void add_facts(struct files_scan *scan, const char *path, const struct stat *st)
{
    const int64_t facts[] = {st->st_mode,        (int64_t)st->st_ino, st->st_size,
                             st->st_mtim.tv_sec, st->st_mtim.tv_nsec, st->st_ctim.tv_sec,
                             st->st_ctim.tv_nsec};
    bool folder = S_ISDIR(st->st_mode);
    buf_append(&scan->facts, path, strlen(path) + 1);
    buf_append(&scan->facts, facts, folder ? sizeof(facts[0]) : sizeof(facts));
    scan->fresh |= !folder && st->st_ctime >= time(NULL) - 2; /* FAT counts in two seconds */
}

static void add(struct files_scan *scan, enum files_owners owners, const char *path,
                const struct stat *st, const char *link)
{
    struct fileset_entry e = {.kind = S_ISDIR(st->st_mode)   ? FILESET_FOLDER
                                      : S_ISLNK(st->st_mode) ? FILESET_LINK
                                                             : FILESET_FILE,
                              .path = str_copy(path),
                              .content = str_copy(link),
                              .mode = st->st_mode & (S_ISDIR(st->st_mode) ? 03777 : 0777),
                              .size = S_ISREG(st->st_mode) ? st->st_size : 0};
    bool public = (e.mode & S_IROTH) && (!(e.mode & S_IXUSR) || (e.mode & S_IXOTH));
    if (owners == FILES_OWNERS_PRIVATE && public) {
        e.mode = e.mode & S_IXUSR ? 0755 : 0644;
    } else if (owners != FILES_OWNERS_NONE) {
        e.uid = st->st_uid;
        e.gid = st->st_gid;
    }
    add_facts(scan, path, st);
    scan->bytes += e.size;
    scan->files += e.kind != FILESET_FOLDER;
    fileset_add(&scan->set, &e);
}

static int check_limits(const struct files_scan *scan, const struct files_scan_options *o,
                        struct err *err)
{
    int64_t max = o->max_bytes ? o->max_bytes : FILESET_BYTES_MAX;
    char text[UNITS_TEXT];
    if (scan->bytes <= max && scan->set.n <= FILESET_ENTRIES_MAX)
        return 0;
    return err_set(err, ERR_TOOBIG,
                   "the local files are too large or too many to upload (limit %s and %d files)",
                   units_memory(max, text), FILESET_ENTRIES_MAX);
}

static int walk(struct files_scan *scan, const struct files_scan_options *o, const char *path,
                int depth, struct err *err);

static int take(struct files_scan *scan, const struct files_scan_options *o, const char *path,
                int depth, struct err *err)
{
    cleanup_free char *full = str_printf("%s/%s", scan->folder, path);
    char link[PATH_MAX] = "";
    struct stat st;
    if (lstat(full, &st) < 0)
        return errno == ENOENT ? 0 : err_errno(err, errno, "read %.150s", full);
    bool folder = S_ISDIR(st.st_mode);
    enum files_choice choice = o->filter ? o->filter(o->arg, path, folder) : FILES_TAKE;
    if (choice == FILES_SKIP || (!folder && !S_ISREG(st.st_mode) && !S_ISLNK(st.st_mode)))
        return 0;
    /* Reading a link sets its access time, so one that is left out is not read. */
    if (S_ISLNK(st.st_mode) && choice != FILES_IF_NEEDED &&
        readlink(full, link, sizeof(link) - 1) < 0)
        return errno == ENOENT ? 0 : err_errno(err, errno, "read %.150s", full);
    if (str_starts(link, FILES_BARRED_LINK))
        return err_set(
            err, ERR_INVALID,
            "cannot send %.150s: it is a symbolic link that leads out of the Git repository", full);
    size_t before = scan->set.n;
    int rv = folder && choice != FILES_EMPTY ? walk(scan, o, path, depth + 1, err) : 0;
    if (rv < 0 || (choice == FILES_IF_NEEDED && scan->set.n == before))
        return rv;
    add(scan, o->owners, path, &st, link);
    scan->set.entries[scan->set.n - 1].mounted = choice == FILES_MOUNTED;
    return check_limits(scan, o, err);
}

static int walk(struct files_scan *scan, const struct files_scan_options *o, const char *path,
                int depth, struct err *err)
{
    cleanup_free char *full = str_printf("%s/%s", scan->folder, path);
    if (depth > FILESET_DEPTH_MAX)
        return err_set(err, ERR_TOOBIG,
                       "cannot upload the local files: their directories are nested too deeply "
                       "(limit %d levels)",
                       FILESET_DEPTH_MAX);
    DIR *dir = opendir(full);
    int rv = 0;
    if (!dir)
        return err_errno(err, errno, "read %.150s", full);
    while (rv == 0) {
        errno = 0;
        struct dirent *e = readdir(dir);
        if (!e) {
            rv = errno ? err_errno(err, errno, "read %.150s", full) : 0;
            break;
        }
        cleanup_free char *below = str_printf("%s%s%s", path, *path ? "/" : "", e->d_name);
        /* macOS writes .DS_Store when someone looks at a directory, which is no change to deploy.
         */
        if (strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0 &&
            strcmp(e->d_name, ".DS_Store") != 0)
            rv = take(scan, o, below, depth, err);
    }
    closedir(dir);
    return rv;
}

static int list(struct files_scan *scan, const struct files_scan_options *o, const char *path,
                struct err *err)
{
    const struct stat plain = {.st_mode = S_IFDIR | 0755};
    struct stat st = plain;
    if (path && stat(path, &st) < 0)
        return err_errno(err, errno, "read %.150s", path);
    add(scan, o->owners, "", S_ISDIR(st.st_mode) ? &st : &plain, "");
    if (!path)
        return 0;
    if (S_ISDIR(st.st_mode)) {
        scan->folder = str_copy(path);
        return walk(scan, o, "", 0, err);
    }
    if (!S_ISREG(st.st_mode))
        return err_set(err, ERR_INVALID, "%.150s is not a regular file or directory", path);
    const char *slash = strrchr(path, '/');
    scan->folder = slash ? str_printf("%.*s", (int)(slash - path), path) : str_copy(".");
    add(scan, o->owners, slash ? slash + 1 : path, &st, "");
    scan->set.entries[1].mounted = true;
    return check_limits(scan, o, err);
}

/* --- contents --------------------------------------------------------------------------------- */

int files_scan_read(const struct files_scan *scan, const struct fileset_entry *entry,
                    files_piece_cb cb, void *arg, struct err *err)
{
    cleanup_free char *path = str_printf("%s/%s", scan->folder, entry->path);
    cleanup_free char *piece = mem_resize(NULL, 1, READ_BYTES);
    cleanup_close int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    int rv = 0;
    for (int64_t left = entry->size; left > 0 && rv == 0;) {
        ssize_t n = fd < 0 ? -1 : read(fd, piece, left < READ_BYTES ? (size_t)left : READ_BYTES);
        if (n < 0)
            return err_errno(err, errno, "read %.150s", path);
        if (n == 0)
            return err_set(err, ERR_CONFLICT, "%.150s changed while it was being read; try again",
                           path);
        rv = cb(arg, piece, (size_t)n, err);
        left -= n;
    }
    return rv;
}

/* Large files get packs apart from small ones, so that editing a page does not send a video again.
 * Returns the number of packs. */
static size_t choose_packs(struct fileset *set)
{
    int numbers[FILESET_PACKS] = {0}, small_packs = 1, n = 0;
    int64_t small_bytes = 0;
    for (size_t i = 0; i < set->n; i++)
        small_bytes += set->entries[i].size < PACK_BYTES ? set->entries[i].size : 0;
    while (small_packs < SMALL_PACKS && small_bytes / small_packs > PACK_BYTES)
        small_packs *= 4;
    for (size_t i = 0; i < set->n; i++) {
        struct fileset_entry *e = &set->entries[i];
        unsigned char hash[DIGEST_BYTES];
        if (e->size == 0)
            continue;
        digest_of(e->path, strlen(e->path), hash);
        int bucket = e->size < PACK_BYTES ? hash[0] % small_packs
                                          : SMALL_PACKS + hash[0] % (FILESET_PACKS - SMALL_PACKS);
        if (numbers[bucket] == 0)
            numbers[bucket] = ++n;
        e->pack = numbers[bucket] - 1;
    }
    return (size_t)n;
}

static int on_piece(void *arg, const void *data, size_t len, struct err *err)
{
    struct digest **hashes = arg;
    (void)err;
    digest_update(hashes[0], data, len);
    digest_update(hashes[1], data, len);
    return 0;
}

static char *end_hash(struct digest *hash)
{
    char text[DIGEST_TEXT];
    fileset_digest_end(hash, text);
    return str_copy(text);
}

static int hash_contents(struct files_scan *scan, struct err *err)
{
    struct digest *packs[FILESET_PACKS] = {0};
    size_t n = choose_packs(&scan->set);
    int rv = 0;
    scan->blobs = mem_alloc(FILESET_BLOBS_MAX, sizeof(*scan->blobs));
    scan->blobs_n = FILES_BLOB_PACKS + n;
    for (size_t i = 0; i < n; i++)
        packs[i] = digest_new();
    for (size_t i = 0; i < scan->set.n && rv == 0; i++) {
        struct fileset_entry *e = &scan->set.entries[i];
        if (e->kind != FILESET_FILE)
            continue;
        struct digest *hashes[] = {digest_new(), packs[e->pack]};
        rv = files_scan_read(scan, e, on_piece, hashes, err);
        free(e->content);
        e->content = end_hash(hashes[0]);
        scan->blobs[FILES_BLOB_PACKS + e->pack].size += e->size;
    }
    for (size_t i = 0; i < n; i++)
        scan->blobs[FILES_BLOB_PACKS + i].digest = end_hash(packs[i]);
    return rv;
}

/* --- documents -------------------------------------------------------------------------------- */

static void hash_document(struct files_scan *scan, size_t i)
{
    char text[DIGEST_TEXT];
    fileset_digest(scan->documents[i].data, scan->documents[i].len, text);
    scan->blobs[i] =
        (struct files_blob){.digest = str_copy(text), .size = (int64_t)scan->documents[i].len};
}

static void put_blob(struct buf *out, const char *before, const struct files_blob *blob)
{
    buf_printf(out, "%s{\"mediaType\":\"" FILESET_BLOB_TYPE "\",\"digest\":\"%s\",\"size\":%lld}",
               before, blob->digest, (long long)blob->size);
}

static int write_documents(struct files_scan *scan, struct err *err)
{
    struct buf *manifest = &scan->documents[FILES_BLOB_MANIFEST];
    buf_puts(&scan->documents[FILES_BLOB_CONFIG], FILESET_CONFIG);
    fileset_format(&scan->set, &scan->documents[FILES_BLOB_LIST]);
    if (scan->documents[FILES_BLOB_LIST].len > FILESET_LIST_MAX)
        return err_set(err, ERR_TOOBIG, "the list of file names is too large (limit %d MiB)",
                       FILESET_LIST_MAX >> 20);
    hash_document(scan, FILES_BLOB_CONFIG);
    hash_document(scan, FILES_BLOB_LIST);
    buf_puts(manifest,
             "{\"schemaVersion\":2,\"mediaType\":\"application/vnd.oci.image.manifest.v1+json\"");
    put_blob(manifest, ",\"config\":", &scan->blobs[FILES_BLOB_CONFIG]);
    for (size_t i = FILES_BLOB_LIST; i < scan->blobs_n; i++)
        put_blob(manifest, i == FILES_BLOB_LIST ? ",\"layers\":[" : ",", &scan->blobs[i]);
    buf_puts(manifest, "]}");
    hash_document(scan, FILES_BLOB_MANIFEST);
    str_fill(scan->digest, sizeof(scan->digest), scan->blobs[FILES_BLOB_MANIFEST].digest);
    return 0;
}

int files_scan_finish(struct files_scan *scan, struct err *err)
{
    if (scan->blobs)
        return 0;
    fileset_sort(&scan->set);
    int rv = hash_contents(scan, err);
    return rv < 0 ? rv : write_documents(scan, err);
}

int files_scan(const char *path, const struct files_scan_options *options, struct files_scan *ret,
               struct err *err)
{
    struct files_scan scan = {0};
    int rv = list(&scan, options, path, err);
    digest_of(scan.facts.data, scan.facts.len, scan.stamp);
    buf_release(&scan.facts);
    if (rv == 0 && !options->names_only)
        rv = files_scan_finish(&scan, err);
    if (rv < 0)
        files_scan_release(&scan);
    else
        *ret = scan;
    return rv;
}

void files_scan_release(struct files_scan *scan)
{
    free(scan->folder);
    fileset_release(&scan->set);
    for (size_t i = 0; i < ARRAY_SIZE(scan->documents); i++)
        buf_release(&scan->documents[i]);
    record_free_list(&files_blob_type, scan->blobs, scan->blobs_n);
    *scan = (struct files_scan){0};
}
