/* SPDX-License-Identifier: Apache-2.0 */
/* The three ways in which a Compose file asks for a GPU. */
#include "cli/compose/compose.h"

#include "base/base.h"
#include "base/fs/file.h"

#include <setjmp.h>
#include <stdarg.h>
#include <unistd.h>

#include <cmocka.h>

#include "compose_forms.h"

#define RESERVE(request) "deploy: {resources: {reservations: {devices: [" request "]}}}"
#define REQUEST(driver, count, ids, capabilities)                                                  \
    "\"device_requests\": [{\"driver\": \"" driver "\", \"count\": " count ", \"ids\": [" ids      \
    "], \"capabilities\": [" capabilities "]}]"

static void gpus_reservations_and_cdi_names_become_device_requests(void **state)
{
    static const struct form forms[] = {
        {"gpus: all", REQUEST("", "-1", "", "")},
        {"gpus: [{driver: nvidia, count: 2}]", REQUEST("nvidia", "2", "", "")},
        {"gpus: [device_ids: ['0, 1', 3]]", REQUEST("", "0", "\"0\", \"1\", \"3\"", "")},
        {"gpus: [count: 0]", "\"device_requests\": []"},
        {RESERVE("capabilities: [gpu]"), REQUEST("", "-1", "", "\"gpu\"")},
        {RESERVE("{driver: nvidia, count: all, capabilities: [gpu, video]}"),
         REQUEST("nvidia", "-1", "", "\"gpu\", \"video\"")},
        {RESERVE("{device_ids: [0, '3'], capabilities: [gpu]}"),
         REQUEST("", "0", "\"0\", \"3\"", "\"gpu\"")},
        {RESERVE("{driver: cdi, device_ids: [a.org/tpu=all], capabilities: [tpu]}"),
         REQUEST("cdi", "0", "\"a.org/tpu=all\"", "\"tpu\"")},
        {"devices: [a.org/gpu=all, a.org/gpu=all]", REQUEST("cdi", "0", "\"a.org/gpu=all\"", "")},
        {"devices: ['a.org/gpu=0:1']", REQUEST("cdi", "0", "\"a.org/gpu=0:1\"", "")},
        {"devices: [{source: a.org/gpu=0, target: a.org/gpu=0, permissions: rwm}]",
         REQUEST("cdi", "0", "\"a.org/gpu=0\"", "")},
    };
    (void)state;
    check_forms(forms, ARRAY_SIZE(forms));
}

static void a_request_that_cannot_be_honored_is_refused_or_warned_about(void **state)
{
    static const struct form faults[] = {
        {"gpus: 2", "c.yaml:4:11: services.web.gpus: invalid value '2'"},
        {"gpus: [count: some]", "c.yaml:4:19: services.web.gpus.count: invalid count 'some'"},
        {"gpus: [{count: 1, device_ids: [0]}]",
         "c.yaml:4:12: services.web.gpus: a device request cannot have both"},
        {"gpus: [driver: 3dfx]", "c.yaml:4:18: services.web.gpus: unknown device driver '3dfx'"},
        {"gpus: [device_ids: ['0,']]", "c.yaml:4:22: services.web.gpus: invalid device ID ''"},
        {"devices: [a.org/gpu]", "c.yaml:4:15: services.web.devices: 'a.org/gpu' must be an "
                                 "absolute path, or a CDI name such as a.org/gpu=all"},
        {"devices: [gpu=all]", "c.yaml:4:15: services.web.devices: invalid CDI name"},
        {"devices: ['a.org/gpu=0:r']", "c.yaml:4:15: services.web.devices: the CDI device"},
        {"gpus: all\n    runtime: vm", "c.yaml:4:11: services.web: gpus is not supported with"},
        {"gpus: all\n    userns_mode: auto", "c.yaml:2:3: services.web: userns_mode: auto cannot"},
    };
    static const struct form warnings[] = {
        {"gpus: [options: {a: b}]", "'options' is ignored"},
        {"deploy: {resources: {reservations: {generic_resources: [discrete_resource_spec: "
         "{kind: NVIDIA-GPU, value: 1}]}}}",
         "'NVIDIA-GPU' is only a count"},
    };
    (void)state;
    check_faults(faults, ARRAY_SIZE(faults));
    check_warnings(warnings, ARRAY_SIZE(warnings));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(gpus_reservations_and_cdi_names_become_device_requests),
        cmocka_unit_test(a_request_that_cannot_be_honored_is_refused_or_warned_about),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
