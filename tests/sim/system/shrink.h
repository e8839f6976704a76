/* SPDX-License-Identifier: Apache-2.0 */
/* shrink - make a story as small as it can be while it still fails. */
#ifndef WHERRY_TESTS_SIM_SYSTEM_SHRINK_H
#define WHERRY_TESTS_SIM_SYSTEM_SHRINK_H

#include "story.h"

/* Take steps, services and features out of @story for as long as @fails says true of the rest. */
void story_shrink(struct story *story, bool (*fails)(const struct story *story, void *arg),
                  void *arg);

#endif
