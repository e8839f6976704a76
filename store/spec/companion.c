/* SPDX-License-Identifier: Apache-2.0 */
#include "store/spec/companion.h"

#include "base/base.h"
#include "store/model.h"

bool companion_is_with(const struct service *companion, const struct service *host)
{
    const struct spec *spec = &companion->spec;
    if (!str_equal(spec_beside(spec), host->name))
        return false;
    if (!*str_or_empty(spec->network_stack))
        return companion->stack_id == host->stack_id;
    /* Only services that have a container_name are checked for companions in other stacks
     * (node/security/auth/shared_access.c). */
    bool named = *str_or_empty(host->spec.container_name) || spec_is_standalone(&host->spec);
    return str_equal(spec->network_stack, host->stack) && (named || spec_is_standalone(spec)) &&
           !host->spec.options.network_host && !*str_or_empty(host->spec.network_of);
}

bool companion_network_lasts(const struct task *task, const struct task *all, size_t n)
{
    if (!task_is_terminal(task->state))
        return true;
    if (task->state == TASK_ENDED || task->job_id != 0)
        return false;
    for (size_t i = 0; i < n; i++)
        /* A container of 'docker run' does not end with @task, so nothing may wait for it. */
        if (all[i].network_task == task->id && !task_is_terminal(all[i].state) &&
            (task->desired != DESIRED_END || !str_equal(all[i].stack, SOLO_STACK)))
            return true;
    return false;
}
