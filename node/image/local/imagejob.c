/* SPDX-License-Identifier: Apache-2.0 */
#include "node/image/local/imagejob.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/cluster/call/call.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "runtime/builder/builder.h"
#include "runtime/common/registry.h"
#include "runtime/files/commit.h"
#include "runtime/image/archive_download.h"
#include "runtime/image/image.h"

#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>

enum {
    KEPT = 16,
    WAITING_MAX = 32, /* jobs that are not done */
    POLL_MS = 50,
};

enum kind {
    KIND_LOAD,
    KIND_IMPORT,
    KIND_PULL,
    KIND_PUSH,
    KIND_PRUNE,
    KIND_CHECK,
};

struct image_job {
    struct image_job *next;
    enum kind kind;
    char id[IMAGE_JOB_ID];
    struct runtime *runtime;
    const atomic_bool *giving_up; /* the daemon's */
    char *path;                   /* a load's archive */
    char *file;                   /* … and what it was called */
    char *platform;               /* of a pull or an import, or NULL */
    char *name;
    char *config, *message; /* of an import */
    char *url;              /* … whose archive is still to be downloaded, or NULL */
    char **reserved;        /* names that a load must not give */
    char **plain_http;      /* NULL-terminated */
    unsigned flags;         /* of a prune */
    bool builds;
    bool dry_run;
    bool members_only; /* of a pull */
    bool repair;       /* of a check */
    struct registry_login login;
    pthread_mutex_t lock;
    char text[160]; /* under lock: written by the worker */
    bool done;      /* loop only */
    char **names;
    int64_t bytes;
    struct image_check checked;
    struct err err;
};

/* All of this process: one daemon a process. */
static struct image_job *jobs;
static unsigned long long last_id;

static bool on_progress(void *arg, const char *text)
{
    struct image_job *j = arg;
    pthread_mutex_lock(&j->lock);
    str_fill(j->text, sizeof(j->text), text);
    pthread_mutex_unlock(&j->lock);
    return !atomic_load(j->giving_up);
}

static int transfer(struct image_job *j)
{
    const char *const *plain_http = (const char *const *)j->plain_http;
    struct image_pull_options pull = {.platform = j->platform,
                                      .peers_only = j->members_only,
                                      .plain_http = plain_http,
                                      .progress = on_progress,
                                      .arg = j};
    struct image_push_options push = {.plain_http = plain_http, .progress = on_progress, .arg = j};
    return j->kind == KIND_PUSH ? image_push(j->runtime, j->name, &push, &j->err)
                                : image_pull_with(j->runtime, j->name, &pull, &j->err);
}

static void work_transfer(struct image_job *j)
{
    char *name = NULL;
    if (image_name_parse(j->name, &name, &j->err) == 0 && transfer(j) == 0) {
        j->names = mem_alloc(2, sizeof(char *));
        j->names[0] = steal(&name);
    }
    free(name);
}

static void work_prune(struct image_job *j)
{
    struct image_pruned pruned;
    if (j->builds) {
        j->bytes = builder_prune(j->runtime, j->dry_run);
        return;
    }
    if (image_prune(j->runtime, j->flags, j->dry_run, &pruned, &j->err) < 0)
        return;
    /* A finished job is kept. The originals are scattered, and each would keep a page in use. */
    j->names = mem_alloc(pruned.n + 1, sizeof(*j->names));
    for (size_t i = 0; i < pruned.n; i++)
        j->names[i] = str_copy(pruned.images[i]);
    j->bytes = pruned.bytes + (j->flags & PRUNE_NAMED ? builder_prune(j->runtime, j->dry_run) : 0);
    image_pruned_release(&pruned);
}

static void work_import(struct image_job *j)
{
    struct container_commit commit = {.name = j->name, .message = j->message, .config = j->config};
    j->names = mem_alloc(2, sizeof(*j->names));
    if (!j->url || archive_download(j->runtime, j->url, j->path, on_progress, j, &j->err) == 0)
        image_import(j->runtime, j->path, j->platform, &commit, on_progress, j, j->names, &j->err);
    unlink(j->path);
}

static void work(void *arg)
{
    struct image_job *j = arg;
    if (atomic_load(j->giving_up)) {
        err_set(&j->err, ERR_CANCELED, "this node is shutting down");
        return;
    }
    switch (j->kind) {
    case KIND_LOAD:
        image_load_copy(j->runtime, j->path, j->file, j->name, j->reserved, &j->names, on_progress,
                        j, &j->err);
        unlink(j->path);
        break;
    case KIND_IMPORT:
        work_import(j);
        break;
    case KIND_PULL:
    case KIND_PUSH:
        registry_use_logins(&j->login, 1);
        work_transfer(j);
        registry_use_logins(NULL, 0);
        break;
    case KIND_PRUNE:
        work_prune(j);
        break;
    case KIND_CHECK:
        image_check(j->runtime, j->repair, on_progress, j, &j->checked, &j->err);
        break;
    }
}

static void free_job(struct image_job *j)
{
    pthread_mutex_destroy(&j->lock);
    image_strings_free(j->names);
    image_strings_free(j->reserved);
    image_strings_free(j->plain_http);
    image_check_release(&j->checked);
    free(j->path);
    free(j->file);
    free(j->platform);
    free(j->url);
    free(j->config);
    free(j->message);
    free(j->name);
    free(j);
}

static void forget_old(void)
{
    size_t n = 0;
    for (struct image_job **link = &jobs; *link;) {
        struct image_job *j = *link;
        if (j->done && ++n > KEPT) {
            *link = j->next;
            free_job(j);
        } else {
            link = &j->next;
        }
    }
}

static void done(void *arg)
{
    struct image_job *j = arg;
    j->done = true;
    registry_login_cleanup(&j->login);
    forget_old();
}

static int check_room(struct err *err)
{
    size_t n = 0;
    for (const struct image_job *j = jobs; j; j = j->next)
        n += !j->done;
    if (n >= WAITING_MAX)
        return err_set(err, ERR_BUSY, "%zu images are already being loaded or pulled", n);
    return 0;
}

static void start(struct daemon *d, struct image_job *j, char id[IMAGE_JOB_ID])
{
    snprintf(j->id, sizeof(j->id), "%llu", ++last_id);
    memcpy(id, j->id, sizeof(j->id));
    j->runtime = d->runtime;
    j->giving_up = &d->giving_up;
    check(pthread_mutex_init(&j->lock, NULL) == 0);
    j->next = jobs;
    jobs = j;
    daemon_job(d, POOL_IMAGES, work, done, j);
}

int image_job_load(struct daemon *d, const char *path, const char *file, const char *name,
                   char **reserved, char id[IMAGE_JOB_ID], struct err *err)
{
    int rv = check_room(err);
    if (rv < 0) {
        image_strings_free(reserved);
        return rv;
    }
    struct image_job *j = mem_alloc(1, sizeof(*j));
    j->kind = KIND_LOAD;
    j->reserved = reserved;
    j->path = str_copy(path);
    j->file = str_copy(str_or_empty(file));
    j->name = name && *name ? str_copy(name) : NULL;
    start(d, j, id);
    return 0;
}

int image_job_import(struct daemon *d, const char *path, const struct image_load_request *request,
                     char id[IMAGE_JOB_ID], struct err *err)
{
    int rv = check_room(err);
    if (rv < 0)
        return rv;
    struct image_job *j = mem_alloc(1, sizeof(*j));
    j->kind = KIND_IMPORT;
    j->path = str_copy(path);
    j->name = str_copy(str_or_empty(request->name));
    j->url = *str_or_empty(request->url) ? str_copy(request->url) : NULL;
    j->config = str_copy(request->config);
    j->message = str_copy(request->message);
    j->platform = str_copy(request->platform);
    start(d, j, id);
    return 0;
}

int image_job_transfer(struct daemon *d, const struct image_transfer *t, char id[IMAGE_JOB_ID],
                       struct err *err)
{
    int rv = check_room(err);
    if (rv < 0)
        return rv;
    struct image_job *j = mem_alloc(1, sizeof(*j));
    j->kind = t->push ? KIND_PUSH : KIND_PULL;
    j->name = str_copy(t->name);
    j->members_only = t->members_only;
    if (t->login)
        record_copy(&registry_login_type, t->login, &j->login);
    j->platform = str_copy(t->platform);
    j->plain_http = mem_alloc(t->plain_http_n + 1, sizeof(char *));
    for (size_t i = 0; i < t->plain_http_n; i++)
        j->plain_http[i] = str_copy(str_or_empty(t->plain_http[i]));
    start(d, j, id);
    return 0;
}

int image_job_prune(struct daemon *d, const struct image_prune_request *request,
                    char id[IMAGE_JOB_ID], struct err *err)
{
    int rv = check_room(err);
    if (rv < 0)
        return rv;
    struct image_job *j = mem_alloc(1, sizeof(*j));
    j->kind = KIND_PRUNE;
    j->flags = (request->all ? PRUNE_NAMED : 0U) | (request->pushed ? PRUNE_PUSHED : 0U);
    j->builds = request->builds;
    j->dry_run = request->dry_run;
    start(d, j, id);
    return 0;
}

int image_job_check(struct daemon *d, bool repair, char id[IMAGE_JOB_ID], struct err *err)
{
    int rv = check_room(err);
    if (rv < 0)
        return rv;
    struct image_job *j = mem_alloc(1, sizeof(*j));
    j->kind = KIND_CHECK;
    j->repair = repair;
    start(d, j, id);
    return 0;
}

/* What a check found, for the wire; its strings are the job's. */
static void fill_checked(const struct image_job *j, struct image_checked *out)
{
    *out = (struct image_checked){.images = j->checked.images,
                                  .blobs = j->checked.blobs,
                                  .layers = j->checked.layers,
                                  .bytes = j->checked.bytes,
                                  .findings_n = j->checked.n};
    out->findings = mem_alloc(j->checked.n, sizeof(*out->findings));
    for (size_t i = 0; i < j->checked.n; i++) {
        const struct image_finding *f = &j->checked.findings[i];
        out->findings[i] = (struct image_finding_record){.image = f->image,
                                                         .part = f->part,
                                                         .problem = f->problem,
                                                         .containers = f->users,
                                                         .fatal = f->fatal,
                                                         .repaired = f->repaired};
    }
}

/* --- progress: a timer of its own, for it also works before this machine is a member ------------
 */

struct progress_wait {
    struct controller *controller;
    struct api_call *call;
    char id[IMAGE_JOB_ID];
    char seen[160];
    int64_t deadline_ms;
};

static struct image_job *find(const char *id)
{
    for (struct image_job *j = jobs; j; j = j->next)
        if (strcmp(j->id, id) == 0)
            return j;
    return NULL;
}

static bool try_answer(struct progress_wait *w, bool last)
{
    struct image_job *j = find(w->id);
    struct job_progress reply = {0};
    char text[160];
    if (!j) {
        api_fail_with(w->call, ERR_NOTFOUND, "no such job: %s (it may have expired)", w->id);
        return true;
    }
    pthread_mutex_lock(&j->lock);
    memcpy(text, j->text, sizeof(text));
    pthread_mutex_unlock(&j->lock);
    if (!j->done && !last && strcmp(text, w->seen) == 0)
        return false;
    reply.done = j->done;
    reply.text = text;
    reply.code = j->done ? -j->err.code : 0;
    reply.message = reply.code ? j->err.msg : NULL;
    reply.reason = reply.code ? (char *)(uintptr_t)reason_name(reason_of_err(&j->err)) : NULL;
    reply.object = reply.code ? j->err.object : NULL;
    reply.names = j->done ? j->names : NULL;
    while (reply.names && reply.names[reply.names_n])
        reply.names_n++;
    if (j->done) {
        reply.bytes = j->bytes;
        fill_checked(j, &reply.checked);
    }
    api_reply(w->call, &reply);
    free(reply.checked.findings);
    return true;
}

static void step(void *self)
{
    struct progress_wait *w = self;
    bool last = clock_boot_ms() >= w->deadline_ms || w->call->daemon->stopping;
    if (try_answer(w, last))
        controller_end(w->controller);
    else
        controller_wake_in(w->controller, POLL_MS);
}

static const struct controller_ops ops = {
    .step = step,
    .stop = step,
    .release = free,
};

void image_job_progress(struct api_call *c, const struct job_request *request)
{
    struct progress_wait *w = mem_alloc(1, sizeof(*w));
    int64_t wait = request->wait_ms < IMAGE_JOB_WAIT_MS ? request->wait_ms : IMAGE_JOB_WAIT_MS;
    w->call = c;
    w->deadline_ms = clock_boot_ms() + wait;
    str_fill(w->id, sizeof(w->id), str_or_empty(request->job));
    str_fill(w->seen, sizeof(w->seen), str_or_empty(request->seen));
    if (try_answer(w, wait <= 0)) {
        free(w);
        return;
    }
    w->controller = controller_new(c->daemon, &ops, w);
    controller_wake_in(w->controller, POLL_MS);
}
