/* SPDX-License-Identifier: Apache-2.0 */
/* A deploy does what its plan said, and reports how it has ended. */
#include "tests/sim/system/census.h"
#include "tests/sim/system/guarantees.h"
#include "tests/sim/system/outage.h"
#include "tests/sim/system/releases.h"

enum {
    SETTLING_MAX_MS = 5000,
    RESERVATIONS_MAX = 2, /* of stacks.c, for which a node has memory */
};

/* The plan that came just before the deploy of @step, and the cluster before that. */
static struct {
    const struct step *step;
    int status;
    char *output;
    struct service_list_reply services;
    struct task_list_reply tasks;
    char *networks;
    int converted;  /* the role whose volume gets another number of copies, or ANY */
    bool is_alone;  /* nothing else could change the stack's services */
    bool is_steady; /* nor the places of its tasks */
} planned;

static bool has_started[STACKS][SERVICES][RELEASES_MAX];
static bool was_deploy_alone;

static void on_planned_deploy(const struct stack_file *file, const struct step *step)
{
    if (!step)
        return;
    was_deploy_alone = guarantees_are_alone(file->stack);
    planned.is_alone = was_deploy_alone;
    planned.is_steady = !faults_are_on() && !outage_is_on(ANY) && census.git.sources_n == 0;
    FOR_EACH_SERVICE (stack, role) {
        /* A job that ends makes room on its node. */
        planned.is_steady &= !census_is_changing(stack, role) &&
                             !(role == JOB && next_running(role_title(stack, role), NULL));
        const struct service_info *s = census_service(stack, role);
        const bool may_roll_back =
            s && s->spec.update.failure == FAILURE_ROLLBACK && census_is_changing(stack, role);
        planned.is_alone &= stack != file->stack || !may_roll_back;
    }
    planned.is_steady &= census_is_well(file->stack);
}

const char *guarantees_find_change(const char *output, bool skips_work)
{
    static const char *const actions[] = {":create:", ":update:", ":scale:", ":remove:"};
    for (const char *line = output; *line; line = strchrnul(line, '\n'), line += *line != '\0')
        for (size_t i = 0; i < ARRAY_SIZE(actions); i++) {
            if (!str_starts(line, actions[i]))
                continue;
            const char *name = line + strlen(actions[i]);
            name += strcspn(name, ".:");
            if (!skips_work || !(str_starts(name, ".migrate:") || str_starts(name, ".job:")))
                return line;
        }
    return NULL;
}

/* Returns NULL if the cluster does not answer. */
static char *list_networks(const struct step *step)
{
    struct user_command *c =
        user_command_run(step->machine, "network ls --format {name}:{subnet}:{subnet6}:{internal}");
    char *networks = c->status == 0 ? str_copy(c->output) : NULL;
    user_command_free(c);
    return networks;
}

void guarantees_on_plan(const struct step *step, const struct user_command *plan)
{
    free(planned.networks);
    planned.networks =
        plan->status == 0 && planned.is_steady && !guarantees_find_change(plan->output, false)
            ? list_networks(step)
            : NULL;
    free(planned.output);
    record_release(&service_list_reply_type, &planned.services);
    record_release(&task_list_reply_type, &planned.tasks);
    record_copy(&service_list_reply_type, &census.services, &planned.services);
    record_copy(&task_list_reply_type, &census.tasks, &planned.tasks);
    planned.converted = ANY;
    for (int role = 0; role < SERVICES; role++)
        if (guarantees_may_convert(&step->file, role) && !census_has_operation(step->about.stack) &&
            (!step->file.is_partial || role == step->file.selected))
            planned.converted = role;
    planned.step = step;
    planned.status = plan->status;
    planned.output = str_copy(plan->output);
}

/* Returns the node of the plan's item with this @action and @object, or NULL if it has none. */
static const char *find_item(const char *action, const char *object)
{
    cleanup_free char *item = str_printf(":%s:%s:", action, object);
    const char *found = strstr(planned.output, item);
    return found ? found + strlen(item) : NULL;
}

static const struct service_info *find_listed(const struct service_list_reply *list,
                                              const char *name)
{
    for (size_t i = 0; list->services && i < list->services_n; i++)
        if (!list->services[i].removed && str_equal(list->services[i].name, name))
            return &list->services[i];
    return NULL;
}

static void judge_service_plan(const char *name, bool scales, const struct permit *permit)
{
    const struct service_info *before = find_listed(&planned.services, name);
    const struct service_info *now = find_listed(&census.services, name);
    if (!before && !now && !find_item("create", name))
        return;
    const char *done = !now                                          ? "remove"
                       : !before                                     ? "create"
                       : !str_equal(now->image, before->image)       ? "update"
                       : now->spec.replicas != before->spec.replicas ? "scale"
                       : now->revision != before->revision           ? "update"
                                                                     : "keep";
    const bool is_setting =
        str_equal(done, "keep") && str_starts(str_or_empty(find_item("update", name)), ":true");
    const bool is_scaled = now && str_equal(done, "scale");
    const bool is_alike =
        find_item("leave", name)
            ? str_equal(done, "keep") || (is_scaled && now->spec.sidecar)
            : is_scaled && (find_item("update", name) || now->spec.autoscale.max > 0 ||
                            (now->spec.sidecar && scales));
    if (violates(CHECK_AS_PLANNED, find_item(done, name) || is_alike || is_setting, permit))
        violation("deploy-differs-from-plan", "the plan does not say '%s %s'", done, name);
}

/* True if a new task may have to wait for the place of one that stops. */
static bool are_nodes_full(const struct service_list_reply *list)
{
    int64_t reservations = 0, nodes = 0;
    bool avoids_node = false;
    for (size_t i = 0; i < census.nodes.nodes_n; i++)
        nodes += str_equal(census.nodes.nodes[i].availability, "active");
    for (size_t i = 0; i < list->services_n; i++) {
        const struct service_info *s = &list->services[i];
        if (s->spec.max_per_node > 0 && s->replicas > 1)
            return true;
        reservations += s->spec.reservations.memory_bytes > 0 ? s->replicas : 0;
        avoids_node |= s->spec.constraints_n > 0;
    }
    return reservations > 0 && 2 * reservations > RESERVATIONS_MAX * (nodes - avoids_node);
}

static bool places_at_once(const struct stack_file *file)
{
    if (are_nodes_full(&planned.services) || are_nodes_full(&census.services))
        return false;
    for (const struct service_file *s = file->services; s < file->services + SERVICES; s++)
        if (s->present &&
            (s->needs >= 0 || s->storage == HOST_PATH || service_file_has(s, "devices:")))
            return false;
    return true;
}

static void judge_task_plan(const struct task_info *t, int role, const struct permit *permit)
{
    const char *node = find_item("place", t->name)
                           ?: find_item("replace", t->name) ?: find_item("move", t->name);
    cleanup_free char *wait = str_printf(
        ":wait:%s.", role == SIDECAR ? role_title(planned.step->about.stack, APP) : t->service);
    bool is_new = true;
    for (size_t i = 0; i < planned.tasks.tasks_n; i++)
        is_new &= planned.tasks.tasks[i].id != t->id;
    /* The plan does not say where the tasks of a service start once its wait is over. */
    if (!permit &&
        (strstr(planned.output, wait) || (is_new && node && !places_at_once(&planned.step->file))))
        permit =
            permit_grant(PERMIT_PLACED_LATER, OF_SERVICE(planned.step->about.stack, role), NULL);
    if (violates(CHECK_AS_PLANNED, is_new ? node && str_starts(node, t->node) : !node, permit))
        violation("task-differs-from-plan", "%s %s on %s, which the plan does not say", t->name,
                  is_new ? "has a new task" : "keeps its task", t->node);
}

static void judge_ended_tasks(int stack, const struct permit *permit)
{
    for (const struct task_info *t = planned.tasks.tasks;
         t && t < planned.tasks.tasks + planned.tasks.tasks_n; t++) {
        const struct service_info *s = find_listed(&census.services, t->service);
        bool has_slot = false;
        for (size_t i = 0; i < census.tasks.tasks_n; i++)
            has_slot |= str_equal(census.tasks.tasks[i].name, t->name) &&
                        !str_equal(census.tasks.tasks[i].desired, "end");
        if (s && str_equal(s->stack, stack_names[stack]) && !strstr(planned.output, ":convert:") &&
            s->spec.mode == MODE_REPLICATED && s->spec.autoscale.max == 0 && !s->spec.sidecar &&
            str_equal(t->state, "running") &&
            violates(CHECK_AS_PLANNED, has_slot == !find_item("stop", t->name), permit))
            violation("task-differs-from-plan", "%s %s, which the plan does not say", t->name,
                      has_slot ? "goes on" : "is stopped");
    }
}

static void judge_home(int stack, int role, const struct permit *permit)
{
    const struct volume_info *volume = census_volume(stack, role);
    const char *node = volume ? find_item("home", volume->name) : NULL;
    if (node && violates(CHECK_AS_PLANNED, str_starts(node, volume->node), permit))
        violation("volume-differs-from-plan", "%s is on %s, which the plan does not say",
                  volume->name, volume->node);
}

/* The plan has shown no change. */
static void judge_sameness(const struct step *step)
{
    cleanup_free char *networks = list_networks(step);
    const char *changed = networks && !str_equal(networks, planned.networks) ? "a network" : NULL;
    for (size_t i = 0; i < census.services.services_n; i++) {
        const struct service_info *now = &census.services.services[i];
        const struct service_info *before = find_listed(&planned.services, now->name);
        if (str_equal(now->stack, stack_names[step->about.stack]) && !now->removed &&
            now->spec.autoscale.max == 0 && !now->spec.sidecar &&
            (!before || !record_equal(&spec_type, &before->spec, &now->spec)))
            changed = now->name;
    }
    if (violates(CHECK_NO_CHANGE, !changed, NULL))
        violation("deploy-changes-unplanned", "the plan shows no change, but %s has changed",
                  changed);
}

static bool is_refusal(int status)
{
    return status == EXIT_INVALID || status == EXIT_EXISTS || status == EXIT_DENIED ||
           status == EXIT_NOT_FOUND;
}

static const struct permit *permit_unless(bool is_certain, int stack, int role)
{
    return is_certain ? NULL : permit_grant(PERMIT_OVERTAKEN, OF_SERVICE(stack, role), NULL);
}

static void judge_plan(const struct user_command *c)
{
    const int stack = c->step->about.stack;
    const bool is_dangerous = strstr(planned.output, ":dangerous:");
    /* A deployer may plan what only an admin can deploy, and is warned. */
    bool agrees = planned.status == 0
                      ? !is_refusal(c->status) || (stack == TENANT && c->status == EXIT_DENIED)
                      : !is_refusal(planned.status) || c->status != 0;
    if (planned.status == 0 && strstr(c->line, "--strict"))
        agrees &= is_dangerous ? c->status != 0
                               : c->status != EXIT_DANGEROUS || strstr(planned.output, ":data:");
    if (violates(CHECK_AS_PLANNED, agrees, permit_unless(planned.is_alone, stack, APP)))
        violation("plan-misses-refusal", "the plan exits with %d, and the deploy with %d",
                  planned.status, c->status);
    if (c->status != 0 || planned.status != 0)
        return;
    const bool is_certain = planned.is_alone && planned.is_steady;
    if (is_certain && planned.networks)
        judge_sameness(c->step);
    judge_ended_tasks(stack, permit_unless(is_certain, stack, APP));
    for (int role = 0; role < SERVICES; role++) {
        if (places_at_once(&c->step->file))
            judge_home(stack, role, permit_unless(is_certain, stack, role));
        cleanup_free char *renamed = str_printf("%s" RENAMED, role_title(stack, role));
        cleanup_free char *volume =
            placeholders_text("<volume>", &(struct placeholders){.stack = stack, .service = role});
        if (role == planned.converted && violates(CHECK_AS_PLANNED, find_item("convert", volume),
                                                  permit_unless(planned.is_alone, stack, role)))
            violation("deploy-differs-from-plan", "the plan does not say 'convert %s'", volume);
        const bool is_converted = find_item("convert", volume);
        const bool scales =
            releases_any(stack, role == SIDECAR ? APP : role)->features & FEATURE(AUTOSCALES);
        judge_service_plan(role_title(stack, role), scales,
                           permit_unless(planned.is_alone, stack, role));
        judge_service_plan(renamed, scales, permit_unless(planned.is_alone, stack, role));
        for (const struct task_info *t = NULL; role != JOB && (t = census_task(stack, role, t));)
            if (str_equal(t->desired, "run") && census_service(stack, role) && !is_converted &&
                t->revision == census_service(stack, role)->revision)
                judge_task_plan(t, role, permit_unless(is_certain && !scales, stack, role));
    }
}

/* A long rollout may reach the timeout while its last task has only just become ready. */
static bool is_settling(int stack)
{
    for (int role = 0; role < SERVICES; role++)
        for (const struct box *b = NULL; (b = next_running(role_title(stack, role), b));)
            if (world->now_ms - b->started_ms < b->does.starts_ms + SETTLING_MAX_MS)
                return true;
    return false;
}

static void judge_timeout(const struct step *step)
{
    struct user_command *why = user_command_run(step->machine, "why --format :{object} %s",
                                                stack_names[step->about.stack]);
    if (violates(CHECK_DEPLOY_TRUTHFUL, why->status > 1 || strchr(why->output, ':'), NULL))
        violation("deploy-waits-for-nothing",
                  "a deploy timed out, and 'wherry why' finds no cause");
    user_command_free(why);
}

static void after_deploy(const struct user_command *c)
{
    const struct stack_file *file = &c->step->file;
    if (!str_starts(c->step->action->text, "deploy"))
        return;
    if (planned.step == c->step)
        judge_plan(c);
    if (c->status == EXIT_TIMEOUT && planned.is_steady && !is_settling(file->stack))
        judge_timeout(c->step);
    for (int role = 0; role < SERVICES && c->status == 0 && was_deploy_alone && !file->guess;
         role++) {
        const struct service_file *s = &file->services[role];
        if (s->defect == WORKS && (s->present || strstr(c->line, "--prune")) &&
            (!file->is_partial || (role == file->selected && !s->renamed)) &&
            violates(CHECK_DEPLOY_TRUTHFUL,
                     census_release(file->stack, role) == (s->present ? s->release : 0), NULL))
            violation("deploy-differs-from-file", "a deploy succeeded, but %s has release %d",
                      role_title(file->stack, role), census_release(file->stack, role));
    }
}

static void judge_success(const struct user_command *c, enum result result)
{
    const struct stack_file *file = &c->step->file;
    if (!str_starts(c->step->action->text, "deploy") || result != SUCCEEDED || !c->step->waits)
        return;
    for (int role = 0; role < JOB; role++) {
        const struct service_file *s = &file->services[role];
        if (s->release == file->release && has_started[file->stack][role][s->release] &&
            violates(CHECK_DEPLOY_TRUTHFUL, s->defect == WORKS, NULL))
            violation("deploy-hides-failure",
                      "a deploy succeeded, but release %d of %s never worked", s->release,
                      role_title(file->stack, role));
    }
}

static void note_start(const struct box *b, struct permit_object who)
{
    has_started[who.stack][who.role][b->does.release] = true;
}

const struct watcher plan_watcher = {.on_deploy = on_planned_deploy,
                                     .on_command = judge_success,
                                     .after_command = after_deploy,
                                     .on_start = note_start};
