/* SPDX-License-Identifier: Apache-2.0 */
/*
 * path_survey - ask all nodes about the host paths of a stack that is not deployed yet.
 *
 * A plan needs to know what the nodes would report after the deploy. Loop thread, except for
 * path_survey_apply().
 */
#ifndef WHERRY_NODE_API_DEPLOY_PATH_SURVEY_H
#define WHERRY_NODE_API_DEPLOY_PATH_SURVEY_H

#include "cluster/api/api.h"
#include "store/store.h"

struct daemon;

/* One report for each node that answered. */
struct path_survey {
    struct change_path_report *reports;
    size_t reports_n;
};

/* Ask the nodes about the host paths of @request, put their reports into the zeroed @survey, and
 * call @cb. If there is nothing to ask, @cb is called before this function returns. A node that
 * does not answer within a few seconds is left out. */
void path_survey_run(struct daemon *d, const struct deploy_request *request,
                     struct path_survey *survey, void (*cb)(void *arg), void *arg);

/* Apply the reports of @survey to @copy, which is a copy of the cluster state. */
void path_survey_apply(const struct path_survey *survey, struct store *copy);

/* Free the reports, and zero @survey. */
void path_survey_release(struct path_survey *survey);

#endif
