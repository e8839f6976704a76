/* SPDX-License-Identifier: Apache-2.0 */
/* Which devices a request gets, and what --gpus makes of its value. */
#include "base/container/device_request.h"

#include "base/base.h"
#include "base/reason.h"
#include "cli/container/gpus_option.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define N(name) "nvidia.com/gpu=" name " "
#define TWO     N("0") N("1") N("GPU-aa") N("GPU-bb") N("all")

/* Names, each followed by a space. One that starts with '!' is stale. */
static struct device_inventory inventory_of(const char *names)
{
    struct device_inventory inventory = {0};
    for (size_t len; (len = strcspn(names, " ")) > 0; names += len + 1) {
        int stale = *names == '!';
        LIST_ADD(inventory.devices) =
            (struct node_device){.name = str_printf("%.*s", (int)len - stale, names + stale),
                                 .file = str_copy("/etc/cdi/x.yaml"),
                                 .error = stale ? str_copy("/lib/x.so does not exist") : NULL};
    }
    return inventory;
}

/* The chosen names, or the error. */
static char *outcome(const char *gpus, const struct device_inventory *inventory)
{
    cleanup_of(container_options) struct container_options options = {0};
    cleanup_free bool *chosen = mem_alloc(inventory->devices_n, sizeof(bool));
    struct buf out = BUF_INIT;
    struct err err;
    if (gpus_option_read(gpus, &options, &err) < 0)
        return str_copy(err.msg);
    if (options.device_requests_n > 0 &&
        device_request_select(options.device_requests, inventory, chosen, &err) < 0) {
        assert_int_equal(err.reason, REASON_DEVICE_UNAVAILABLE);
        return str_copy(err.msg);
    }
    for (size_t i = 0; i < inventory->devices_n; i++)
        if (chosen[i])
            buf_printf(&out, "%s ", inventory->devices[i].name);
    return buf_take(&out);
}

static void check_rows(const char *const (*rows)[3], size_t n)
{
    for (size_t i = 0; i < n; i++) {
        cleanup_of(device_inventory) struct device_inventory inventory = inventory_of(rows[i][1]);
        cleanup_free char *got = outcome(rows[i][0], &inventory);
        assert_string_equal(got, rows[i][2]);
    }
}

static void a_request_gets_each_gpu_once_however_the_file_names_them(void **state)
{
    static const char *const rows[][3] = {
        {"all", TWO, N("all")},
        {"1", TWO, N("0")},
        {"count=2,driver=nvidia", TWO, N("0") N("1")},
        {"driver=nvidia", TWO, N("0")},
        {"0", TWO, ""},
        {"device=1", TWO, N("1")},
        {"\"device=0,GPU-bb\"", TWO, N("0") N("GPU-bb")},
        {"\"device=0, 1\"", TWO, N("0") N("1")},
        {"device=nvidia.com/gpu=1", TWO, N("1")},
        {"all,\"capabilities=compute,utility\"", TWO, N("all")},
        {"1", N("0") N("0:1") N("all"), N("0")},
        {"1", N("all"), N("all")},
        {"all", N("GPU-aa") N("GPU-bb"), N("GPU-aa") N("GPU-bb")},
        {"all", "amd.com/gpu=all " N("all"), N("all")},
        {"all,driver=amd", "amd.com/gpu=all " N("all"), "amd.com/gpu=all "},
        {"all,capabilities=amd", "amd.com/gpu=all " N("all"), "amd.com/gpu=all "},
        {"all", "/dev/kfd a.org/tpu=0 intel.com/gpu=card0 ", "intel.com/gpu=card0 "},
        {"driver=cdi,device=a.org/tpu=0", "a.org/tpu=0 " TWO, "a.org/tpu=0 "},
    };
    (void)state;
    check_rows(rows, ARRAY_SIZE(rows));
}

static void a_request_that_a_node_cannot_satisfy_says_what_it_lacks(void **state)
{
    static const char *const rows[][3] = {
        {"all", "/dev/dri/renderD128 a.org/tpu=0 ", "has no GPU in its CDI files"},
        {"all,driver=nvidia", "amd.com/gpu=all ", "has no nvidia GPU in its CDI files"},
        {"3", TWO, "has 2 GPUs (nvidia.com/gpu), 3 requested"},
        {"device=2", TWO, "has no nvidia.com/gpu=2 in its CDI files"},
        {"1", "!" N("0"), "cannot use nvidia.com/gpu=0: /etc/cdi/x.yaml: /lib/x.so does not exist"},
    };
    cleanup_of(device_inventory) struct device_inventory broken = {0};
    (void)state;
    check_rows(rows, ARRAY_SIZE(rows));
    LIST_ADD(broken.cdi_errors) = str_copy("/etc/cdi/x.yaml: kind is missing");
    cleanup_free char *got = outcome("all", &broken);
    assert_string_equal(
        got,
        "has no GPU, possibly because a CDI file is invalid: /etc/cdi/x.yaml: kind is missing");
}

static void an_invalid_gpus_option_is_refused(void **state)
{
    static const char *const rows[][2] = {
        {"", "invalid count ''"},
        {"many", "invalid count 'many'"},
        {"-2", "invalid device count -2"},
        {"device=0,1", "quote a list of devices"},
        {"1,count=2", "unexpected 'count'"},
        {"options=a", "unexpected 'options'"},
        {"driver=intel", "unknown device driver 'intel'"},
        {"driver=cdi", "requires device IDs"},
        {"driver=cdi,device=0", "expected a CDI name"},
        {"device=/dev/dri", "invalid device ID '/dev/dri'"},
        {"capabilities=tpu", "unknown device capability 'tpu'"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        cleanup_free char *got = outcome(rows[i][0], &(struct device_inventory){0});
        if (!str_starts(got, "--gpus: ") || !strstr(got, rows[i][1]))
            fail_msg("%s: %s", rows[i][0], got);
    }
}

static void nvidia_visible_devices_becomes_a_request(void **state)
{
    static const char *const rows[][2] = {{"all", "all nvidia GPUs"},
                                          {"0, GPU-aa", "nvidia GPU 0, GPU-aa"},
                                          {"none", ""},
                                          {"void", ""},
                                          {"", ""},
                                          {NULL, ""}};
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        cleanup_of(device_request) struct device_request request = {0};
        cleanup_buf struct buf text = BUF_INIT;
        if (device_request_of_nvidia(rows[i][0], &request))
            device_request_describe(&request, &text);
        assert_string_equal(str_or_empty(text.data), rows[i][1]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_request_gets_each_gpu_once_however_the_file_names_them),
        cmocka_unit_test(a_request_that_a_node_cannot_satisfy_says_what_it_lacks),
        cmocka_unit_test(an_invalid_gpus_option_is_refused),
        cmocka_unit_test(nvidia_visible_devices_becomes_a_request),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
