/* SPDX-License-Identifier: Apache-2.0 */
/*
 * survey_report - what the results of probes mean, as findings of `wherry status`. Pure.
 */
#ifndef WHERRY_NODE_NETWORK_PROBE_SURVEY_REPORT_H
#define WHERRY_NODE_NETWORK_PROBE_SURVEY_REPORT_H

#include "node/network/probe/survey.h"

struct health_reply;

enum {
    /* A verdict is confirmed by a probe that begins this long after the first. That is more than
     * pings need to notice a lost node. */
    SURVEY_CONFIRM_MS = 3000,
    /* For this long it is a warning that something has been closed, even if it may be on purpose.
     */
    SURVEY_RECENT_MS = 3600000,
};

enum path_severity {
    SEVERITY_NONE,
    SEVERITY_NOTE,
    SEVERITY_WARNING,
    SEVERITY_BROKEN,
};

/* Add @result to @history. Its probe ran from @began_ms to @ended_ms. */
void survey_report_note(struct path_history *history, const struct path_result *result,
                        int64_t began_ms, int64_t ended_ms);

/* Return how bad the last result of @path is at @now_ms, whether or not it is confirmed. */
enum path_severity survey_report_severity(const struct survey_path *path, int64_t now_ms);

/* Add a finding about the node @name for each kind of confirmed failure in @survey.
 * Unless @is_detailed, they name no task and no rule. */
void survey_report_add(const struct survey *survey, const char *name, bool is_detailed,
                       int64_t now_ms, struct health_reply *to);

#endif
