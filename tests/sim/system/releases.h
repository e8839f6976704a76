/* SPDX-License-Identifier: Apache-2.0 */
/* releases - the Compose files that the users of a run have written so far. */
#ifndef WHERRY_TESTS_SIM_SYSTEM_RELEASES_H
#define WHERRY_TESTS_SIM_SYSTEM_RELEASES_H

#include "story.h"

enum {
    RELEASES_MAX = STEPS_MAX + 1,
};

/* Add @file, which stays valid until the run ends. */
void releases_add(const struct stack_file *file);

/* Return the file of @stack that has the number @release, or NULL. */
const struct stack_file *releases_file(int stack, int release);

/* Return the service as it is in its @release. If there is no such release, it is all zeros. */
const struct service_file *releases_service(int stack, int role, int64_t release);

/* Return the last release of the service, with the storage and the features of all of them. */
const struct service_file *releases_any(int stack, int role);

/* Return true if all releases of the service have the feature that begins with @text. */
bool releases_all_have(int stack, int role, const char *text);

#endif
