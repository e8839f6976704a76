/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/service/service_state.h"

#include "base/base.h"
#include "cluster/api/api.h"

int64_t service_state_healthy_count(const struct service_info *s)
{
    if (str_ends(s->mode, "-job"))
        return s->complete;
    int64_t well = s->healthy + s->complete;
    return well < s->replicas ? well : s->replicas;
}

bool service_state_is_complete(const struct service_info *s)
{
    if (str_ends(s->mode, "-job"))
        return str_equal(s->state, "complete");
    return str_equal(s->state, "running") && s->replicas > 0 && s->complete >= s->replicas;
}

const char *service_state_text(const struct service_info *s)
{
    if (*str_or_empty(s->condition) && !str_equal(s->condition, s->state))
        return s->condition;
    return service_state_is_complete(s) ? "complete" : s->state;
}
