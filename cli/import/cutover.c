/* SPDX-License-Identifier: Apache-2.0 */
/* Switches an imported stack over from Docker to the cluster, and back if that fails. */
#include "base/base.h"
#include "base/fs/file.h"
#include "base/time/clock.h"
#include "cli/common/cli.h"
#include "cli/import/external_commands.h"
#include "cli/import/import.h"
#include "cli/text/units.h"

#include <unistd.h>

/* A global service cannot be scaled. With this constraint it fits no node. */
#define NOWHERE "node.id==imported-by-wherry"

enum {
    STOPPED_MS = 600000,
    LOOK_US = 200000,
};

/* --- Docker's side ---------------------------------------------------------------------------- */

enum turn {
    TURN_OFF,
    TURN_ON,
    TURN_TELL, /* print the commands that turn it on */
};

static int run_or_tell(enum turn turn, const char *const *command, struct err *err)
{
    if (turn != TURN_TELL)
        return import_command_run_quietly(command, err);
    for (putchar(' '); *command; command++)
        printf(" %s", *command);
    putchar('\n');
    return 0;
}

static int turn_service(const json_t *service, enum turn turn, struct err *err)
{
    const char *name = inspected_text(service, "Spec/Name");
    json_int_t replicas =
        json_integer_value(inspected_get(service, "Spec/Mode/Replicated/Replicas"));
    cleanup_free char *scale = str_printf("%s=%lld", name, turn == TURN_OFF ? 0 : replicas);
    const char *option = turn == TURN_OFF ? "--constraint-add" : "--constraint-rm";
    if (inspected_get(service, "Spec/Mode/Global"))
        return run_or_tell(turn, STEP("docker", "service", "update", "-d", option, NOWHERE, name),
                           err);
    return replicas ? run_or_tell(turn, STEP("docker", "service", "scale", "-d", scale), err) : 0;
}

/* When Docker starts, a restart policy can bring back even a container that was stopped by hand. */
static int turn_policy(const json_t *container, enum turn turn, struct err *err)
{
    const char *name = inspected_text(container, "Name");
    const char *policy = inspected_text(container, "HostConfig/RestartPolicy/Name");
    json_int_t retries =
        json_integer_value(inspected_get(container, "HostConfig/RestartPolicy/MaximumRetryCount"));
    struct err ignored;
    if (!*policy || str_equal(policy, "no") ||
        inspected_get(container, "State/Dead") == json_true())
        return 0;
    cleanup_free char *option = turn == TURN_OFF ? str_copy("--restart=no")
                                : retries > 0    ? str_printf("--restart=%s:%lld", policy, retries)
                                                 : str_printf("--restart=%s", policy);
    int rv = run_or_tell(turn, STEP("docker", "update", option, name + (*name == '/')), err);
    /* Docker renames its new settings into place, which a power cut could still undo. */
    if (turn != TURN_TELL && *inspected_text(container, "HostnamePath"))
        file_sync_parent(inspected_text(container, "HostnamePath"), &ignored);
    return rv;
}

static int turn_docker(struct import *im, enum turn turn, struct err *err)
{
    struct step step = {0};
    json_t *item;
    int rv = 0;
    if (im->swarm) {
        JSON_EACH (item, im->docker.services)
            if (str_equal(inspected_text(item, "Spec/Labels/" LABEL_STACK), im->name) &&
                turn_service(item, turn, err) < 0)
                rv = err->code;
        return rv;
    }
    JSON_EACH (item, im->docker.containers)
        if (str_equal(docker_project_of(item), im->name) && turn_policy(item, turn, err) < 0)
            rv = err->code;
    if (rv < 0 && turn == TURN_OFF)
        return rv;
    import_command_add(&step, STEP("docker", turn == TURN_OFF ? "stop" : "start"));
    /* The oldest first: Compose made them in the order of their dependencies. */
    for (size_t i = json_array_size(im->docker.containers); i-- > 0;) {
        item = json_array_get(im->docker.containers, i);
        const char *name = inspected_text(item, "Name");
        if (docker_runs(item) && str_equal(docker_project_of(item), im->name))
            import_command_add(&step, STEP(name + (*name == '/')));
    }
    if (step.n > 2 && run_or_tell(turn, step.words, err) < 0)
        rv = err->code;
    free(step.words);
    return rv;
}

/* Swarm stops its containers in the background. */
static int wait_stopped(struct import *im, struct err *err)
{
    cleanup_free char *filter = str_printf("label=" LABEL_STACK "=%s", im->name);
    for (int64_t end_ms = clock_boot_ms() + STOPPED_MS; clock_boot_ms() < end_ms; usleep(LOOK_US)) {
        cleanup_buf struct buf running = BUF_INIT;
        int rv = import_command_run(STEP("docker", "ps", "-q", "-f", filter), &running, err);
        if (rv < 0 || running.len == 0)
            return rv;
    }
    return err_set(err, ERR_TIMEOUT, "the Docker containers did not stop within ten minutes");
}

/* --- the cluster's side ----------------------------------------------------------------------- */

static int copy_content(struct import *im, const struct import_item *item, struct err *err)
{
    cleanup_of(content_set_reply) struct content_set_reply reply = {0};
    cleanup_buf struct buf data = BUF_INIT;
    bool secret = item->kind == IMPORT_SECRET;
    if (!(secret ? docker_secret : docker_config)(&im->docker, item->name, &data))
        return err_set(err, ERR_CONFLICT,
                       "cannot read the content from Docker, because the container that used it "
                       "has exited; try again");
    struct content_set_request request = {.kind = secret ? CONTENT_SECRET : CONTENT_CONFIG,
                                          .name = item->name,
                                          .data = {(unsigned char *)data.data, data.len}};
    return cli_call(im->cli, "content.set", &request, &reply, err);
}

static int copy(struct import *im, const struct import_item *item, struct err *err)
{
    struct network_create_request network = {.name = item->name};
    struct err ignored;
    switch (item->kind) {
    case IMPORT_IMAGE:
        if (item->source)
            return import_command_pipe(STEP("docker", "save", item->source),
                                       STEP("wherry", "image", "load", "--name", item->name, "-"),
                                       err);
        /* Only to shorten the downtime: a node may have it, which the deploy finds out. */
        import_command_run_quietly(STEP("wherry", "image", "pull", item->name), &ignored);
        break;
    case IMPORT_VOLUME:
        return import_command_pipe(
            STEP("tar", "-c", "--numeric-owner", "--xattrs", "--acls", "-f", "-", "-C",
                 item->source, "."),
            STEP("wherry", "volume", "restore", item->name, "-", item->replaces ? "--force" : NULL),
            err);
    case IMPORT_NETWORK:
        network.internal = inspected_get(inspected_find(im->docker.networks, "Name", item->name),
                                         "Internal") == json_true();
        return cli_call(im->cli, "network.create", &network, &(struct empty){0}, err);
    case IMPORT_CONFIG:
    case IMPORT_SECRET:
        return copy_content(im, item, err);
    case IMPORT_SERVICE:
        break;
    }
    return 0;
}

/* Copy the volumes, or all the rest. */
static int copy_all(struct import *im, bool volumes, struct err *err)
{
    for (size_t i = 0; i < im->plan.items_n; i++) {
        const struct import_item *item = &im->plan.items[i];
        if (item->kind == IMPORT_SERVICE || (item->kind == IMPORT_VOLUME) != volumes)
            continue;
        printf("Copying %s %s\n", import_kind_names[item->kind], item->name);
        if (copy(im, item, err) < 0)
            return err_wrap(err, "%s %s", import_kind_names[item->kind], item->name);
    }
    return 0;
}

/* Returns false if the cluster may still run the stack. A refused deploy leaves none to remove. */
static bool remove_from_cluster(struct import *im)
{
    struct err ignored;
    return import_command_run_quietly(STEP("wherry", "rm", im->project.name), &ignored) == 0 ||
           import_check_absent(im, &ignored) == 0;
}

/* The copied volumes stay: a service that did start may have written to them. */
static int go_back(struct import *im, bool deployed, struct err *err)
{
    struct err cause = *err, later;
    import_command_on_interrupt(false);
    puts("Rolling back to Docker");
    if (deployed && !remove_from_cluster(im))
        return err_set_from(err, &cause, cause.code,
                            "%s; the services stay stopped in Docker, because the cluster may "
                            "still run them: roll back with the commands above",
                            cause.msg);
    /* An interrupted stop goes on inside Docker, and would end what we start. */
    if (!im->swarm)
        turn_docker(im, TURN_OFF, &later);
    return err_set_from(err, &cause, cause.code, "%s; %s", cause.msg,
                        turn_docker(im, TURN_ON, &later) == 0
                            ? "the services are running in Docker again"
                            : "start the services in Docker with the commands above");
}

int import_cutover(struct import *im, const char *const *deploy, struct err *err)
{
    char away[UNITS_TEXT];
    if (copy_all(im, false, err) < 0)
        return err->code;
    printf("Stopping %s in Docker. To roll back:\n"
           "  wherry rm %s\n",
           im->name, im->project.name);
    turn_docker(im, TURN_TELL, err);
    import_command_on_interrupt(true);
    int64_t began_ms = clock_boot_ms();
    if (turn_docker(im, TURN_OFF, err) < 0 || (im->swarm && wait_stopped(im, err) < 0) ||
        copy_all(im, true, err) < 0)
        return go_back(im, false, err);
    if (import_command_run(deploy, NULL, err) < 0)
        return go_back(im, true, err);
    printf("%s is running in the cluster after %s of downtime. Docker still has its images and "
           "volumes.\n",
           im->project.name, units_duration(clock_boot_ms() - began_ms, away));
    return 0;
}
