/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/placement/device_fit.h"

#include "base/base.h"
#include "base/container/device_request.h"
#include "scheduler/placement/filter.h"

/* The image may set the variable too, so without it any GPU has to do. */
static struct device_request implied_request(const struct spec *spec)
{
    struct device_request request;
    if (!device_request_of_nvidia(nvidia_visible_devices(spec->environment, spec->environment_n),
                                  &request))
        request = (struct device_request){.driver = str_copy(NVIDIA_RUNTIME), .count = 1};
    return request;
}

bool device_fit(const struct spec *spec, const struct node *node, struct err *why)
{
    const struct container_options *o = &spec->options;
    for (size_t i = 0; i < o->device_requests_n; i++)
        if (device_request_select(&o->device_requests[i], &node->inventory, NULL, why) < 0)
            return false;
    if (o->device_requests_n > 0 || !options_request_devices(o) ||
        node_fit_runtime(NVIDIA_RUNTIME, node))
        return true;
    cleanup_of(device_request) struct device_request implied = implied_request(spec);
    return device_request_select(&implied, &node->inventory, NULL, why) == 0;
}

bool device_fit_lists_nvidia(const struct node *node)
{
    for (size_t i = 0; i < node->inventory.devices_n; i++)
        if (str_starts(str_or_empty(node->inventory.devices[i].name), NVIDIA_KIND "="))
            return true;
    return false;
}

void device_fit_describe(const struct spec *spec, struct buf *out)
{
    for (size_t i = 0; i < spec->options.device_requests_n; i++) {
        buf_puts(out, i > 0 ? " and " : "");
        device_request_describe(&spec->options.device_requests[i], out);
    }
    if (spec->options.device_requests_n == 0) {
        cleanup_of(device_request) struct device_request implied = implied_request(spec);
        device_request_describe(&implied, out);
    }
}
