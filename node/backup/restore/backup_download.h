/* SPDX-License-Identifier: Apache-2.0 */
/*
 * backup_download - streams a file or directory of a snapshot to a client.
 *
 * restic writes to a pipe that the client's calls drain, so nothing is stored on this node. A
 * download is canceled if the client does not read from it for a while. Loop thread.
 */
#ifndef WHERRY_NODE_BACKUP_RESTORE_BACKUP_DOWNLOAD_H
#define WHERRY_NODE_BACKUP_RESTORE_BACKUP_DOWNLOAD_H

#include "node/backup/restore/backup_search.h"

struct api_call;

/* Begin to send @entry of the snapshot that @search has found. On success, take ownership of the
 * contents of @search and zero it, and set *@ret_id to the download's id, which the caller frees.
 */
int backup_download_start(struct daemon *d, struct backup_search *search, const char *entry,
                          char **ret_id, struct err *err);

/* Answer @c, now or later, with the piece at request->offset, or end the download if request->close
 * is set. @c fails with ERR_NOTFOUND for an unknown download, ERR_BUSY while another read waits,
 * and ERR_INVALID unless the request repeats the last piece or asks for the next piece. */
void backup_download_read(struct api_call *c, const struct backup_piece_request *request);

#endif
