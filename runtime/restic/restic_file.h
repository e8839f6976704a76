/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restic_file - write or delete one file of a repository, which restic has no command
 * for.
 *
 * The work is done by sftp or curl, in restic's sandbox. A @name is a path in the repository, such
 * as "data/ab/ab12...". Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_FILE_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_FILE_H

#include "runtime/restic/restic.h"

/* Compute the ID of a repository file with @content. The ID is the last part of the file's name.
 * Pure. */
void restic_file_id(const struct buf *content, char ret[RESTIC_ID_SIZE]);

/* Write the file @name. After a failure, a partial file may be left in the repository. */
int restic_file_put(const struct restic *r, const char *name, const struct buf *content,
                    struct err *err);

/* Delete the file @name. */
int restic_file_delete(const struct restic *r, const char *name, struct err *err);

enum restic_deletion {
    RESTIC_DELETES_ALL,   /* any file can be deleted, or the answer is not known */
    RESTIC_DELETES_LOCKS, /* only locks can be deleted: the server is append-only */
    RESTIC_DELETES_NOTHING,
};

/* Find out what an S3 or REST server lets these credentials delete, by asking it to delete files
 * that cannot exist. The repository need not exist either. */
enum restic_deletion restic_file_probe_deletion(const struct restic *r);

#endif
