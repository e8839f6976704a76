/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/sysctl.h"

#include "base/base.h"
#include "base/fs/file.h"

#include <stdarg.h>

long sysctl_get(const char *fmt, ...)
{
    cleanup_buf struct buf path = BUF_INIT;
    cleanup_buf struct buf text = BUF_INIT;
    struct err missing;
    va_list args;
    buf_puts(&path, "/proc/sys/net/");
    va_start(args, fmt);
    buf_vprintf(&path, fmt, args);
    va_end(args);
    if (file_read(path.data, 64, &text, &missing) < 0 || text.len == 0)
        return -1;
    return strtol(text.data, NULL, 10);
}

int sysctl_set(const char *name, long value, struct err *err)
{
    cleanup_free char *path = str_printf("/proc/sys/net/%s", name);
    cleanup_free char *text = str_printf("%ld", value);
    return file_write_kernel(path, text, err);
}
