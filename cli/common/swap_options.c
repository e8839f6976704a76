/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/common/swap_options.h"

#include "base/base.h"
#include "cli/compose/compose_reader.h"

#include <strings.h>

enum {
    MIB = 1 << 20,
    MIN_MIB = 64,
    MAX_MIB = 1 << 20,
};

int swap_options_parse_size(const char *text, int64_t *ret_bytes, struct err *err)
{
    int64_t bytes = 0;
    /* It has to be one word in /etc/default/wherry. */
    bool valid = strcasecmp(text, "off") == 0 || (!strchr(text, ' ') && compose_size(text, &bytes));
    if (!valid || (bytes != 0 && (bytes / MIB < MIN_MIB || bytes / MIB > MAX_MIB)))
        return err_set(err, ERR_INVALID,
                       "invalid swap size '%.40s': expected 64m to 1024g, such as 8g, or off",
                       text);
    *ret_bytes = bytes == 0 ? -1 : bytes / MIB * MIB;
    return 0;
}

int swap_options_parse_reservation(const char *text, int64_t *ret_percent, struct err *err)
{
    size_t digits = strspn(text, "0123456789");
    int64_t percent = digits <= 3 ? strtol(text, NULL, 10) : 0;
    if (digits == 0 || percent < 1 || percent > 100 ||
        (text[digits] && !str_equal(text + digits, "%")))
        return err_set(err, ERR_INVALID, "invalid sleep_reservation '%.40s': expected 1%% to 100%%",
                       text);
    *ret_percent = percent;
    return 0;
}
