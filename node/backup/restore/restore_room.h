/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restore_room - decide on which disk a restore keeps its new and its old files, and refuse one
 * that does not fit.
 *
 * They are on the disk of the node's volumes, unless they would crowd that, and the destination's
 * own disk has room for an annex (runtime/volume/annex.h). Blocking; any thread.
 */
#ifndef WHERRY_NODE_BACKUP_RESTORE_RESTORE_ROOM_H
#define WHERRY_NODE_BACKUP_RESTORE_RESTORE_ROOM_H

#include "runtime/volume/volume_exchange.h"

#include <stdint.h>

struct runtime;

struct restore_room {
    const struct runtime *rt;
    struct volume_exchange exchange;
    int64_t bytes;    /* of the new files; 0: not known */
    bool may_be_less; /* they may have holes, so @bytes is no reason for a refusal */
    bool allows_annex;
    bool allows_annex_inside; /* the destination, if that is the top of its disk */
};

/* Set *@ret_uses_annex, or fail with ERR_NOSPACE and a message that names the disk and the amount.
 */
int restore_room_choose(const struct restore_room *room, bool *ret_uses_annex, struct err *err);

#endif
