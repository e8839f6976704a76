/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/docker/container/docker_devices.h"

#include "base/container/device_request.h"
#include "base/list.h"
#include "node/frontend/docker/container/container_internal.h"

static void read_texts(const json_t *list, char ***texts, size_t *n, struct err *err)
{
    const json_t *item;
    JSON_EACH (item, list)
        ARRAY_ADD(*texts, *n) = str_copy(swarm_json_text(item, "", err));
}

/* Capabilities are alternatives, each a list: the first that is valid counts. */
static int read_request(const json_t *given, struct container_options *o, struct err *err)
{
    const json_t *alternatives = swarm_json_list(given, "Capabilities", err);
    struct err why = {0};
    for (size_t i = 0; i == 0 || i < json_array_size(alternatives); i++) {
        cleanup_of(device_request) struct device_request request = {
            .driver = str_copy(swarm_json_text(given, "Driver", err)),
            .count = swarm_json_number(given, "Count", err)};
        const json_t *ids = swarm_json_list(given, "DeviceIDs", err), *id;
        JSON_EACH (id, ids)
            device_request_add_ids(&request, swarm_json_text(id, "", err));
        read_texts(swarm_json_list(json_array_get(alternatives, i), "", err), &request.capabilities,
                   &request.capabilities_n, err);
        if (request.count == 0 && request.ids_n == 0)
            return 0;
        if (request.count < 0)
            request.count = DEVICE_COUNT_ALL;
        if (device_request_check(&request, &why) == 0) {
            record_copy(&device_request_type, &request, &LIST_ADD(o->device_requests));
            return 0;
        }
    }
    *err = why;
    return why.code;
}

static void convert_cdi_names(struct container_options *o)
{
    size_t kept = 0;
    for (size_t i = 0; i < o->devices_n; i++) {
        if (!cdi_name_is_valid(str_or_empty(o->devices[i].source))) {
            o->devices[kept++] = o->devices[i];
            continue;
        }
        device_request_add_cdi(o, o->devices[i].source);
        record_release(&device_spec_type, &o->devices[i]);
    }
    o->devices_n = kept;
}

int docker_devices_read_requests(const json_t *host, struct container_options *options,
                                 json_t *warnings, struct err *err)
{
    const json_t *requests = swarm_json_list(host, "DeviceRequests", err), *item;
    JSON_EACH (item, requests) {
        size_t requests_n = options->device_requests_n;
        if (read_request(item, options, err) < 0)
            return err->code;
        if (options->device_requests_n == requests_n)
            json_array_append_new(warnings, json_string("A device request without a count or IDs "
                                                        "gets no device: add 'count: all'"));
        if (json_object_size(swarm_json_map(item, "Options", err)) > 0)
            json_array_append_new(warnings,
                                  json_string("Wherry ignores the options of a device request"));
    }
    if (options->devices_n <= OPTIONS_DEVICES_MAX)
        convert_cdi_names(options);
    return 0;
}

static json_t *show_request(const struct device_request *request)
{
    json_t *capabilities = request->capabilities_n > 0
                               ? docker_json_strings(request->capabilities, request->capabilities_n)
                               : json_pack("[s]", "gpu");
    json_t *shown = json_pack("{ss sI so s[o] sn}", "Driver", str_or_empty(request->driver),
                              "Count", (json_int_t)request->count, "DeviceIDs",
                              request->ids_n > 0 ? docker_json_strings(request->ids, request->ids_n)
                                                 : json_null(),
                              "Capabilities", capabilities, "Options");
    if (request->capabilities_n == 0 && str_equal(request->driver, DEVICE_DRIVER_CDI))
        json_object_set_new(shown, "Capabilities", json_null());
    return shown;
}

json_t *docker_devices_show(const struct container_options *options)
{
    json_t *devices = json_array();
    for (size_t i = 0; i < options->devices_n; i++) {
        const struct device_spec *d = &options->devices[i];
        json_array_append_new(
            devices, json_pack("{ss ss ss}", "PathOnHost", d->source, "PathInContainer",
                               *str_or_empty(d->target) ? d->target : d->source,
                               "CgroupPermissions", *str_or_empty(d->access) ? d->access : "rwm"));
    }
    return devices;
}

json_t *docker_devices_show_requests(const struct container_options *options)
{
    json_t *requests = options->device_requests_n > 0 ? json_array() : NULL;
    for (size_t i = 0; i < options->device_requests_n; i++)
        json_array_append_new(requests, show_request(&options->device_requests[i]));
    return requests;
}
