/* SPDX-License-Identifier: Apache-2.0 */
#include "store/run_once.h"

#include "base/base.h"

bool spec_may_complete(const struct spec *spec)
{
    return mode_is_job(spec->mode) || spec->restart.condition != RESTART_ANY;
}

bool spec_awaits_completion(const struct spec *dependent, const char *name)
{
    for (size_t i = 0; i < dependent->depends_on_n; i++)
        if (dependent->depends_on[i].condition == DEPENDS_COMPLETED &&
            str_equal(dependent->depends_on[i].service, name))
            return true;
    return false;
}

bool service_is_migration(const struct service *service, const struct service *others, size_t n)
{
    for (size_t i = 0; i < n && spec_may_complete(&service->spec); i++)
        if (others[i].stack_id == service->stack_id && !others[i].removed &&
            spec_awaits_completion(&others[i].spec, service->name))
            return true;
    return false;
}
