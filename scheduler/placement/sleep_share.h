/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sleep_share - compute how much CPU and memory to reserve for a task that may sleep when it
 * is idle.
 *
 * A sleeping task is frozen or stopped until its next request (store/spec/sleep_spec.h). Below,
 * @setting is the cluster's sleep_reservation: the percentage of a reservation that is counted.
 *
 * Nodes decide by themselves which tasks sleep, so the scheduler assumes that most do. On a node
 * where sleeping frees a task's memory, only a percentage of its CPU and memory reservation is
 * counted. For a frozen task the rest of the memory is then in swap, so a node's memory and swap
 * together must still hold all of it. Pure.
 */
#ifndef WHERRY_SCHEDULER_PLACEMENT_SLEEP_SHARE_H
#define WHERRY_SCHEDULER_PLACEMENT_SLEEP_SHARE_H

#include "store/model.h"

/* What happens to a task that falls asleep. */
enum sleep_outcome {
    SLEEP_OUTCOME_NONE,    /* the task never sleeps */
    SLEEP_OUTCOME_FROZEN,  /* it is frozen and keeps its memory, as the node has no usable swap */
    SLEEP_OUTCOME_SWAPPED, /* it is frozen, and its memory goes to swap */
    SLEEP_OUTCOME_STOPPED,
};

/* The resources that a task reserves on a node. */
struct sleep_share {
    int64_t cpu_milli;
    int64_t memory_bytes;
    int64_t swap_bytes; /* the rest of its memory reservation, if swap has to hold that */
    bool reduced;       /* only a percentage of its reservation is counted */
};

/* True if tasks of @spec are frozen when they sleep, so that only swap frees their memory. */
bool sleep_wants_swap(const struct spec *spec);

/* Return what happens when a task of @spec falls asleep on @node. */
enum sleep_outcome sleep_outcome(const struct spec *spec, const struct node *node);

/* Return @setting if it is from 1 to 100, and otherwise SLEEP_RESERVATION_DEFAULT. */
int64_t sleep_percent(int64_t setting);

/* Return what a task of @spec reserves on @node, under the cluster's @setting. */
struct sleep_share sleep_share(const struct spec *spec, const struct node *node, int64_t setting);

/* Return how many bytes of swap on @node reservations may count on. zram counts half, as it takes
 * memory itself. */
int64_t sleep_swap_capacity(const struct node *node);

#endif
