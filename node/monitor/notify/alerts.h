/* SPDX-License-Identifier: Apache-2.0 */
/*
 * alerts - decides which findings (problems that `wherry status` shows) must be sent to a notifier,
 * such as a webhook or a mail address.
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

/* One message. A webhook gets exactly this. */
struct notice {
    char *id;      /* random */
    char *cluster; /* its uuid */
    char *member;  /* that sends it */
    int64_t at_ms;
    char *level; /* the worst of @problems, or "well" */
    char *title;
    char *text;
    struct alert *problems;
    size_t problems_n;
    struct alert *resolved;
    size_t resolved_n;
} RECORD(notice);

/* One finding that this node has seen, with the first and the last time that it saw it. */
struct sighting {
    char *key;
    char *legacy_key;
    int64_t first_ms;
    int64_t last_ms;
} RECORD(sighting);

/* What this node has seen lately. Zeroed when it begins to watch. */
struct sightings {
    int64_t since_ms; /* when it began to watch */
    struct sighting *seen;
    size_t seen_n;
} RECORD(sightings);

/* Record the findings of @health in @sightings. Append to the zeroed @notice the new and the
 * resolved problems that @notifier must be sent now, and to the zeroed @open those that stay
 * unresolved. The caller releases both. With @quiet (quiet hours), only broken things are sent, and
 * only if rules.wake is set. */
void alerts_judge(const struct notifier *notifier, const struct health_reply *health,
                  int64_t now_ms, bool quiet, struct sightings *sightings, struct notice *notice,
                  struct delivery *open);

/* Append a copy of @alert to a list. */
void alerts_add(struct alert **list, size_t *n, const struct alert *alert);

/* Return 1 if @now_ms is within @hours ("22:00-07:00") in the time zone @zone, and 0 if it is not
 * or @hours is empty. Returns ERR_INVALID if @hours is malformed. */
int alerts_is_quiet(const char *hours, const struct zone *zone, int64_t now_ms);

#endif
