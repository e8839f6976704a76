/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/docker/common/docker_container.h"

#include "base/digest.h"
#include "base/list.h"
#include "cluster/pki/identity.h"
#include "node/common/task_templates.h"
#include "node/frontend/docker/common/docker_internal.h"
#include "node/frontend/docker/common/swarm_id.h"
#include "node/security/auth/visible_rows.h"
#include "node/task/agent/task_container.h"
#include "node/task/docker_socket.h"
#include "node/task/standalone/standalone.h"
#include "store/network/service_names.h"

#define WATCHTOWER_LABEL "com.centurylinklabs.watchtower.enable"

enum {
    ANSWER_MS = 5000, /* then the state alone speaks for a node */
};

void docker_container_id(struct daemon *d, const char *kind, int64_t number,
                         char out[DOCKER_ID_TEXT])
{
    cleanup_free char *id = docker_names_id(identity_cluster(d->identity), kind, number);
    str_fill(out, DOCKER_ID_TEXT, id);
}

void docker_container_of(struct daemon *d, const struct task *task, struct docker_container *ret)
{
    *ret = (struct docker_container){0};
    record_copy(&task_type, task, &ret->task);
    store_task_spec(d->store, task, &ret->spec);
    task_templates_expand(d->store, task, &ret->spec);
    daemon_node_name(d, task->node_id, ret->node, sizeof(ret->node));
    snprintf(ret->local, sizeof(ret->local), "t%lld", (long long)task->id);
    if (spec_is_standalone(&ret->spec)) {
        str_fill(ret->id, sizeof(ret->id), ret->spec.solo.id);
        str_fill(ret->name, sizeof(ret->name), ret->spec.solo.name);
        return;
    }
    docker_container_id(d, "container", task->id, ret->id);
    cleanup_free char *service = swarm_service_name(task->stack, task->service, &ret->spec);
    snprintf(ret->name, sizeof(ret->name), "%s.%lld.%s", service, (long long)task->slot,
             swarm_id(d, TABLE_TASK, task->id).text);
}

void docker_container_release(struct docker_container *c)
{
    record_release(&task_type, &c->task);
    record_release(&spec_type, &c->spec);
    record_release(&container_info_type, &c->info);
    record_release(&container_details_type, &c->details);
}

const char *docker_container_alias(const struct docker_container *c)
{
    bool first = c->task.slot == 1 || mode_is_global(c->spec.mode);
    bool named = first && c->task.desired != DESIRED_END && *str_or_empty(c->spec.container_name);
    return named ? c->spec.container_name : NULL;
}

static void label_id(struct daemon *d, json_t *labels, const char *kind, int64_t number)
{
    cleanup_free char *key = str_printf("com.docker.swarm.%s.id", kind);
    char id[DOCKER_ID_TEXT];
    docker_container_id(d, kind, number, id);
    json_object_set_new(labels, key, json_string(id));
}

/* Tools group and name containers by these. Without "config-hash" and "oneoff", Compose does not
 * take a task for one of its own containers. Swarm's tasks have none of them. */
static void label_project(json_t *labels, const struct task *t)
{
    if (str_equal(t->stack, SWARM_LOOSE_STACK) || json_object_get(labels, SWARM_STACK_LABEL))
        return;
    json_auto_t *project =
        json_pack("{so so so}", "com.docker.compose.project", docker_json_text(t->stack),
                  "com.docker.compose.service", docker_json_text(t->service),
                  "com.docker.compose.container-number", json_sprintf("%" PRId64, t->slot));
    json_object_update_missing(labels, project);
}

json_t *docker_container_labels(struct daemon *d, const struct docker_container *c)
{
    const struct task *t = &c->task;
    json_t *labels = docker_json_pairs(c->spec.labels, c->spec.labels_n);
    if (*c->node)
        json_object_set_new(labels, SOLO_NODE_LABEL, docker_json_text(c->node));
    if (*c->node && spec_is_standalone(&c->spec) && c->spec.constraints_n == 0)
        json_object_set_new(labels, DOCKER_SCHEDULED_LABEL, docker_json_text(c->node));
    if (t->id == 0 || spec_is_standalone(&c->spec))
        return labels;
    label_project(labels, t);
    if (docker_container_alias(c))
        json_object_set_new(labels, DOCKER_NAME_LABEL, docker_json_text(docker_container_alias(c)));
    cleanup_free char *service = swarm_service_name(t->stack, t->service, &c->spec);
    if (str_starts(service, SWARM_LOOSE_STACK "_") || !str_equal(t->stack, SWARM_LOOSE_STACK))
        json_object_set_new(labels, SWARM_STACK_LABEL, docker_json_text(t->stack));
    json_object_set_new(labels, "com.docker.swarm.service.name", docker_json_text(service));
    json_object_set_new(labels, "com.docker.swarm.task.name", docker_json_text(c->name));
    if (!json_object_get(labels,
                         WATCHTOWER_LABEL)) /* it would stop a task, and cannot replace it */
        json_object_set_new(labels, WATCHTOWER_LABEL, json_string("false"));
    label_id(d, labels, "service", t->service_id);
    label_id(d, labels, "task", t->id);
    label_id(d, labels, "node", t->node_id);
    return labels;
}

static void search_free(struct docker_search *s)
{
    if (!s)
        return;
    for (size_t i = 0; i < s->n; i++)
        docker_container_release(&s->all[i]);
    free(s->all);
    free(s->text);
    free(s);
}

void docker_find_release(struct docker_request *q)
{
    search_free(steal(&q->search));
    if (q->container)
        docker_container_release(q->container);
    free(steal(&q->container));
}

/* A removed standalone container has given up its name, even while its node is down. */
static bool is_gone(const struct task *t)
{
    return t->state == TASK_ENDED || (str_equal(t->stack, SOLO_STACK) && t->desired == DESIRED_END);
}

/* Spares reading the spec of every task, for tools that inspect them one by one. Names of tasks
 * have dots. */
static bool may_be(struct daemon *d, const struct task *t, const char *text)
{
    char id[DOCKER_ID_TEXT];
    if (!text || str_equal(t->stack, SOLO_STACK) || strchr(text, '.'))
        return true;
    docker_container_id(d, "container", t->id, id);
    return str_starts(id, text);
}

/* Begin with what the state has that may be called @text; NULL: with all. */
static struct docker_search *search_new(struct docker_request *q, const char *text)
{
    struct docker_search *s = mem_alloc(1, sizeof(*s));
    struct task *tasks;
    size_t n;
    check(!q->search || q->search->asked == 0);
    search_free(q->search);
    q->search = s;
    visible_rows_list(q->daemon->store, &q->caller, TABLE_TASK, &tasks, &n);
    s->all = mem_alloc(n, sizeof(*s->all));
    for (size_t i = 0; i < n; i++)
        if (!is_gone(&tasks[i]) && may_be(q->daemon, &tasks[i], text))
            docker_container_of(q->daemon, &tasks[i], &s->all[s->n++]);
    record_free_list(&task_type, tasks, n);
    return s;
}

static void take_info(struct docker_request *q, const struct container_info *info)
{
    struct docker_search *s = q->search;
    if (!standalone_is_id(str_or_empty(info->id))) {
        for (size_t i = 0; i < s->n; i++)
            if (s->all[i].task.id && str_equal(s->all[i].local, info->id) && !s->all[i].info.id)
                record_copy(&container_info_type, info, &s->all[i].info);
        return;
    }
    cleanup_free char *kind = str_printf("%s/%s", str_or_empty(info->node), info->id);
    struct docker_container *c = &ARRAY_ADD(s->all, s->n);
    *c = (struct docker_container){.spec.image = str_copy(info->image)};
    docker_container_id(q->daemon, kind, 0, c->id);
    str_fill(c->name, sizeof(c->name), str_or_empty(info->name));
    str_fill(c->node, sizeof(c->node), str_or_empty(info->node));
    str_fill(c->local, sizeof(c->local), info->id);
    record_copy(&container_info_type, info, &c->info);
}

/* A container whose node was removed, and that no other node can take, still holds its name. */
static void add_unscheduled(struct docker_request *q)
{
    struct store *store = q->daemon->store;
    cleanup_of(stack) struct stack stack = {0};
    struct service *services;
    size_t n;
    if (!caller_sees(&q->caller, SOLO_STACK) ||
        store_find(store, TABLE_STACK, SOLO_STACK, &stack) < 0)
        return;
    store_list(store, TABLE_SERVICE, BY_STACK_ID, stack.id, &services, &n);
    for (size_t i = 0; i < n; i++) {
        const struct service *s = &services[i];
        cleanup_of(task) struct task task = {0};
        if (s->removed || !spec_is_standalone(&s->spec) ||
            docker_run_task(store, s->id, &task) == 0)
            continue;
        struct docker_container *c = &ARRAY_ADD(q->search->all, q->search->n);
        *c = (struct docker_container){
            .task = {.service_id = s->id, .stack = str_copy(s->stack), .created_ms = s->created_ms},
            .info.state = str_copy("created")};
        record_copy(&spec_type, &s->spec, &c->spec);
        str_fill(c->id, sizeof(c->id), s->spec.solo.id);
        str_fill(c->name, sizeof(c->name), s->spec.solo.name);
        str_fill(c->local, sizeof(c->local), s->spec.solo.name);
    }
    record_free_list(&service_type, services, n);
}

static void end_asking(struct docker_request *q);

static void on_member(struct docker_request *q, const struct err *err, const void *reply, void *arg)
{
    const struct container_list_reply *list = reply;
    struct docker_search *s = q->search;
    (void)arg;
    for (size_t i = 0; !err && i < list->containers_n; i++)
        take_info(q, &list->containers[i]);
    if (--s->asked == 0)
        end_asking(q);
}

static void end_asking(struct docker_request *q)
{
    struct docker_search *s = q->search;
    docker_waits_drop(q, on_member, end_asking);
    s->asked = 0;
    s->listed(q, s->all, s->n);
}

static void ask_members(struct docker_request *q, docker_list_cb cb)
{
    struct node *nodes;
    size_t n;
    add_unscheduled(q);
    q->search->listed = cb;
    q->search->asked = 1;
    docker_request_after(q, 0, ANSWER_MS, end_asking);
    docker_request_call(q, "container.list", NULL, on_member, NULL);
    store_list(q->daemon->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n; i++) {
        if (nodes[i].id == q->daemon->id || nodes[i].witness || nodes[i].status != NODE_UP)
            continue;
        q->search->asked++;
        docker_request_call(q, "container.list", &(struct container_request){.node = nodes[i].name},
                            on_member, NULL);
    }
    record_free_list(&node_type, nodes, n);
}

void docker_container_list_all(struct docker_request *q, docker_list_cb cb)
{
    search_new(q, NULL);
    ask_members(q, cb);
}

/* Wherry's own name of a task, "shop.web.2", counts too. */
static bool is_called(const struct docker_container *c, const char *text)
{
    const struct task *t = &c->task;
    cleanup_free char *own =
        t->id && t->desired == DESIRED_RUN
            ? str_printf("%s.%s.%lld", t->stack, t->service, (long long)t->slot)
            : NULL;
    return str_equal(c->name, text) || str_equal(own, text) ||
           (strlen(text) >= 12 && str_starts(c->id, text));
}

int docker_container_find_now(struct docker_request *q, const char *text,
                              struct docker_container *ret, struct err *err)
{
    struct docker_search *s = search_new(q, text + (*text == '/'));
    for (size_t i = 0; i < s->n; i++) {
        if (!is_called(&s->all[i], text + (*text == '/')))
            continue;
        *ret = s->all[i];
        s->all[i] = (struct docker_container){0};
        return 0;
    }
    return err_set(err, ERR_NOTFOUND, "No such container: %.200s", text);
}

/* Make @match, which is in the search, q->container, and go on. */
static void take(struct docker_request *q, struct docker_container *match)
{
    docker_step_cb found = q->search->found;
    struct docker_container *taken = mem_copy(match, sizeof(*match));
    *match = (struct docker_container){0};
    docker_find_release(q);
    q->container = taken;
    found(q);
}

/* False: none matches, and @q is not answered. */
static bool choose(struct docker_request *q, bool by_prefix)
{
    struct docker_search *s = q->search;
    struct docker_container *match = NULL;
    for (size_t i = 0; i < s->n && *s->text; i++) {
        if (by_prefix ? !str_starts(s->all[i].id, s->text) : !is_called(&s->all[i], s->text))
            continue;
        if (match) {
            docker_request_refuse(q, 400, "multiple containers match %s: use a longer ID prefix",
                                  s->text);
            return true;
        }
        match = &s->all[i];
    }
    if (match)
        take(q, match);
    return match != NULL;
}

/* Scripts run "docker rm -f web-1" in case such a container exists, and must not hit a task that
 * only has this host name. A task that mounts the socket may mean itself. */
static bool accepts_hostname(const struct docker_request *q, const struct docker_container *c)
{
    static const char *const stopping[] = {"container.stop", "container.signal", "container.pause",
                                           "container.remove"};
    for (size_t i = 0; i < ARRAY_SIZE(stopping); i++)
        if (str_equal(q->route->verb, stopping[i]))
            return docker_socket_is_wanted(&c->spec);
    return true;
}

/* How well the container_name, Compose's name or the host name of a task matches; 0: not at all. A
 * task calls its own node, and during an update its slot has two tasks. */
static int alias_rank(const struct docker_request *q, const struct docker_container *c,
                      const char *text)
{
    const struct task *t = &c->task;
    if (t->id == 0 || spec_is_standalone(&c->spec) || t->desired == DESIRED_END)
        return 0;
    cleanup_free char *hostname = task_container_hostname(&c->spec, t);
    const bool given = str_equal(docker_container_alias(c), text);
    const bool named = given || (t->slot > 0 && !*str_or_empty(c->spec.container_name) &&
                                 compose_container_slot(t->stack, t->service, text) == t->slot);
    if (!named && !(str_equal(hostname, text) && accepts_hostname(q, c)))
        return 0;
    bool here = t->node_id == q->daemon->id && (!named || mode_is_global(c->spec.mode));
    return 1 + 32 * given + 16 * named + 8 * (t->desired == DESIRED_RUN) + 4 * here +
           2 * (here && docker_socket_is_wanted(&c->spec));
}

static bool same_slot(const struct task *a, const struct task *b)
{
    return a->service_id == b->service_id && a->slot == b->slot;
}

/* As choose(). */
static bool choose_by_alias(struct docker_request *q)
{
    struct docker_search *s = q->search;
    struct docker_container *match = NULL, *rival = NULL;
    int best = 0;
    for (size_t i = 0; i < s->n; i++) {
        int rank = alias_rank(q, &s->all[i], s->text);
        if (rank > best) {
            best = rank;
            match = &s->all[i];
            rival = NULL;
        } else if (match && rank == best && !same_slot(&match->task, &s->all[i].task)) {
            rival = &s->all[i];
        }
    }
    if (rival)
        docker_request_refuse(q, 400,
                              "multiple containers match %s: use a full name, such as %s or %s",
                              s->text, match->name, rival->name);
    else if (match)
        take(q, match);
    return match != NULL;
}

static void on_all(struct docker_request *q, const struct docker_container *all, size_t n)
{
    (void)all;
    (void)n;
    if (!choose(q, false) && !choose_by_alias(q) && !choose(q, true))
        docker_request_refuse(q, 404, "No such container: %s", q->search->text);
}

void docker_container_find(struct docker_request *q, const char *text, docker_step_cb cb)
{
    cleanup_free char *wanted = str_copy(text + (*text == '/'));
    struct docker_search *s = search_new(q, wanted);
    s->text = str_copy(wanted);
    s->found = cb;
    if (choose(q, false))
        return;
    s = search_new(q, NULL);
    s->text = steal(&wanted);
    s->found = cb;
    ask_members(q, on_all);
}

bool docker_container_sleeps(const struct docker_container *c, const char *state)
{
    return c->task.state == TASK_RUNNING && c->spec.sleep.mode == SLEEP_STOP &&
           (str_equal(state, "exited") || str_equal(state, "lost"));
}
