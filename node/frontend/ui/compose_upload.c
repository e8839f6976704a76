/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/ui/compose_upload.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "base/net/hostport.h"
#include "base/os/process.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/common/waiters.h"
#include "node/frontend/ui/daemon_state_for_ui.h"

#include <errno.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    JOBS_MAX = 8,
    LOOK_MS = 50,
    KEPT_MS = 60000, /* a result that nobody fetches */
    TEXT_MAX = 64 << 10,
    JSON_MAX = 8 << 20,
    NAME_BYTES = 16,
};

/* Files in memory, so that the process never waits for us. The first four are its 3 to 6. */
enum {
    ORDER,
    PROJECT,
    PLAN,
    REVIEW,
    TEXT,
    FILES
};

struct compose_upload {
    struct compose_upload *next;
    struct daemon *daemon;
    struct controller *controller;
    char name[2 * NAME_BYTES + 1];
    int64_t token_id;
    int64_t index; /* of the state when it began */
    bool is_template;
    int fds[FILES];
    struct api_call *call; /* until the process runs */
    struct err err;
    pid_t pid;
    bool done;
    int status;
};

static void release(void *self)
{
    struct compose_upload *p = self;
    struct compose_upload **at = &p->daemon->page->pasted;
    while (*at != p)
        at = &(*at)->next;
    *at = p->next;
    if (p->pid > 0 && !p->done) {
        kill(p->pid, SIGKILL);
        waitpid(p->pid, NULL, 0);
    }
    for (size_t i = 0; i < FILES; i++)
        if (p->fds[i] >= 0)
            close(p->fds[i]);
    free(p);
}

/* --- start ------------------------------------------------------------------------------------ */

static void step(void *self)
{
    struct compose_upload *p = self;
    int status = SIGKILL;
    if (p->done) {
        controller_end(p->controller);
    } else if (waitpid(p->pid, &status, WNOHANG) != 0) {
        p->done = true;
        p->status = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
        if (!WIFEXITED(status))
            dprintf(p->fds[TEXT],
                    "wherry: killed by signal %d: the web UI limits the time and memory for a "
                    "%s'\n",
                    WTERMSIG(status),
                    p->is_template ? "catalog; use 'wherry template"
                                   : "Compose file; use 'wherry deploy");
        controller_wake_in(p->controller, KEPT_MS);
    } else {
        controller_wake_in(p->controller, LOOK_MS);
    }
}

static void work_start(void *arg)
{
    struct compose_upload *p = arg;
    /* Not by its path: after an upgrade that is another release. */
    const char *const argv[] = {"/proc/self/exe", p->is_template ? "template-job" : "pasted", NULL};
    struct process process = {.argv = argv,
                              .stdio = (int[]){PROCESS_NULL, p->fds[TEXT], p->fds[TEXT]},
                              .keep_fds = p->fds,
                              .keep_n = TEXT};
    if (p->err.code == 0)
        p->pid = process_start(&process, 0, &p->err);
}

static void done_start(void *arg)
{
    struct compose_upload *p = arg;
    if (p->err.code != 0) {
        api_fail(p->call, &p->err);
        controller_end(p->controller);
        return;
    }
    controller_wake_in(p->controller, LOOK_MS);
    api_reply(steal(&p->call), &(struct job_reply){.job = p->name});
}

static void make_files(struct compose_upload *p, struct pasted_order given)
{
    const struct in6_addr ip = daemon_ip(p->daemon);
    cleanup_buf struct buf order = BUF_INIT;
    cleanup_free char *host = hostport_format(&ip, p->daemon->port + 1);
    given.host = host;
    given.token = p->is_template ? NULL : p->call->caller.secret;
    record_encode(&pasted_order_type, &given, &order);
    for (size_t i = 0; i < FILES; i++) {
        p->fds[i] = memfd_create("pasted", MFD_CLOEXEC);
        if (p->fds[i] < 0)
            err_errno(&p->err, errno, "create an in-memory file");
    }
    int rv = p->err.code == 0 ? fd_write_all(p->fds[ORDER], order.data, order.len) : 0;
    if (rv < 0)
        err_errno(&p->err, -rv, "pass on the Compose file");
}

static const struct controller_ops ops = {
    .step = step,
    .release = release,
};

void compose_upload_start(struct api_call *c, const struct pasted_order *order)
{
    struct daemon *d = c->daemon;
    unsigned char name[NAME_BYTES];
    size_t n = 0;
    for (const struct compose_upload *p = d->page->pasted; p; p = p->next)
        n++;
    if (c->caller.trusted && !order->catalog_cache) {
        api_fail_with(c, ERR_INVALID,
                      "cannot plan or deploy uploaded Compose files without a token: send a token, "
                      "or use 'wherry deploy'");
        return;
    }
    if (n >= JOBS_MAX) {
        api_fail_with(c, ERR_BUSY,
                      "%s is already processing %zu Compose files: try again in a minute", d->name,
                      n);
        return;
    }
    struct compose_upload *p = mem_alloc(1, sizeof(*p));
    *p = (struct compose_upload){.next = d->page->pasted,
                                 .daemon = d,
                                 .token_id = c->caller.token.id,
                                 .index = store_index(d->store),
                                 .is_template = order->catalog_cache != NULL,
                                 .call = c};
    d->page->pasted = p;
    p->controller = controller_new(d, &ops, p);
    random_bytes(name, sizeof(name));
    hex_encode(name, sizeof(name), p->name);
    make_files(p, *order);
    controller_job(p->controller, POOL_CALLS, work_start, done_start, p);
}

/* --- progress --------------------------------------------------------------------------------- */

/* The last @max bytes, as a new string. */
static char *read_end(int fd, off_t max)
{
    struct stat st;
    if (fstat(fd, &st) < 0)
        return NULL;
    off_t len = st.st_size < max ? st.st_size : max;
    char *text = mem_alloc((size_t)len + 1, 1);
    if (pread(fd, text, (size_t)len, st.st_size - len) < 0)
        *text = '\0';
    return text;
}

static bool poll_progress(void *arg, bool last)
{
    struct api_call *c = arg;
    struct compose_upload *p = c->daemon->page->pasted;
    while (p && !(str_equal(p->name, c->work) && p->token_id == c->caller.token.id))
        p = p->next;
    if (p && !p->done && !last)
        return false;
    free(c->work);
    if (!p) {
        api_fail_with(c, ERR_NOTFOUND,
                      "the result of this plan or deploy is unknown, because the job no longer "
                      "exists on this node: run the plan again to see what is left to do");
        return true;
    }
    cleanup_of(pasted_progress) struct pasted_progress reply = {
        .done = p->done,
        .status = p->status,
        .index = p->index,
        .text = read_end(p->fds[TEXT], TEXT_MAX)};
    if (p->done) {
        reply.project = read_end(p->fds[PROJECT], JSON_MAX);
        reply.plan = read_end(p->fds[PLAN], JSON_MAX);
        reply.review = read_end(p->fds[REVIEW], JSON_MAX);
        controller_end(p->controller);
    }
    api_reply(c, &reply);
    return true;
}

void compose_upload_report(struct api_call *c, const struct pasted_progress_request *request)
{
    c->work = str_copy(request->job);
    waiters_add(c->daemon->waiters, request->wait_ms, poll_progress, c);
}
