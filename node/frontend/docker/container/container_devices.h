/* SPDX-License-Identifier: Apache-2.0 */
/*
 * container_devices - Devices and DeviceRequests of Docker's HostConfig. Pure.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_CONTAINER_DEVICES_H
#define WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_CONTAINER_DEVICES_H

#include "base/container/container_options.h"

#include <jansson.h>

/* Add the device requests of @host to @options. A CDI name among the devices of @options becomes a
 * request too: that is how older clients send it. ERR_INVALID for a request that no node could
 * satisfy; what has no effect is added to @warnings. */
int docker_device_requests_read(const json_t *host, struct container_options *options,
                                json_t *warnings, struct err *err);

/* Return the Devices of @options as a new list. */
json_t *docker_devices_show(const struct container_options *options);

/* Return the DeviceRequests of @options as a new list, or NULL if there are none. */
json_t *docker_device_requests_show(const struct container_options *options);

#endif
