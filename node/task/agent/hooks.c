/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/agent/hooks.h"

#include "base/base.h"
#include "base/log.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/task/agent/agent_internal.h"
#include "node/task/secret_mask.h"
#include "runtime/container/exec/attach.h"
#include "runtime/container/exec/exec.h"
#include "runtime/container/lifecycle/freeze.h"

#include <unistd.h>

enum {
    POLL_MS = 100,
    MESSAGES_MAX = 64, /* read in one step */
};

struct hooks {
    int64_t end_ms; /* of pre_stop; 0: this is post_start */
    size_t begun;   /* commands so far */
    int fd;         /* to the shim of the one under way, or -1 */
    struct shim_frames frames;
    struct secret_line lines[2]; /* the last of stdout and of stderr */
    struct err err;
};

/* --- one command ------------------------------------------------------------------------------ */

struct start_job {
    struct agent *agent;
    struct runtime *runtime;
    char id[24];
    struct hook_spec hook;
    bool resumes; /* a paused container, as its stop signal would */
    int fd;
    struct err err;
};

/* The same strings, with NULL at the end. The caller frees the array. */
static const char **terminated(char *const *list, size_t n)
{
    const char **all = mem_alloc(n + 1, sizeof(*all));
    for (size_t i = 0; i < n; i++)
        all[i] = str_or_empty(list[i]);
    return all;
}

static void work_start(void *arg)
{
    struct start_job *job = arg;
    const struct hook_spec *hook = &job->hook;
    cleanup_free const char **argv = terminated(hook->command, hook->command_n);
    cleanup_free const char **env = terminated(hook->environment, hook->environment_n);
    const struct exec_spec spec = {.argv = argv,
                                   .env = env,
                                   .user = *str_or_empty(hook->user) ? hook->user : NULL,
                                   .working_dir =
                                       *str_or_empty(hook->working_dir) ? hook->working_dir : NULL,
                                   .privileged = hook->privileged};
    char name[EXEC_NAME_LEN + 1];
    struct container_state state;
    exec_name_new(name);
    if (job->resumes && container_state(job->runtime, job->id, &state, NULL) == 0 && state.paused &&
        container_resume(job->runtime, job->id, &job->err) < 0)
        return;
    if (exec_start(job->runtime, job->id, name, &spec, &job->err) == 0)
        exec_attach(job->runtime, job->id, name, 0, &job->fd, &job->err);
}

static void done_start(void *arg)
{
    struct start_job *job = arg;
    struct agent *a = job->agent;
    *a->view.hooks = (struct hooks){.end_ms = a->view.hooks->end_ms,
                                    .begun = a->view.hooks->begun + 1,
                                    .fd = job->fd,
                                    .err = job->err};
    record_release(&hook_spec_type, &job->hook);
    free(job);
}

static void start(struct agent *a, const struct hook_spec *hook)
{
    struct start_job *job = mem_alloc(1, sizeof(*job));
    *job = (struct start_job){.agent = a, .runtime = a->view.daemon->runtime, .fd = -1};
    memcpy(job->id, a->view.id, sizeof(job->id));
    record_copy(&hook_spec_type, hook, &job->hook);
    job->resumes = a->view.hooks->end_ms != 0;
    agent_run_job(a, POOL_GENERAL, work_start, done_start, job);
}

static void hang_up(struct hooks *h)
{
    attach_send(h->fd, &(struct shim_message){.kind = SHIM_END});
    close(h->fd);
    h->fd = -1;
}

static void take_output(struct hooks *h, struct shim_message *m)
{
    const unsigned char *piece;
    size_t len;
    attach_send(h->fd, &(struct shim_message){.kind = SHIM_ACK, .offset = m->offset + m->len});
    for (int stream; (stream = shim_frames_next(&h->frames, &m->data, &m->len, &piece, &len)) > 0;)
        while (len > 0)
            secret_line_take(&h->lines[stream == STDERR_FILENO], &piece, &len);
}

static void note_failure(struct agent *a, int code)
{
    struct hooks *h = a->view.hooks;
    struct secret_mask *mask = secret_mask_new(a->view.daemon, &a->view.spec);
    cleanup_free char *said = secret_mask_line(mask, &h->lines[h->lines[1].len > 0]);
    secret_mask_free(mask);
    err_set(&h->err, ERR_FAILED, "exited with code %d%s%.79s", code, *said ? ": " : "", said);
}

/* Read what the shim has to say; at the command's end let go of it. */
static void follow(struct agent *a)
{
    struct hooks *h = a->view.hooks;
    unsigned char packet[SHIM_MESSAGE_MAX + 1];
    struct shim_message m;
    for (int i = 0; i < MESSAGES_MAX && h->fd >= 0; i++) {
        int rv = attach_receive(h->fd, packet, &m);
        if (rv == 0)
            return;
        if (rv < 0)
            err_set(&h->err, ERR_FAILED, "was killed");
        else if (m.kind == SHIM_OUTPUT)
            take_output(h, &m);
        else if (m.kind == SHIM_EXITED && m.code != 0)
            note_failure(a, m.code);
        if (rv < 0 || m.kind == SHIM_EXITED)
            hang_up(h);
    }
}

/* --- all of them ------------------------------------------------------------------------------ */

/* True when all have run, or one has failed. */
static bool step(struct agent *a, const struct hook_spec *list, size_t n)
{
    struct hooks *h = a->view.hooks;
    follow(a);
    if (h->fd >= 0)
        return false;
    if (h->err.code != 0 || h->begun >= n)
        return true;
    start(a, &list[h->begun]);
    return false;
}

void hooks_release(struct agent *a)
{
    if (a->view.hooks && a->view.hooks->fd >= 0)
        hang_up(a->view.hooks);
    free(steal(&a->view.hooks));
}

static void begin(struct agent *a, int64_t end_ms)
{
    hooks_release(a);
    a->view.hooks = mem_copy(&(struct hooks){.end_ms = end_ms, .fd = -1}, sizeof(struct hooks));
}

void hooks_begin(struct agent *a)
{
    if (a->view.spec.post_start_n == 0)
        return;
    begin(a, 0);
    health_postpone(&a->health);
    a->hooks_due_ms = clock_boot_ms();
}

bool hooks_post_start(struct agent *a)
{
    if (!a->view.hooks)
        return true;
    a->hooks_due_ms = clock_boot_ms() + POLL_MS;
    if (a->view.busy || !step(a, a->view.spec.post_start, a->view.spec.post_start_n)) {
        agent_say(a, TASK_RUNNING, REASON_POST_START_RUNNING, "running post_start hooks");
        return false;
    }
    if (a->view.hooks->err.code != 0) {
        cleanup_free char *text = str_printf("post_start: %.100s", a->view.hooks->err.msg);
        agent_on_run_failed(a, REASON_POST_START_FAILED, text);
        return false;
    }
    hooks_release(a);
    health_begin(&a->health);
    a->poll_ms = clock_boot_ms(); /* for its ports */
    agent_say(a, TASK_RUNNING, a->view.note_reason, a->view.note);
    return true;
}

bool hooks_pre_stop(struct agent *a, int64_t grace_ms)
{
    const int64_t now = clock_boot_ms();
    if (a->view.step != 0)
        return true;
    if (!a->view.hooks || a->view.hooks->end_ms == 0)
        begin(a, now + grace_ms);
    if (now >= a->view.hooks->end_ms) {
        err_set(&a->view.hooks->err, ERR_TIMEOUT, "did not finish within stop_grace_period");
    } else if (!step(a, a->view.spec.pre_stop, a->view.spec.pre_stop_n)) {
        a->view.due_ms = now + POLL_MS;
        return false;
    }
    if (a->view.hooks->err.code != 0) {
        a->view.last_words_reason = REASON_PRE_STOP_FAILED;
        snprintf(a->view.last_words, sizeof(a->view.last_words), "pre_stop: %.150s",
                 a->view.hooks->err.msg);
        log_warn("node", "%s: %s", a->view.id, a->view.last_words);
    }
    hooks_release(a);
    return true;
}
