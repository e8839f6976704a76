/* SPDX-License-Identifier: Apache-2.0 */
#include "base/container/device_request.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/text/plural.h"

#include <ctype.h>

enum {
    CDI_VENDOR_MAX = 253,
    CDI_CLASS_MAX = 63,
    CDI_NAME_MAX = 255,
};

/* In the order in which a request without a driver prefers them. */
static const struct {
    const char *driver;
    const char *kind;
} vendors[] = {{"nvidia", NVIDIA_KIND}, {"amd", "amd.com/gpu"}};

/* --- names ------------------------------------------------------------------------------------ */

/* Letters and digits, with @inner characters between them. */
static bool is_word(const char *text, size_t len, size_t max, const char *inner)
{
    for (size_t i = 0; i < len; i++)
        if (!isalnum((unsigned char)text[i]) && (i == 0 || i == len - 1 || !strchr(inner, text[i])))
            return false;
    return len > 0 && len <= max;
}

static bool is_kind(const char *text, size_t len)
{
    size_t vendor = strcspn(text, "/");
    return vendor < len && is_word(text, vendor, CDI_VENDOR_MAX, "_-.") &&
           is_word(text + vendor + 1, len - vendor - 1, CDI_CLASS_MAX, "_-.");
}

static bool is_short_name(const char *text)
{
    return is_word(text, strlen(text), CDI_NAME_MAX, "_-.:");
}

bool cdi_kind_is_valid(const char *kind)
{
    return is_kind(kind, strlen(kind));
}

bool cdi_name_is_valid(const char *name)
{
    size_t kind = strcspn(name, "=");
    return name[kind] == '=' && is_kind(name, kind) && is_short_name(name + kind + 1);
}

/* --- requests --------------------------------------------------------------------------------- */

static bool is_vendor(const char *driver)
{
    for (size_t i = 0; i < ARRAY_SIZE(vendors); i++)
        if (str_equal(driver, vendors[i].driver))
            return true;
    return false;
}

/* As in Docker, a capability may name the driver. */
static const char *driver_of(const struct device_request *request)
{
    for (size_t i = 0; i < request->capabilities_n && !*str_or_empty(request->driver); i++)
        if (is_vendor(request->capabilities[i]))
            return request->capabilities[i];
    return str_or_empty(request->driver);
}

static bool is_gpu_capability(const char *name)
{
    static const char *const known[] = {"gpu",   "compute", "compat32", "graphics",
                                        "video", "utility", "display"};
    for (size_t i = 0; i < ARRAY_SIZE(known); i++)
        if (str_equal(name, known[i]))
            return true;
    return is_vendor(name);
}

static int check_lists(const struct device_request *request, bool cdi, struct err *err)
{
    if (request->ids_n > DEVICE_REQUESTS_MAX || request->capabilities_n > DEVICE_REQUESTS_MAX)
        return err_set(err, ERR_INVALID, "too many device IDs or capabilities (limit %d)",
                       DEVICE_REQUESTS_MAX);
    for (size_t i = 0; i < request->ids_n; i++) {
        const char *id = str_or_empty(request->ids[i]);
        if (!cdi_name_is_valid(id) && (cdi || !is_short_name(id)))
            return err_set(err, ERR_INVALID, "invalid device ID '%.80s': expected %s", id,
                           cdi ? "a CDI name such as nvidia.com/gpu=0"
                               : "an index, a UUID or a CDI name");
    }
    for (size_t i = 0; i < request->capabilities_n; i++) {
        const char *name = str_or_empty(request->capabilities[i]);
        if (cdi ? !is_short_name(name) : !is_gpu_capability(name))
            return err_set(err, ERR_INVALID,
                           "unknown device capability '%.40s': expected gpu, compute, utility, "
                           "video, graphics, display or compat32; list other hardware under "
                           "devices:",
                           name);
    }
    return 0;
}

int device_request_check(const struct device_request *request, struct err *err)
{
    const char *driver = str_or_empty(request->driver);
    bool cdi = str_equal(driver, DEVICE_DRIVER_CDI);
    if (*driver && !cdi && !is_vendor(driver))
        return err_set(
            err, ERR_INVALID,
            "unknown device driver '%.40s': expected nvidia, amd or cdi; for other GPUs, "
            "use the device /dev/dri",
            driver);
    if (request->count != 0 && request->ids_n > 0)
        return err_set(err, ERR_INVALID,
                       "a device request cannot have both a count and device IDs");
    if (cdi && request->ids_n == 0)
        return err_set(err, ERR_INVALID,
                       "the driver cdi requires device IDs, such as nvidia.com/gpu=all");
    if (request->count < DEVICE_COUNT_ALL || request->count > NODE_DEVICES_MAX ||
        (request->count == 0 && request->ids_n == 0))
        return err_set(err, ERR_INVALID,
                       "invalid device count %" PRId64 ": expected all or 1 to %d", request->count,
                       NODE_DEVICES_MAX);
    return check_lists(request, cdi, err);
}

void device_request_add_cdi(struct container_options *options, const char *name)
{
    struct device_request request = {0};
    for (size_t i = 0; i < options->device_requests_n; i++)
        if (options->device_requests[i].ids_n == 1 &&
            str_equal(options->device_requests[i].ids[0], name))
            return;
    request.driver = str_copy(DEVICE_DRIVER_CDI);
    LIST_ADD(request.ids) = str_copy(name);
    LIST_ADD(options->device_requests) = request;
}

void device_request_add_ids(struct device_request *request, const char *text)
{
    /* An empty one is kept for device_request_check() to refuse: no IDs would mean all devices. */
    for (const char *at = text; at && request->ids_n <= DEVICE_REQUESTS_MAX;) {
        const char *comma = strchr(at += strspn(at, " "), ',');
        size_t len = comma ? (size_t)(comma - at) : strlen(at);
        while (len > 0 && at[len - 1] == ' ')
            len--;
        LIST_ADD(request->ids) = str_printf("%.*s", (int)len, at);
        at = comma ? comma + 1 : NULL;
    }
}

void device_request_describe(const struct device_request *request, struct buf *out)
{
    const char *driver = driver_of(request), *space = *driver ? " " : "";
    if (request->count == DEVICE_COUNT_ALL)
        buf_printf(out, "all %s%sGPUs", driver, space);
    else if (request->count > 0)
        buf_printf(out, "%" PRId64 " %s%sGPU%s", request->count, driver, space,
                   plural(request->count));
    else if (request->ids_n > 0 && !cdi_name_is_valid(str_or_empty(request->ids[0])))
        buf_printf(out, "%s%sGPU ", driver, space);
    for (size_t i = 0; i < request->ids_n; i++)
        buf_printf(out, "%s%s", i > 0 ? ", " : "", str_or_empty(request->ids[i]));
}

bool options_request_devices(const struct container_options *options)
{
    return options->device_requests_n > 0 || str_equal(options->runtime, NVIDIA_RUNTIME);
}

bool options_lack_counted_gpu(const struct container_options *options, const char *name)
{
    return strcasestr(name, "gpu") && !options_request_devices(options) &&
           options->devices_n == 0 && !options->privileged;
}

const char *nvidia_visible_devices(char *const *env, size_t n)
{
    static const char key[] = "NVIDIA_VISIBLE_DEVICES=";
    while (n-- > 0)
        if (str_starts(str_or_empty(env[n]), key))
            return env[n] + strlen(key);
    return NULL;
}

bool device_request_of_nvidia(const char *visible, struct device_request *ret_request)
{
    struct device_request request = {0};
    if (!visible || str_equal(visible, "none") || str_equal(visible, "void"))
        return false;
    if (str_equal(visible, "all"))
        request.count = DEVICE_COUNT_ALL;
    for (const char *at = visible; request.count == 0 && *(at += strspn(at, ", "));) {
        size_t len = strcspn(at, ", ");
        LIST_ADD(request.ids) = str_printf("%.*s", (int)len, at);
        at += len;
    }
    if (request.count == 0 && request.ids_n == 0)
        return false;
    request.driver = str_copy(vendors[0].driver);
    *ret_request = request;
    return true;
}

/* --- choosing --------------------------------------------------------------------------------- */

/* What follows "KIND=" in the name of device @i; NULL if it is of another kind. */
static const char *name_within(const struct device_inventory *inventory, size_t i, const char *kind)
{
    const char *name = str_or_empty(inventory->devices[i].name);
    return str_starts(name, kind) && name[strlen(kind)] == '=' ? name + strlen(kind) + 1 : NULL;
}

/* The kind of GPU that @request means on this node, as a new string; NULL if it has none. */
static char *gpu_kind(const struct device_request *request,
                      const struct device_inventory *inventory)
{
    const char *driver = driver_of(request);
    for (size_t k = 0; k < ARRAY_SIZE(vendors); k++)
        for (size_t i = 0; i < inventory->devices_n; i++)
            if ((!*driver || str_equal(driver, vendors[k].driver)) &&
                name_within(inventory, i, vendors[k].kind))
                return str_copy(vendors[k].kind);
    for (size_t i = 0; i < inventory->devices_n && !*driver; i++) {
        const char *name = str_or_empty(inventory->devices[i].name), *end = strstr(name, "/gpu=");
        if (end && cdi_name_is_valid(name))
            return str_printf("%.*s/gpu", (int)(end - name), name);
    }
    return NULL;
}

/* An invalid file is the likely cause, if there is one. */
static int lacks(const struct device_inventory *inventory, const char *what, struct err *err)
{
    if (inventory->cdi_errors_n > 0)
        return err_set_reason(err, ERR_UNAVAILABLE, REASON_DEVICE_UNAVAILABLE, what,
                              "has no %s, possibly because a CDI file is invalid: %s", what,
                              str_or_empty(inventory->cdi_errors[0]));
    return err_set_reason(err, ERR_NOTFOUND, REASON_DEVICE_UNAVAILABLE, what,
                          "has no %s in its CDI files", what);
}

static int choose(const struct device_inventory *inventory, size_t i, bool *chosen, struct err *err)
{
    const struct node_device *device = &inventory->devices[i];
    if (*str_or_empty(device->error))
        return err_set_reason(err, ERR_UNAVAILABLE, REASON_DEVICE_UNAVAILABLE, device->name,
                              "cannot use %s: %s: %s", device->name, str_or_empty(device->file),
                              device->error);
    if (chosen)
        chosen[i] = true;
    return 0;
}

static int choose_named(const struct device_inventory *inventory, const char *name, bool *chosen,
                        struct err *err)
{
    for (size_t i = 0; i < inventory->devices_n; i++)
        if (str_equal(inventory->devices[i].name, name))
            return choose(inventory, i, chosen, err);
    return lacks(inventory, name, err);
}

/* Generators list one GPU several times: by index, by UUID, and as part of "all". */
enum naming {
    NAMING_INDEX,
    NAMING_OTHER,
    NAMING_ALL,
    NAMING_NONE,
};

static enum naming naming_of(const char *name)
{
    if (!name)
        return NAMING_NONE;
    if (str_equal(name, "all"))
        return NAMING_ALL;
    return name[strspn(name, "0123456789")] ? NAMING_OTHER : NAMING_INDEX;
}

static int choose_counted(const struct device_inventory *inventory, const char *kind, int64_t count,
                          bool *chosen, struct err *err)
{
    int64_t counts[NAMING_NONE + 1] = {0};
    for (size_t i = 0; i < inventory->devices_n; i++)
        counts[naming_of(name_within(inventory, i, kind))]++;
    enum naming naming = counts[NAMING_INDEX] > 0   ? NAMING_INDEX
                         : counts[NAMING_OTHER] > 0 ? NAMING_OTHER
                                                    : NAMING_ALL;
    if (count == DEVICE_COUNT_ALL && counts[NAMING_ALL] > 0)
        naming = NAMING_ALL;
    if (count > counts[naming])
        return err_set_reason(err, ERR_NOTFOUND, REASON_DEVICE_UNAVAILABLE, kind,
                              "has %" PRId64 " GPU%s (%s), %" PRId64 " requested", counts[naming],
                              plural(counts[naming]), kind, count);
    int64_t left = count == DEVICE_COUNT_ALL ? counts[naming] : count;
    int rv = 0;
    for (size_t i = 0; i < inventory->devices_n && left > 0 && rv == 0; i++) {
        if (naming_of(name_within(inventory, i, kind)) != naming)
            continue;
        rv = choose(inventory, i, chosen, err);
        left--;
    }
    return rv;
}

int device_request_select(const struct device_request *request,
                          const struct device_inventory *inventory, bool *chosen, struct err *err)
{
    cleanup_free char *kind = gpu_kind(request, inventory);
    bool needs_kind = request->ids_n == 0;
    int rv = 0;
    for (size_t i = 0; i < request->ids_n; i++)
        needs_kind |= !cdi_name_is_valid(str_or_empty(request->ids[i]));
    if (needs_kind && !kind) {
        const char *driver = driver_of(request);
        cleanup_free char *what = str_printf("%s%sGPU", driver, *driver ? " " : "");
        return lacks(inventory, what, err);
    }
    if (request->ids_n == 0)
        return choose_counted(inventory, kind, request->count, chosen, err);
    for (size_t i = 0; i < request->ids_n && rv == 0; i++) {
        const char *id = str_or_empty(request->ids[i]);
        cleanup_free char *name =
            cdi_name_is_valid(id) ? str_copy(id) : str_printf("%s=%s", str_or_empty(kind), id);
        rv = choose_named(inventory, name, chosen, err);
    }
    return rv;
}
