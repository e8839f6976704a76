/* SPDX-License-Identifier: Apache-2.0 */
/*
 * device_fit - whether a node has the GPUs and CDI devices that a spec requests.
 *
 * Devices are shared, so other tasks do not count. Devices named by path are host paths
 * (store/storage/host_path.h).
 */
#ifndef WHERRY_SCHEDULER_PLACEMENT_DEVICE_FIT_H
#define WHERRY_SCHEDULER_PLACEMENT_DEVICE_FIT_H

#include "store/model.h"

/* Return true if @node has reported all the devices that @spec requests. Otherwise @why, which may
 * be NULL, gets the error of device_request_select(). */
bool device_fit(const struct spec *spec, const struct node *node, struct err *why);

/* True when the CDI files of @node list an NVIDIA GPU, whether it is usable now or not. */
bool device_fit_lists_nvidia(const struct node *node);

/* Append the devices that @spec requests to @out, such as "all GPUs and example.com/tpu=0". */
void device_fit_describe(const struct spec *spec, struct buf *out);

#endif
