/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_devices - reads and shows Devices and DeviceRequests of Docker's HostConfig. Pure.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_DOCKER_DEVICES_H
#define WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_DOCKER_DEVICES_H

#include "base/container/container_options.h"

#include <jansson.h>

/* Add the DeviceRequests of the HostConfig @host to @options. A CDI (Container Device Interface)
 * name among the devices of @options also becomes a request, because older clients send such names
 * as devices. Returns ERR_INVALID for a request that no node could satisfy. Appends a warning to
 * @warnings for each setting that has no effect. */
int docker_devices_read_requests(const json_t *host, struct container_options *options,
                                 json_t *warnings, struct err *err);

/* Return the Devices of @options as a new list. */
json_t *docker_devices_show(const struct container_options *options);

/* Return the DeviceRequests of @options as a new list, or NULL if there are none. */
json_t *docker_devices_show_requests(const struct container_options *options);

#endif
