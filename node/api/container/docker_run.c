/* SPDX-License-Identifier: Apache-2.0 */
/* The API methods for 'docker run' containers. Each finds the image or the ports, proposes the
 * change, and waits until the task reflects it. */
#include "node/api/container/docker_run.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/legacy_reason.h"
#include "base/reason.h"
#include "node/api/container/run_networks.h"
#include "node/api/container/run_placement.h"
#include "node/api/deploy/address_limit.h"
#include "node/api/deploy/compose_conflict.h"
#include "node/api/deploy/portcheck.h"
#include "node/cluster/leader/leader.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/common/daemon.h"
#include "node/common/waiters.h"
#include "node/plan/pins.h"
#include "node/plan/speccheck.h"
#include "node/security/auth/isolation.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/standalone/standalone.h"
#include "store/spec/docker_access.h"

#include <unistd.h>

enum {
    PLACE_MS = 1000,
    PATIENCE_MS = 15 * 60000, /* besides the time to stop in: a large image may be on its way */
    WAITING = 1,
};

struct acting {
    struct api_call *call;
    enum solo_action action;
    int64_t service_id;
    struct deploy_request deploy; /* the container, in the form that the checks of a deploy take */
    int64_t run;
    int64_t index; /* where the change was applied */
    int64_t since_ms;
    struct err err; /* of a create that is being undone */
};

static bool starts(const struct acting *w)
{
    return w->action == SOLO_START || w->action == SOLO_RESTART;
}

static void acting_free(struct acting *w)
{
    record_release(&deploy_request_type, &w->deploy);
    free(w);
}

static void fail(struct acting *w, const struct err *err)
{
    api_fail(w->call, err);
    acting_free(w);
}

/* The node that the container @spec is pinned to, or NULL. */
static const char *pinned_node(const struct spec *spec)
{
    return spec->constraints_n == 1 && str_equal(spec->constraints[0].key, "node.hostname")
               ? spec->constraints[0].value
               : NULL;
}

/* Fails if @spec is pinned to one node and has a volume on another. The scheduler would blame a
 * constraint that the user never wrote. */
static int check_volume_nodes(struct store *store, const struct spec *spec, struct err *err)
{
    const char *pinned = pinned_node(spec);
    for (size_t i = 0; pinned && i < spec->mounts_n; i++) {
        cleanup_of(volume) struct volume volume = {0};
        cleanup_of(node) struct node home = {0};
        if (spec->mounts[i].kind != MOUNT_VOLUME ||
            store_find(store, TABLE_VOLUME, str_or_empty(spec->mounts[i].source), &volume) < 0 ||
            volume_is_anywhere(&volume) ||
            store_get(store, TABLE_NODE, volume.home_node_id, &home) < 0 ||
            str_equal(home.name, pinned))
            continue;
        bool labeled = pair_get(spec->labels, spec->labels_n, SOLO_NODE_LABEL) != NULL;
        return err_set(err, ERR_CONFLICT,
                       "cannot schedule the container: volume %s is on %s, but %s %s; run it on "
                       "%s with --label " SOLO_NODE_LABEL "=%s",
                       volume.name, home.name,
                       labeled ? "its label selects" : "it needs paths, devices or namespaces of",
                       pinned, home.name, home.name);
    }
    return 0;
}

static int why_unplaced(struct daemon *d, const struct service *s, struct err *err)
{
    cleanup_buf struct buf text = BUF_INIT;
    struct plan plan = {0};
    struct view view;
    view_read(d->store, daemon_now_ms(d), &view);
    scheduler_plan(&view, &plan);
    for (size_t i = 0; i < plan.unplaced_n && text.len == 0; i++)
        if (plan.unplaced[i].service_id == s->id)
            unplaced_explain(&plan.unplaced[i], &text);
    plan_release(&plan);
    view_release(&view);
    if (text.len > 0 && check_volume_nodes(d->store, &s->spec, err) < 0)
        return err->code;
    return text.len ? err_set(err, ERR_CONFLICT, "cannot schedule the container: %s", text.data)
                    : WAITING;
}

/* 0: done; WAITING; else it failed. */
static int judge(const struct acting *w, const struct service *s, const struct task *t,
                 struct err *err)
{
    struct daemon *d = w->call->daemon;
    enum solo_action action = w->action;
    const char *message = str_or_empty(t->message);
    int reason = legacy_reason_of_task(t->reason, message);
    cleanup_of(node) struct node node = {0};
    bool makes = action == SOLO_CREATE || starts(w);
    if (!makes && action != SOLO_STOP && action != SOLO_REMOVE)
        return 0;
    if (s->id == 0)
        return action == SOLO_CREATE
                   ? err_set(err, ERR_CONFLICT, "the container was removed in the meantime")
                   : 0;
    if (t->id == 0 && action == SOLO_STOP)
        return 0;
    if (t->id == 0)
        return makes && clock_boot_ms() - w->since_ms > PLACE_MS ? why_unplaced(d, s, err)
                                                                 : WAITING;
    if (store_get(d->store, TABLE_NODE, t->node_id, &node) == 0 && node.status != NODE_UP)
        return action == SOLO_REMOVE ? 0
                                     : err_set(err, ERR_FAILED,
                                               "the container's node %s is down; the change will "
                                               "be applied when it is back",
                                               node.name);
    if (starts(w) && t->run >= w->run && t->state != TASK_STARTING)
        return reason_is_failed_start(reason)
                   ? err_set_reason(err, ERR_FAILED, reason, NULL, "%s", message)
                   : 0;
    bool failed = t->attempts > 0 && (t->run == 0 || t->ready);
    if (makes && t->state == TASK_WAITING && (failed || reason == REASON_STORAGE_MISSING))
        return err_set_reason(err, ERR_FAILED, reason, NULL, "on %s: %s", str_or_empty(node.name),
                              message);
    if (starts(w))
        return s->stopped ? 0 : WAITING;
    return action != SOLO_REMOVE && (t->ready || !s->stopped) ? 0 : WAITING;
}

static void on_undone(void *arg, const struct change_result *result)
{
    struct acting *w = arg;
    (void)result;
    fail(w, &w->err);
}

static bool poll_task(void *arg, bool last)
{
    struct acting *w = arg;
    struct daemon *d = w->call->daemon;
    cleanup_of(service) struct service s = {0};
    cleanup_of(task) struct task t = {0};
    store_get(d->store, TABLE_SERVICE, w->service_id, &s);
    docker_run_task(d->store, w->service_id, &t);
    int64_t until_ms = w->since_ms + PATIENCE_MS + s.spec.stop_grace_ms + s.spec.solo.grace_ms;
    int rv = store_index(d->store) < w->index ? WAITING : judge(w, &s, &t, &w->err);
    if (rv == WAITING && !(last && (d->stopping || clock_boot_ms() > until_ms)))
        return false;
    if (rv == WAITING) {
        err_set(&w->err, ERR_TIMEOUT,
                "timed out waiting for the container's node: see 'wherry ps " SOLO_STACK "'");
        fail(w, &w->err);
    } else if (rv < 0 && w->action == SOLO_CREATE && !d->stopping) {
        propose_change_by(d->member->propose, w->call->caller.name, CHANGE_SOLO_ACT,
                          &(struct change_solo_act){.action = SOLO_REMOVE, .service_id = s.id},
                          PROPOSE_TIMEOUT_MS, on_undone, w);
    } else if (rv < 0) {
        fail(w, &w->err);
    } else {
        cleanup_free char *id = str_printf("t%" PRId64, t.id);
        if (w->call->verb->reply == &empty_type)
            api_reply(w->call, &(struct empty){0});
        else
            api_reply(w->call,
                      &(struct container_create_reply){.id = id, .name = s.spec.solo.name});
        acting_free(w);
    }
    return true;
}

static void on_applied(void *arg, const struct change_result *result)
{
    struct acting *w = arg;
    struct daemon *d = w->call->daemon;
    if (result->err.code != 0) {
        fail(w, &result->err);
        return;
    }
    *(starts(w) ? &w->run : &w->service_id) = result->id;
    w->index = result->index;
    w->since_ms = clock_boot_ms();
    if (d->stopping)
        poll_task(w, true);
    else
        waiters_add(d->waiters, WAIT_MAX_MS, poll_task, w);
}

static void on_checked(void *arg, const struct err *err, const char *warning)
{
    struct acting *w = arg;
    struct api_call *c = w->call;
    struct change_solo_act change = {w->action, w->service_id, w->deploy.services->spec};
    (void)warning;
    c->handed_on = true;
    if (err->code != 0)
        fail(w, err);
    else if (c->daemon->stopping)
        fail(w, &(struct err){.code = ERR_UNAVAILABLE, .msg = "this node is shutting down"});
    else
        propose_request(c->daemon->member->propose, &c->caller, CHANGE_SOLO_ACT, &change,
                        c->has_request_id ? c->request_id : NULL, c->begin, PROPOSE_TIMEOUT_MS,
                        on_applied, w);
}

static void on_pinned(void *arg, const struct err *err, char *const *warnings, size_t n)
{
    (void)warnings;
    (void)n;
    on_checked(arg, err, NULL);
}

/* The checks of a deploy name a service, which the user has never heard of. */
static const struct err *without_service(struct err *err)
{
    if (err->code != 0)
        err_set_from(err, err, err->code, "%s", err->msg + err->prefix_len);
    return err;
}

void docker_run_act(struct api_call *c, const struct change_solo_act *change)
{
    struct daemon *d = c->daemon;
    cleanup_of(service) struct service s = {0};
    struct err err = {0};
    if (!d->waiters) {
        api_fail_with(c, ERR_INVALID,
                      "networks and published ports require a cluster: run 'wherry cluster init', "
                      "or use --network host");
        return;
    }
    store_get(d->store, TABLE_SERVICE, change->service_id, &s);
    if (run_networks_reconnect(c, change, &s))
        return;
    if ((change->action == SOLO_CREATE || change->action == SOLO_CONNECT) &&
        address_limit_check_container(d->store, &s.spec, &change->spec, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    struct acting *w = mem_alloc(1, sizeof(*w));
    w->call = c;
    w->action = change->action;
    w->service_id = change->service_id;
    struct deploy_spec one = {.name = s.name ? s.name : "new", .spec = change->spec};
    if (starts(w)) {
        one.spec.ports = s.spec.solo.ports;
        one.spec.ports_n = s.spec.solo.ports_n;
    }
    record_copy(&deploy_request_type,
                &(struct deploy_request){.name = SOLO_STACK, .services = &one, .services_n = 1},
                &w->deploy);
    struct spec *spec = &w->deploy.services->spec;
    if (starts(w))
        portcheck(d, &c->caller, &w->deploy, on_checked, w);
    else if (change->action == SOLO_CREATE &&
             isolation_apply_one(d->store, &c->caller, SOLO_STACK, spec, &err) == 0 &&
             docker_run_prepare(d, spec, &err) == 0 && speccheck(&w->deploy, &err) == 0 &&
             !*str_or_empty(spec->image_digest))
        pins_resolve(d, &w->deploy, true, on_pinned, w);
    else
        on_checked(w, without_service(&err), NULL);
}

void api_container_act(struct api_call *c, const void *request)
{
    docker_run_act(c, request);
}

/* --- the spec of a new container -------------------------------------------------------------- */

enum {
    HELD_MS = 60000, /* the command line removes it sooner */
};

static void pin(struct spec *spec, const char *node)
{
    LIST_ADD(spec->constraints) =
        (struct constraint){.key = str_copy("node.hostname"), .value = str_copy(node)};
}

static void set_default(char **text, const char *value)
{
    if (*str_or_empty(*text))
        return;
    free(*text);
    *text = str_copy(value);
}

/* Of other nodes only the name in the cluster is known. */
static void host_name_of(const struct daemon *d, const char *node, char *out, size_t size)
{
    if (!str_equal(node, d->name) || gethostname(out, size) < 0)
        str_fill(out, size, node);
}

int docker_run_prepare(struct daemon *d, struct spec *spec, struct err *err)
{
    const char *member = str_or_empty(pair_get(spec->labels, spec->labels_n, SOLO_NODE_LABEL));
    cleanup_of(node) struct node node = {0};
    unsigned char raw[DIGEST_BYTES];
    char text[DIGEST_HEX + 1];
    if (*member && store_find(d->store, TABLE_NODE, member, &node) < 0)
        return err_set(err, ERR_INVALID,
                       SOLO_NODE_LABEL ": no such node: %.63s (see 'wherry node ls')", member);
    if (standalone_has(d->task->standalone, str_or_empty(spec->solo.name)))
        return err_set_reason(
            err, ERR_EXISTS, REASON_CONTAINER_EXISTS, spec->solo.name,
            "Conflict. The container name \"/%s\" is already in use by a container on %s",
            spec->solo.name, d->name);
    if (compose_conflict_check_container(d->store, spec, err) < 0 ||
        docker_access_resolve(d->store, spec, err) < 0)
        return err->code;
    cleanup_free char *chosen =
        *member ? str_copy(member) : run_placement_node(d->store, d->name, spec);
    if (chosen)
        pin(spec, chosen);
    standalone_make_name(str_or_empty(spec->image), text, sizeof(text));
    set_default(&spec->solo.name, text);
    random_bytes(raw, sizeof(raw));
    hex_encode(raw, sizeof(raw), text);
    set_default(&spec->solo.id, text);
    text[12] = '\0';
    if (spec->options.network_host && chosen) /* as in Docker, it has the host's name */
        host_name_of(d, chosen, text, sizeof(text));
    if (!str_equal(spec->options.uts, "host"))
        set_default(&spec->hostname, text);
    return 0;
}

void docker_run_create(struct api_call *c, const struct container_create_request *r)
{
    cleanup_of(change_solo_act) struct change_solo_act change = {.action = SOLO_CREATE};
    struct spec view = r->spec;
    struct err err;
    view.solo = (struct solo_spec){.name = r->container,
                                   .ports = view.ports,
                                   .ports_n = view.ports_n,
                                   .remove_ms = r->auto_remove ? (r->held ? HELD_MS : 1) : 0};
    view.ports_n = 0;
    if (docker_run_restart_policy(r->restart, r->retries_max, &view.restart, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    record_copy(&spec_type, &view, &change.spec);
    if (*str_or_empty(r->node))
        pin(&change.spec, r->node);
    docker_run_act(c, &change);
}

int docker_run_restart_policy(const char *name, int64_t retries, struct restart_policy *ret,
                              struct err *err)
{
    if (!*str_or_empty(name) || str_equal(name, "no"))
        *ret = (struct restart_policy){.condition = RESTART_NONE};
    else if (str_equal(name, "on-failure"))
        *ret = (struct restart_policy){.condition = RESTART_ON_FAILURE, .max_attempts = retries};
    else if (str_equal(name, "always") || str_equal(name, "unless-stopped"))
        *ret = (struct restart_policy){.condition = RESTART_ANY};
    else
        return err_set(
            err, ERR_INVALID,
            "invalid restart policy '%.40s': use no, on-failure, always or unless-stopped", name);
    return 0;
}
