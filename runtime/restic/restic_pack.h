/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restic_pack - a new pack with the intact blobs of a damaged one, for a restic without 'repair
 * packs'. The format is that of "Design" in restic's manual. Any thread.
 */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_PACK_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_PACK_H

#include <stdbool.h>
#include <stddef.h>

struct buf;
struct json_t;

struct restic_key {
    unsigned char encrypt[32];
    unsigned char mac_k[16];
    unsigned char mac_r[16];
};

/* Read the output of 'restic cat masterkey'. False if it is something else. */
bool restic_key_parse(const char *text, struct restic_key *ret);

/* Write a pack to the empty @ret with those of @blobs that are authentic in @damaged and are not
 * among the @bad_n IDs in @bad. @blobs is the pack's array from the index. @ret stays empty if
 * there is none. */
void restic_pack_salvage(const struct restic_key *key, const struct buf *damaged,
                         const struct json_t *blobs, char *const *bad, size_t bad_n,
                         struct buf *ret);

#endif
