/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/common/log_history.h"

#include "base/base.h"
#include "cli/compose/compose_reader.h"
#include "store/model.h"

enum {
    MIB = 1 << 20,
};

int log_history_parse(const char *text, int64_t *ret_bytes, struct err *err)
{
    int64_t bytes = 0;
    if ((!str_equal(text, "off") && !compose_size(text, &bytes)) || (bytes != 0 && bytes < MIB))
        return err_set(err, ERR_INVALID,
                       "invalid log_history '%.40s': expected at least 1m, such as 2g, or off",
                       text);
    *ret_bytes = bytes ?: -1;
    return 0;
}

char *log_history_text(int64_t bytes)
{
    if (bytes < 0)
        return str_copy("off");
    bytes = bytes ?: LOG_HISTORY_DEFAULT_BYTES;
    return bytes % MIB ? str_printf("%" PRId64, bytes) : str_printf("%" PRId64 "m", bytes / MIB);
}
