/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/common/line.h"

#include "base/time/clock.h"
#include "cli/common/cli.h"
#include "cluster/rpc/client.h"

#include <time.h>

enum {
    AWAY_MS = 60000, /* so long may the members be away */
    PAUSE_MS = 200,
};

int line_call(struct line *l, const char *verb, const void *request, void *ret_reply,
              int64_t timeout_ms, struct err *err)
{
    for (;;) {
        int rv = l->client ? 0 : cli_connect(l->cli, &l->client, err);
        if (rv == 0)
            rv = cli_call_client(l->client, verb, request, ret_reply, timeout_ms, err);
        if (rv == 0 || !cli_may_retry(rv)) {
            l->away_ms = 0;
            return rv;
        }
        line_close(l);
        int64_t now = clock_boot_ms();
        l->away_ms = l->away_ms ? l->away_ms : now;
        if (now - l->away_ms > AWAY_MS || l->is_over(l->arg))
            return rv;
        nanosleep(&(struct timespec){.tv_nsec = PAUSE_MS * 1000000L}, NULL);
    }
}

void line_close(struct line *l)
{
    client_close(l->client);
    l->client = NULL;
}
