/* SPDX-License-Identifier: Apache-2.0 */
/* The health check of a container and its results, as `docker inspect` shows them. */
#include "node/frontend/docker/container/container_internal.h"

#include "node/task/agent/task_drain.h"
#include "store/task/task_serving.h"

static json_t *show_test(const struct health_spec *check)
{
    if (check->test_n == 3 && str_equal(check->test[0], "/bin/sh") &&
        str_equal(check->test[1], "-c"))
        return json_pack("[s o]", "CMD-SHELL", docker_json_text(check->test[2]));
    json_t *test = docker_json_strings(check->test, check->test_n);
    json_array_insert_new(test, 0, json_string("CMD"));
    return test;
}

json_t *docker_healthcheck_show(const struct health_spec *check)
{
    const struct {
        const char *key;
        int64_t ms;
    } times[] = {{"Interval", check->interval_ms},
                 {"Timeout", check->timeout_ms},
                 {"StartPeriod", check->start_period_ms},
                 {"StartInterval", check->start_interval_ms}};
    if (!health_is_checked(check))
        return NULL;
    json_t *json = json_object();
    if (check->probe == PROBE_COMMAND)
        json_object_set_new(json, "Test", show_test(check));
    for (size_t i = 0; i < ARRAY_SIZE(times); i++)
        if (times[i].ms > 0)
            json_object_set_new(json, times[i].key, swarm_json_of_ms(times[i].ms));
    if (check->retries > 0)
        json_object_set_new(json, "Retries", json_integer(check->retries));
    return json;
}

enum task_health docker_health_of(struct daemon *d, const struct task *task)
{
    if (task_drain_hands_over(d->store, task))
        return HEALTH_UNHEALTHY;
    return task->ports.awaited && task_is_silent(task) ? HEALTH_STARTING : task->health;
}

json_t *docker_health_show(struct daemon *d, const struct docker_container *c, bool runs)
{
    const struct container_details *details = &c->details;
    const enum task_health health = docker_health_of(d, &c->task);
    if (health == HEALTH_NONE && !health_is_checked(&c->spec.health) &&
        !health_is_checked(&details->check))
        return NULL;
    json_t *log = json_array();
    for (size_t i = 0; i < details->results_n; i++) {
        const struct health_result *r = &details->results[i];
        json_array_append_new(
            log, json_pack("{so so sI so}", "Start", docker_json_time(r->started_ms), "End",
                           docker_json_time(r->ended_ms), "ExitCode", (json_int_t)r->exit_code,
                           "Output", docker_json_text(r->output)));
    }
    const char *status = health != HEALTH_NONE ? task_health_names[health]
                         : runs                ? "starting"
                                               : "unhealthy";
    return json_pack("{ss sI so}", "Status", status, "FailingStreak", (json_int_t)details->failures,
                     "Log", log);
}
