/* SPDX-License-Identifier: Apache-2.0 */
/*
 * run: a one-off task anywhere in the cluster. It is a job of the stack "run", of one task, and is
 * attended like a container of one's own.
 */
#include "base/base.h"
#include "base/legacy_reason.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/container/container_attend.h"
#include "cli/container/container_options.h"
#include "cli/container/run_service.h"
#include "cli/service/project.h"

#include <ctype.h>
#include <signal.h>
#include <sys/random.h>
#include <time.h>

enum {
    POLL_MS = 100,
    REMOVAL_POLL_MS = 25,
    STUCK_MS = 10000, /* so long it may lack a node, or its node fail to make it */
    CONFLICTS_MAX = 20,
    STATUS_NOT_RUN = 125,
    SUFFIX = 4, /* random characters of a name */
    NAME_LONGEST = 40,
};

#define RUN_STACK "run"

/* --- its name -----------------------------------------------------------------------------------
 */

/* "registry:5000/a/Alpine:3" is "alpine-x7k2". */
static char *make_name(const char *image)
{
    static const char letters[] = "abcdefghijkmnpqrstuvwxyz23456789";
    char name[NAME_LONGEST + 1] = "";
    unsigned char random[SUFFIX];
    const char *slash = strrchr(image, '/');
    const char *base = slash ? slash + 1 : image;
    size_t n = 0;
    for (; *base && *base != ':' && *base != '@' && n < sizeof(name) - SUFFIX - 2; base++)
        if (isalnum((unsigned char)*base) || (n > 0 && *base == '-'))
            name[n++] = (char)tolower((unsigned char)*base);
    if (getrandom(random, sizeof(random), 0) != (ssize_t)sizeof(random))
        memset(random, 0, sizeof(random));
    if (n > 0)
        name[n++] = '-';
    for (size_t i = 0; i < SUFFIX; i++)
        name[n++] = letters[random[i] % (sizeof(letters) - 1)];
    return str_copy(name);
}

/* --- deploy -------------------------------------------------------------------------------------
 */

static void to_job(const struct run_options *o, struct spec *spec)
{
    spec->mode = MODE_REPLICATED_JOB;
    spec->replicas = 1;
    spec->restart.condition = RESTART_NONE;
    if (!o->network && !spec->options.network_host) {
        spec->networks = mem_alloc(1, sizeof(*spec->networks));
        spec->networks[0].network = str_copy("default");
        spec->networks_n = 1;
    }
}

static int send_request(struct cli *cli, const struct deploy_request *request, struct err *err)
{
    struct deploy_reply reply;
    int rv = ERR_CONFLICT;
    for (int i = 0; i < CONFLICTS_MAX && rv == ERR_CONFLICT; i++) {
        if (i > 0)
            nanosleep(&(struct timespec){.tv_nsec = POLL_MS * 1000000}, NULL);
        rv = cli_call(cli, "stack.deploy", request, &reply, err);
    }
    if (rv < 0)
        return rv;
    for (size_t i = 0; i < reply.warnings_n; i++)
        cli_warn("%s", reply.warnings[i]);
    record_release(&deploy_reply_type, &reply);
    return 0;
}

static int deploy(struct cli *cli, const char *name, const struct spec *spec, struct err *err)
{
    struct deploy_spec service = {.name = (char *)(uintptr_t)name, .spec = *spec};
    char *networks[] = {(char *)(uintptr_t) "default"};
    cleanup_free char **volumes = mem_alloc(spec->mounts_n, sizeof(char *));
    struct deploy_request request = {.name = (char *)(uintptr_t)RUN_STACK,
                                     .project = (char *)(uintptr_t) "wherry run",
                                     .services = &service,
                                     .services_n = 1,
                                     .networks = networks,
                                     .networks_n = spec->networks_n && !spec->networks[0].full,
                                     .volumes = volumes};
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (spec->mounts[i].kind == MOUNT_VOLUME && *str_or_empty(spec->mounts[i].source))
            volumes[request.volumes_n++] = spec->mounts[i].source;
    return send_request(cli, &request, err);
}

/* --- attend -------------------------------------------------------------------------------------
 */

struct one_off {
    struct cli *cli;
    char *title; /* "run.alpine-x7k2" */
    const struct run_options *options;
    char told[256];            /* what was last said of it */
    int64_t stuck_since_ms;    /* its member cannot make it; 0: it has not said so */
    int64_t unplaced_since_ms; /* no node is suitable; 0: that was not said last */
    bool was_placed;
    bool was_removed, was_stopped; /* by another command */
    bool withdrawn;                /* it never ran, and nobody waits for it any more */
};

static void tell(struct one_off *r, const char *text)
{
    if (!*str_or_empty(text) || strcmp(text, r->told) == 0)
        return;
    str_fill(r->told, sizeof(r->told), text);
    fprintf(stderr, "%s: %s\n", r->title, r->told);
}

static int reason_of(const struct task_info *t)
{
    return legacy_reason_of_task(t->reason, t->message);
}

static int status_not_run(const struct task_info *t)
{
    int reason = reason_of(t);
    return reason == REASON_COMMAND_NOT_EXECUTABLE || reason_is_missing_command(reason)
               ? container_not_started(reason)
               : STATUS_NOT_RUN;
}

/* True when its member has been saying for a while that it cannot make its container. */
static bool is_stuck(struct one_off *r, const struct task_info *t)
{
    if (!str_equal(t->state, "waiting") || !*str_or_empty(t->message) ||
        reason_parse(t->reason) == REASON_WAITING_FOR_DATA ||
        reason_parse(t->reason) == REASON_RESTORING ||
        reason_parse(t->reason) == REASON_VOLUME_MOVING)
        return false;
    if (r->stuck_since_ms == 0)
        r->stuck_since_ms = clock_boot_ms();
    return clock_boot_ms() - r->stuck_since_ms >= STUCK_MS;
}

/* True when no node has been suitable for a while. Once it has run, it waits for its node. */
static bool is_unschedulable(struct one_off *r, const struct task_info *t)
{
    r->was_placed |= t->id != 0;
    if (r->was_placed || !*str_or_empty(t->message) ||
        legacy_reason_of_slot(t->reason, t->message) != REASON_UNSCHEDULABLE) {
        r->unplaced_since_ms = 0;
        return false;
    }
    if (r->unplaced_since_ms == 0)
        r->unplaced_since_ms = clock_boot_ms();
    return clock_boot_ms() - r->unplaced_since_ms >= STUCK_MS;
}

/* Return a new string that says who has last changed its job, such as " by ci", or "". */
static char *describe_author(struct one_off *r)
{
    cleanup_of(event_reply) struct event_reply reply = {0};
    struct err ignored;
    const char *by = "";
    cli_call(r->cli, "event.list", &(struct event_request){.name = r->title}, &reply, &ignored);
    for (size_t i = 0; i < reply.events_n && !reply.more; i++)
        if (*str_or_empty(reply.events[i].by))
            by = reply.events[i].by;
    return str_printf("%s%.40s", *by ? " by " : "", by);
}

/* Return ERR_NOTFOUND if its job was removed, and ERR_FAILED if that was stopped. Return 0
 * otherwise, also if the cluster does not answer. */
static int check_still_wanted(struct one_off *r, struct err *err)
{
    cleanup_of(service_list_reply) struct service_list_reply list = {0};
    cleanup_of(job_list_reply) struct job_list_reply jobs = {0};
    const struct filter_request filter = {.name = r->title};
    struct err ignored;
    const int rv = cli_brief(r->cli, "service.list", &filter, &list, &ignored);
    r->was_removed = rv == ERR_NOTFOUND || (list.services_n > 0 && list.services[0].removed);
    if (rv == 0 && !r->was_removed)
        cli_call(r->cli, "job.list", &filter, &jobs, &ignored);
    const struct job_info *job = jobs.jobs_n > 0 ? jobs.jobs : NULL;
    r->was_stopped =
        job && job->runs_n > 0 && str_equal(job->runs[job->runs_n - 1].state, "canceled");
    if (!r->was_removed && !r->was_stopped)
        return 0;
    cleanup_free char *author = describe_author(r);
    return err_set(
        err, r->was_removed ? ERR_NOTFOUND : ERR_FAILED,
        "%.110s was %s%s, so the command may not have finished; it will not be restarted", r->title,
        r->was_removed ? "removed" : "stopped", author);
}

static volatile sig_atomic_t interrupted_by;

static void on_interrupt(int number)
{
    interrupted_by = number;
}

/* A job that is abandoned while it waits would start later, when nobody expects it. A second signal
 * ends this process at once. */
static void catch_interrupts(bool on)
{
    static const int numbers[] = {SIGINT, SIGTERM, SIGHUP};
    struct sigaction action = {.sa_handler = on ? on_interrupt : SIG_DFL,
                               .sa_flags = (int)(SA_RESTART | SA_RESETHAND)};
    for (size_t i = 0; i < ARRAY_SIZE(numbers); i++)
        sigaction(numbers[i], &action, NULL);
}

/* Its task, once that has a container. *@ret_failed: it has none, for good. ERR_CANCELED after a
 * signal. */
static int await_task(struct one_off *r, struct task_info *ret, bool *ret_failed, struct err *err)
{
    for (;;) {
        struct task_list_reply reply;
        bool found = false, is_wanted = false;
        if (interrupted_by)
            return err_set(err, ERR_CANCELED, "interrupted");
        if (cli_call(r->cli, "task.list", &(struct filter_request){.name = r->title}, &reply, err) <
            0)
            return err->code == ERR_NOTFOUND ? check_still_wanted(r, err) ?: ERR_NOTFOUND
                                             : err->code;
        for (size_t i = 0; i < reply.tasks_n && !found; i++) {
            const struct task_info *t = &reply.tasks[i];
            if (!str_equal(t->desired, "run"))
                continue;
            is_wanted = true;
            bool over = str_equal(t->state, "failed") || str_equal(t->state, "complete");
            bool stuck = is_unschedulable(r, t) || (t->id != 0 && is_stuck(r, t));
            /* While it is starting, its log would count as ended. */
            bool started =
                t->run > 0 && (str_equal(t->state, "running") || str_equal(t->state, "ended"));
            found = stuck || (t->id != 0 && (started || over));
            *ret_failed = stuck || (over && (t->run == 0 || reason_is_failed_start(reason_of(t))));
            if (found)
                record_copy(&task_info_type, t, ret);
            else
                tell(r, t->message);
        }
        record_release(&task_list_reply_type, &reply);
        if (found)
            return 0;
        if (!is_wanted && check_still_wanted(r, err) < 0)
            return err->code;
        nanosleep(&(struct timespec){.tv_nsec = POLL_MS * 1000000}, NULL);
    }
}

static int attend(struct one_off *r, bool *ret_detached, struct err *err)
{
    for (;;) {
        struct task_info task;
        bool failed = false;
        *ret_detached = false;
        catch_interrupts(true);
        int rv = await_task(r, &task, &failed, err);
        catch_interrupts(false);
        if (interrupted_by) {
            if (rv == 0)
                record_release(&task_info_type, &task);
            r->withdrawn = true;
            r->cli->exit_status = 128 + interrupted_by;
            return 0;
        }
        if (rv < 0)
            return rv;
        if (failed) {
            tell(r, task.message);
            if (task.id == 0)
                tell(r, "giving up: no node can run it; with -d it would keep waiting");
            r->withdrawn = task.run == 0 || !str_equal(task.state, "failed");
            r->cli->exit_status = status_not_run(&task);
        } else {
            cleanup_free char *id = str_printf("t%lld", (long long)task.id);
            struct attended a = {.cli = r->cli,
                                 .node = task.node,
                                 .id = id,
                                 .interactive = r->options->interactive,
                                 .tty = r->options->tty};
            rv = container_attend(&a, ret_detached, err);
        }
        record_release(&task_info_type, &task);
        struct err why;
        if (!failed && !*ret_detached && check_still_wanted(r, &why) < 0) {
            if (rv < 0 || r->was_removed) /* a program may answer its stop signal with 0 */
                return err_set_from(err, &why, why.code, "%s", why.msg);
            cli_warn("%s", why.msg);
        }
        if (rv == 0 || (!cli_may_retry(rv) && rv != ERR_NOTFOUND))
            return rv;
        tell(r, "its node was lost; restarting on another node unless it is back within a minute");
        nanosleep(&(struct timespec){.tv_sec = 1}, NULL);
    }
}

static int remove_job(struct one_off *r, struct err *err)
{
    struct service_act_request request = {.name = r->title, .action = (char *)(uintptr_t) "remove"};
    /* Once the command has ended, a deploy may prune it first. */
    const int rv = cli_act(r->cli, &request, err);
    return rv == ERR_NOTFOUND ? 0 : rv;
}

/* The user has its exit status, so `wherry status` need not report it. Older releases cannot note
 * that, which is no reason to fail. */
static void mark_seen(struct one_off *r)
{
    struct service_act_request request = {.name = r->title, .action = (char *)(uintptr_t) "seen"};
    struct err ignored;
    cli_act(r->cli, &request, &ignored);
}

/* ERR_EXISTS when there is one of that name. */
static int check_name(struct cli *cli, char *title, struct err *err)
{
    struct service_list_reply reply;
    if (cli_brief(cli, "service.list", &(struct filter_request){.name = title}, &reply, err) < 0)
        return err->code == ERR_NOTFOUND ? 0 : err->code;
    record_release(&service_list_reply_type, &reply);
    return err_set_reason(err, ERR_EXISTS, REASON_JOB_EXISTS, title,
                          "%s already exists; remove it with 'wherry job rm %s'", title, title);
}

/* The user's next command may need the job's volumes. */
static void await_removal(struct one_off *r)
{
    const int64_t until_ms = clock_boot_ms() + STUCK_MS;
    while (check_name(r->cli, r->title, &(struct err){0}) == ERR_EXISTS) {
        if (clock_boot_ms() >= until_ms) {
            cli_warn(
                "%s is still being removed, and uses its volumes until then; see 'wherry ps %s'",
                r->title, r->title);
            return;
        }
        nanosleep(&(struct timespec){.tv_nsec = REMOVAL_POLL_MS * 1000000}, NULL);
    }
}

/* --- the command --------------------------------------------------------------------------------
 */

static int deploy_image(struct cli *cli, const struct run_options *o, const char *name,
                        struct spec *spec, char **ret_title, struct err *err)
{
    *ret_title = str_printf(RUN_STACK ".%s", name);
    to_job(o, spec);
    if (o->name && check_name(cli, *ret_title, err) < 0)
        return err->code;
    return deploy(cli, name, spec, err);
}

/* The job's name always has a random part, so that it cannot replace a service of the stack. */
static int deploy_service(struct cli *cli, const struct run_options *o, struct spec *spec,
                          char **ret_title, struct err *err)
{
    cleanup_free char *stem = o->name ? str_copy(o->name) : str_printf("%.30s-run", spec->image);
    cleanup_free char *name = make_name(stem);
    struct compose_project project;
    struct deploy_request request;
    if (o->network)
        return err_set(err, ERR_INVALID, "--network cannot be used to run a service");
    if (run_service_load(cli, spec->image, name, spec, &project, err) < 0)
        return err->code;
    *ret_title = str_printf("%s.%s", project.name, name);
    project_request(&project, &request);
    int rv = send_request(cli, &request, err);
    if (rv < 0 && err->reason == REASON_STACK_EXISTS)
        err_set_reason(err, rv, REASON_STACK_EXISTS, project.name,
                       "stack %s was deployed from another directory; run this there, or take the "
                       "stack over with 'wherry deploy --adopt'",
                       project.name);
    project_request_release(&request);
    compose_project_release(&project);
    return rv;
}

static int run_run(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct run_options *o = options;
    struct container_create_request request;
    bool detached = false;
    if (o->publish.n > 0)
        return err_set(err, ERR_INVALID,
                       "'wherry run' cannot publish ports; use 'wherry container run'");
    if (o->detach && o->remove)
        return err_set(err, ERR_INVALID,
                       "--rm and -d cannot be used together; with -d, remove the job later with "
                       "'wherry job rm'");
    if (o->restart && strcmp(o->restart, "no") != 0)
        return err_set(
            err, ERR_INVALID,
            "--restart is not supported for one-off commands; deploy a job if you need retries");
    if (container_check_terminal(!o->detach && o->interactive && o->tty, err) < 0 ||
        run_options_read(o, words_n, words, &request, err) < 0)
        return err->code;
    cleanup_free char *name = o->name ? str_copy(o->name) : make_name(request.spec.image);
    cleanup_free char *title = NULL;
    if (o->node)
        LIST_ADD(request.spec.constraints) =
            (struct constraint){.key = str_copy("node.hostname"), .value = str_copy(o->node)};
    const bool service = o->service || run_service_is_meant(cli, words[0]);
    int rv = service ? deploy_service(cli, o, &request.spec, &title, err)
                     : deploy_image(cli, o, name, &request.spec, &title, err);
    struct one_off r = {.cli = cli, .title = title, .options = o};
    record_release(&container_create_request_type, &request);
    if (rv < 0)
        return rv;
    if (o->detach) {
        printf("%s\n", title);
        return 0;
    }
    rv = attend(&r, &detached, err);
    if (r.was_removed)
        return rv;
    /* A job that stayed in a service's stack would run again at 'wherry restart STACK'. */
    if ((rv == 0 || r.was_stopped) && (o->remove || service || r.withdrawn) && !detached) {
        rv = remove_job(&r, rv == 0 ? err : &(struct err){0}) < 0 ? err->code : rv;
        if (rv == 0 && !r.withdrawn)
            await_removal(&r);
    } else if (rv == 0 && !detached && cli->exit_status != 0) {
        mark_seen(&r);
    }
    return rv;
}

const struct command command_run = {
    .name = "run",
    .usage = "[-d] [--rm] [-it] [--name NAME] [--node NODE] [OPTION]... IMAGE|SERVICE [COMMAND...]",
    .summary = "run a one-off command anywhere in the cluster",
    .details = "Run a command in a container on any suitable node, show its output, forward\n"
               "signals to it and exit with its exit code (125 if it could not be started or the\n"
               "code is unknown, 126 or 127 if the command could not be run). With -d, print its\n"
               "name and leave it running.\n\n"
               "The command runs as a single-task job in the stack 'run'. It shows up in\n"
               "'wherry job ls' and 'wherry logs' until you remove it with 'wherry job rm' or\n"
               "--rm, which waits up to 10 seconds for the removal. If its node is lost, it\n"
               "restarts on another node.\n\n"
               "It uses that stack's network, unless --network names another. Give networks and\n"
               "volumes by their full names, as listed by 'wherry network ls' and 'volume ls'.\n\n"
               "Next to a Compose file, a SERVICE of it runs as with 'docker compose run': in its\n"
               "stack, with its image, environment, mounts and networks, but not its ports. That\n"
               "job is removed afterwards, except with -d. If the nodes or the registry have an\n"
               "image of that name, the image runs. With --service, no such image is looked for.",
    .examples = "  wherry run --rm alpine:3 echo hello\n"
                "  wherry run --rm -it --node n2 alpine:3 sh\n"
                "  wherry run --rm -it --network proxy alpine:3 wget -qO- http://web.shop/\n"
                "  wherry run --service web ./manage.py migrate\n"
                "  wherry run -d --name reindex -v shop_data:/data shop:4 reindex\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct run_options, ARG_FLAG, detach, 'd', "detach", NULL,
                       "run in the background and print the job name"),
            RUN_OPTIONS,
            ARG_OPTION(struct run_options, ARG_FLAG, service, 0, "service", NULL,
                       "run a service of the Compose file, even if an image has that name"),
            ARG_END,
        },
    .options_size = sizeof(struct run_options),
    .words_min = 1,
    .words_max = -1,
    .own_words = 1,
    .run = run_run,
};
