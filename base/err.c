/* SPDX-License-Identifier: Apache-2.0 */
#include "base/err.h"

#include "base/reason.h"
#include "base/text/str_shorten.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

enum {
    TEXT_MAX = 1024, /* of a message before it is shortened */
};

static int fill(struct err *err, int code, int reason, const char *object, const char *fmt,
                va_list args) __attribute__((format(printf, 5, 0)));
static int fill(struct err *err, int code, int reason, const char *object, const char *fmt,
                va_list args)
{
    if (!err)
        return code;
    /* The arguments may point into the old error. */
    char msg[TEXT_MAX];
    vsnprintf(msg, sizeof(msg), fmt, args);
    size_t len = object && strlen(object) < sizeof(err->object) ? strlen(object) : 0;
    if (len > 0)
        memmove(err->object, object, len);
    err->object[len] = '\0';
    err->code = code;
    err->reason = (unsigned short)reason;
    err->prefix_len = 0;
    str_shorten(err->msg, sizeof(err->msg), msg);
    return code;
}

int err_set(struct err *err, int code, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    fill(err, code, REASON_NONE, NULL, fmt, args);
    va_end(args);
    return code;
}

int err_set_reason(struct err *err, int code, int reason, const char *object, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    fill(err, code, reason, object, fmt, args);
    va_end(args);
    return code;
}

int err_set_from(struct err *err, const struct err *cause, int code, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    fill(err, code, cause->reason, cause->object, fmt, args);
    va_end(args);
    return code;
}

static int reason_of_errno(int errnum)
{
    switch (errnum) {
    case ENOENT:
        return REASON_NO_SUCH_FILE;
    case ENOTDIR:
        return REASON_NOT_A_DIRECTORY;
    case EBUSY:
        return REASON_DEVICE_BUSY;
    case ECONNREFUSED:
        return REASON_CONNECTION_REFUSED;
    default:
        return REASON_NONE;
    }
}

static int code_of_errno(int errnum)
{
    switch (errnum) {
    case ENOENT:
        return ERR_NOTFOUND;
    case EEXIST:
        return ERR_EXISTS;
    case ENOSPC:
    case EDQUOT:
        return ERR_NOSPACE;
    case EACCES:
    case EPERM:
        return ERR_DENIED;
    default:
        return ERR_IO;
    }
}

int err_errno(struct err *err, int errnum, const char *fmt, ...)
{
    char text[200];
    va_list args;
    va_start(args, fmt);
    vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    return err_set_reason(err, code_of_errno(errnum), reason_of_errno(errnum), NULL, "%s: %s", text,
                          strerror(errnum));
}

int err_wrap(struct err *err, const char *fmt, ...)
{
    if (!err)
        return ERR_FAILED;
    char prefix[sizeof(err->msg)];
    va_list args;
    va_start(args, fmt);
    vsnprintf(prefix, sizeof(prefix), fmt, args);
    va_end(args);
    size_t added = strlen(prefix) + strlen(": "), prefix_len = added + err->prefix_len;
    bool fits = added + strlen(err->msg) < sizeof(err->msg);
    err_set_from(err, err, err->code, "%s: %s", prefix, err->msg);
    err->prefix_len = fits ? (unsigned char)prefix_len : 0;
    return err->code;
}

const char *err_text(int code)
{
    switch (code) {
#define X(name, number, status, text)                                                              \
    case name:                                                                                     \
        return text;
        ERR_CODES(X)
#undef X
    case ERR_OK:
        return "ok";
    }
    return "failed";
}

const char *err_name(int code)
{
    switch (code) {
#define X(name, number, status, text)                                                              \
    case name:                                                                                     \
        return #name;
        ERR_CODES(X)
#undef X
    }
    return "ERR_OK";
}

int err_exit_status(int code)
{
    switch (code) {
#define X(name, number, status, text)                                                              \
    case name:                                                                                     \
        return status;
        ERR_CODES(X)
#undef X
    case ERR_OK:
        return 0;
    }
    return 1;
}

int err_from_wire(long number)
{
#define X(name, num, status, text)                                                                 \
    if (number == (num))                                                                           \
        return name;
    ERR_CODES(X)
#undef X
    return ERR_FAILED;
}
