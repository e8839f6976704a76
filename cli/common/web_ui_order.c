/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/common/web_ui_order.h"

#include "base/base.h"

#include <errno.h>
#include <unistd.h>

enum {
    ORDER_MAX = 8 << 20,
};

int web_ui_order_read(struct pasted_order *ret, struct err *err)
{
    off_t len = lseek(PASTED_ORDER_FD, 0, SEEK_END);
    if (len <= 0 || len > ORDER_MAX)
        return err_set(err, ERR_INVALID,
                       "this command is internal to the daemon: use 'wherry deploy'");
    cleanup_close int fd = PASTED_ORDER_FD;
    cleanup_free char *data = mem_alloc((size_t)len, 1);
    if (pread(fd, data, (size_t)len, 0) != len)
        return err_errno(err, errno, "read the daemon's request");
    return record_decode(&pasted_order_type, data, (size_t)len, true, ret, err);
}
