/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image/image_layout.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/fs/fileset.h"
#include "runtime/common/internal.h"
#include "runtime/image/format/manifest_summary.h"
#include "runtime/image/image_adopt.h"
#include "runtime/image/image_upload.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#define NAME_KEY "org.opencontainers.image.ref.name"

enum {
    DEPTH_MAX = 4, /* indexes in indexes */
    BLOBS_MAX = 8192,
    SEARCHES = 3, /* each waits only a second for the peers */
    PIECE_BYTES = 1 << 20,
};

static bool goes_on(const struct image_listener *listener)
{
    return !listener->progress || listener->progress(listener->arg, listener->label);
}

static char *blob_path(const char *dir, const char *digest)
{
    return str_printf("%s/blobs/sha256/%s", dir, digest + strlen("sha256:"));
}

/* --- saving ----------------------------------------------------------------------------------- */

struct saving {
    struct runtime *rt;
    const char *dir;
    const struct image_listener *listener;
    size_t visits;
    int64_t bytes;
    const char *media_type; /* of the top document */
    int64_t top_bytes;
};

/* Give @path the blob that is stored here. Returns its size, or -1 if there is no intact one. */
static int64_t take_local(const struct saving *s, const char *digest, const char *path)
{
    cleanup_free char *stored = image_store_blob_path(s->rt, digest);
    cleanup_close int from = open(stored, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    struct stat st;
    struct err ignored;
    if (from < 0 || fstat(from, &st) < 0)
        return -1;
    bool linked = link(stored, path) == 0;
    cleanup_close int to = linked ? -1 : open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if ((linked || to >= 0) && fileset_copy(from, 0, st.st_size, to, digest, &ignored) == 0)
        return st.st_size;
    unlink(path);
    return -1;
}

static bool on_peer_progress(void *arg, int64_t done, const char *from)
{
    (void)done;
    (void)from;
    return goes_on(((const struct saving *)arg)->listener);
}

static int take_from_peers(struct saving *s, const struct image_blob *blob, const char *path,
                           int searches, struct err *err)
{
    const struct runtime_peers *peers = &s->rt->peers;
    cleanup_close int fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    struct stat st;
    if (fd < 0)
        return err_errno(err, errno, "create %s", path);
    int rv = blob->size == 0 ? 0 : ERR_NOTFOUND;
    for (int i = 0; i < searches && rv == ERR_NOTFOUND && peers->blob; i++)
        rv = peers->blob(peers->arg, blob->digest, blob->size, false, fd, on_peer_progress, s, err);
    if (rv == ERR_NOTFOUND)
        err_set(err, rv, "no reachable node has an intact copy of blob %.19s", blob->digest);
    if (rv < 0)
        unlink(path);
    else if (fstat(fd, &st) == 0)
        s->bytes += st.st_size;
    return rv;
}

static int save_blob(struct saving *s, const struct image_blob *blob, int searches, struct err *err)
{
    cleanup_free char *path = blob_path(s->dir, blob->digest);
    if (++s->visits > BLOBS_MAX)
        return err_set(err, ERR_TOOBIG, "the image has too many blobs (limit %d)", BLOBS_MAX);
    if (!goes_on(s->listener))
        return err_set(err, ERR_CANCELED, "canceled");
    if (file_exists(path))
        return 0;
    int64_t size = take_local(s, blob->digest, path);
    if (size < 0)
        return take_from_peers(s, blob, path, searches, err);
    s->bytes += size;
    return 0;
}

static int save_document(struct saving *s, const struct image_blob *document, int depth,
                         struct err *err);

/* An index from a registry lists platforms that no node has pulled. */
static int save_index(struct saving *s, const struct manifest_summary *index, int depth,
                      struct err *err)
{
    size_t whole = 0;
    for (size_t i = 0; i < index->parts_n; i++) {
        int rv = save_document(s, &index->parts[i], depth + 1, err);
        if (rv < 0 && rv != ERR_NOTFOUND)
            return rv;
        whole += rv == 0;
    }
    return whole > 0
               ? 0
               : err_set(err, ERR_NOTFOUND, "no reachable node has the image for any platform");
}

static int save_document(struct saving *s, const struct image_blob *document, int depth,
                         struct err *err)
{
    cleanup_free char *path = blob_path(s->dir, document->digest);
    cleanup_buf struct buf text = BUF_INIT;
    struct manifest_summary summary = {0};
    if (depth > DEPTH_MAX)
        return err_set(err, ERR_INVALID,
                       "cannot save the image: its indexes (manifest lists) are nested too deeply "
                       "(limit %d levels)",
                       DEPTH_MAX);
    int rv = save_blob(s, document, depth == 0 ? SEARCHES : 1, err);
    if (rv < 0)
        return rv;
    /* An index may also list plain blobs. */
    if (file_read(path, IMAGE_DOCUMENT_MAX, &text, err) < 0 ||
        manifest_summary_parse(str_or_empty(text.data), text.len, &summary, err) < 0)
        return depth > 0 ? 0 : err->code;
    if (depth == 0) {
        s->media_type = summary.media_type;
        s->top_bytes = (int64_t)text.len;
    }
    if (summary.is_index)
        rv = save_index(s, &summary, depth, err);
    for (size_t i = 0; !summary.is_index && i < summary.parts_n && rv == 0; i++)
        rv = save_blob(s, &summary.parts[i], SEARCHES, err);
    free(summary.parts);
    return rv;
}

static int resolve(struct runtime *rt, const char *name, char digest[IMAGE_DIGEST_SIZE],
                   struct err *err)
{
    int64_t created_ms;
    if (image_name_digest(rt, name, digest, &created_ms, NULL) == 0 ||
        (rt->peers.resolve && rt->peers.resolve(rt->peers.arg, name, digest, err) == 0 &&
         image_digest_valid(digest)))
        return 0;
    return err_set(err, ERR_NOTFOUND, "no reachable node has the image");
}

static int write_index(const struct saving *s, const char *digest, const char *name,
                       struct err *err)
{
    static const char version[] = "{\"imageLayoutVersion\":\"1.0.0\"}";
    cleanup_free char *marker = str_printf("%s/oci-layout", s->dir);
    cleanup_free char *path = str_printf("%s/index.json", s->dir);
    cleanup_buf struct buf text = BUF_INIT;
    buf_printf(&text,
               "{\"schemaVersion\":2,\"manifests\":[{\"mediaType\":\"%s\",\"digest\":\"%s\","
               "\"size\":%" PRId64 ",\"annotations\":{\"" NAME_KEY "\":",
               s->media_type, digest, s->top_bytes);
    buf_put_json(&text, name);
    buf_puts(&text, "}}]}");
    if (file_write_fast(marker, version, strlen(version), 0600, err) < 0)
        return err->code;
    return file_write_fast(path, text.data, text.len, 0600, err);
}

int image_layout_save(struct runtime *rt, const char *reference, const char *dir,
                      const struct image_listener *listener, int64_t *ret_bytes, struct err *err)
{
    struct saving s = {.rt = rt, .dir = dir, .listener = listener};
    cleanup_free char *blobs = str_printf("%s/blobs/sha256", dir);
    struct image_blob top = {.size = -1};
    struct image_ref ref;
    struct err why = {0}; /* a platform that is left out is no error */
    if (image_ref_parse(reference, &ref, err) < 0)
        return err->code;
    cleanup_free char *name = image_ref_key(&ref);
    str_fill(top.digest, sizeof(top.digest), ref.digest);
    if ((!*top.digest && resolve(rt, name, top.digest, &why) < 0) ||
        file_mkdirs(dir, 0700, &why) < 0 || file_mkdirs(blobs, 0700, &why) < 0 ||
        save_document(&s, &top, 0, &why) < 0 || write_index(&s, top.digest, name, &why) < 0) {
        *err = why;
        return err->code;
    }
    *ret_bytes = s.bytes;
    return 0;
}

/* --- loading ---------------------------------------------------------------------------------- */

static int read_index(const char *dir, struct image_ref *ret, char **ret_reference, struct err *err)
{
    cleanup_free char *path = str_printf("%s/index.json", dir);
    cleanup_buf struct buf text = BUF_INIT;
    const char *digest, *name;
    json_t *root;
    if (file_read(path, IMAGE_DOCUMENT_MAX, &text, err) < 0 ||
        image_json_load("index.json", str_or_empty(text.data), text.len, &root, err) < 0)
        return err->code;
    bool valid = json_unpack(root, "{s[{sss{ss}}]}", "manifests", "digest", &digest, "annotations",
                             NAME_KEY, &name) == 0 &&
                 image_digest_valid(digest) && image_ref_parse(name, ret, NULL) == 0;
    if (valid) {
        str_fill(ret->digest, sizeof(ret->digest), digest);
        *ret_reference = str_copy(name);
    }
    json_decref(root);
    return valid ? 0 : err_set(err, ERR_CORRUPT, "the index.json of the saved image is invalid");
}

static int upload(struct runtime *rt, int fd, struct image_upload *u,
                  const struct image_listener *listener, struct err *err)
{
    cleanup_free char *piece = mem_alloc(1, PIECE_BYTES);
    for (;;) {
        ssize_t n = read(fd, piece, PIECE_BYTES);
        if (n == 0)
            return 0;
        if (n < 0 && errno != EINTR)
            return err_errno(err, errno, "read a blob");
        if (!goes_on(listener))
            return err_set(err, ERR_CANCELED, "canceled");
        if (n > 0 && image_upload_write(rt, u, piece, (size_t)n, err) < 0)
            return err->code;
    }
}

/* As an upload, a blob is verified, and safe from pruning until the image is listed. */
static int load_blob(struct runtime *rt, int dir_fd, const char *hex,
                     const struct image_listener *listener, struct err *err)
{
    cleanup_free char *digest = str_printf("sha256:%s", hex);
    cleanup_close int fd = openat(dir_fd, hex, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    struct image_upload u = {.fd = -1};
    struct stat st;
    if (!image_digest_valid(digest) || fd < 0 || fstat(fd, &st) < 0 || !S_ISREG(st.st_mode))
        return err_set(err, ERR_CORRUPT,
                       "the saved image is damaged: its blob '%.70s' is not a regular file named "
                       "after its digest",
                       hex);
    if (image_store_have(rt, digest, st.st_size))
        return 0;
    if (image_upload_open(rt, NULL, &u, err) < 0)
        return err->code;
    int rv = upload(rt, fd, &u, listener, err);
    if (rv < 0)
        image_upload_cancel(rt, &u);
    else if ((rv = image_upload_finish(rt, &u, digest, err)) == ERR_INVALID)
        rv = err_set(err, ERR_CORRUPT, "blob %.19s is damaged", digest);
    image_upload_close(&u);
    return rv;
}

static int load_blobs(struct runtime *rt, const char *dir, const struct image_listener *listener,
                      struct err *err)
{
    cleanup_free char *path = str_printf("%s/blobs/sha256", dir);
    DIR *blobs = opendir(path);
    int rv = 0;
    if (!blobs)
        return err_errno(err, errno, "open %s", path);
    for (struct dirent *e; rv == 0 && (e = readdir(blobs));)
        if (e->d_name[0] != '.')
            rv = load_blob(rt, dirfd(blobs), e->d_name, listener, err);
    closedir(blobs);
    return rv;
}

/* Adopting keeps all platforms. An index that lacks some is listed for this node's alone. */
static int list(struct runtime *rt, const char *name, const struct image_listener *listener,
                struct err *err)
{
    const struct image_pull_options local = {
        .peers_only = true, .progress = listener->progress, .arg = listener->arg};
    struct image_adopted adopted;
    struct err why = {0};
    int rv = str_starts(name, FILESET_NAME "@") ? ERR_NOTFOUND
                                                : image_adopt(rt, name, listener, &adopted, &why);
    if (rv == ERR_NOTFOUND)
        return image_pull_with(rt, name, &local, err);
    if (rv < 0 || adopted.unpacking.code != 0) {
        *err = rv < 0 ? why : adopted.unpacking;
        return err->code;
    }
    return 0;
}

int image_layout_load(struct runtime *rt, const char *dir, const struct image_listener *listener,
                      char **ret_name, char **ret_reference, struct err *err)
{
    cleanup_free char *reference = NULL;
    struct image_ref ref;
    if (read_index(dir, &ref, &reference, err) < 0 || load_blobs(rt, dir, listener, err) < 0)
        return err->code;
    cleanup_free char *name = image_ref_key(&ref);
    if (list(rt, name, listener, err) < 0)
        return err->code;
    *ret_name = steal(&name);
    *ret_reference = steal(&reference);
    return 0;
}
