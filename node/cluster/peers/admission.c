/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/peers/admission.h"

#include "base/buf.h"
#include "base/err.h"
#include "base/reason.h"
#include "cluster/bus/bus.h"
#include "cluster/pki/seal.h"

void admission_answer(struct bus_stranger *stranger, const struct welcome *welcome)
{
    cleanup_secret struct buf message = BUF_INIT;
    record_encode(&welcome_type, welcome, &message);
    bus_stranger_reply(stranger, message.data, message.len);
}

void admission_refuse(struct bus_stranger *stranger, const struct err *err)
{
    struct welcome w = {.code = -err->code,
                        .message = (char *)(uintptr_t)err->msg,
                        .reason = (char *)(uintptr_t)reason_name(reason_of_err(err)),
                        .object = (char *)(uintptr_t)err->object};
    admission_answer(stranger, &w);
}
