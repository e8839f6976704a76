/* SPDX-License-Identifier: Apache-2.0 */
#include "base/reason.h"

#include "base/base.h"
#include "base/legacy_reason.h"

static const char *const names[REASON_COUNT] = {[REASON_NONE] = "",
#define X(id, name) [REASON_##id] = (name),
                                                REASONS(X)
#undef X
};

const char *reason_name(int reason)
{
    check(reason >= 0 && reason < REASON_COUNT);
    return names[reason];
}

int reason_parse(const char *name)
{
    for (int reason = REASON_NONE + 1; name && *name && reason < REASON_COUNT; reason++)
        if (strcmp(names[reason], name) == 0)
            return reason;
    return REASON_NONE;
}

static int reason_of_code(enum err_code code)
{
    switch (code) {
    case ERR_OK:
        return REASON_NONE;
    case ERR_INVALID:
        return REASON_INVALID_ARGUMENT;
    case ERR_NOTFOUND:
        return REASON_NOT_FOUND;
    case ERR_EXISTS:
        return REASON_ALREADY_EXISTS;
    case ERR_CONFLICT:
        return REASON_CONFLICT;
    case ERR_DENIED:
        return REASON_PERMISSION_DENIED;
    case ERR_UNAVAILABLE:
        return REASON_UNAVAILABLE;
    case ERR_TIMEOUT:
        return REASON_TIMEOUT;
    case ERR_UNKNOWN:
        return REASON_OUTCOME_UNKNOWN;
    case ERR_TOOBIG:
        return REASON_TOO_LARGE;
    case ERR_CORRUPT:
        return REASON_CORRUPT;
    case ERR_UNSUPPORTED:
        return REASON_UNSUPPORTED;
    case ERR_IO:
        return REASON_IO_ERROR;
    case ERR_NOSPACE:
        return REASON_NO_SPACE;
    case ERR_BUSY:
        return REASON_BUSY;
    case ERR_CANCELED:
        return REASON_CANCELED;
    case ERR_NOTLEADER:
        return REASON_NOT_LEADER;
    case ERR_FAILED:
        return REASON_FAILED;
    case ERR_INTERNAL:
        return REASON_INTERNAL_ERROR;
    case ERR_DANGEROUS:
        return REASON_DANGEROUS;
    }
    return REASON_FAILED;
}

int reason_of_err(const struct err *err)
{
    return err->code != 0 && err->reason != REASON_NONE ? err->reason : reason_of_code(err->code);
}

int reason_of_failed_start(const struct err *err)
{
    if (err->reason == REASON_NO_SUCH_FILE)
        return REASON_START_FILE_MISSING;
    return reason_is_failed_start(err->reason) ? err->reason : REASON_START_FAILED;
}

bool reason_is_failed_start(int reason)
{
    return reason_is_missing_command(reason) || reason == REASON_COMMAND_NOT_EXECUTABLE ||
           reason == REASON_START_FAILED;
}

bool reason_is_missing_command(int reason)
{
    return reason == REASON_COMMAND_NOT_FOUND || reason == REASON_START_FILE_MISSING;
}

int err_from_peer(struct err *err, int64_t number, const char *message, const char *reason,
                  const char *object)
{
    /* A number out of range is one this build does not know. */
    int code = err_from_wire(number > 0 && number < 1 << 16 ? (long)number : 0);
    struct err received;
    err_set_reason(&received, code, reason_parse(reason), object, "%s",
                   *str_or_empty(message) ? message : err_text(code));
    if (!*str_or_empty(reason))
        legacy_reason_classify(&received);
    /* A generic reason follows from the code, also when a caller changes that. */
    if (received.reason == reason_of_code(code))
        received.reason = REASON_NONE;
    if (err)
        *err = received;
    return code;
}

void err_put_json(const struct err *err, struct buf *out)
{
    buf_printf(out, "{\"error\": {\"code\": \"%s\", \"message\": ", err_name(err->code));
    buf_put_json(out, err->msg);
    buf_printf(out, ", \"reason\": \"%s\", \"object\": ", reason_name(reason_of_err(err)));
    buf_put_json(out, err->object);
    buf_puts(out, "}}\n");
}
