/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/bundle/capability.h"

#include "base/base.h"
#include "base/container/option_syntax.h"
#include "base/fs/file.h"
#include "runtime/bundle/container_spec.h"

#include <strings.h>

#define BIT(number) (UINT64_C(1) << (number))
#define EVERYTHING  (BIT(CAPABILITY_LAST + 1) - 1)

int capability_number(const char *name)
{
    if (strncasecmp(name, "CAP_", 4) == 0)
        name += 4;
    for (int i = 0; i <= CAPABILITY_LAST; i++)
        if (strcasecmp(name, capability_names[i] + 4) == 0)
            return i;
    return -1;
}

static uint64_t status_line(const char *status, const char *key)
{
    const char *line = strstr(status, key);
    return line ? strtoull(line + strlen(key), NULL, 16) : EVERYTHING;
}

uint64_t capability_own(void)
{
    cleanup_buf struct buf text = BUF_INIT;
    if (file_read("/proc/thread-self/status", 65536, &text, NULL) < 0)
        return EVERYTHING;
    return status_line(text.data, "\nCapPrm:") & status_line(text.data, "\nCapBnd:") & EVERYTHING;
}

static bool is_all(const char *name)
{
    return strcasecmp(name, "ALL") == 0 || strcasecmp(name, "CAP_ALL") == 0;
}

/* The bits of a list, without ALL. */
static int read_list(const char *field, char *const *list, size_t n, uint64_t *ret_set,
                     bool *ret_all, struct err *err)
{
    uint64_t set = 0;
    bool all = false;
    for (size_t i = 0; i < n; i++) {
        int number = capability_number(list[i]);
        if (is_all(list[i]))
            all = true;
        else if (number < 0)
            return err_set(err, ERR_INVALID, "%s: unknown capability '%.60s'", field, list[i]);
        else
            set |= BIT(number);
    }
    *ret_set = set;
    *ret_all = all;
    return 0;
}

int capability_set(const struct container_spec *spec, uint64_t own, uint64_t *ret_set,
                   struct err *err)
{
    uint64_t add, drop;
    bool add_all, drop_all;
    int rv =
        read_list("cap_add", spec->options.cap_add, spec->options.cap_add_n, &add, &add_all, err);
    if (rv == 0)
        rv = read_list("cap_drop", spec->options.cap_drop, spec->options.cap_drop_n, &drop,
                       &drop_all, err);
    if (rv < 0)
        return rv;
    for (int i = 0; i <= CAPABILITY_LAST; i++) {
        if (add & ~own & BIT(i))
            return err_set(err, ERR_UNSUPPORTED,
                           "cap_add: the daemon on this node does not have %s itself",
                           capability_names[i]);
    }
    if (spec->options.privileged)
        *ret_set = own;
    else if (add_all)
        *ret_set = own & ~drop;
    else if (drop_all)
        *ret_set = add;
    else
        *ret_set = ((capability_default & ~drop) | add) & own;
    return 0;
}
