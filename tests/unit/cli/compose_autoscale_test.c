/* SPDX-License-Identifier: Apache-2.0 */
/* x-wherry.autoscale. */
#include "cli/compose/compose.h"

#include "base/base.h"

#include <setjmp.h>

#include <cmocka.h>

#include "compose_forms.h"

#define SCALE(keys) "x-wherry: {autoscale: {" keys "}}"
#define BY_CPU      SCALE("max: 3, cpu: 70") "\n    "
#define SITE(keys)  "x-wherry: {autoscale: {" keys "}, ingress: 'a.test:80'}"

static void the_keys_are_read(void **state)
{
    static const struct form forms[] = {
        {SCALE("max: 10, cpu: 70"), "{\"min\": 1, \"max\": 10, \"cpu_percent\": 70"},
        {SCALE("max: '10', cpu: 150%"), "\"max\": 10, \"cpu_percent\": 150"},
        {SCALE("min: 3, max: 10, cpu: 70"), "\"replicas\": 3"},
        {BY_CPU "deploy: {replicas: 2}", "\"replicas\": 2"},
        {SITE("max: 2, requests: 0.29"), "\"requests_milli\": 290"},
        {SCALE("max: 2, cpu: 1, up-delay: 1m, down-delay: 1h, warm-up: 2s"),
         "\"up_delay_ms\": 60000, \"down_delay_ms\": 3600000, \"warm_up_ms\": 2000"},
        {"x-wherry: {autoscale: false}", "\"autoscale\": {\"min\": 0, \"max\": 0"},
    };
    (void)state;
    check_forms(forms, ARRAY_SIZE(forms));
}

static void what_cannot_work_is_refused_with_its_place(void **state)
{
#define AT "c.yaml:4:27: services.web.x-wherry.autoscale: "
    static const struct form faults[] = {
        {SCALE("min: 0, max: 3, cpu: 70"), "c.yaml:4:33: services.web.x-wherry.autoscale.min: must "
                                           "be at least 1; use x-wherry.sleep"},
        {SCALE("min: 4, max: 3, cpu: 70"), AT "min must not be greater"},
        {SCALE("cpu: 70"), AT "max is required"},
        {"x-wherry: {autoscale: true}", AT "max is required"},
        {SCALE("max: 3"), AT "a target is required"},
        {SCALE("max: 3, cpu: 0.7"), "c.yaml:4:41: services.web.x-wherry.autoscale.cpu: must be"},
        {SITE("max: 3, requests: nan"), "c.yaml:4:46: services.web.x-wherry.autoscale.requests: "},
        {SCALE("max: 3, cpu: 70, down-delay: 0s"), AT "down-delay must be from 1s"},
        {SCALE("max: 3, requests: 5") "\n    ports: ['80:80']",
         AT "cannot scale by requests, because only ingress requests are counted"},
        {SCALE("max: 3, cpu: 95") "\n    cpus: 1", AT "cpu is a percentage of the service's CPU"},
        {BY_CPU "deploy: {mode: global}", AT "a global service"},
        {BY_CPU "deploy: {mode: replicated-job}", AT "a job"},
        {"x-wherry: {autoscale: {max: 3, cpu: 70}, single: true}", AT "a single-instance"},
        {BY_CPU "mac_address: '02:00:00:00:00:01'", AT "a service with a static"},
        {BY_CPU "scale: 4",
         "c.yaml:5:12: services.web: with autoscale, replicas sets the initial count"},
        {SCALE("max: 3, cpu: 70") "\n  side: {image: i, network_mode: 'service:web'}",
         "c.yaml:4:27: services.web: cannot be autoscaled, because service 'side'"},
        {SCALE("max: 3, cpu: 70") "\n  side: {image: i, network_mode: 'service:web', scale: 2, "
                                  "x-wherry: {sidecar: true}}",
         "c.yaml:5:56: services.side: a sidecar has as many replicas as 'web'"},
        {"x-wherry: {sidecar: true}",
         "c.yaml:2:3: services.web: x-wherry.sidecar requires network_mode"},
    };
    (void)state;
    check_faults(faults, ARRAY_SIZE(faults));
}

static void what_may_surprise_gets_a_warning(void **state)
{
    static const struct form forms[] = {
        {BY_CPU "volumes: ['v:/data']\nvolumes: {v: {}}", "will write to the same /data"},
        {SITE("max: 3, requests: 5") "\n    ports: ['8080:80']", "does not count requests to its"},
    };
    (void)state;
    check_warnings(forms, ARRAY_SIZE(forms));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_keys_are_read),
        cmocka_unit_test(what_cannot_work_is_refused_with_its_place),
        cmocka_unit_test(what_may_surprise_gets_a_warning),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
