/* SPDX-License-Identifier: Apache-2.0 */
/*
 * device_request - match a request for GPUs or other devices against a node's CDI devices.
 *
 * The scheduler and the runtime both choose devices with device_request_select(), so they agree.
 * Device names follow the Container Device Interface (CDI) specification: "VENDOR/CLASS=NAME",
 * where "VENDOR/CLASS" is the kind. A GPU is a device of the class "gpu". Pure functions; any
 * thread.
 */
#ifndef WHERRY_BASE_CONTAINER_DEVICE_REQUEST_H
#define WHERRY_BASE_CONTAINER_DEVICE_REQUEST_H

#include "base/container/container_options.h"

#define DEVICE_DRIVER_CDI "cdi"
#define NVIDIA_RUNTIME    "nvidia"
#define NVIDIA_KIND       "nvidia.com/gpu"

enum {
    DEVICE_COUNT_ALL = -1,
    /* The limit on requests per container, and on IDs and capabilities per request. */
    DEVICE_REQUESTS_MAX = 64,
    NODE_DEVICES_MAX = 256,
    NODE_CDI_ERRORS_MAX = 16,
};

/* Return true if @kind is a valid CDI kind, such as "nvidia.com/gpu". */
bool cdi_kind_is_valid(const char *kind);

/* Return true if @name is a valid CDI device name, such as "nvidia.com/gpu=0". */
bool cdi_name_is_valid(const char *name);

/* Fail with ERR_INVALID if no node could ever satisfy @request. The replicated store also calls
 * this when it applies a change, so the rules may change only with a new feature level (the version
 * of behavior that all nodes have agreed on). */
int device_request_check(const struct device_request *request, struct err *err);

/* Add a request for the CDI device @name to @options, unless the device is already requested. */
void device_request_add_cdi(struct container_options *options, const char *name);

/* Append the IDs in @text to @request. Docker joins IDs with commas, so one entry may hold several:
 * "0,1". */
void device_request_add_ids(struct device_request *request, const char *text);

/* Append a description of @request to @out, such as "2 nvidia GPUs" or "nvidia.com/gpu=0". */
void device_request_describe(const struct device_request *request, struct buf *out);

/* Choose the devices of @inventory that satisfy @request, and set their flags in @chosen. @chosen
 * has one flag per device, or is NULL. Fails with REASON_DEVICE_UNAVAILABLE: ERR_UNAVAILABLE if a
 * stale or invalid CDI file may be the cause, else ERR_NOTFOUND. The message is worded to follow a
 * node's name: "has no device ...". */
int device_request_select(const struct device_request *request,
                          const struct device_inventory *inventory, bool *chosen, struct err *err);

/* True when @options asks for devices by a request or by "runtime: nvidia". */
bool options_request_devices(const struct container_options *options);

/* Return true if the generic resource @name (which the scheduler only counts) looks like a GPU, but
 * @options gives the container no access to a GPU. */
bool options_lack_counted_gpu(const struct container_options *options, const char *name);

/* Return the value of NVIDIA_VISIBLE_DEVICES among the @n entries of @env ("K=V"), or NULL. */
const char *nvidia_visible_devices(char *const *env, size_t n);

/* Convert @visible, the value of NVIDIA_VISIBLE_DEVICES, to the device request that "runtime:
 * nvidia" implies. Returns false and leaves *@ret_request untouched if @visible asks for no GPU
 * (NULL, "", "none" or "void"). */
bool device_request_of_nvidia(const char *visible, struct device_request *ret_request);

#endif
