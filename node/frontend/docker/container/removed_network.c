/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/docker/container/removed_network.h"

#include "node/frontend/docker/container/container_internal.h"

static json_t *given_of(const struct spec *spec)
{
    json_t *given = json_loads(str_or_empty(spec->solo.given), 0, NULL);
    if (!json_is_object(given)) {
        json_decref(given);
        given = json_object();
    }
    if (!json_is_object(json_object_get(given, REMOVED_NETWORKS)))
        json_object_set_new(given, REMOVED_NETWORKS, json_object());
    return given;
}

static void save_given(struct docker_request *q, int64_t service_id, const struct spec *spec,
                       const json_t *given, docker_reply_cb cb)
{
    cleanup_free char *text = json_dumps(given, JSON_COMPACT);
    struct change_solo_act change = {SOLO_UPDATE, service_id, *spec};
    change.spec.solo.given = text;
    docker_request_call(q, "container.act", &change, cb, NULL);
}

static void on_step(struct docker_request *q, const struct err *err, const void *reply, void *arg)
{
    struct docker_container *c = q->container;
    cleanup_of(service) struct service service = {0};
    (void)reply;
    (void)arg;
    if (err) {
        docker_request_fail(q, err);
        return;
    }
    if (c && store_get(q->daemon->store, TABLE_SERVICE, c->task.service_id, &service) < 0) {
        docker_request_refuse(q, 404, "No such container: %s", c->name);
        return;
    }
    if (c) {
        record_release(&spec_type, &c->spec);
        record_copy(&spec_type, &service.spec, &c->spec);
    }
    q->route->handler(q);
}

static void rewire(struct docker_request *q, enum solo_action action, int64_t service_id,
                   struct attachment *attachment)
{
    docker_request_call(
        q, "container.act",
        &(struct change_solo_act){action, service_id, {.networks = attachment, .networks_n = 1}},
        on_step, NULL);
}

static struct attachment *attachment_in(const struct service *s, const char *network)
{
    for (size_t i = 0; i < s->spec.networks_n; i++) {
        cleanup_free char *name = attachment_network(s->stack, &s->spec.networks[i]);
        if (str_equal(name, network))
            return &s->spec.networks[i];
    }
    return NULL;
}

static bool is_stopped_container(struct store *store, const struct service *s)
{
    cleanup_of(task) struct task task = {0};
    return spec_is_standalone(&s->spec) && s->stopped &&
           docker_run_task(store, s->id, &task) == 0 && task.ready;
}

/* The endpoint is saved first, so that a failure in between loses nothing. */
static void disconnect(struct docker_request *q, const struct service *s, const char *network)
{
    struct attachment *attachment = attachment_in(s, network);
    json_auto_t *given = given_of(&s->spec);
    json_t *removed = json_object_get(given, REMOVED_NETWORKS);
    json_auto_t *endpoint = json_pack(
        "{so s{so so}}", "Aliases", docker_json_strings(attachment->aliases, attachment->aliases_n),
        "IPAMConfig", "IPv4Address", docker_json_text(attachment->address), "IPv6Address",
        docker_json_text(attachment->address6));
    if (json_equal(json_object_get(removed, network), endpoint)) {
        rewire(q, SOLO_DISCONNECT, s->id, attachment);
    } else {
        json_object_set(removed, network, endpoint);
        save_given(q, s->id, &s->spec, given, on_step);
    }
}

bool removed_network_vacate(struct docker_request *q, const char *name)
{
    const struct service *stopped = NULL, *active = NULL;
    struct service *services;
    size_t n;
    store_list(q->daemon->store, TABLE_SERVICE, BY_NONE, 0, &services, &n);
    for (size_t i = 0; i < n && !active; i++)
        if (!services[i].removed && attachment_in(&services[i], name))
            *(is_stopped_container(q->daemon->store, &services[i]) ? &stopped : &active) =
                &services[i];
    bool taken = true;
    if (active && spec_is_standalone(&active->spec) && caller_sees(&q->caller, active->stack))
        docker_request_refuse(
            q, 409,
            "network %s has active endpoints: it is in use by container %s; stop or "
            "disconnect that container first",
            name, active->spec.solo.name);
    else if (stopped && !active)
        disconnect(q, stopped, name);
    else
        taken = false;
    record_free_list(&service_type, services, n);
    return taken;
}

bool removed_network_forget(struct docker_request *q, const char *name, docker_reply_cb cb)
{
    const struct docker_container *c = q->container;
    json_auto_t *given = given_of(&c->spec);
    if (json_object_del(json_object_get(given, REMOVED_NETWORKS), name) < 0)
        return false;
    save_given(q, c->task.service_id, &c->spec, given, cb);
    return true;
}
