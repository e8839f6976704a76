/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/common/cri_call.h"

#include "base/base.h"
#include "base/time/clock.h"

#include <poll.h>

int cri_call_sleep(const struct cri_call *call, int ms, struct err *err)
{
    struct pollfd cancel = {.fd = call->cancel_fd, .events = POLLIN};
    bool canceled = poll(&cancel, 1, ms > 0 ? ms : 0) > 0;
    if (call->deadline_ms > 0 && clock_boot_ms() >= call->deadline_ms)
        return err_set(err, ERR_TIMEOUT, "the call's deadline has passed");
    return canceled ? err_set(err, ERR_CANCELED, "the call was canceled") : 0;
}

int cri_call_check(const struct cri_call *call, struct err *err)
{
    return cri_call_sleep(call, 0, err);
}
