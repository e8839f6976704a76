/* SPDX-License-Identifier: Apache-2.0 */
/* intent - choose the object of a step when it is played, so that its command makes sense. */
#ifndef WHERRY_TESTS_SIM_SYSTEM_INTENT_H
#define WHERRY_TESTS_SIM_SYSTEM_INTENT_H

#include "story.h"

/* Give @step an object that meets the needs of its action according to the last census, and a
 * machine that works. Of several objects, it gets the one closest to what was drawn, or to that of
 * the step that it follows. Returns false if there is none. A blind step stays as it is. */
bool intent_choose(struct step *step);

/* The command of @step has ended with @status, which may have created or removed its thing. */
void intent_on_command(const struct step *step, int status);

#endif
