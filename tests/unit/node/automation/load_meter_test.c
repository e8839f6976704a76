/* SPDX-License-Identifier: Apache-2.0 */
/* From the nodes' counters to a service's load. */
#include "node/automation/autoscale/load_meter.h"

#include "base/base.h"

#include <setjmp.h>

#include <cmocka.h>

enum {
    SILENT = -1,
    NO_INGRESS = -2,
    WALL_MS = 1000000,
};

static const struct autoscale by_cpu = {.cpu_percent = 70}, by_requests = {.requests_milli = 1};

static int64_t open_requests; /* from each node to each task */

/* Task 1 on node 1 has been healthy for long, and task 2 on node 2 since @second_ms. */
static void start(struct load_meter *meter, int64_t second_ms)
{
    const struct task tasks[] = {
        {.id = 1, .slot = 1, .node_id = 1, .state = TASK_RUNNING},
        {.id = 2, .slot = 2, .node_id = 2, .state = TASK_RUNNING, .state_ms = second_ms},
    };
    *meter = (struct load_meter){0};
    load_meter_set_tasks(meter, tasks, 2, 0, WALL_MS);
}

/* At @second, each counter on node 1 is @one and on node 2 @two: CPU in ms, or requests. */
static struct autoscale_sample sample(struct load_meter *meter, const struct autoscale *settings,
                                      int64_t second, int64_t one, int64_t two)
{
    struct load_node nodes[] = {{.id = 1, .name = "n1"}, {.id = 2, .name = "n2"}};
    for (size_t i = 0; i < 2; i++) {
        struct load_reading *r = &nodes[i].reading;
        const int64_t value = i == 0 ? one : two;
        if (value == SILENT)
            continue;
        load_meter_ask(meter, settings, &nodes[i]);
        r->time_ns = (second + 500 * nodes[i].id) * 1000000000; /* each has its own clock */
        r->ingress = value == NO_INGRESS ? LOAD_INGRESS_ABSENT : LOAD_INGRESS_READ;
        for (size_t k = 0; k < r->cpu_n; k++)
            r->cpu[k].value = value * 1000000;
        for (size_t k = 0; k < r->requests_n; k++) {
            r->requests[k].value = value;
            r->requests[k].open = open_requests;
        }
    }
    const struct autoscale_sample s = load_meter_sample(meter, settings, nodes, 2, second * 1000);
    for (size_t i = 0; i < 2; i++)
        record_release(&load_reading_type, &nodes[i].reading);
    return s;
}

static void requests_that_stay_open_are_load(void **state)
{
    struct load_meter m;
    (void)state;
    start(&m, 0);
    sample(&m, &by_requests, 0, 0, 0);
    open_requests = 5;
    assert_int_equal(sample(&m, &by_requests, 5, 5, 5).requests_milli, 4000);
    assert_int_equal(sample(&m, &by_requests, 10, 5, 5).requests_milli, 20000);
    assert_int_equal(sample(&m, &by_requests, 15, 55, 55).requests_milli, 40000);
    open_requests = 0;
    assert_int_equal(sample(&m, &by_requests, 20, 55, 55).requests_milli, 0);
    load_meter_release(&m);
}

static void requests_add_up_over_nodes_gaps_and_reloads(void **state)
{
    struct load_meter m;
    (void)state;
    start(&m, 0);
    struct autoscale_sample s = sample(&m, &by_requests, 0, 90000, 90000);
    assert_true(s.quality == SAMPLE_PARTIAL && s.requests_milli == 0);
    s = sample(&m, &by_requests, 5, 90050, 90100);
    assert_true(s.quality == SAMPLE_COMPLETE && s.requests_milli == 60000);
    s = sample(&m, &by_requests, 10, 90100, SILENT);
    assert_true(s.quality == SAMPLE_MISSING && s.requests_milli == 20000);
    assert_string_equal(m.missing, "n2 does not answer");
    s = sample(&m, &by_requests, 15, 90150, 90300);
    assert_true(s.quality == SAMPLE_COMPLETE && s.requests_milli == 60000);
    s = sample(&m, &by_requests, 20, 25, 90400);
    assert_true(s.quality == SAMPLE_PARTIAL && s.requests_milli == 50000);
    s = sample(&m, &by_requests, 25, 75, NO_INGRESS);
    assert_true(s.quality == SAMPLE_COMPLETE && s.requests_milli == 20000);
    assert_int_equal(sample(&m, &by_requests, 30, NO_INGRESS, NO_INGRESS).quality, SAMPLE_MISSING);
    load_meter_release(&m);
}

static void a_task_that_warms_up_counts_no_more_than_the_others(void **state)
{
    struct load_meter m;
    (void)state;
    start(&m, WALL_MS);
    assert_int_equal(sample(&m, &by_cpu, 0, 7000, 0).quality, SAMPLE_PARTIAL);
    struct autoscale_sample s = sample(&m, &by_cpu, 10, 8000, 10000);
    assert_true(s.quality == SAMPLE_COMPLETE && s.serving == 2 && s.serving_slots == 2);
    assert_true(s.cpu_micro == 200000 && s.cpu_all_micro == 1100000);
    assert_int_equal(sample(&m, &by_cpu, 30, 10000, 30000).cpu_micro, 1100000);
    assert_int_equal(sample(&m, &by_cpu, 35, SILENT, 30000).quality, SAMPLE_MISSING);
    load_meter_release(&m);
}

/* At @second, the container of the only task is in its @run, and has used @cpu_ms in it. */
static struct autoscale_sample sample_run(struct load_meter *meter, int64_t second, int64_t run,
                                          int64_t cpu_ms)
{
    const struct task task = {.id = 1, .slot = 1, .node_id = 1, .state = TASK_RUNNING};
    struct load_counter cpu = {.task_id = 1, .value = cpu_ms * 1000000, .run = run};
    const struct load_node node = {
        .id = 1, .reading = {.cpu = &cpu, .cpu_n = 1, .time_ns = second * 1000000000}};
    load_meter_set_tasks(meter, &task, 1, second * 1000, WALL_MS);
    return load_meter_sample(meter, &by_cpu, &node, 1, second * 1000);
}

static void stopping_to_sleep_and_waking_leave_samples_complete(void **state)
{
    (void)state;
    for (int sleeps = 0; sleeps < 2; sleeps++) {
        struct load_meter m = {.stops_to_sleep = sleeps};
        const enum sample_quality quality = sleeps ? SAMPLE_COMPLETE : SAMPLE_PARTIAL;
        assert_int_equal(sample_run(&m, 5, 1, 900).quality, SAMPLE_PARTIAL);
        assert_int_equal(sample_run(&m, 10, 0, 0).quality, quality);
        assert_int_equal(sample_run(&m, 15, 1, 950).quality, quality);
        assert_int_equal(sample_run(&m, 20, 1, 900).quality, quality);
        assert_int_equal(sample_run(&m, 25, 1, 5900).cpu_all_micro, 1000000);
        load_meter_release(&m);
    }
}

static void a_task_on_a_node_that_is_down_leaves_the_sample_incomplete(void **state)
{
    struct load_meter m;
    (void)state;
    start(&m, 0);
    const struct autoscale_sample s =
        load_meter_sample(&m, &(struct autoscale){0}, &(struct load_node){.id = 2}, 1, 0);
    assert_true(s.quality == SAMPLE_PARTIAL && s.serving == 1 && s.serving_slots == 0);
    load_meter_release(&m);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(requests_that_stay_open_are_load),
        cmocka_unit_test(requests_add_up_over_nodes_gaps_and_reloads),
        cmocka_unit_test(a_task_that_warms_up_counts_no_more_than_the_others),
        cmocka_unit_test(stopping_to_sleep_and_waking_leave_samples_complete),
        cmocka_unit_test(a_task_on_a_node_that_is_down_leaves_the_sample_incomplete),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
