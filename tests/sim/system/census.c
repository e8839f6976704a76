/* SPDX-License-Identifier: Apache-2.0 */
#include "census.h"

#include "cluster/rpc/client.h"
#include "guarantees.h"

#include <sys/mman.h>

enum {
    TIMEOUT_MS = 1000,
    HEALTH_TIMEOUT_MS = 10000,
    REPLY_MAX = 1 << 20,
};

#define LIST(method, request, reply, field)                                                        \
    {                                                                                              \
        method, &request##_type, &reply##_type, offsetof(struct census, field)                     \
    }

/* A change goes through these in their order, so it shows in one of them at least. */
static const struct census_list {
    const char *method;
    const struct record_type *request, *reply;
    size_t offset;
} lists[] = {
    LIST("git.list", name_request, git_list_reply, git),
    LIST("offsite.list", empty, offsite_list_reply, backups),
    LIST("node.list", empty, node_list_reply, nodes),
    LIST("volume.operations", empty, restore_list_reply, operations),
    LIST("volume.locate", volume_request, volume_locate_reply, volumes),
    LIST("service.list", filter_request, service_list_reply, services),
    LIST("job.list", filter_request, job_list_reply, jobs),
    LIST("task.list", filter_request, task_list_reply, tasks),
    LIST("cluster.health", empty, health_reply, health),
};

struct census census;

/* One for each list, shared with the client. */
static struct encoded_list {
    size_t len;
    char data[REPLY_MAX];
} * encoded;

int census_main(int argc, char **argv)
{
    struct client *client;
    struct err err;
    (void)argv;
    if (client_open("unix://" RUN_DIR "/wherry.sock", NULL, &client, &err) < 0)
        return 1;
    for (size_t i = 0; i < ARRAY_SIZE(lists) - (argc == 1); i++) {
        cleanup_free char *request = mem_alloc(1, lists[i].request->size + 1);
        cleanup_free char *reply = mem_alloc(1, lists[i].reply->size);
        cleanup_buf struct buf data = BUF_INIT;
        if (client_call(client, lists[i].method, lists[i].request, request, lists[i].reply, reply,
                        i + 1 < ARRAY_SIZE(lists) ? TIMEOUT_MS : HEALTH_TIMEOUT_MS, &err) < 0) {
            printf("%s: %s\n", lists[i].method, err.msg);
            return 1;
        }
        record_encode(lists[i].reply, reply, &data);
        check(data.len <= REPLY_MAX);
        memcpy(encoded[i].data, data.data, encoded[i].len = data.len);
    }
    return 0;
}

static void print_census(void)
{
    for (size_t i = 0; i < census.services.services_n; i++) {
        const struct service_info *s = &census.services.services[i];
        fprintf(stderr, "  %s %s revision %d, %s (%s):", s->name, s->image, (int)s->revision,
                s->state, str_or_empty(s->rollout));
        for (size_t k = 0; k < census.tasks.tasks_n; k++) {
            const struct task_info *t = &census.tasks.tasks[k];
            if (str_equal(t->service, s->name))
                fprintf(stderr, " t%d@%s:%s/%s", (int)t->id, str_or_empty(t->node), t->state,
                        str_or_empty(t->desired));
        }
        fputc('\n', stderr);
    }
    for (size_t i = 0; i < census.health.findings_n; i++) {
        const struct health_finding *f = &census.health.findings[i];
        fprintf(stderr, "  %s %s %s: %s\n", f->level, str_or_empty(f->reason),
                str_or_empty(f->about), f->text);
    }
}

bool census_take(int machine, bool with_health)
{
    struct err err;
    if (!encoded)
        encoded = mmap(NULL, ARRAY_SIZE(lists) * sizeof(*encoded), PROT_READ | PROT_WRITE,
                       MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    check(encoded != MAP_FAILED);
    if (!world->machines[machine].takes_calls)
        return false;
    struct user_command *c = user_command_run(machine, "census%s", with_health ? " health" : "");
    const bool has_answered = c->status == 0;
    user_command_free(c);
    for (size_t i = 0; i < ARRAY_SIZE(lists) && has_answered; i++) {
        void *list = (char *)&census + lists[i].offset;
        record_release(lists[i].reply, list);
        check((list == &census.health && !with_health) ||
              record_decode(lists[i].reply, encoded[i].data, encoded[i].len, true, list, &err) ==
                  0);
    }
    if (has_answered && world->verbose)
        print_census();
    return has_answered;
}

/* --- services --------------------------------------------------------------------------------- */

/* @name is that of the service or of one of its tasks. */
static bool is_of_service(const char *name, int stack, int role)
{
    const char *service = role_title(stack, role);
    if (!str_starts(str_or_empty(name), service))
        return false;
    name += strlen(service);
    name += str_starts(name, RENAMED) ? strlen(RENAMED) : 0;
    return *name == '\0' || *name == '.';
}

const struct service_info *census_service(int stack, int role)
{
    const struct service_info *found = NULL;
    for (size_t i = 0; i < census.services.services_n; i++) {
        const struct service_info *s = &census.services.services[i];
        if (!s->removed && is_of_service(s->name, stack, role) &&
            (!found || found->stopped || found->replicas == 0))
            found = s;
    }
    return found;
}

bool census_is_stopped(int stack, int role)
{
    for (size_t i = 0; i < census.services.services_n; i++) {
        const struct service_info *s = &census.services.services[i];
        if (!s->removed && s->stopped && is_of_service(s->name, stack, role))
            return true;
    }
    return false;
}

int census_release(int stack, int role)
{
    const struct service_info *s = census_service(stack, role);
    return s ? (int)strtol(strchr(s->image, ':') + 1, NULL, 10) : 0;
}

const struct task_info *census_task(int stack, int role, const struct task_info *after)
{
    const struct task_info *tasks = census.tasks.tasks;
    for (size_t i = after ? (size_t)(after - tasks) + 1 : 0; i < census.tasks.tasks_n; i++)
        if (tasks[i].id != 0 && is_of_service(tasks[i].service, stack, role))
            return &tasks[i];
    return NULL;
}

static bool is_to_end(const struct task_info *t, const struct service_info *s)
{
    if (str_equal(t->state, "complete") || str_equal(t->state, "failed"))
        return false;
    return !s || s->stopped || !str_equal(t->service, s->name) || !str_equal(t->desired, "run") ||
           *str_or_empty(t->moves_to) ||
           (s->spec.mode == MODE_REPLICATED && t->slot > s->replicas) ||
           (t->revision != s->revision && !str_ends(str_or_empty(s->rollout), "paused"));
}

bool census_is_changing(int stack, int role)
{
    const struct service_info *s = census_service(stack, role);
    const struct volume_info *volume = census_volume(stack, role);
    int64_t unlisted = 0;
    for (const struct task_info *t = NULL; (t = census_task(stack, role, t)); unlisted--)
        if (is_to_end(t, s))
            return true;
    for (const struct box *b = NULL; (b = next_running(role_title(stack, role), b)); unlisted++)
        if (b->stop_due_ms)
            return true;
    return unlisted > 0 || census_has_operation(stack) || (volume && volume->copies.moving) ||
           (s && !s->stopped &&
            (str_equal(s->rollout, "updating") || str_equal(s->rollout, "rolling back")));
}

bool census_has_completed(int stack, int role)
{
    const struct service_info *s = census_service(stack, role);
    const struct task_info *t = census_task(stack, role, NULL);
    if (role == MIGRATE)
        return s && t && t->revision == s->revision && str_equal(t->state, "complete");
    return s && (str_equal(s->state, "complete") || str_equal(s->state, "scheduled"));
}

bool census_is_well(int stack)
{
    for (int role = 0; role < SERVICES; role++) {
        const struct service_info *s = census_service(stack, role);
        if (census_is_changing(stack, role) || (s && str_ends(str_or_empty(s->rollout), "paused")))
            return false;
        if (s && !census_has_completed(stack, role) &&
            (!str_equal(s->state, "running") || role == MIGRATE ||
             count_serving(role_title(stack, role)) != s->replicas))
            return false;
    }
    return true;
}

static bool has_finding(int stack, int role, const char *reason, bool is_note)
{
    for (size_t i = 0; i < census.health.findings_n; i++) {
        const struct health_finding *f = &census.health.findings[i];
        if (is_of_service(f->about, stack, role) && (!reason || str_equal(f->reason, reason)) &&
            str_equal(f->level, "note") == is_note)
            return true;
    }
    return false;
}

bool census_has_problem(int stack, int role, const char *reason)
{
    return has_finding(stack, role, reason, false);
}

bool census_has_note(int stack, int role, const char *reason)
{
    return has_finding(stack, role, reason, true);
}

/* --- nodes, data and sources ------------------------------------------------------------------ */

int census_machine(const char *name)
{
    return name && name[0] == 'n' && name[1] >= '1' && name[1] < '1' + NODES ? name[1] - '1' : -1;
}

const struct node_info *census_node(int machine)
{
    for (size_t i = 0; i < census.nodes.nodes_n; i++)
        if (census_machine(census.nodes.nodes[i].name) == machine)
            return &census.nodes.nodes[i];
    return NULL;
}

const struct volume_info *census_volume(int stack, int role)
{
    cleanup_free char *name =
        placeholders_text("<volume>", &(struct placeholders){.stack = stack, .service = role});
    for (size_t i = 0; i < census.volumes.volumes_n; i++) {
        const struct volume_info *v = &census.volumes.volumes[i];
        if (str_equal(v->name, name) && census_machine(v->node) >= 0)
            return v;
    }
    return NULL;
}

bool census_has_volume_problem(const char *name)
{
    for (size_t i = 0; i < census.health.findings_n; i++)
        if (!str_equal(census.health.findings[i].level, "note") &&
            str_equal(census.health.findings[i].about, name))
            return true;
    return false;
}

bool census_has_operation(int stack)
{
    for (size_t i = 0; i < census.operations.restores_n; i++) {
        const struct restore_info *r = &census.operations.restores[i];
        if (strstr(str_or_empty(r->name), stack_names[stack]) && !str_equal(r->phase, "done") &&
            !str_equal(r->phase, "failed"))
            return true;
    }
    return false;
}

const struct git_source_info *census_git(int stack)
{
    for (size_t i = 0; i < census.git.sources_n; i++)
        if (str_equal(census.git.sources[i].name, stack_names[stack]))
            return &census.git.sources[i];
    return NULL;
}
