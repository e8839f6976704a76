/* SPDX-License-Identifier: Apache-2.0 */
/* Services: scale, remove, published ports; and the end of a stack. */
#include "store/apply/apply.h"
#include "store/apply/network/address.h"
#include "store/apply/service/apply_autoscale.h"
#include "store/apply/service/apply_sidecars.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/reason.h"
#include "store/apply/deploy/recording.h"
#include "store/apply/kept_names.h"
#include "store/apply/storage/heir.h"
#include "store/level.h"
#include "store/network/host_ports.h"
#include "store/owner.h"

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

/* Select the services with the key @key, or with one from @first to @last. */
static sqlite3_stmt *select_ports(struct store *store, int64_t key, int64_t first, int64_t last)
{
    sqlite3_stmt *stmt = sql(&store->sql, SQL_PORT_GET);
    sql_int(stmt, 1, key);
    sql_int(stmt, 2, first);
    sql_int(stmt, 3, last);
    return stmt;
}

/* Select the services that have the port @number on any address. */
static sqlite3_stmt *select_port_number(struct store *store, int64_t number)
{
    return select_ports(store, number, number << ADDRESS_BITS, ((number + 1) << ADDRESS_BITS) - 1);
}

static int64_t first_port_owner(sqlite3_stmt *stmt)
{
    int64_t id = sql_step(stmt) ? sqlite3_column_int64(stmt, 0) : 0;
    sql_reset(stmt);
    return id;
}

int64_t port_owner(struct store *store, const struct port_spec *port)
{
    const int64_t number = port_number(port), key = port_key(port);
    return first_port_owner(key == number ? select_port_number(store, number)
                                          : select_ports(store, number, key, key));
}

/* The services other than @service that have one of its port numbers, on any address. */
static int64_t *list_port_rivals(struct store *store, const struct service *service, size_t *ret_n)
{
    int64_t *ids = NULL;
    size_t n = 0;
    for (size_t i = 0; i < service->spec.ports_n; i++) {
        sqlite3_stmt *stmt = select_port_number(store, port_number(&service->spec.ports[i]));
        while (sql_step(stmt)) {
            const int64_t id = sqlite3_column_int64(stmt, 0);
            size_t at = 0;
            while (at < n && ids[at] != id)
                at++;
            if (at == n && id != service->id)
                ARRAY_ADD(ids, n) = id;
        }
    }
    *ret_n = n;
    return ids;
}

static bool is_deployers_stack(struct store *store, int64_t stack_id)
{
    cleanup_of(stack) struct stack stack = {0};
    return store_get(store, TABLE_STACK, stack_id, &stack) == 0 && stack.by_deployer;
}

/* A deployer could otherwise get the clients of another stack, or keep it off its node. The
 * scheduler does not place the containers of 'docker run'. */
static bool may_share_ports(struct store *store, const struct service *a, const struct service *b)
{
    return !spec_is_standalone(&a->spec) && !spec_is_standalone(&b->spec) &&
           (a->stack_id == b->stack_id ||
            (!is_deployers_stack(store, a->stack_id) && !is_deployers_stack(store, b->stack_id)));
}

/* Returns a node that has tasks of both services, or 0. */
static int64_t find_common_node(struct store *store, int64_t a_id, int64_t b_id)
{
    struct task *a, *b;
    size_t a_n, b_n;
    int64_t node_id = 0;
    store_list(store, TABLE_TASK, BY_SERVICE_ID, a_id, &a, &a_n);
    store_list(store, TABLE_TASK, BY_SERVICE_ID, b_id, &b, &b_n);
    for (size_t i = 0; i < a_n && node_id == 0; i++)
        for (size_t k = 0; k < b_n; k++)
            if (a[i].node_id == b[k].node_id && host_ports_are_held_by(&a[i]) &&
                host_ports_are_held_by(&b[k]))
                node_id = a[i].node_id;
    record_free_list(&task_type, a, a_n);
    record_free_list(&task_type, b, b_n);
    return node_id;
}

/* New ports apply to running tasks at once, so those must be apart already. */
static int check_port_rival(struct apply *apply, const struct service *service, int64_t rival_id,
                            struct err *err)
{
    struct store *store = apply->store;
    cleanup_of(service) struct service rival = {0};
    cleanup_of(node) struct node node = {0};
    check(store_get(store, TABLE_SERVICE, rival_id, &rival) == 0);
    const struct port_spec *port =
        host_ports_find_clash(&service->spec, &rival.spec, may_share_ports(store, service, &rival));
    if (port)
        return port_is_taken(apply, service, port, rival_id, err);
    port = host_ports_find_clash(&service->spec, &rival.spec, false);
    if (!port ||
        store_get(store, TABLE_NODE, find_common_node(store, service->id, rival_id), &node) < 0)
        return 0;
    cleanup_free char *name =
        str_printf("%" PRId64 "/%s", port->published, protocol_names[port->protocol]);
    return err_set_reason(
        err, ERR_EXISTS, REASON_PORT_IN_USE, name,
        "%s.%s: port %s is already published by %s.%s, and both run on %s; move or stop one first",
        service->stack, service->name, name, rival.stack, rival.name, node.name);
}

static int check_port_rivals(struct apply *apply, const struct service *service, struct err *err)
{
    size_t n;
    cleanup_free int64_t *rivals = list_port_rivals(apply->store, service, &n);
    for (size_t i = 0; i < n; i++)
        if (check_port_rival(apply, service, rivals[i], err) < 0)
            return err->code;
    return 0;
}

/* A further service with @port gets any free key in the range of that number. */
static int64_t spare_port_key(struct store *store, const struct port_spec *port, int64_t service_id)
{
    const int64_t first = port_number(port) << ADDRESS_BITS;
    for (int64_t offset = service_id;; offset++) {
        const int64_t key = first + offset % (INT64_C(1) << ADDRESS_BITS);
        if (first_port_owner(select_ports(store, key, key, key)) == 0)
            return key;
    }
}

int service_claim_ports(struct apply *apply, const struct service *service, struct err *err)
{
    struct store *store = apply->store;
    const bool may_share = service->spec.ports_n > 0 && store_level(store) >= HOST_PORTS_LEVEL;
    if (may_share && check_port_rivals(apply, service, err) < 0)
        return err->code;
    for (size_t i = 0; i < service->spec.ports_n; i++) {
        const struct port_spec *port = &service->spec.ports[i];
        int64_t owner_id = port_owner(store, port);
        if (owner_id != 0 && !may_share)
            return port_is_taken(apply, service, port, owner_id, err);
        const int64_t key = owner_id ? spare_port_key(store, port, service->id) : port_key(port);
        sqlite3_stmt *stmt = sql(&store->sql, SQL_PORT_PUT);
        sql_int(stmt, 1, key);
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
    if (apply_sidecars_check_scale(service, replicas, err) < 0 ||
        apply_autoscale_set_manually(apply, service, replicas, err) < 0)
        return err->code;
    apply->made = service->id;
    if (service->spec.replicas == replicas)
        return 0;
    apply_event(apply, "service", title, "scaled from %" PRId64 " to %" PRId64,
                service->spec.replicas, replicas);
    service->spec.replicas = replicas;
    service->updated_ms = apply->now_ms;
    service_put_state(apply, service);
    apply_sidecars_follow_count(apply, service);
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
    if (change->replicas > service.spec.replicas && heir_check(apply, &service, err) < 0)
        return err->code;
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
    recording_delete_all(apply, stack_id);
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
