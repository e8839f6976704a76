/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/health/check.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/task/agent/agent_view.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/health/early_success.h"
#include "node/task/health/probe.h"
#include "node/task/reconcile.h"
#include "node/task/secret_mask.h"
#include "node/task/sleep/sleep.h"
#include "runtime/container/oci/vm_guest.h"

enum {
    INTERVAL_DEFAULT_MS = 30000,
    TIMEOUT_DEFAULT_MS = 30000,
    RETRIES_DEFAULT = 3,
    EXIT_CANNOT_RUN = 126,
    EXIT_NOT_FOUND = 127,
};

struct check_job {
    struct health *owner;
    struct runtime *runtime;
    char id[24];
    int64_t run;
    const char *name;
    check_cb done;
    char **argv;                  /* NULL-terminated, owned; NULL: @probe asks */
    struct probe probe;           /* owned */
    struct secret_mask *mask;     /* of a command; owned */
    struct task_sockets *sockets; /* owned; may be NULL */
    int64_t timeout_ms;
    int64_t started_ms; /* wall time */
    struct buf output;
    int exit_code;
    struct err err;
};

int64_t check_interval_ms(const struct health_spec *health)
{
    return health->interval_ms ? health->interval_ms : INTERVAL_DEFAULT_MS;
}

int64_t check_retries(const struct health_spec *health)
{
    return health->retries ? health->retries : RETRIES_DEFAULT;
}

/* A temporary server may have come up during the check. A port that opened meanwhile does not
 * count, because the check may not have reached that server. */
static void read_sockets_again(struct check_job *job)
{
    struct task_sockets after = {.is_shared = job->sockets->is_shared, .wants_details = true};
    task_sockets_read(&after, job->runtime, job->id);
    job->sockets->listens_inside |= after.listens_inside;
    free(after.open);
}

static void work(void *arg)
{
    struct check_job *job = arg;
    struct container_state state;
    struct err ignored;
    if (job->sockets)
        task_sockets_read(job->sockets, job->runtime, job->id);
    if (job->argv)
        secret_mask_exec(job->mask, job->runtime, job->id, (const char *const *)job->argv, true,
                         job->timeout_ms, &job->output, &job->exit_code, &job->err);
    else
        probe_run(&job->probe, job->timeout_ms, &job->err);
    if (job->sockets && !job->sockets->open && job->exit_code == 0)
        read_sockets_again(job);
    /* A restart for its health would end a pause that a backup relies on. */
    if ((job->err.code != 0 || job->exit_code != 0) &&
        container_state(job->runtime, job->id, &state, &ignored) == 0 && state.paused)
        err_set(&job->err, ERR_BUSY, "it is paused");
}

/* Tools print progress and stack traces first, and the error last. */
static char *last_line(const struct buf *output)
{
    const char *text = str_or_empty(output->data);
    size_t end = strlen(text);
    while (end > 0 && (unsigned char)text[end - 1] <= ' ')
        end--;
    size_t start = end;
    while (start > 0 && text[start - 1] != '\n' && text[start - 1] != '\r')
        start--;
    char *line = str_printf("%.*s", (int)(end - start), text + start);
    for (char *tab = line; (tab = strchr(tab, '\t'));)
        *tab = ' ';
    return line;
}

static char *describe_failure(const struct check_job *job)
{
    cleanup_free char *line = last_line(&job->output);
    char *text =
        job->argv && job->err.code == ERR_TIMEOUT
            ? str_printf("%s: timed out after %g s", job->name, (double)job->timeout_ms / 1000)
        : job->err.code != 0 ? str_printf("%s: %.150s", job->name, job->err.msg)
                             : str_printf("%s exited with code %d%s%.120s", job->name,
                                          job->exit_code, *line ? ": " : "", line);
    text[strcspn(text, "\n")] = '\0';
    return text;
}

static void hand_over(struct health *h, const struct check_job *job)
{
    const int code = job->err.code;
    const enum check_verdict verdict = code == ERR_BUSY                   ? CHECK_SKIPPED
                                       : code == 0 && job->exit_code == 0 ? CHECK_PASSED
                                                                          : CHECK_FAILED;
    cleanup_free char *message = verdict == CHECK_FAILED ? describe_failure(job) : NULL;
    job->done(
        h, &(struct check_result){.verdict = verdict,
                                  .is_missing = job->exit_code == EXIT_CANNOT_RUN ||
                                                job->exit_code == EXIT_NOT_FOUND,
                                  .message = message,
                                  .sockets = job->sockets,
                                  .started_ms = job->started_ms,
                                  .exit_code = code ? -1 : job->exit_code,
                                  .output = code ? job->err.msg : str_or_empty(job->output.data)});
}

static void on_done(void *arg)
{
    struct check_job *job = arg;
    struct health *h = job->owner;
    h->view.is_checking = false;
    if (!h->of->daemon->stopping && h->of->phase == AGENT_RUN && h->of->run == job->run)
        hand_over(h, job);
    for (size_t i = 0; job->argv && job->argv[i]; i++)
        free(job->argv[i]);
    free(job->argv);
    task_sockets_free(job->sockets);
    probe_release(&job->probe);
    secret_mask_free(job->mask);
    buf_release(&job->output);
    free(job);
    if (!h->of->daemon->stopping)
        reconcile_wake(h->of->daemon->task->reconcile);
}

/* At the task's own address, in its own namespace. */
static void aim(const struct agent_view *a, const struct health_spec *health, struct probe *probe)
{
    bool own = a->task.addresses_n > 0 && !a->spec.options.network_host;
    *probe = (struct probe){
        .kind = health->probe,
        .netns = a->spec.options.network_host ? NULL : str_copy(a->netns),
        .guest = vm_guest_dir(a->daemon->runtime, a->id),
        .address = str_copy(own ? a->task.addresses[0].address : "127.0.0.1"),
        .port = health->port,
        .path = str_copy(str_or_empty(health->path)),
        .host = str_copy(str_or_empty(health->host)),
        .service = str_copy(str_or_empty(health->service)),
        .https = health->https,
        .follows_redirects = *str_or_empty(a->spec.lifecycle.pod.namespace) != '\0',
    };
    for (size_t i = 0; i < health->headers_n; i++)
        record_copy(&pair_type, &health->headers[i], &LIST_ADD(probe->headers));
}

void check_run(struct health *h, const struct health_spec *health, const char *name, check_cb done)
{
    check(!h->view.is_checking);
    struct check_job *job = mem_alloc(1, sizeof(*job));
    *job = (struct check_job){.owner = h,
                              .runtime = h->of->daemon->runtime,
                              .run = h->of->run,
                              .name = name,
                              .done = done,
                              .timeout_ms =
                                  health->timeout_ms ? health->timeout_ms : TIMEOUT_DEFAULT_MS,
                              .started_ms = clock_wall_ms()};
    memcpy(job->id, h->of->id, sizeof(job->id));
    if (health->probe == PROBE_COMMAND) {
        job->mask = secret_mask_new(h->of->daemon, &h->of->spec);
        job->argv = mem_alloc(health->test_n + 1, sizeof(char *));
        for (size_t i = 0; i < health->test_n; i++)
            job->argv[i] = str_copy(health->test[i]);
    } else {
        aim(h->of, health, &job->probe);
    }
    if (health == &h->view.check && !h->was_healthy && !sleep_is_hidden(h->of) &&
        early_success_is_possible(&h->of->spec, health))
        job->sockets = task_sockets_new(h->of, true);
    h->view.is_checking = true;
    daemon_job(h->of->daemon, POOL_CHECKS, work, on_done, job);
}
