/* SPDX-License-Identifier: Apache-2.0 */
#include "store/spec/sleep_spec.h"

#include "base/base.h"
#include "base/container/vm_options.h"
#include "store/model.h"

const char *sleep_obstacle(const struct spec *spec)
{
    if (mode_is_job(spec->mode))
        return "a job";
    if (spec_is_standalone(spec))
        return "a container of 'docker run'";
    if (spec->options.network_host)
        return "a service with 'network_mode: host'";
    if (*str_or_empty(spec->network_of))
        return "a service that shares the network of another";
    if (*str_or_empty(spec->partner))
        return "a service that shares the PID or IPC namespace of another";
    if (vm_options_are_set(&spec->options))
        return "a service with 'runtime: vm'";
    return NULL;
}

int sleep_spec_validate(const struct spec *spec, const char *object, struct err *err)
{
    const struct sleep_spec *sleep = &spec->sleep;
    const char *obstacle = sleep_obstacle(spec);
    if (sleep->after_ms == 0 && sleep->mode == SLEEP_FREEZE && sleep->ignored_n == 0)
        return 0;
    if (sleep->after_ms < SLEEP_AFTER_MIN_MS || sleep->after_ms > INT64_MAX / 4)
        return err_set(err, ERR_INVALID, "%s: sleep: 'after' must be at least %d ms", object,
                       SLEEP_AFTER_MIN_MS);
    if (obstacle)
        return err_set(err, ERR_INVALID, "%s: %s cannot sleep", object, obstacle);
    if (sleep->ignored_n > SLEEP_IGNORED_PORTS_MAX)
        return err_set(err, ERR_TOOBIG, "%s: sleep: too many ignored ports (limit %d)", object,
                       SLEEP_IGNORED_PORTS_MAX);
    for (size_t i = 0; i < sleep->ignored_n; i++)
        if (sleep->ignored[i].port < 1 || sleep->ignored[i].port > UINT16_MAX)
            return err_set(err, ERR_INVALID, "%s: sleep: an ignored port must be from 1 to 65535",
                           object);
    return 0;
}
