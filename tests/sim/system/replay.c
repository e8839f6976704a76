/* SPDX-License-Identifier: Apache-2.0 */
#include "coordinator.h"

#include <stdarg.h>

FILE *replay_script;

void replay(const char *fmt, ...)
{
    static int64_t last_ms;
    va_list args;
    if (!replay_script)
        return;
    if (world->now_ms > last_ms)
        fprintf(replay_script, "after %lld\n", (long long)(world->now_ms - last_ms));
    last_ms = world->now_ms;
    va_start(args, fmt);
    vfprintf(replay_script, fmt, args);
    va_end(args);
    fprintf(replay_script, "\n");
    fflush(replay_script);
}
