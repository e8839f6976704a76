/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restic_pack - a new pack with the intact blobs of a damaged one, for a restic without 'repair
 * packs'. The format is that of "Design" in restic's manual. Any thread.
 */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_PACK_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_PACK_H

#include <stddef.h>

struct buf;
struct json_t;
struct restic_key;

/* Write a pack to the empty @ret with those of @blobs that are authentic in @damaged and are not
 * among the @bad_n IDs in @bad. @blobs is the pack's array from the index. @ret stays empty if
 * there is none. */
void restic_pack_salvage(const struct restic_key *key, const struct buf *damaged,
                         const struct json_t *blobs, char *const *bad, size_t bad_n,
                         struct buf *ret);

#endif
