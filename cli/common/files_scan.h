/* SPDX-License-Identifier: Apache-2.0 */
/*
 * files_scan - read a folder or a file of this machine as a file set (base/fs/fileset.h).
 *
 * A file set lists a tree's files, and is named by one digest. Nothing is copied: files_send.h
 * reads the files again to send the packs (blobs of concatenated file contents) that a node lacks.
 * Links in a folder stay links; sockets, pipes, devices and .DS_Store files are left out, and so
 * are setuid bits.
 */
#ifndef WHERRY_CLI_COMMON_FILES_SCAN_H
#define WHERRY_CLI_COMMON_FILES_SCAN_H

#include "base/buf.h"
#include "base/fs/fileset.h"
#include "base/fs/filter_verdict.h"
#include "cluster/api/api.h"

/* Which owners and modes the entries get in the file set. */
enum files_owners {
    FILES_OWNERS_NONE, /* everything belongs to root; modes are kept */
    /* World-readable entries belong to root, with mode 644 or 755, so that the digest does not
     * depend on who checked them out. Other entries keep their owner and mode. */
    FILES_OWNERS_PRIVATE,
    FILES_OWNERS_ALL, /* every entry keeps its owner and mode */
};

struct files_scan_options {
    enum files_owners owners;
    /* Called with each entry's path in the set, to decide whether to include the entry. If NULL,
     * all entries are included. */
    enum files_choice (*filter)(void *arg, const char *path, bool folder);
    void *arg;
    int64_t max_bytes; /* 0: FILESET_BYTES_MAX */
    bool names_only;   /* read no content before files_scan_finish() */
};

/* A scan fails if it would include a symbolic link whose target begins with this prefix.
 * cli/git/git_tree.c gives such a target to the links of a Git checkout that must not
 * be used. */
#define FILES_BARRED_LINK "/wherry-barred-link-"

/* Indexes into files_scan.blobs. The packs follow each other from FILES_BLOB_PACKS on. */
enum {
    FILES_BLOB_MANIFEST,
    FILES_BLOB_CONFIG,
    FILES_BLOB_LIST,
    FILES_BLOB_PACKS,
};

struct files_scan {
    /* The digest that names the file set. */
    char digest[DIGEST_TEXT];
    int64_t bytes; /* the total size of the files */
    int64_t files; /* the number of files and symbolic links */
    char *folder;  /* the directory that the set's paths are relative to */
    /* A hash of the files' names, inodes and times. Any write changes it, unless @fresh is set. */
    unsigned char stamp[DIGEST_BYTES];
    bool fresh;       /* a file is so new that another write might not change its times */
    struct buf facts; /* the file metadata that is hashed into @stamp */
    struct fileset set;
    struct buf documents[FILES_BLOB_PACKS]; /* the content of the manifest, config and list */
    struct files_blob *blobs;               /* the digest and size of each blob */
    size_t blobs_n;
};

/* Scan @path into *@ret, following @path if it is a link. A regular file gives a set with only that
 * file. If @path is NULL, the set is empty. Too many files or bytes fail with ERR_TOOBIG before any
 * content is read. */
int files_scan(const char *path, const struct files_scan_options *options, struct files_scan *ret,
               struct err *err);

/* Read and hash the files of a scan that was made with names_only. Does nothing if the scan is
 * already complete. */
int files_scan_finish(struct files_scan *scan, struct err *err);

/* Free what @scan holds and zero it. */
void files_scan_release(struct files_scan *scan);

typedef int (*files_piece_cb)(void *arg, const void *data, size_t len, struct err *err);

/* Pass the content of the file @entry to @cb, piece by piece. Fails with ERR_CONFLICT if the file
 * has shrunk since the scan. */
int files_scan_read(const struct files_scan *scan, const struct fileset_entry *entry,
                    files_piece_cb cb, void *arg, struct err *err);

#endif
