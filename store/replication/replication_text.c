/* SPDX-License-Identifier: Apache-2.0 */
#include "store/replication/replication_text.h"

#include "base/base.h"

#include <time.h>

static const char *state_of_active(const struct replication *r)
{
    if (r->handover == HANDOVER_PLANNED || r->handover == HANDOVER_RELEASED)
        return COPIES_SWITCHING;
    if (r->second_node_id == 0)
        return COPIES_NO_SECOND;
    if (r->second_state == COPY_CURRENT)
        return COPIES_CURRENT;
    return r->resync_percent > 0 || r->second_state == COPY_SYNCED ? COPIES_CATCHING_UP
                                                                   : COPIES_BEHIND;
}

const char *replication_text_state(const struct replication *r)
{
    switch (r->phase) {
    case REPLICATION_OFF:
        break;
    case REPLICATION_CREATING:
        return COPIES_CREATING;
    case REPLICATION_ACTIVE:
        return state_of_active(r);
    case REPLICATION_PREPARING:
    case REPLICATION_FILLING:
    case REPLICATION_EMPTYING:
    case REPLICATION_CLEANUP:
        return *str_or_empty(r->conversion_error) ? COPIES_UNCONVERTED : COPIES_CONVERTING;
    case REPLICATION_REMOVING:
        return COPIES_REMOVING;
    case REPLICATION_UNDECIDED:
        return COPIES_UNDECIDED;
    }
    return "";
}

void replication_text_put_time(int64_t ms, struct buf *out)
{
    time_t seconds = ms / 1000;
    struct tm tm;
    char text[32];
    if (gmtime_r(&seconds, &tm) && strftime(text, sizeof(text), "%F %T UTC", &tm))
        buf_puts(out, text);
}

void replication_text_put_lag(const struct replication *r, struct buf *out)
{
    const bool is_whole = r->behind_ms > 0 && (!r->second.incomplete || r->resync_percent > 0);
    if (r->second.rolled_back) {
        buf_puts(out, "outdated, because its disk went back in time");
        return;
    }
    buf_puts(out, is_whole ? "behind since " : "not complete yet");
    if (is_whole)
        replication_text_put_time(r->behind_ms, out);
    if (r->resync_percent > 0)
        buf_printf(out, ", and %s (%" PRId64 "%%)",
                   replication_is_comparing(r) ? "being compared with the primary" : "catching up",
                   r->resync_percent);
}
