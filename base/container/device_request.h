/* SPDX-License-Identifier: Apache-2.0 */
/*
 * device_request - match a request for GPUs or other devices against a node's CDI devices.
 *
 * The scheduler and the runtime both choose with device_request_select(), so they agree. Names are
 * those of the Container Device Interface specification: "VENDOR/CLASS=NAME", where "VENDOR/CLASS"
 * is the kind. A GPU is a device of the class "gpu". Pure functions; any thread.
 */
#ifndef WHERRY_BASE_CONTAINER_DEVICE_REQUEST_H
#define WHERRY_BASE_CONTAINER_DEVICE_REQUEST_H

#include "base/container/container_options.h"

#define DEVICE_DRIVER_CDI "cdi"
#define NVIDIA_RUNTIME    "nvidia"
#define NVIDIA_KIND       "nvidia.com/gpu"

enum {
    DEVICE_COUNT_ALL = -1,
    DEVICE_REQUESTS_MAX = 64, /* of a container; also the IDs and capabilities of a request */
    NODE_DEVICES_MAX = 256,
    NODE_CDI_ERRORS_MAX = 16,
};

/* True for a valid kind, "nvidia.com/gpu". */
bool cdi_kind_is_valid(const char *kind);

/* True for a valid full name, "nvidia.com/gpu=0". */
bool cdi_name_is_valid(const char *name);

/* ERR_INVALID when no node could ever satisfy @request. The store also calls this when it applies a
 * change, so the result may change only with a new feature level. */
int device_request_check(const struct device_request *request, struct err *err);

/* Add a request for the CDI device @name to @options, unless it has one. */
void device_request_add_cdi(struct container_options *options, const char *name);

/* Append the IDs in @text to @request. Docker joins IDs with commas, so one entry may hold several:
 * "0,1". */
void device_request_add_ids(struct device_request *request, const char *text);

/* Append what @request asks for: "2 nvidia GPUs", "nvidia.com/gpu=0". */
void device_request_describe(const struct device_request *request, struct buf *out);

/* Set @chosen, one flag for each device of @inventory, for those that @request gets; it may be
 * NULL. Fails with REASON_DEVICE_UNAVAILABLE: ERR_UNAVAILABLE if a stale or invalid CDI file may be
 * the cause, else ERR_NOTFOUND. The message continues the node's name: "has no device ...". */
int device_request_select(const struct device_request *request,
                          const struct device_inventory *inventory, bool *chosen, struct err *err);

/* True when @options asks for devices by a request or by "runtime: nvidia". */
bool options_request_devices(const struct container_options *options);

/* True when the generic resource @name looks like a GPU, and @options gives the container none. */
bool options_lack_counted_gpu(const struct container_options *options, const char *name);

/* The value of NVIDIA_VISIBLE_DEVICES among the @n entries of @env ("K=V"), or NULL. */
const char *nvidia_visible_devices(char *const *env, size_t n);

/* The request that "runtime: nvidia" makes of @visible, that variable's value. False, with
 * *@ret_request untouched, when it asks for no GPU: NULL, "", "none" and "void". */
bool device_request_of_nvidia(const char *visible, struct device_request *ret_request);

#endif
