/* SPDX-License-Identifier: Apache-2.0 */
/* controllers - the end of a daemon that a test has put together by hand. */
#ifndef WHERRY_TESTS_UNIT_NODE_CONTROLLERS_H
#define WHERRY_TESTS_UNIT_NODE_CONTROLLERS_H

#include "node/common/controller.h"
#include "node/common/daemon.h"

/* Stop and release all controllers of @d, and close its loop. Returns what uv_loop_close() does. */
static inline int end_controllers(struct daemon *d)
{
    controllers_stop(d);
    controllers_close(d);
    uv_run(&d->loop, UV_RUN_DEFAULT);
    controllers_free(d);
    return uv_loop_close(&d->loop);
}

#endif
