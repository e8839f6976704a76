/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/sleep/sleep_text.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/task/sleep/sleep_status.h"
#include "store/spec/sleep_spec.h"

#include <inttypes.h>

static const struct {
    const char *cause, *advice;
} awake[] = {
    [AWAKE_REQUEST] = {"a client is waiting for a response", ""},
    [AWAKE_BUSY] = {"it has no requests, but is using the CPU or talking to other services", ""},
    [AWAKE_IN_USE] = {"it is paused, or a command is running in it or has just run", ""},
    [AWAKE_NOT_WELL] = {"it sleeps only while it is healthy and listens on all its ports", ""},
    [AWAKE_NO_PORT] = {"it listens on no port, so no request could wake it", ""},
    [AWAKE_UNIX_SOCKET] = {"it listens on a Unix socket in a shared mount, and only the network "
                           "can wake it",
                           "to let it sleep, connect over TCP and stop sharing the socket"},
    [AWAKE_SHARED_NETWORK] = {"another task shares its network, PID or IPC namespace", ""},
    [AWAKE_FAILED] = {"its node failed to put it to sleep", "see the log of that node's daemon"},
};

static struct sleep_text describe_awake(const struct sleep_spec *spec, enum awake_cause cause)
{
    static const struct {
        int64_t ms;
        const char *name;
    } units[] = {{3600000, "h"}, {60000, "m"}, {1000, "s"}, {1, "ms"}};
    size_t i = 0;
    if (cause != AWAKE_TRAFFIC)
        return (struct sleep_text){"awake", REASON_AWAKE, str_copy(awake[cause].cause),
                                   awake[cause].advice};
    while (spec->after_ms % units[i].ms != 0)
        i++;
    return (struct sleep_text){"awake", REASON_AWAKE,
                               str_printf("it sleeps after %" PRId64 "%s without traffic",
                                          spec->after_ms / units[i].ms, units[i].name),
                               ""};
}

static struct sleep_text describe_asleep(const struct sleep_spec *spec, const char *how,
                                         bool frozen)
{
    const char *note =
        frozen && spec->mode == SLEEP_STOP ? " (not stopped, because it has open connections)" : "";
    return (struct sleep_text){"sleeping", REASON_SLEEPING,
                               str_printf("%s%s; the next request wakes it", how, note), ""};
}

struct sleep_text sleep_text_of(const struct sleep_spec *spec, const struct sleep_entry *entry)
{
    switch (entry ? entry->state : SHOWN_AWAKE) {
    case SHOWN_FROZEN:
        return describe_asleep(spec, "frozen, but still in memory: its node has no free swap",
                               true);
    case SHOWN_SWAPPED:
        return describe_asleep(spec, "frozen and swapped out", true);
    case SHOWN_STOPPED:
        return describe_asleep(spec, "stopped", false);
    case SHOWN_QUEUED:
        return (struct sleep_text){"waking", REASON_WAITING_FOR_MEMORY,
                                   str_copy("it waits for free memory on its node"), ""};
    case SHOWN_STARTING:
        return (struct sleep_text){"waking", REASON_STARTING,
                                   str_copy("it is starting; requests wait until it is ready"), ""};
    case SHOWN_AWAKE:
        break;
    }
    return describe_awake(spec, entry ? entry->cause : AWAKE_TRAFFIC);
}
