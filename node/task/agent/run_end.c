/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/agent/run_end.h"

#include "base/base.h"
#include "base/log.h"
#include "base/reason.h"
#include "node/task/agent/agent_internal.h"
#include "node/task/agent/agent_steps.h"
#include "node/task/quota/quota_keeper.h"

#include <signal.h>

enum {
    EXIT_UNKNOWN = 137, /* killed: its shim or its machine was */
    EXIT_NOT_EXECUTABLE = 126,
    EXIT_NOT_STARTED = 127,
};

/* What is said of a run that was killed since its grace was over. */
static void say_killed(const struct agent *a, char *out, size_t size)
{
    cleanup_free char *unheard =
        str_printf(", which does not reach its process (%s)", run_end_signal_advice(&a->view.spec));
    int64_t grace = agent_view_grace_ms(&a->view);
    snprintf(out, size, "killed: did not exit within %lld%s of %s%s",
             (long long)(grace % 1000 ? grace : grace / 1000), grace % 1000 ? "ms" : "s",
             *a->signal.signal ? a->signal.signal : "its stop signal",
             a->signal.unheard ? unheard : "");
    if (a->view.task_id != 0)
        log_info("node", "%s.%s.%lld (%s): %s", str_or_empty(a->view.task.stack),
                 str_or_empty(a->view.task.service), (long long)a->view.task.slot, a->view.id, out);
}

/* What an exit code usually means, as shells have it; "" when it may be anything. */
static const char *meaning_of(int64_t code)
{
    if (code == 126)
        return ": command cannot be executed";
    if (code == 127)
        return ": command not found";
    switch (code - 128) {
    case SIGABRT:
        return ": aborted (SIGABRT)";
    case SIGKILL:
        return ": killed (SIGKILL)";
    case SIGSEGV:
        return ": segmentation fault (SIGSEGV)";
    case SIGTERM:
        return ": terminated (SIGTERM)";
    default:
        return "";
    }
}

struct run_end run_end_of(const struct agent *a, const struct container_state *state)
{
    const bool exited = state && state->status == CONTAINER_EXITED;
    const bool is_timed = exited && state->started_ms != 0 && state->finished_ms != 0;
    struct run_end end = {.exit_code = exited ? state->exit_code : EXIT_UNKNOWN,
                          .ran_ms = is_timed ? state->finished_ms - state->started_ms : INT64_MAX,
                          .rebooted = state && state->rebooted,
                          .reason = REASON_EXITED};
    if (end.rebooted && a->view.stop.reason != REASON_NODE_SHUTTING_DOWN) {
        end.exit_code = EXIT_UNKNOWN; /* its exit code only tells how it took the signal */
        end.reason = REASON_NODE_RESTARTED;
        str_fill(end.message, sizeof(end.message), "its node was rebooted");
    } else if (a->view.phase == AGENT_STOP && a->killed && a->view.stop.verdict != GATE_KILL &&
               a->view.spec.solo.grace_ms >= 0 && a->view.task.stop_grace_ms >= 0) {
        end.reason = REASON_STOP_TIMEOUT;
        say_killed(a, end.message, sizeof(end.message));
    } else if (!exited) {
        end.reason = REASON_KILLED;
        str_fill(end.message, sizeof(end.message), "its processes were killed externally");
    } else if (state->oom_killed) {
        char limit[160];
        end.reason = REASON_OUT_OF_MEMORY;
        quota_name_memory_limit(&a->view, limit, sizeof(limit));
        snprintf(end.message, sizeof(end.message), "killed: out of memory (%s)", limit);
    } else if (end.exit_code != 0) {
        snprintf(end.message, sizeof(end.message), "exited with code %lld%s",
                 (long long)end.exit_code, meaning_of(end.exit_code));
    }
    if (a->view.step != 0 && !a->view.ending) {
        agent_steps_describe(a, end.message, sizeof(end.message));
        end.reason = REASON_PRE_START_FAILED;
        end.exit_code = end.exit_code ?: EXIT_UNHEALTHY; /* or a job would count as complete */
    }
    return end;
}

struct run_end run_end_of_failed_start(const struct err *err)
{
    struct run_end end = {.exit_code = err->reason == REASON_COMMAND_NOT_EXECUTABLE
                                           ? EXIT_NOT_EXECUTABLE
                                           : EXIT_NOT_STARTED,
                          .reason = reason_of_failed_start(err)};
    str_fill(end.message, sizeof(end.message), err->msg);
    return end;
}

bool run_end_precedes_stop(const struct agent *a)
{
    const bool has_heard = a->view.phase == AGENT_STOP && *a->signal.signal && !a->signal.unheard;
    const bool is_untouched = a->view.stop.verdict == GATE_SUSPEND
                                  ? a->view.phase == AGENT_DRAIN && !a->view.hooks
                                  : a->view.stop.verdict == GATE_GO && !has_heard;
    return is_untouched && agent_view_runs_once(&a->view);
}

bool run_end_completes_work(const struct agent *a, const struct run_end *end)
{
    return end->exit_code == 0 && a->view.step == 0 && !spec_is_standalone(&a->view.spec) &&
           run_end_precedes_stop(a);
}

const char *run_end_signal_advice(const struct spec *spec)
{
    return *str_or_empty(spec->lifecycle.pod.namespace) ? "add a handler" : "try 'init: true'";
}
