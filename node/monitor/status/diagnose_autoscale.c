/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/status/diagnose_autoscale.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/monitor/status/diagnose.h"
#include "store/spec/autoscale_check.h"

void diagnose_autoscale(const struct service *s, const char *name, struct health_reply *to)
{
    static const struct {
        int reason;
        const char *advice;
    } problems[] = {
        [AUTOSCALE_AT_MAX] = {REASON_AUTOSCALE_AT_MAX,
                              "raise max or the target in x-wherry.autoscale, and deploy"},
        [AUTOSCALE_AT_QUOTA] = {REASON_AUTOSCALE_AT_QUOTA,
                                "ask an admin to raise the quota, or free some of it"},
        [AUTOSCALE_UNMEASURED] =
            {REASON_AUTOSCALE_UNMEASURED,
             "it keeps its tasks meanwhile; check the nodes and their ingress"},
    };
    const enum autoscale_problem problem = s->autoscale.problem;
    if (problem == AUTOSCALE_NONE || problem >= ARRAY_SIZE(problems))
        return;
    diagnose_add(to, problems[problem].reason, FINDING_WARNING, "service", name,
                 problems[problem].advice, "%s: %s", autoscale_problem_text(problem),
                 str_or_empty(s->autoscale.detail));
}
