/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fileset - a tree of files that is named by one digest and stored as blobs of the image store.
 *
 * Build contexts and a project's mounted files reach the nodes in this form. Its blobs are:
 *
 *     manifest    an OCI image manifest with the config FILESET_CONFIG; its digest names the set
 *     list        its first layer: every entry, sorted by path
 *     packs       its other layers: the contents of files, end to end, in the order of the list
 *
 * A hash of a file's path decides which pack holds the file, so a changed file changes one pack and
 * the rest need not be sent again. Times are not recorded: two checkouts of one project have the
 * same digest.
 *
 * The list is FILESET_MAGIC, then three strings for each entry, each ended by a 0 byte:
 * "KIND MODE UID GID SIZE PACK MOUNTED" in decimal, the path, and the content. Pure; any thread.
 */
#ifndef WHERRY_BASE_FS_FILESET_H
#define WHERRY_BASE_FS_FILESET_H

#include "base/digest.h"

#include <stdint.h>

struct buf;

#define FILESET_MAGIC     "wherry files 1\n"
#define FILESET_CONFIG    "{\"wherry.files\":1}"
#define FILESET_BLOB_TYPE "application/vnd.wherry.files.v1"
#define FILESET_NAME      "wherry.invalid/files" /* image name of sets; in no registry */
#define FILESET_BYTES_MAX (64LL << 30)

enum {
    FILESET_PACKS = 124,
    FILESET_BLOBS_MAX = FILESET_PACKS + 3,
    FILESET_ENTRIES_MAX = 500000,
    FILESET_LIST_MAX = 128 << 20, /* bytes */
    FILESET_DEPTH_MAX = 100,
};

enum fileset_kind {
    FILESET_FOLDER,
    FILESET_FILE,
    FILESET_LINK,
};

struct fileset_entry {
    enum fileset_kind kind;
    char *path;    /* "css/site.css"; "" is the top folder, which is always the first entry */
    char *content; /* a file's digest, a link's target; "" for a folder */
    uint32_t mode, uid, gid;
    int64_t size;
    int pack;       /* counted from 0; only files that are not empty have one */
    int64_t offset; /* in the pack; set by fileset_parse() */
    bool mounted;   /* a container bind-mounts this single file, so it must keep its inode */
};

struct fileset {
    struct fileset_entry *entries;
    size_t n;
};

/* Append @entry and take over its strings. */
void fileset_add(struct fileset *set, const struct fileset_entry *entry);

/* Sort the entries by path, which puts every folder before its content. */
void fileset_sort(struct fileset *set);

/* Return the entry at @path in the sorted @set, or NULL. */
struct fileset_entry *fileset_find(const struct fileset *set, const char *path);

/* Return the folder that holds @entry, or NULL. */
const struct fileset_entry *fileset_parent(const struct fileset *set,
                                           const struct fileset_entry *entry);

/* Encode the sorted @set in the list format described above, and append it to @out. */
void fileset_format(const struct fileset *set, struct buf *out);

/* Parse an untrusted list. Fails with ERR_CORRUPT if a path leaves the tree or is not in a listed
 * folder, or if a limit is exceeded. */
int fileset_parse(const char *data, size_t len, struct fileset *ret, struct err *err);

/* Free what @set holds and zero it. */
void fileset_release(struct fileset *set);
#define cleanup_fileset __attribute__((cleanup(fileset_release)))

/* Return @path relative to @folder ("" if they are equal), or NULL if @path is outside @folder.
 * Every path is below "". */
const char *fileset_below(const char *path, const char *folder);

/* Write the digest of the @len bytes at @data to @out, as "sha256:…". */
void fileset_digest(const void *data, size_t len, char out[DIGEST_TEXT]);
/* Finish the running @hash, and write its digest to @out, as "sha256:…". */
void fileset_digest_end(struct digest *hash, char out[DIGEST_TEXT]);

/* Return true if @text is "sha256:" followed by 64 lower-case hex digits. @text may be NULL. */
bool fileset_is_digest(const char *text);

/* Hash @len bytes of the file @from, starting at @offset, and append them to the file @to unless
 * @to is -1. Fails with ERR_CORRUPT if the file is too short or the bytes do not match @digest. If
 * @digest is NULL, any content is accepted. Blocking. */
int fileset_copy(int from, int64_t offset, int64_t len, int to, const char *digest,
                 struct err *err);

#endif
