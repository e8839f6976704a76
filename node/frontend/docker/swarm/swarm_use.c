/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/docker/swarm/swarm_use.h"

#include "node/frontend/docker/common/swarm_id.h"

enum {
    ENDING_MS = 60000,
    OWNED_MAX = 512,
};

static void add(json_t *uses, const struct service *by, const char *kind, const char *name)
{
    cleanup_free char *key = str_printf("%s %s", kind, str_or_empty(name));
    key[strcspn(key, "@")] = '\0';
    if (!by->removed || !json_object_get(uses, key))
        json_object_set_new(uses, key, json_integer(by->removed ? USE_ENDING : USE_LIVE));
}

static void add_slot_volumes(json_t *uses, struct store *store)
{
    struct slot_data *rows;
    size_t n;
    store_list(store, TABLE_SLOT_DATA, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        const struct slot_data *data = &rows[i];
        cleanup_of(service) struct service service = {0};
        if (data->unused || store_find_service(store, data->stack, data->service, &service) < 0)
            continue;
        for (size_t k = 0; k < data->current.targets_n; k++) {
            cleanup_free char *name =
                slot_volume_name(data->stack, data->service, data->slot, data->current.generation,
                                 data->current.targets[k]);
            add(uses, &service, "volume", name);
        }
    }
    record_free_list(&slot_data_type, rows, n);
}

json_t *swarm_use_list(struct daemon *d)
{
    json_t *uses = json_object();
    struct service *services;
    size_t n;
    store_list(d->store, TABLE_SERVICE, BY_NONE, 0, &services, &n);
    for (size_t i = 0; i < n; i++) {
        const struct service *s = &services[i];
        add(uses, s, "stack", s->stack);
        for (size_t k = 0; k < s->spec.networks_n; k++) {
            cleanup_free char *name = attachment_network(s->stack, &s->spec.networks[k]);
            add(uses, s, "network", name);
        }
        for (size_t k = 0; k < s->spec.mounts_n; k++)
            if (s->spec.mounts[k].kind == MOUNT_VOLUME)
                add(uses, s, "volume", s->spec.mounts[k].source);
        for (size_t k = 0; k < s->spec.configs_n; k++)
            add(uses, s, "config", s->spec.configs[k].source);
        for (size_t k = 0; k < s->spec.secrets_n; k++)
            add(uses, s, "secret", s->spec.secrets[k].source);
    }
    record_free_list(&service_type, services, n);
    add_slot_volumes(uses, d->store);
    return uses;
}

enum swarm_use swarm_use(const json_t *uses, const char *kind, const char *name)
{
    cleanup_free char *key = str_printf("%s %s", kind, name);
    const json_int_t use = json_integer_value(json_object_get(uses, key));
    return (enum swarm_use)use;
}

bool swarm_use_await_none(struct docker_request *q, const char *kind, const char *name)
{
    json_auto_t *uses = swarm_use_list(q->daemon);
    if (!q->state)
        *(int64_t *)docker_request_state(q, sizeof(int64_t), NULL) = clock_boot_ms() + ENDING_MS;
    const int64_t left_ms = *(int64_t *)q->state - clock_boot_ms();
    if (swarm_use(uses, kind, name) != USE_ENDING || left_ms <= 0) {
        free(steal(&q->state));
        return false;
    }
    docker_request_after(q, TABLE_BIT(TABLE_SERVICE), left_ms, q->route->handler);
    return true;
}

/* The newest ones. Forgetting one costs a client no more than a "not found". */
static char owned[OWNED_MAX][SWARM_ID_LEN + 1];
static size_t owned_n;

bool swarm_use_was_owned(const char *id)
{
    for (size_t i = 0; i < owned_n && i < OWNED_MAX; i++)
        if (str_starts(id, owned[i]))
            return true;
    return false;
}

void swarm_use_note_owned(const char *id)
{
    if (!swarm_use_was_owned(id))
        str_fill(owned[owned_n++ % OWNED_MAX], sizeof(owned[0]), id);
}

void swarm_use_remove_owned(struct docker_request *q, const char *kind, const char *name,
                            const char *stack)
{
    json_auto_t *uses = swarm_use_list(q->daemon);
    if (swarm_use(uses, "stack", stack) == USE_LIVE)
        docker_request_refuse(
            q, 409,
            "cannot remove %s %s: it belongs to stack %s and can only be removed with the stack",
            kind, name, stack);
    else
        docker_request_answer(q, 204, NULL);
}
