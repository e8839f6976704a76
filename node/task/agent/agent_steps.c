/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/agent/agent_steps.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/text/str_shorten.h"
#include "node/task/agent/agent_internal.h"
#include "store/spec/pre_start.h"

void agent_steps_describe(const struct agent *a, char *message, size_t size)
{
    char title[120];
    pre_start_title(&a->view.spec, a->view.step, title, sizeof(title));
    cleanup_free char *text = str_printf("%s: %s", title, *message ? message : "it was stopped");
    str_shorten(message, size, text);
}

void agent_steps_on_started(struct agent *a)
{
    agent_gates_tell(a, ON_SETBACK);
    health_postpone(&a->health); /* nothing puts it to sleep or takes a dump of it */
    a->view.note_reason = REASON_PRE_START_RUNNING;
    str_fill(a->view.note, sizeof(a->view.note), "running");
    agent_steps_describe(a, a->view.note, sizeof(a->view.note));
    if (a->view.stop.verdict != GATE_SUSPEND)
        agent_say(a, TASK_STARTING, a->view.note_reason, a->view.note);
}
