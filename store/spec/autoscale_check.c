/* SPDX-License-Identifier: Apache-2.0 */
#include "store/spec/autoscale_check.h"

#include "base/base.h"

static bool is_delay(int64_t ms, int64_t max_ms)
{
    return ms == 0 || (ms >= AUTOSCALE_DELAY_MIN_MS && ms <= max_ms);
}

/* These return what is wrong, or NULL. */
static const char *check_numbers(const struct autoscale *a)
{
    if (a->max < 1)
        return "max is required: the most tasks that the service may have";
    if (a->min < 1)
        return "min must be at least 1; use x-wherry.sleep to let the last task sleep when idle";
    if (a->min > a->max)
        return "min must not be greater than max";
    if (a->cpu_percent == 0 && a->requests_milli == 0)
        return "a target is required: set cpu, requests or both";
    if (a->cpu_percent < 0 || a->cpu_percent > AUTOSCALE_CPU_MAX || a->requests_milli < 0 ||
        a->requests_milli > AUTOSCALE_REQUESTS_MAX * 1000LL)
        return "the target for cpu or requests is out of range";
    if (!is_delay(a->up_delay_ms, AUTOSCALE_UP_DELAY_MAX_MS))
        return "up-delay must be from 1s to 10m";
    if (!is_delay(a->down_delay_ms, AUTOSCALE_DELAY_MAX_MS))
        return "down-delay must be from 1s to 24h";
    if (!is_delay(a->warm_up_ms, AUTOSCALE_DELAY_MAX_MS))
        return "warm-up must be from 1s to 24h";
    return NULL;
}

static bool has_site(const struct spec *spec)
{
    for (size_t i = 0; i < spec->routes_n; i++)
        if (!*str_or_empty(spec->routes[i].redirect))
            return true;
    return false;
}

static bool has_static_address(const struct spec *spec)
{
    for (size_t i = 0; i < spec->networks_n; i++) {
        const struct attachment *a = &spec->networks[i];
        if (*str_or_empty(a->address) || *str_or_empty(a->address6) || *str_or_empty(a->mac))
            return true;
    }
    return false;
}

static const char *check_service(const struct spec *spec)
{
    if (mode_is_job(spec->mode))
        return "a job cannot be autoscaled";
    if (mode_is_global(spec->mode))
        return "a global service runs one task on every node and cannot be autoscaled";
    if (spec->single || spec_is_standalone(spec))
        return "a single-instance service cannot be autoscaled";
    if (*str_or_empty(spec->network_of))
        return "a service that shares another one's network cannot be autoscaled";
    if (*str_or_empty(spec->partner))
        return "a service that shares another one's PID or IPC namespace cannot be autoscaled";
    if (has_static_address(spec))
        return "a service with a static IP or MAC address cannot be autoscaled";
    if (spec->autoscale.requests_milli > 0 && !has_site(spec))
        return "cannot scale by requests, because only ingress requests are counted and this "
               "service has no site; add x-wherry.ingress, or scale by cpu";
    if (spec->limits.cpu_milli > 0 && spec->autoscale.cpu_percent > AUTOSCALE_CPU_OF_LIMIT_MAX)
        return "cpu is a percentage of the service's CPU limit and must be at most 90, so that a "
               "task can exceed it";
    return NULL;
}

int autoscale_check(const struct spec *spec, struct err *err)
{
    static const struct autoscale none;
    if (record_equal(&autoscale_type, &spec->autoscale, &none))
        return 0;
    const char *wrong = check_numbers(&spec->autoscale);
    if (!wrong)
        wrong = check_service(spec);
    return wrong ? err_set(err, ERR_INVALID, "%s", wrong) : 0;
}

const char *autoscale_problem_text(enum autoscale_problem problem)
{
    switch (problem) {
    case AUTOSCALE_AT_MAX:
        return "needs more tasks than autoscale.max allows";
    case AUTOSCALE_AT_QUOTA:
        return "needs more tasks than its quota allows";
    case AUTOSCALE_UNMEASURED:
        return "cannot be autoscaled reliably, because its load cannot be measured";
    case AUTOSCALE_NONE:
        break;
    }
    return "";
}
