/* SPDX-License-Identifier: Apache-2.0 */
/*
 * container_devices - find all devices of a container, whether it names them by path or requests
 * them through the Container Device Interface (CDI). Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_CONTAINER_DEVICES_H
#define WHERRY_RUNTIME_CONTAINER_CONTAINER_DEVICES_H

#include "runtime/bundle/device.h"

struct image;
struct oci_runtime;
struct runtime;

/* Fill @ret_set with the devices of @spec, which the OCI runtime @oci will run. If @spec has
 * "runtime: nvidia", GPUs may also be requested by the environment of @image, which may be NULL.
 * Fails as device_find() does. If a device is missing or no longer matches its CDI file, returns
 * ERR_NOTFOUND with REASON_DEVICE_UNAVAILABLE. */
int container_devices_find(const struct runtime *rt, const struct container_spec *spec,
                           const struct image *image, const struct oci_runtime *oci,
                           struct device_set *ret_set, struct err *err);

#endif
