/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cdi - find the devices that this machine's Container Device Interface (CDI) files describe.
 *
 * The file names end in .json or .yaml. A device in a later directory replaces a device of the same
 * name in an earlier directory. If two files in one directory define a device, that device cannot
 * be used. An invalid file does not affect the other files. Nothing is cached, so a container gets
 * what the files say when it starts.
 *
 * Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_CDI_CDI_H
#define WHERRY_RUNTIME_CDI_CDI_H

#include "base/container/container_options.h"
#include "runtime/cdi/cdi_edits.h"

struct runtime;

/* Return the NULL-terminated list of the CDI directories of @rt. The list is borrowed. */
const char *const *cdi_dirs(const struct runtime *rt);

/* Fill @ret_inventory with the devices that the files in @dirs describe, and with the files below
 * /dev that belong to GPUs, accelerators, cameras and serial adapters. @observer may be NULL. */
void cdi_inventory(const char *const *dirs, const struct cdi_observer *observer,
                   struct device_inventory *ret_inventory);

/* Return the changes to a container (the "edits" of cdi_edits.h) that give it the devices of the @n
 * @requests. The result is a new reference, with missing fields filled in. If this machine cannot
 * satisfy a request, returns NULL with the error of device_request_select(). */
json_t *cdi_resolve(const char *const *dirs, const struct device_request *requests, size_t n,
                    struct err *err);

#endif
