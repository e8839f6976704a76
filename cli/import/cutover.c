/* SPDX-License-Identifier: Apache-2.0 */
/* Switches imported stacks over from Docker to the cluster, and back if that fails. */
#include "base/base.h"
#include "base/fs/file.h"
#include "base/time/clock.h"
#include "cli/common/cli.h"
#include "cli/import/answers.h"
#include "cli/import/import.h"
#include "cli/import/import_command.h"
#include "cli/import/imported_network.h"
#include "cli/service/rollout.h"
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
    import_command_print(command);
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

static int turn_swarm(struct import *im, enum turn turn, struct err *err)
{
    const struct import_project *p;
    json_t *item;
    int rv = 0;
    IMPORT_EACH (p, im)
        JSON_EACH (item, im->docker.services)
            if (str_equal(inspected_text(item, "Spec/Labels/" LABEL_STACK), p->name) &&
                turn_service(item, turn, err) < 0)
                rv = err->code;
    return rv;
}

static bool is_of_compose(const struct import *im, const json_t *container)
{
    const struct import_project *p = import_project_of(im, container);
    return p && !p->swarm;
}

static int turn_compose(struct import *im, enum turn turn, struct err *err)
{
    struct step step = {0};
    json_t *item;
    int rv = 0;
    JSON_EACH (item, im->docker.containers)
        if (is_of_compose(im, item) && turn_policy(item, turn, err) < 0)
            rv = err->code;
    if (rv < 0 && turn == TURN_OFF)
        return rv;
    import_command_add(&step, STEP("docker", turn == TURN_OFF ? "stop" : "start"));
    /* The oldest first: Compose made them in the order of their dependencies. */
    for (size_t i = json_array_size(im->docker.containers); i-- > 0;) {
        item = json_array_get(im->docker.containers, i);
        const char *name = inspected_text(item, "Name");
        if (docker_runs(item) && is_of_compose(im, item))
            import_command_add(&step, STEP(name + (*name == '/')));
    }
    if (step.n > 2 && run_or_tell(turn, step.words, err) < 0)
        rv = err->code;
    free(step.words);
    return rv;
}

/* Swarm stops its containers in the background. */
static int wait_stopped(const char *stack, struct err *err)
{
    cleanup_free char *filter = str_printf("label=" LABEL_STACK "=%s", stack);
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
    cleanup_free char *inside =
        item->container ? str_printf("%s:%s/.", item->container, item->source) : NULL;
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
            inside ? STEP("docker", "cp", inside, "-")
                   : STEP("tar", "-c", "--numeric-owner", "--xattrs", "--acls", "-f", "-", "-C",
                          item->source, "."),
            STEP("wherry", "volume", "restore", item->name, "-", item->replaces ? "--force" : NULL),
            err);
    case IMPORT_NETWORK:
        return imported_network_create(im, item, err);
    case IMPORT_CONFIG:
    case IMPORT_SECRET:
        return copy_content(im, item, err);
    case IMPORT_SERVICE:
        break;
    }
    return 0;
}

/* How far a cutover has come. */
struct cutover {
    struct import *import;
    bool *is_copied; /* for each item of the plan */
    bool has_stopped;
    size_t deployed; /* projects, including one whose deploy has failed */
};

/* Copy the networks and volumes if the services have stopped, or else all the rest. */
static int copy_all(struct cutover *c, struct err *err)
{
    for (size_t i = 0; i < c->import->plan.items_n; i++) {
        const struct import_item *item = &c->import->plan.items[i];
        if (item->kind == IMPORT_SERVICE ||
            (item->kind == IMPORT_VOLUME || item->kind == IMPORT_NETWORK) != c->has_stopped)
            continue;
        printf("Copying %s %s\n", import_kind_names[item->kind], item->name);
        if (copy(c->import, item, err) < 0)
            return err_wrap(err, "%s %s", import_kind_names[item->kind], item->name);
        c->is_copied[i] = true;
    }
    return 0;
}

/* All projects start together, as after a reboot, since no file says which needs which to run. */
static int deploy_all(struct cutover *c, struct err *err)
{
    struct import *im = c->import;
    size_t n = 0;
    while (c->deployed < im->projects_n)
        if (import_command_run(im->projects[c->deployed++].deploy.words, NULL, err) < 0)
            return err->code;
    cleanup_free char **names = mem_alloc(im->plan.items_n, sizeof(*names));
    for (size_t i = 0; i < im->plan.items_n; i++)
        if (im->plan.items[i].kind == IMPORT_SERVICE && !im->plan.items[i].unhealthy)
            names[n++] = str_printf("%s.%s", im->plan.items[i].stack, im->plan.items[i].name);
    const struct rollout_request request = {.filter = "",
                                            .names = (const char *const *)names,
                                            .names_n = n,
                                            .changed = true,
                                            .deploy = &(struct deploy_reply){0},
                                            .timeout_ms = im->timeout_ms,
                                            .what = "The deploy",
                                            .is_canceled = import_command_is_interrupted};
    const int rv = rollout_wait(im->cli, &request, err);
    while (n > 0)
        free(names[--n]);
    if (import_command_is_interrupted())
        return err_set(err, ERR_CANCELED, "interrupted");
    return rv == ERR_FAILED || rv == ERR_TIMEOUT
               ? err_set(err, ERR_FAILED, "not all services have started in the cluster")
               : rv;
}

/* --- there and back --------------------------------------------------------------------------- */

/* Returns false if the cluster may still run a stack. A refused deploy leaves none to remove. */
static bool remove_stacks(const struct cutover *c)
{
    struct err ignored;
    bool are_gone = true;
    for (size_t i = c->deployed; i-- > 0;) {
        const char *stack = c->import->projects[i].compose.name;
        are_gone &= import_command_run_quietly(STEP("wherry", "rm", stack), &ignored) == 0 ||
                    import_check_absent(c->import, stack, &ignored) == 0;
    }
    return are_gone;
}

static void remove_copies(const struct cutover *c)
{
    struct err ignored;
    for (size_t i = 0; i < c->import->plan.items_n; i++) {
        const struct import_item *item = &c->import->plan.items[i];
        if (!c->is_copied[i] || item->kind == IMPORT_IMAGE)
            continue;
        if (item->kind == IMPORT_VOLUME && c->deployed > 0)
            printf("Volume %s stays in the cluster, because a service may have written to it.\n",
                   item->name);
        else if (!item->replaces)
            import_command_run_quietly(
                STEP("wherry", import_kind_names[item->kind], "rm", item->name), &ignored);
    }
}

static bool restart_docker(struct import *im)
{
    struct err ignored;
    imported_network_exempt_all(im, false);
    /* An interrupted stop goes on inside Docker, and would end what we start. */
    turn_compose(im, TURN_OFF, &ignored);
    const bool works = turn_compose(im, TURN_ON, &ignored) == 0;
    return turn_swarm(im, TURN_ON, &ignored) == 0 && works;
}

static int go_back(const struct cutover *c, struct err *err)
{
    const struct err cause = *err;
    import_command_on_interrupt(false);
    if (c->has_stopped)
        puts("Rolling back to Docker");
    if (!remove_stacks(c))
        return err_set_from(err, &cause, cause.code,
                            "%s; the services stay stopped in Docker, because the cluster may "
                            "still run them: roll back with the commands above",
                            cause.msg);
    remove_copies(c);
    if (!c->has_stopped)
        return err->code;
    return err_set_from(err, &cause, cause.code, "%s; %s", cause.msg,
                        restart_docker(c->import)
                            ? "the services are running in Docker again"
                            : "start the services in Docker with the commands above");
}

static void print_way_back(struct import *im)
{
    struct err ignored;
    for (size_t i = im->projects_n; i-- > 0;)
        printf("  wherry rm %s\n", im->projects[i].compose.name);
    for (size_t i = 0; i < im->plan.items_n; i++)
        if (im->plan.items[i].kind == IMPORT_NETWORK)
            printf("  wherry network rm %s\n", im->plan.items[i].name);
    turn_compose(im, TURN_TELL, &ignored);
    turn_swarm(im, TURN_TELL, &ignored);
}

static int stop_docker(struct cutover *c, struct err *err)
{
    struct import *im = c->import;
    const struct import_project *p;
    c->has_stopped = true;
    imported_network_exempt_all(im, true);
    if (turn_swarm(im, TURN_OFF, err) < 0 || turn_compose(im, TURN_OFF, err) < 0)
        return err->code;
    IMPORT_EACH (p, im)
        if (p->swarm && wait_stopped(p->name, err) < 0)
            return err->code;
    return 0;
}

int import_cutover(struct import *im, struct err *err)
{
    cleanup_of(answers) struct answers answers = {0};
    cleanup_buf struct buf names = BUF_INIT;
    cleanup_free bool *is_copied = mem_alloc(im->plan.items_n, sizeof(bool));
    struct cutover c = {.import = im, .is_copied = is_copied};
    const bool is_one = im->projects_n == 1;
    char away[UNITS_TEXT];
    for (size_t i = 0; i < im->projects_n; i++)
        buf_printf(&names, "%s%s",
                   i == 0                   ? ""
                   : i + 1 < im->projects_n ? ", "
                                            : " and ",
                   im->projects[i].name);
    import_command_on_interrupt(true);
    int rv = copy_all(&c, err);
    if (rv == 0 && im->verifies)
        answers_record(&answers, im);
    if (import_command_is_interrupted())
        rv = err_set(err, ERR_CANCELED, "interrupted");
    if (rv < 0)
        return go_back(&c, err);
    printf("Stopping %s in Docker. To roll back:\n", names.data);
    print_way_back(im);
    const int64_t began_ms = clock_boot_ms();
    if (stop_docker(&c, err) < 0 || copy_all(&c, err) < 0 || deploy_all(&c, err) < 0 ||
        answers_verify(&answers, im->timeout_ms, err) < 0)
        return go_back(&c, err);
    import_command_on_interrupt(false);
    imported_network_exempt_all(im, false);
    imported_network_remove_all(im);
    if (answers.list_n > 0)
        printf("Ports and pages answer as before (%zu checked).\n", answers.list_n);
    printf("%s %s running in the cluster after %s of downtime. Docker still has %s images and "
           "volumes.\n",
           names.data, is_one ? "is" : "are", units_duration(clock_boot_ms() - began_ms, away),
           is_one ? "its" : "their");
    return 0;
}
