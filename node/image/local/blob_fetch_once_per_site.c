/* SPDX-License-Identifier: Apache-2.0 */
/*
 * blob_fetch_once_per_site - makes the nodes of one site take turns, so that a blob crosses the
 * link to that site only once.
 *
 * Before a node fetches what only far nodes have, it claims the blob among the near ones. The
 * winner counts as fetching until the blob is filed, and the others then get it from the winner. If
 * it stops answering, gives up or stalls, they claim again.
 */
#include "node/image/local/blobs_get.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "node/image/local/blob_wants.h"
#include "node/image/local/blobs.h"

static int await_turn(struct blobs *blobs, const struct peers_turn *turn, bool *ret_ours,
                      struct err *err)
{
    cleanup_free struct blob_search *s = mem_alloc(1, sizeof(*s));
    struct blob_waiting w = {0};
    s->digest = turn->digest;
    s->size = turn->size;
    for (;;) {
        blob_search_ask(blobs, s, false);
        if (s->near_holders_n > 0 || (s->holders_n == 0 && !turn->wanted))
            return 0;
        if (!blob_search_is_under_way(s, &w, clock_boot_ms())) {
            /* With no holder, blob() claims it for the registry. */
            *ret_ours = s->holders_n > 0 && blob_search_claim(blobs, s, true);
            if (*ret_ours || s->holders_n == 0 || s->near_holders_n > 0)
                return 0;
        }
        if (!blob_search_pause(turn->progress, turn->progress_arg, s->fetched))
            return err_set(err, ERR_CANCELED, "canceled");
    }
}

int blob_take_turn(void *blobs, const struct peers_turn *turn, bool *ret_ours, struct err *err)
{
    *ret_ours = false;
    /* Every pull has searched before it gets here, so a LAN is spared another round of calls. */
    if (turn->size <= BLOB_SMALL || !blobs_traffic(blobs)->has_sites)
        return 0;
    blob_wants_begin(blobs_wants(blobs), turn->digest);
    int rv = await_turn(blobs, turn, ret_ours, err);
    if (!*ret_ours)
        blob_wants_end(blobs_wants(blobs), turn->digest, false);
    return rv;
}
