/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sleep_spec - the settings of a service whose idle tasks sleep until the next request. Part of
 * model.h.
 *
 * Each node decides which of its tasks sleep. The cluster state still shows a sleeping task as
 * running and healthy.
 */
#ifndef WHERRY_STORE_SPEC_SLEEP_SPEC_H
#define WHERRY_STORE_SPEC_SLEEP_SPEC_H

#include "base/record/record.h"

struct err;
struct spec;

enum {
    SLEEP_AFTER_MIN_MS = 100,
    SLEEP_IGNORED_PORTS_MAX = 16,
};

enum sleep_mode {
    SLEEP_FREEZE, /* freeze the task, and move its memory to swap if the node has any */
    SLEEP_STOP,   /* stop the task's container */
} WORDS(sleep_mode);

struct sleep_port {
    int64_t port;
} RECORD(sleep_port);

struct sleep_spec {
    int64_t after_ms; /* how long a task must be without traffic to sleep; 0: it never sleeps */
    enum sleep_mode mode;
    struct sleep_port *ignored; /* traffic to these container ports does not count */
    size_t ignored_n;
} RECORD(sleep_spec);

/* If tasks of @spec cannot sleep, return the kind of service that prevents it, such as "a job".
 * Otherwise return NULL. */
const char *sleep_obstacle(const struct spec *spec);

/*
 * Validate spec->sleep. Fails with ERR_INVALID for a bad setting or a service that cannot sleep,
 * and with ERR_TOOBIG for too many ignored ports. The message begins with @object, which names the
 * service.
 */
int sleep_spec_validate(const struct spec *spec, const char *object, struct err *err);

#endif
