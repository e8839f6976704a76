/* SPDX-License-Identifier: Apache-2.0 */
/*
 * files_scan - read a folder or a file of this machine as a file set (base/fs/fileset.h).
 *
 * Nothing is copied: files_send.h reads the files again for the packs that a node lacks. Links in a
 * folder stay links; sockets, pipes, devices and .DS_Store files are left out, and so are setuid
 * bits.
 */
#ifndef WHERRY_CLI_COMMON_FILES_SCAN_H
#define WHERRY_CLI_COMMON_FILES_SCAN_H

#include "base/buf.h"
#include "base/fs/fileset.h"
#include "base/fs/filter_verdict.h"
#include "cluster/api/api.h"

enum files_owners {
    FILES_OWNERS_NONE, /* everything belongs to root; modes are kept */
    /* What everybody may read belongs to root, with mode 644 or 755, so that the digest does not
     * depend on who checked it out. The rest keeps its owner and mode. */
    FILES_OWNERS_PRIVATE,
    FILES_OWNERS_ALL,
};

struct files_scan_options {
    enum files_owners owners;
    /* Asked about every entry, by its path in the set. NULL takes all. */
    enum files_choice (*filter)(void *arg, const char *path, bool folder);
    void *arg;
    int64_t max_bytes; /* 0: FILESET_BYTES_MAX */
    bool names_only;   /* read no content before files_scan_finish() */
};

/* A scan fails if it would take a symbolic link whose target begins with this. */
#define FILES_BARRED_LINK "/wherry-barred-link-"

/* Indexes into files_scan.blobs. */
enum {
    FILES_BLOB_MANIFEST,
    FILES_BLOB_CONFIG,
    FILES_BLOB_LIST,
    FILES_BLOB_PACKS,
};

struct files_scan {
    char digest[DIGEST_TEXT];
    int64_t bytes;
    int64_t files;                     /* and links */
    char *folder;                      /* where the paths of the set begin */
    unsigned char stamp[DIGEST_BYTES]; /* of names, inodes and times: any write changes it */
    bool fresh; /* … unless this is set: a file is so new that a write may leave its times alone */
    struct buf facts; /* that go into the stamp */
    struct fileset set;
    struct buf documents[FILES_BLOB_PACKS];
    struct files_blob *blobs;
    size_t blobs_n;
};

/* Read @path, following it if it is a link. A file becomes a set with that one file; NULL an empty
 * set. ERR_TOOBIG comes before any content is read. */
int files_scan(const char *path, const struct files_scan_options *options, struct files_scan *ret,
               struct err *err);

/* Read the content of a scan that has names only. Does nothing to another one. */
int files_scan_finish(struct files_scan *scan, struct err *err);

/* Free what @scan holds and zero it. */
void files_scan_release(struct files_scan *scan);

typedef int (*files_piece_cb)(void *arg, const void *data, size_t len, struct err *err);

/* Hand the content of the file @entry to @cb, piece by piece. ERR_CONFLICT if it has shrunk. */
int files_scan_read(const struct files_scan *scan, const struct fileset_entry *entry,
                    files_piece_cb cb, void *arg, struct err *err);

#endif
