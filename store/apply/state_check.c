/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/state_check.h"

#include "base/base.h"
#include "store/apply/apply.h"
#include "store/apply/network/address.h"
#include "store/network/host_ports.h"
#include "store/offsite/data_operation.h"
#include "store/owner.h"
#include "store/replication/replication.h"

struct state_check {
    struct store *store;
    struct written_row {
        enum table table;
        int64_t id;
    } * written;
    size_t written_n;
    uint64_t shrunk;        /* the tables from which a row was deleted */
    struct service service; /* the last one that was read, because its spec is slow to decode */
    int broken;             /* the first invariant that is */
    struct buf culprits;
};

static bool checks_are_on;

/* Add @row to the report. Returns false, as a broken invariant does. */
static bool blame(struct state_check *c, enum table table, const void *row)
{
    buf_printf(&c->culprits, "%s ", table_info(table)->name);
    record_json(store_table_type(table), row, RECORD_JSON_SHORT, &c->culprits);
    buf_putc(&c->culprits, '\n');
    return false;
}

/* Returns NULL if there is none. The result is valid until the next call. */
static const struct service *borrow_service(struct state_check *c, int64_t id)
{
    if (c->service.id != id) {
        record_release(&service_type, &c->service);
        store_get(c->store, TABLE_SERVICE, id, &c->service);
    }
    return c->service.id != 0 ? &c->service : NULL;
}

static bool has_node_row(struct state_check *c, int64_t id)
{
    cleanup_of(node) struct node node = {0};
    return store_get(c->store, TABLE_NODE, id, &node) == 0;
}

static bool has_revision_row(struct state_check *c, int64_t service_id, int64_t revision)
{
    sqlite3_stmt *stmt = sql(&c->store->sql, SQL_REVISION_FIND);
    sql_int(stmt, 1, service_id);
    sql_int(stmt, 2, revision);
    const bool found = sql_step(stmt);
    sql_reset(stmt);
    return found;
}

/* The leases of a network that was removed have gone with it. */
static bool is_leased_to(struct state_check *c, const struct task_address *a, int64_t owner_id)
{
    cleanup_of(network) struct network network = {0};
    return store_get(c->store, TABLE_NETWORK, a->network_id, &network) < 0 ||
           address_holder(c->store, &network, str_or_empty(a->address)) == owner_id;
}

/* Return true if no row of @table @clashes with @row. */
static bool is_without_clash(struct state_check *c, enum table table, const void *row,
                             bool (*clashes)(const void *row, const void *other))
{
    const struct record_type *type = store_table_type(table);
    char *rows;
    size_t n;
    bool holds = true;
    store_list(c->store, table, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++)
        if (clashes(row, rows + i * type->size))
            holds = blame(c, table, rows + i * type->size);
    record_free_list(type, rows, n);
    return holds;
}

/* --- services --------------------------------------------------------------------------------- */

static bool service_has_its_stack(struct state_check *c, const void *row)
{
    const struct service *s = row;
    cleanup_of(stack) struct stack stack = {0};
    return store_get(c->store, TABLE_STACK, s->stack_id, &stack) == 0 &&
           str_equal(stack.name, s->stack);
}

static bool stable_revision_is_kept(struct state_check *c, const void *row)
{
    const struct service *s = row;
    return s->stable_revision == 0 || has_revision_row(c, s->id, s->stable_revision);
}

static bool service_holds_its_ports(struct state_check *c, const void *row)
{
    const struct service *s = row;
    for (size_t i = 0; i < s->spec.ports_n; i++) {
        const struct port_spec *port = &s->spec.ports[i];
        const int64_t owner_id = port_owner(c->store, port);
        if (s->removed && owner_id == s->id)
            return false;
        if (s->removed || owner_id == s->id)
            continue;
        const struct service *owner = borrow_service(c, owner_id);
        if (owner && host_ports_find_clash(&s->spec, &owner->spec, true))
            return blame(c, TABLE_SERVICE, owner);
        /* Who has shared a port has a spare key, which a search for one address does not find. */
        if (!owner && (port->mode != PORT_HOST || !*str_or_empty(port->host_ip)))
            return false;
    }
    return true;
}

static bool hosts_are_of_one_stack(struct state_check *c, const void *row)
{
    const struct service *s = row;
    struct service *others;
    size_t n;
    bool holds = true;
    if (s->removed || s->spec.routes_n == 0)
        return true;
    rows_mentioning(c->store, TABLE_SERVICE, MENTION_HOST,
                    s->spec.routes_n == 1 ? s->spec.routes[0].host : MENTION_ANY_HOST, &others, &n);
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < s->spec.routes_n && holds; k++)
            if (!others[i].removed && others[i].stack_id != s->stack_id &&
                spec_has_name(&others[i].spec, OWNED_HOST, s->spec.routes[k].host))
                holds = blame(c, TABLE_SERVICE, &others[i]);
    record_free_list(&service_type, others, n);
    return holds;
}

static bool service_has_its_leases(struct state_check *c, const void *row)
{
    const struct service *s = row;
    bool holds = true;
    for (size_t i = 0; i < s->addresses_n; i++)
        holds &= is_leased_to(c, &s->addresses[i], s->id);
    for (size_t i = 0; i < s->name_addresses_n; i++)
        holds &= is_leased_to(c, &s->name_addresses[i].address, s->id);
    return holds;
}

static bool revision_precedes_its_service(struct state_check *c, const void *row)
{
    const struct revision *revision = row;
    const struct service *s = borrow_service(c, revision->service_id);
    return s && (revision->revision < s->revision || blame(c, TABLE_SERVICE, s));
}

static bool run_is_counted(struct state_check *c, const void *row)
{
    const struct job_run *run = row;
    const struct service *s = borrow_service(c, run->service_id);
    return s && (run->number <= s->runs || blame(c, TABLE_SERVICE, s));
}

/* --- tasks ------------------------------------------------------------------------------------ */

/* A removed standalone container is renamed when another one takes its name. */
static bool task_has_its_service(struct state_check *c, const void *row)
{
    const struct task *t = row;
    const struct service *s = borrow_service(c, t->service_id);
    return s && str_equal(t->stack, s->stack) &&
           (str_equal(t->service, s->name) || spec_is_standalone(&s->spec));
}

static bool task_has_its_revision(struct state_check *c, const void *row)
{
    const struct task *t = row;
    const struct service *s = borrow_service(c, t->service_id);
    return s && (t->revision == s->revision || has_revision_row(c, s->id, t->revision));
}

static bool task_has_its_node(struct state_check *c, const void *row)
{
    const struct task *t = row;
    cleanup_of(node) struct node node = {0};
    cleanup_of(spec) struct spec spec = {0};
    if (store_get(c->store, TABLE_NODE, t->node_id, &node) == 0)
        return !node.witness;
    return t->state == TASK_COMPLETE || t->run > 0 ||
           (store_task_spec(c->store, t, &spec) == 0 && spec.single);
}

static bool slot_has_one_replacement(struct state_check *c, const void *row)
{
    const struct task *t = row;
    struct task *tasks;
    size_t n, wanted = 0;
    sqlite3_stmt *stmt = sql(&c->store->sql, SQL_TASK_IN_SLOT);
    sql_int(stmt, 1, t->service_id);
    sql_int(stmt, 2, t->slot);
    rows_take(TABLE_TASK, stmt, &tasks, &n);
    for (size_t i = 0; i < n; i++)
        wanted += tasks[i].desired != DESIRED_END && tasks[i].job_id == t->job_id;
    for (size_t i = 0; i < n && wanted > 2; i++)
        if (tasks[i].id != t->id)
            blame(c, TABLE_TASK, &tasks[i]);
    record_free_list(&task_type, tasks, n);
    return wanted <= 2;
}

/* The networks of a standalone container change in place, so its spec is not that of a task that
 * it has lost. */
static bool may_be_static(struct state_check *c, const struct task *t, const char *address)
{
    cleanup_of(spec) struct spec spec = {0};
    store_task_spec(c->store, t, &spec);
    for (size_t i = 0; i < spec.networks_n; i++)
        if (str_equal(spec.networks[i].address, address))
            return true;
    return spec_is_standalone(&spec) && t->desired == DESIRED_END;
}

static bool task_has_its_leases(struct state_check *c, const void *row)
{
    const struct task *t = row;
    for (size_t i = 0; i < t->addresses_n; i++)
        if (!is_leased_to(c, &t->addresses[i], t->id) &&
            !may_be_static(c, t, t->addresses[i].address))
            return false;
    return true;
}

static bool live_move_has_two_tasks(struct state_check *c, const void *row)
{
    const struct task *t = row;
    cleanup_of(task) struct task other = {0};
    if (!live_move_is_under_way(&t->live))
        return true;
    if (store_get(c->store, TABLE_TASK, t->live.other_task, &other) < 0)
        return false;
    return (other.live.other_task == t->id && other.live.phase == t->live.phase &&
            other.service_id == t->service_id && other.slot == t->slot) ||
           blame(c, TABLE_TASK, &other);
}

/* --- networks and nodes ----------------------------------------------------------------------- */

static bool network_has_its_block(struct state_check *c, const void *row)
{
    const struct network *network = row;
    return network->own_range || prefix_holder(c->store, network->prefix) == network->id;
}

static bool shares_key(const void *row, const void *other)
{
    const struct node *a = row, *b = other;
    return a->id != b->id && a->public_key.len == b->public_key.len &&
           memcmp(a->public_key.data, b->public_key.data, a->public_key.len) == 0;
}

static bool node_has_its_own_key(struct state_check *c, const void *row)
{
    return is_without_clash(c, TABLE_NODE, row, shares_key);
}

/* --- data ------------------------------------------------------------------------------------- */

static bool volume_has_its_home(struct state_check *c, const void *row)
{
    const struct volume *v = row;
    return v->home_node_id == 0 || volume_is_replicated(v) || has_node_row(c, v->home_node_id);
}

static bool copies_are_whole(struct state_check *c, const void *row)
{
    const struct volume *v = row;
    const struct replication *r = &v->replication;
    (void)c;
    if (!volume_is_replicated(v) && (r->primary.id != 0 || r->second.id != 0))
        return false;
    return r->second.id != 0 ? r->second_node_id != 0
                             : r->second_node_id == 0 && r->second_state == COPY_BEHIND;
}

static bool handover_has_a_current_copy(struct state_check *c, const void *row)
{
    const struct replication *r = &((const struct volume *)row)->replication;
    (void)c;
    return r->handover == HANDOVER_NONE ||
           (r->phase == REPLICATION_ACTIVE && r->second_state == COPY_CURRENT);
}

static bool shares_device(const void *row, const void *other)
{
    const struct volume *a = row, *b = other;
    return a->id != b->id && volume_is_replicated(b) &&
           a->replication.minor == b->replication.minor;
}

static bool volume_has_its_own_device(struct state_check *c, const void *row)
{
    return !volume_is_replicated(row) || is_without_clash(c, TABLE_VOLUME, row, shares_device);
}

static bool operation_has_its_node(struct state_check *c, const void *row)
{
    const struct data_operation *r = row;
    return !data_operation_is_active(r) || r->node_id == 0 || r->live_task != 0 ||
           has_node_row(c, r->node_id);
}

static bool is_active_move(const struct data_operation *r)
{
    return r->origin == ORIGIN_MOVE && data_operation_is_active(r);
}

static bool is_out_of_step(const void *row, const void *other)
{
    const struct data_operation *a = row, *b = other;
    return is_active_move(b) && a->group == b->group &&
           (a->node_id != b->node_id || a->phase != b->phase);
}

static bool group_moves_together(struct state_check *c, const void *row)
{
    return ((const struct data_operation *)row)->origin != ORIGIN_MOVE ||
           is_without_clash(c, TABLE_OFFSITE_RESTORE, row, is_out_of_step);
}

static bool backup_job_has_its_target(struct state_check *c, const void *row)
{
    const struct offsite_job *job = row;
    cleanup_of(offsite_target) struct offsite_target target = {0};
    return store_find(c->store, TABLE_OFFSITE_TARGET, str_or_empty(job->target), &target) == 0;
}

static bool disk_report_has_its_node(struct state_check *c, const void *row)
{
    return has_node_row(c, ((const struct disk_report *)row)->id);
}

static bool record_has_its_stack(struct state_check *c, const void *row)
{
    const struct deploy_record *record = row;
    cleanup_of(stack) struct stack stack = {0};
    return store_get(c->store, TABLE_STACK, record->stack_id, &stack) == 0 &&
           str_equal(stack.name, record->stack);
}

static bool git_source_has_its_stack(struct state_check *c, const void *row)
{
    const struct git_source *source = row;
    cleanup_of(git_stack) struct git_stack own = {0};
    return store_find(c->store, TABLE_GIT_STACK, source->name, &own) == 0 &&
           str_equal(own.source, source->name);
}

/* --- running them ----------------------------------------------------------------------------- */

#define INVARIANT(number, table, holds, refers_to)                                                 \
    {                                                                                              \
        number, table, holds, #holds, refers_to                                                    \
    }

static const struct invariant {
    int number;
    enum table table;
    bool (*holds)(struct state_check *c, const void *row);
    const char *name;
    uint64_t refers_to; /* after a deletion from these tables, all rows of @table are checked */
} invariants[] = {
    INVARIANT(1, TABLE_SERVICE, service_has_its_stack, TABLE_BIT(TABLE_STACK)),
    INVARIANT(2, TABLE_SERVICE, stable_revision_is_kept, TABLE_BIT(TABLE_REVISION)),
    INVARIANT(3, TABLE_SERVICE, service_holds_its_ports, 0),
    INVARIANT(4, TABLE_SERVICE, hosts_are_of_one_stack, 0),
    INVARIANT(5, TABLE_SERVICE, service_has_its_leases, 0),
    INVARIANT(6, TABLE_REVISION, revision_precedes_its_service, TABLE_BIT(TABLE_SERVICE)),
    INVARIANT(7, TABLE_JOB_RUN, run_is_counted, TABLE_BIT(TABLE_SERVICE)),
    INVARIANT(8, TABLE_TASK, task_has_its_service, TABLE_BIT(TABLE_SERVICE)),
    INVARIANT(9, TABLE_TASK, task_has_its_revision, TABLE_BIT(TABLE_REVISION)),
    INVARIANT(10, TABLE_TASK, task_has_its_node, TABLE_BIT(TABLE_NODE)),
    INVARIANT(11, TABLE_TASK, slot_has_one_replacement, 0),
    INVARIANT(12, TABLE_TASK, task_has_its_leases, 0),
    INVARIANT(13, TABLE_TASK, live_move_has_two_tasks, TABLE_BIT(TABLE_NODE)),
    INVARIANT(14, TABLE_NETWORK, network_has_its_block, 0),
    INVARIANT(15, TABLE_NODE, node_has_its_own_key, 0),
    INVARIANT(16, TABLE_VOLUME, volume_has_its_home, TABLE_BIT(TABLE_NODE)),
    INVARIANT(17, TABLE_VOLUME, copies_are_whole, 0),
    INVARIANT(18, TABLE_VOLUME, handover_has_a_current_copy, 0),
    INVARIANT(19, TABLE_VOLUME, volume_has_its_own_device, 0),
    INVARIANT(20, TABLE_OFFSITE_RESTORE, operation_has_its_node, TABLE_BIT(TABLE_NODE)),
    INVARIANT(21, TABLE_OFFSITE_RESTORE, group_moves_together, 0),
    INVARIANT(22, TABLE_OFFSITE_JOB, backup_job_has_its_target, TABLE_BIT(TABLE_OFFSITE_TARGET)),
    INVARIANT(23, TABLE_DISK_REPORT, disk_report_has_its_node, TABLE_BIT(TABLE_NODE)),
    INVARIANT(24, TABLE_GIT_SOURCE, git_source_has_its_stack, TABLE_BIT(TABLE_GIT_STACK)),
    INVARIANT(25, TABLE_DEPLOY_RECORD, record_has_its_stack, TABLE_BIT(TABLE_STACK)),
};

static void test_row(struct state_check *c, const struct invariant *invariant, const void *row)
{
    if (c->broken || invariant->holds(c, row))
        return;
    c->broken = invariant->number;
    buf_printf(&c->culprits, "%s fails for ", invariant->name);
    blame(c, invariant->table, row);
}

static void test_table(struct state_check *c, const struct invariant *invariant)
{
    const struct record_type *type = store_table_type(invariant->table);
    char *rows;
    size_t n;
    store_list(c->store, invariant->table, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++)
        test_row(c, invariant, rows + i * type->size);
    record_free_list(type, rows, n);
}

static void test_written(struct state_check *c, const struct written_row *written)
{
    const struct record_type *type = store_table_type(written->table);
    cleanup_free void *row = NULL;
    for (size_t i = 0; i < ARRAY_SIZE(invariants); i++) {
        if (invariants[i].table != written->table)
            continue;
        if (!row) {
            row = mem_alloc(1, type->size);
            if (store_get(c->store, written->table, written->id, row) < 0)
                return; /* the same change has deleted it */
        }
        test_row(c, &invariants[i], row);
    }
    if (row)
        record_release(type, row);
}

[[noreturn]] static void abort_with_rows(const struct store *store, int number, const char *cause,
                                         const struct buf *rows)
{
    fprintf(stderr,
            "invariant %d of store/apply/state_check.h is broken after %s, at index %" PRId64
            ":\n%s",
            number, cause, store_index(store), str_or_empty(rows->data));
    abort();
}

int state_check(struct store *store, struct buf *out)
{
    struct state_check c = {.store = store, .culprits = *out};
    for (size_t i = 0; i < ARRAY_SIZE(invariants); i++)
        test_table(&c, &invariants[i]);
    record_release(&service_type, &c.service);
    *out = c.culprits;
    return c.broken;
}

void state_check_enable(bool on)
{
    checks_are_on = on;
    row_cache_enable_check(on);
}

void state_check_assert(struct store *store, const char *cause)
{
    cleanup_buf struct buf rows = BUF_INIT;
    const int broken = checks_are_on ? state_check(store, &rows) : 0;
    if (broken)
        abort_with_rows(store, broken, cause, &rows);
}

/* SQLite reports every write, including those that wake no watcher of the store. */
static void on_row_changed(void *arg, int operation, const char *database, const char *name,
                           sqlite3_int64 id)
{
    struct state_check *c = arg;
    enum table table = TABLE_CLUSTER;
    (void)database;
    while (table < TABLE_MAX && !str_equal(table_info(table)->name, name))
        table++;
    if (table < TABLE_MAX && operation == SQLITE_DELETE)
        c->shrunk |= TABLE_BIT(table);
    else if (table < TABLE_MAX)
        LIST_ADD(c->written) = (struct written_row){table, id};
}

struct state_check *state_check_begin(struct store *store)
{
    if (!checks_are_on)
        return NULL;
    struct state_check *c = mem_alloc(1, sizeof(*c));
    c->store = store;
    sqlite3_update_hook(store->sql.db, on_row_changed, c);
    return c;
}

void state_check_end(struct state_check *c, const char *cause)
{
    sqlite3_update_hook(c->store->sql.db, NULL, NULL);
    for (size_t i = 0; cause && i < c->written_n; i++)
        test_written(c, &c->written[i]);
    for (size_t i = 0; cause && i < ARRAY_SIZE(invariants); i++)
        if (invariants[i].refers_to & c->shrunk)
            test_table(c, &invariants[i]);
    if (c->broken)
        abort_with_rows(c->store, c->broken, cause, &c->culprits);
    record_release(&service_type, &c->service);
    free(c->written);
    free(c);
}
