/* SPDX-License-Identifier: Apache-2.0 */
/* The same bytes as a CNI configuration, a plugin's output, a bandwidth and a sysctl's name. */
#include "base/base.h"
#include "runtime/cri/cni/cni_config.h"
#include "runtime/cri/cni/cni_result.h"
#include "runtime/cri/pod/sandbox_config.h"
#include "runtime/cri/pod/sandbox_network.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    cleanup_free char *text = str_printf("%.*s", (int)size, size ? (const char *)data : "");
    struct cni_addresses addresses;
    struct err err;
    int64_t bits;
    json_auto_t *result = json_loads(text, 0, NULL);
    json_auto_t *list = cni_config_parse(size ? (const char *)data : "", size, &err);
    for (size_t i = 0; i < json_array_size(json_object_get(list, "plugins")); i++) {
        json_auto_t *input = cni_plugin_input(list, i, result, result);
        const char *type = json_string_value(json_object_get(input, "type"));
        check(type && !strchr(type, '/'));
    }
    if (cni_result_addresses(result, &addresses, &err) == 0)
        check(addresses.n > 0 && addresses.n <= CNI_ADDRESSES_MAX);
    cni_result_error(text, "", 1, &err);
    if (sandbox_network_bandwidth(text, &bits))
        check(bits >= 1000);
    cleanup_free char *file = sandbox_config_sysctl_file(text);
    check(!file || !strstr(file, "/../"));
    return 0;
}
