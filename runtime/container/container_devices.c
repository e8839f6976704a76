/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/container_devices.h"

#include "base/base.h"
#include "base/container/device_request.h"
#include "base/container/vm_options.h"
#include "runtime/bundle/container_spec.h"
#include "runtime/cdi/cdi.h"
#include "runtime/container/oci/oci.h"
#include "runtime/image/image.h"

/* An OCI runtime that is configured under the name "nvidia" reads the variable itself. */
static bool implied_request(const struct container_spec *spec, const struct image *image,
                            const struct oci_runtime *oci, struct device_request *ret_request)
{
    if (spec->options.device_requests_n > 0 || !str_equal(spec->options.runtime, NVIDIA_RUNTIME) ||
        str_equal(oci->name, NVIDIA_RUNTIME))
        return false;
    const char *visible = nvidia_visible_devices(spec->env, spec->env_n);
    for (char *const *entry = image ? image->env : NULL; !visible && entry && *entry; entry++)
        visible = nvidia_visible_devices(entry, 1);
    return device_request_of_nvidia(visible, ret_request);
}

int container_devices_find(const struct runtime *rt, const struct container_spec *spec,
                           const struct image *image, const struct oci_runtime *oci,
                           struct device_set *ret_set, struct err *err)
{
    cleanup_of(device_request) struct device_request implied = {0};
    const struct device_request *requests = spec->options.device_requests;
    size_t n = spec->options.device_requests_n;
    struct err why;
    if (implied_request(spec, image, oci, &implied)) {
        requests = &implied;
        n = 1;
    }
    if (n > 0 && oci->vm)
        return vm_options_refuse("gpus", err);
    if (n > 0 && options_have_userns(&spec->options))
        return err_set(err, ERR_UNSUPPORTED, "userns_mode: auto cannot be combined with GPUs");
    json_auto_t *edits = n > 0 ? cdi_resolve(cdi_dirs(rt), requests, n, &why) : NULL;
    if (n > 0 && !edits)
        return err_set_from(err, &why, ERR_NOTFOUND, "this node %s", why.msg);
    return device_find(spec, edits, ret_set, err);
}
