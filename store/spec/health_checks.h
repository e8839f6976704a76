/* SPDX-License-Identifier: Apache-2.0 */
/*
 * health_checks - validate the health, readiness, liveness and startup checks of a spec. Pure
 * functions; any thread.
 */
#ifndef WHERRY_STORE_SPEC_HEALTH_CHECKS_H
#define WHERRY_STORE_SPEC_HEALTH_CHECKS_H

#include "store/spec/spec.h"

enum {
    PROBE_HEADERS_MAX = 16,
    PROBE_HEADER_MAX = 4096, /* bytes of a header's value */
};

/* Check that @header can be sent unchanged in the request of an HTTP probe. Fails with ERR_INVALID.
 */
int health_checks_validate_header(const struct pair *header, struct err *err);

/*
 * Validate the health, liveness and startup checks of @spec. Returns 0, or an error for the first
 * invalid setting. The error message begins with @object, which names the service.
 */
int health_checks_validate(const struct spec *spec, const char *object, struct err *err);

/* True if a task of @spec runs a command as one of its checks. */
bool health_checks_run_commands(const struct spec *spec);

#endif
