/* SPDX-License-Identifier: Apache-2.0 */
/* Services: scale, remove, published ports; and the end of a stack. */
#include "store/apply/apply.h"
#include "store/apply/network/address.h"
#include "store/apply/service/apply_autoscale.h"
#include "store/apply/service/apply_sidecars.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/reason.h"
#include "store/apply/reserved_names.h"
#include "store/level.h"
#include "store/resource_owner.h"

char *service_title(const struct service *service)
{
    return joined(service->stack, '.', service->name);
}

/* Write a service whose row is there, and names the same things as before. */
static void service_put_state(struct apply *apply, struct service *service)
{
    service->modified_index = apply->index;
    row_put_only(apply->store, TABLE_SERVICE, service);
    apply->changed |= TABLE_BIT(TABLE_SERVICE);
}

/* --- ports --------------------------------------------------------------------------------- */

enum {
    ADDRESS_BITS = 40,
};

/* The key of a port on all addresses. */
static int64_t port_number(const struct port_spec *port)
{
    return (int64_t)port->protocol << 16 | port->published;
}

/* Its key in the table. A port on one address has a hash of the address below its number, so the
 * keys of one number are a range. */
static int64_t port_key(const struct port_spec *port)
{
    int64_t key = port_number(port);
    unsigned char hash[DIGEST_BYTES];
    if (!*str_or_empty(port->host_ip))
        return key;
    digest_of(port->host_ip, strlen(port->host_ip), hash);
    for (size_t i = 0; i < ADDRESS_BITS / 8; i++)
        key = key << 8 | hash[i];
    return key;
}

static int port_is_taken(struct apply *apply, const struct service *service,
                         const struct port_spec *port, int64_t owner_id, struct err *err)
{
    cleanup_of(service) struct service owner = {0};
    check(store_get(apply->store, TABLE_SERVICE, owner_id, &owner) == 0);
    cleanup_free char *name =
        str_printf("%" PRId64 "/%s", port->published, protocol_names[port->protocol]);
    const bool is_left_over =
        owner.stack_id == service->stack_id && owner.modified_index != apply->index;
    err_set_reason(
        err, ERR_EXISTS, REASON_PORT_IN_USE, name,
        "%s.%s: port %" PRId64 "/%s is already published by %s.%s; choose another port%s",
        service->stack, service->name, port->published, protocol_names[port->protocol], owner.stack,
        owner.name, is_left_over ? ", or add --prune if that is no longer in the file" : "");
    return ERR_EXISTS;
}

int64_t port_owner(struct store *store, const struct port_spec *port)
{
    const int64_t number = port_number(port), key = port_key(port);
    sqlite3_stmt *stmt = sql(&store->sql, SQL_PORT_GET);
    sql_int(stmt, 1, number);
    sql_int(stmt, 2, key == number ? number << ADDRESS_BITS : key);
    sql_int(stmt, 3, key == number ? ((number + 1) << ADDRESS_BITS) - 1 : key);
    int64_t id = sql_step(stmt) ? sqlite3_column_int64(stmt, 0) : 0;
    sql_reset(stmt);
    return id;
}

int service_claim_ports(struct apply *apply, const struct service *service, struct err *err)
{
    for (size_t i = 0; i < service->spec.ports_n; i++) {
        const struct port_spec *port = &service->spec.ports[i];
        int64_t owner_id = port_owner(apply->store, port);
        if (owner_id != 0)
            return port_is_taken(apply, service, port, owner_id, err);
        sqlite3_stmt *stmt = sql(&apply->store->sql, SQL_PORT_PUT);
        sql_int(stmt, 1, port_key(port));
        sql_int(stmt, 2, service->id);
        sql_run(stmt);
    }
    return service_check_routes(apply, service, err);
}

void service_drop_ports(struct apply *apply, int64_t service_id)
{
    sqlite3_stmt *stmt = sql(&apply->store->sql, SQL_PORT_DROP);
    sql_int(stmt, 1, service_id);
    sql_run(stmt);
}

/* --- scale --------------------------------------------------------------------------------- */

static int scale(struct apply *apply, struct service *service, int64_t replicas, struct err *err)
{
    cleanup_free char *title = service_title(service);
    if (service->removed)
        return err_set(err, ERR_NOTFOUND, "service %s is being removed", title);
    if (docker_run_refuse(service, err) < 0)
        return err->code;
    if (mode_is_global(service->spec.mode))
        return err_set(err, ERR_INVALID,
                       "cannot scale service %s: it is global and runs one task on every node",
                       title);
    if (replicas < 0 || replicas > REPLICAS_MAX)
        return err_set(err, ERR_INVALID,
                       "service %s: invalid replica count %" PRId64 ": expected 0 to %d", title,
                       replicas, REPLICAS_MAX);
    if (sidecar_check_scale(service, replicas, err) < 0 ||
        autoscale_set_manually(apply, service, replicas, err) < 0)
        return err->code;
    apply->made = service->id;
    if (service->spec.replicas == replicas)
        return 0;
    apply_event(apply, "service", title, "scaled from %" PRId64 " to %" PRId64,
                service->spec.replicas, replicas);
    service->spec.replicas = replicas;
    service->updated_ms = apply->now_ms;
    service_put_state(apply, service);
    sidecars_follow_count(apply, service);
    return 0;
}

int apply_service_scale(struct apply *apply, const struct change_service_scale *change,
                        struct err *err)
{
    cleanup_free char *title = joined(change->stack, '.', change->service);
    cleanup_of(service) struct service service = {0};
    if (store_find(apply->store, TABLE_SERVICE, title, &service) < 0)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_SERVICE, title,
                              "no such service: %.130s", title);
    return scale(apply, &service, change->replicas, err);
}

/* --- remove -------------------------------------------------------------------------------- */

void service_mark_removed(struct apply *apply, struct service *service)
{
    cleanup_free char *title = service_title(service);
    service->removed = true;
    service->updated_ms = apply->now_ms;
    service_put_state(apply, service);
    service_drop_ports(apply, service->id);
    kept_names_on_remove(apply, service);
    apply_event(apply, "service", title, "is being removed");
}

/* Does the statement find a row for @id? */
static bool finds(struct apply *apply, enum sql_statement statement, int64_t id)
{
    sqlite3_stmt *stmt = sql(&apply->store->sql, statement);
    sql_int(stmt, 1, id);
    bool found = sql_step(stmt);
    sql_reset(stmt);
    return found;
}

/* What outlives @stack stays its own. */
static void record_owner(struct apply *apply, const struct stack *stack)
{
    struct volume *volumes;
    struct network *networks;
    size_t n;
    store_list(apply->store, TABLE_VOLUME, BY_STACK_ID, stack->id, &volumes, &n);
    for (size_t i = 0; i < n; i++) {
        free(volumes[i].former_stack);
        volumes[i].former_stack = str_copy(stack->name);
        apply_put(apply, TABLE_VOLUME, &volumes[i]);
    }
    record_free_list(&volume_type, volumes, n);
    store_list(apply->store, TABLE_NETWORK, BY_STACK_ID, stack->id, &networks, &n);
    for (size_t i = 0; i < n; i++) {
        free(networks[i].former_stack);
        networks[i].former_stack = str_copy(stack->name);
        apply_put(apply, TABLE_NETWORK, &networks[i]);
    }
    record_free_list(&network_type, networks, n);
}

void stack_collect(struct apply *apply, int64_t stack_id)
{
    cleanup_of(stack) struct stack stack = {0};
    if (finds(apply, SQL_SERVICE_OF_STACK, stack_id) ||
        store_get(apply->store, TABLE_STACK, stack_id, &stack) < 0)
        return;
    networks_delete_of_stack(apply, stack_id);
    if (store_level(apply->store) >= OWNER_LEVEL)
        record_owner(apply, &stack);
    apply_delete(apply, TABLE_STACK, stack_id);
    apply_event(apply, "stack", stack.name, "removed");
}

static void delete_service(struct apply *apply, const struct service *service)
{
    cleanup_free char *title = service_title(service);
    struct revision *revisions;
    size_t n;
    store_list(apply->store, TABLE_REVISION, BY_SERVICE_ID, service->id, &revisions, &n);
    for (size_t i = 0; i < n; i++)
        apply_delete(apply, TABLE_REVISION, revisions[i].id);
    record_free_list(&revision_type, revisions, n);
    runs_delete(apply, service->id);
    service_drop_ports(apply, service->id);
    service_drop_addresses(apply, service);
    apply_delete(apply, TABLE_SERVICE, service->id);
    apply_event(apply, "service", title, "removed");
    contents_collect_later(apply, service->stack);
    stack_collect(apply, service->stack_id);
}

int apply_service_remove(struct apply *apply, const struct change_service_remove *change,
                         struct err *err)
{
    cleanup_of(service) struct service service = {0};
    if (store_get(apply->store, TABLE_SERVICE, change->service_id, &service) < 0)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_SERVICE, NULL,
                              "service %" PRId64 " does not exist", change->service_id);
    int rv = 0;
    if (!service.removed)
        rv = err_set(err, ERR_CONFLICT, "service %s.%s is not being removed", service.stack,
                     service.name);
    else if (finds(apply, SQL_TASK_OF_SERVICE, service.id))
        rv = err_set(err, ERR_CONFLICT, "service %s.%s still has tasks", service.stack,
                     service.name);
    else
        delete_service(apply, &service);
    return rv;
}
