/* SPDX-License-Identifier: Apache-2.0 */
/*
 * alerts - decides which findings a notifier must be told about.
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

struct sighting {
    char *key;
    char *legacy_key;
    int64_t first_ms;
    int64_t last_ms;
} RECORD(sighting);

/* What this node has seen lately. Zeroed when it begins to watch. */
struct sightings {
    int64_t since_ms;
    struct sighting *seen;
    size_t seen_n;
} RECORD(sightings);

/* Take @health into @sightings. @notice gets the problems and the resolved ones that are to be sent
 * now, and @open the alerts that are open after that. @quiet: these are quiet hours. */
void alerts_judge(const struct notifier *notifier, const struct health_reply *health,
                  int64_t now_ms, bool quiet, struct sightings *sightings, struct notice *notice,
                  struct delivery *open);

/* Append a copy of @alert to a list. */
void alerts_add(struct alert **list, size_t *n, const struct alert *alert);

/* 1 when @now_ms is within @hours ("22:00-07:00") in @zone, else 0; ERR_INVALID for other text. */
int alerts_is_quiet(const char *hours, const struct zone *zone, int64_t now_ms);

#endif
