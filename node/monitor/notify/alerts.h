/* SPDX-License-Identifier: Apache-2.0 */
/*
 * alerts - decides which findings (problems that `wherry status` shows) must be sent
 * to a notifier, such as a webhook or a mail address.
 *
 * A finding is reported once it has lasted for rules.after_ms, and is resolved once it has been
 * gone for as long. Shorter gaps do not count, so a task that keeps crashing causes one message.
 * Pure.
 */
#ifndef WHERRY_NODE_MONITOR_NOTIFY_ALERTS_H
#define WHERRY_NODE_MONITOR_NOTIFY_ALERTS_H

#include "cluster/api/api_health.h"
#include "store/notifier.h"

struct zone;

/* One message to a notifier. A webhook receives this struct as JSON. */
struct notice {
    char *id;      /* random */
    char *cluster; /* the cluster's UUID */
    char *member;  /* the name of the node that sends the message */
    int64_t at_ms;
    char *level; /* the highest severity among @problems, or "well" if there are none */
    char *title;
    char *text;
    struct alert *problems;
    size_t problems_n;
    struct alert *resolved;
    size_t resolved_n;
} RECORD(notice);

/* One finding that this node has seen, with the first and the last time that it saw it. */
struct sighting {
    char *key;        /* identifies the problem by its severity, object and reason */
    char *legacy_key; /* matches alerts that older releases stored without a reason */
    int64_t first_ms;
    int64_t last_ms;
} RECORD(sighting);

/* The findings that this node has seen lately. Zero the struct when the node begins to watch. */
struct sightings {
    int64_t since_ms; /* when the node began to watch */
    struct sighting *seen;
    size_t seen_n;
} RECORD(sightings);

/* Record the findings of @health in @sightings. Append to the zeroed @notice the new and the
 * resolved problems that @notifier must be sent now, and to the zeroed @open the problems that stay
 * unresolved. The caller releases both. If @quiet is set (during quiet hours), only findings of the
 * severity FINDING_BROKEN are sent, and only if the notifier's rules.wake is set. */
void alerts_judge(const struct notifier *notifier, const struct health_reply *health,
                  int64_t now_ms, bool quiet, struct sightings *sightings, struct notice *notice,
                  struct delivery *open);

/* Append a copy of @alert to a list. */
void alerts_add(struct alert **list, size_t *n, const struct alert *alert);

/* Return 1 if @now_ms is within @hours ("22:00-07:00") in the time zone @zone, and 0 if it is not
 * or @hours is empty. Returns ERR_INVALID if @hours is malformed. */
int alerts_is_quiet(const char *hours, const struct zone *zone, int64_t now_ms);

#endif
