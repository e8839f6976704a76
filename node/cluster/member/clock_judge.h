/* SPDX-License-Identifier: Apache-2.0 */
/*
 * clock_judge - whose clock is wrong. A pure function.
 *
 * A clock is right when it is within CLOCK_FAR_MS of the one that is taken for the time: the one in
 * the middle of the largest group of clocks that agree, where that is more than half of those
 * known. Where no majority agrees, the earliest clock that is not behind the state's own time: a
 * machine that lost its clock's battery is years behind, and the state never goes back.
 *
 * Machines without a battery all boot with the same wrong time, so clocks that were never set have
 * no say as long as there is one that was.
 */
#ifndef WHERRY_NODE_CLUSTER_MEMBER_CLOCK_JUDGE_H
#define WHERRY_NODE_CLUSTER_MEMBER_CLOCK_JUDGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    CLOCK_FAR_MS = 30000,
    CLOCK_JUDGE_MAX = 256, /* clocks that are looked at */
};

/* 2025-01-01: older than every release, and too recent to spoil a CA that is created then. */
#define CLOCK_EARLIEST_MS INT64_C(1735689600000)

/* True when a clock that shows @wall_ms has not been set: it is older than any release, or more
 * than a day behind the state's time. The latter is excused if it is @confirmed, because the state
 * may have been written by a clock that was ahead. */
bool clock_is_unset(int64_t wall_ms, int64_t state_ms, bool confirmed);

struct clock_reading {
    int64_t offset_ms; /* from our clock */
    bool unset;
};

struct clock_judgement {
    int64_t reference_ms; /* the time, as an offset from our clock; 0 when ours is right */
    bool wrong;           /* ours is far from it */
    bool certain;         /* a majority of the clocks known says so */
};

/* Judge our clock, which may be @unset, by the @n clocks of @others. @state_ahead_ms: the state's
 * own time less our clock. */
void clock_judge(const struct clock_reading *others, size_t n, bool unset, int64_t state_ahead_ms,
                 struct clock_judgement *ret);

#endif
