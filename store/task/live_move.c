/* SPDX-License-Identifier: Apache-2.0 */
#include "store/task/live_move.h"

#include "base/base.h"
#include "base/container/device_request.h"
#include "base/container/vm_options.h"
#include "store/model.h"
#include "store/spec/companion.h"

static bool has_companion(const struct service *service, const struct service *all, size_t n)
{
    for (const struct service *s = all; s < all + n; s++)
        if (!s->removed && companion_is_with(s, service))
            return true;
    return false;
}

static bool has_scratch_in_memory(const struct spec *spec)
{
    for (size_t i = 0; i < spec->scratch_n; i++)
        if (spec->scratch[i].memory)
            return true;
    return false;
}

const char *live_move_obstacle(const struct service *service, const struct task *task,
                               const struct service *all, size_t n)
{
    const struct spec *spec = &service->spec;
    const struct container_options *options = &spec->options;
    if (task->revision != service->revision)
        return "its service is being updated";
    if (task->state != TASK_RUNNING)
        return "it is not running";
    if (task->health != HEALTH_NONE && task->health != HEALTH_HEALTHY)
        return "it is not healthy";
    if (*spec_beside(spec) || has_companion(service, all, n))
        return "it shares a namespace with another service";
    if (task->move_group != 0 && spec->replicas != 1)
        return "other replicas use its volumes";
    if (vm_options_are_set(options) || str_equal(options->runtime, "runsc"))
        return "it has a kernel of its own";
    if (options->network_host)
        return "it uses its node's network";
    if (options_have_userns(options))
        return "it has a user namespace";
    if (options->devices_n > 0 || options_request_devices(options))
        return "it uses devices";
    if (options->tty)
        return "it has a terminal";
    if (has_scratch_in_memory(spec))
        return "it has a scratch directory in memory";
    return spec->sleep.after_ms > 0 ? "it sleeps when it is idle" : NULL;
}
