/* SPDX-License-Identifier: Apache-2.0 */
/* container create and run: a container of no stack. */
#include "base/base.h"
#include "base/reason.h"
#include "cli/common/cli.h"
#include "cli/common/cli_print_error.h"
#include "cli/common/image_transfer.h"
#include "cli/container/container.h"
#include "cli/container/container_attend.h"
#include "cli/container/container_options.h"

enum {
    CREATE_MS = 120000,
};

/* --- make it ---------------------------------------------------------------------------------- */

static int pull(struct cli *cli, const struct container_create_request *r, struct err *err)
{
    struct image_pull_request request = {
        .name = r->spec.image, .node = r->node, .platform = r->spec.platform};
    struct job_reply job;
    struct job_progress done;
    if (cli_call(cli, "image.pull", &request, &job, err) < 0)
        return err->code;
    int rv = image_await_job(cli, job.job, r->node, &done, err);
    if (rv == 0)
        record_release(&job_progress_type, &done);
    record_release(&job_reply_type, &job);
    return rv;
}

/* Is its image there? Else something else that it names was not found. */
static bool has_image(struct cli *cli, const struct container_create_request *r)
{
    struct image_request request = {.name = r->spec.image, .node = r->node};
    struct image_record record;
    struct err err;
    if (cli_call(cli, "image.inspect", &request, &record, &err) < 0)
        return false;
    record_release(&image_record_type, &record);
    return true;
}

/* The name of the node that gets the container, as a new string, or NULL if it is not known. */
static char *name_of_chosen_node(struct cli *cli, const struct container_create_request *r)
{
    cleanup_of(status_reply) struct status_reply status = {0};
    cleanup_of(node_info) struct node_info node = {0};
    struct err ignored;
    if (*str_or_empty(r->node)) {
        cli_call(cli, "node.inspect", &(struct name_request){.name = r->node}, &node, &ignored);
        return steal(&node.name);
    }
    cli_call(cli, "cluster.status", &(struct empty){0}, &status, &ignored);
    return steal(&status.node);
}

/* This is no error, since the user may mean an old copy, or a global service's volume there. */
static void warn_of_volumes_elsewhere(struct cli *cli, const struct container_create_request *r)
{
    if (r->spec.networks_n > 0) /* the cluster places it with its volumes */
        return;
    for (size_t i = 0; i < r->spec.mounts_n; i++) {
        const struct mount_spec *mount = &r->spec.mounts[i];
        const struct volume_request request = {.volume = mount->source};
        cleanup_of(volume_locate_reply) struct volume_locate_reply found = {0};
        struct err ignored;
        if (mount->kind == MOUNT_VOLUME && *str_or_empty(mount->source))
            cli_call(cli, "volume.locate", &request, &found, &ignored);
        const struct volume_info *volume = found.volumes;
        if (found.volumes_n != 1 || !volume->home || str_equal(r->node, volume->node))
            continue;
        cleanup_free char *node = name_of_chosen_node(cli, r);
        if (node && !str_equal(node, volume->node))
            cli_warn("volume %s is on %s, so this container gets a separate volume of that name on "
                     "%s; to use the data, pass --node %s",
                     volume->name, volume->node, node, volume->node);
    }
}

/* Make the container, and fetch its image where that is wanted. */
static int create(struct cli *cli, const struct container_create_request *r,
                  struct container_create_reply *ret, struct err *err)
{
    warn_of_volumes_elsewhere(cli, r);
    /* Which of its architectures an image here is of is not looked at: it is fetched for one. */
    bool first = r->spec.pull_policy == PULL_ALWAYS ||
                 (*str_or_empty(r->spec.platform) && r->spec.pull_policy != PULL_NEVER);
    int rv = first ? pull(cli, r, err) : 0;
    if (rv == 0)
        rv = cli_call_within(cli, "container.create", r, ret, CREATE_MS, err);
    if (rv != ERR_NOTFOUND || first || r->spec.pull_policy != PULL_MISSING || has_image(cli, r))
        return rv;
    rv = pull(cli, r, err);
    return rv < 0 ? rv : cli_call_within(cli, "container.create", r, ret, CREATE_MS, err);
}

/* --- one that was made --------------------------------------------------------------------- */

struct run {
    struct cli *cli;
    char *node;
    char *id;
    const struct run_options *options;
};

static int remove_it(struct run *run, struct err *err)
{
    struct container_remove_request request = {
        .node = run->node, .container = run->id, .force = true};
    struct empty reply;
    int rv = cli_call_within(run->cli, "container.remove", &request, &reply, CREATE_MS, err);
    return rv == ERR_NOTFOUND ? 0 : rv;
}

static int in_foreground(struct run *run, struct err *err)
{
    struct attended a = {.cli = run->cli,
                         .node = run->node,
                         .id = run->id,
                         .interactive = run->options->interactive,
                         .tty = run->options->tty};
    bool detached;
    int rv = container_attend(&a, &detached, err);
    if (rv < 0 || detached)
        return rv;
    return run->options->remove ? remove_it(run, err) : 0;
}

/* The container's command, which does not run. */
static int not_started(struct run *run, const struct err *err)
{
    struct err ignored;
    cli_print_error(run->cli, err);
    if (run->options->remove)
        remove_it(run, &ignored);
    run->cli->exit_status = container_not_started(reason_of_failed_start(err));
    return 0;
}

static int start(struct run *run, struct err *err)
{
    struct container_request request = {.node = run->node, .container = run->id};
    struct empty reply;
    return cli_call_within(run->cli, "container.start", &request, &reply, CREATE_MS, err);
}

/* It was not started, for sure. */
static bool refused(int rv)
{
    return rv == ERR_NOTFOUND || rv == ERR_INVALID || rv == ERR_UNSUPPORTED;
}

/* --- the commands ----------------------------------------------------------------------------- */

static int run_run(struct cli *cli, const void *options, int words_n, char **words, struct err *err)
{
    const struct run_options *o = options;
    struct container_create_request request;
    struct container_create_reply made;
    struct err ignored;
    if (container_check_terminal(!o->detach && o->interactive && o->tty, err) < 0 ||
        run_options_read(o, words_n, words, &request, err) < 0)
        return err->code;
    int rv = create(cli, &request, &made, err);
    if (rv == 0) {
        struct run run = {.cli = cli, .node = request.node, .id = made.id, .options = o};
        rv = start(&run, err);
        if (rv == ERR_FAILED)
            rv = not_started(&run, err);
        else if (rv == 0 && !o->detach)
            rv = in_foreground(&run, err);
        else if (rv == 0)
            printf("%s\n", made.id);
        else if (o->remove && refused(rv))
            remove_it(&run, &ignored);
        record_release(&container_create_reply_type, &made);
    }
    record_release(&container_create_request_type, &request);
    return rv;
}

static int run_create(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    struct container_create_request request;
    struct container_create_reply made;
    if (run_options_read(options, words_n, words, &request, err) < 0)
        return err->code;
    request.held = false;
    int rv = create(cli, &request, &made, err);
    if (rv == 0) {
        printf("%s\n", made.id);
        record_release(&container_create_reply_type, &made);
    }
    record_release(&container_create_request_type, &request);
    return rv;
}

#define ABOUT                                                                                      \
    "A standalone container belongs to no stack. It stays on this node, or on the one\n"           \
    "given by --node, which need not be in a cluster. Its restart policy also applies\n"           \
    "after a daemon restart or a reboot, unless you stopped it manually. It has no\n"              \
    "network unless you pass --network host. With -p or --network NAME, the cluster\n"             \
    "manages it and places it on any suitable node. Requires the admin role."

const struct command command_container_run = {
    .name = "run",
    .usage = "[-d] [--rm] [-it] [--name NAME] [OPTION]... IMAGE [COMMAND...]",
    .summary = "run a command in a new standalone container",
    .details = "Create and start a container. Without -d, show its output, forward signals to it\n"
               "and exit with its exit code (126 or 127 if the command could not be run, 125 if\n"
               "the code is unknown). With -i and a terminal, press ctrl-p ctrl-q to detach and\n"
               "leave it running. With -d, print its ID.\n\n" ABOUT,
    .examples =
        "  wherry container run --rm -it busybox sh\n"
        "  wherry container run -d --name cache --restart always --network host redis:7\n"
        "  wherry container run --rm -v data:/data -v /srv/in:/in:ro app:1 import /in/all.csv\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct run_options, ARG_FLAG, detach, 'd', "detach", NULL,
                       "run in the background and print the container ID"),
            RUN_OPTIONS,
            ARG_END,
        },
    .options_size = sizeof(struct run_options),
    .words_min = 1,
    .words_max = -1,
    .own_words = 1,
    .run = run_run,
};

const struct command command_container_create = {
    .name = "create",
    .usage = "[--name NAME] [OPTION]... IMAGE [COMMAND...]",
    .summary = "create a standalone container without starting it",
    .details = "Create a container as 'wherry container run' does and print its ID, but do not\n"
               "start it.\n\n" ABOUT,
    .examples = "  wherry container create --name job -e MODE=full app:1\n"
                "  wherry container start job\n",
    .options = (const struct arg_option[]){RUN_OPTIONS, ARG_END},
    .options_size = sizeof(struct run_options),
    .words_min = 1,
    .words_max = -1,
    .own_words = 1,
    .run = run_create,
};
