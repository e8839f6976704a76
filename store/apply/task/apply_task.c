/* SPDX-License-Identifier: Apache-2.0 */
/* Tasks as the leader wants them: placed, ended, removed. */
#include "store/apply/apply.h"
#include "store/apply/network/address.h"
#include "store/apply/network/address6.h"
#include "store/apply/storage/host_paths.h"
#include "store/apply/task/apply_live_move.h"
#include "store/apply/task/evidence.h"

#include "base/base.h"
#include "base/reason.h"
#include "store/level.h"
#include "store/spec/sidecars.h"
#include "store/storage/write_rule.h"
#include "store/task/run_once.h"
#include "store/task/task_layer.h"

char *task_title(const struct task *task)
{
    return str_printf("%s.%s.%" PRId64, task->stack, task->service, task->slot);
}

/* --- create -------------------------------------------------------------------------------- */

static int check_service(struct apply *apply, const struct service *service,
                         const struct change_task_create *change, struct err *err)
{
    if (service->removed && !sidecar_is_leaving(apply->store, service))
        return err_set(err, ERR_CONFLICT, "service %s.%s is being removed", service->stack,
                       service->name);
    if (service->stopped && !spec_is_standalone(&service->spec))
        return err_set(err, ERR_CONFLICT, "service %s.%s is stopped", service->stack,
                       service->name);
    if (service->modified_index != change->service_index)
        return err_set(err, ERR_CONFLICT,
                       "service %s.%s changed at index %" PRId64
                       ", but the task was planned from index %" PRId64,
                       service->stack, service->name, service->modified_index,
                       change->service_index);
    bool fits = mode_is_global(service->spec.mode)
                    ? change->slot == change->node_id
                    : change->slot >= 1 && change->slot <= service->spec.replicas;
    if (!fits && !service->removed) /* that has the slots of its partner: see check_host() */
        return err_set(err, ERR_INVALID, "service %s.%s has no replica number %" PRId64,
                       service->stack, service->name, change->slot);
    return 0;
}

int task_node_get(struct apply *apply, int64_t node_id, struct node *ret_node, struct err *err)
{
    if (store_get(apply->store, TABLE_NODE, node_id, ret_node) < 0)
        return err_set(err, ERR_CONFLICT, "node %" PRId64 " does not exist", node_id);
    int rv = 0;
    if (ret_node->witness)
        rv =
            err_set(err, ERR_CONFLICT, "node %s is a witness and cannot run tasks", ret_node->name);
    else if (ret_node->status != NODE_UP)
        rv = err_set(err, ERR_CONFLICT, "node %s is down", ret_node->name);
    else if (ret_node->availability != AVAILABLE_ACTIVE)
        rv = err_set(err, ERR_CONFLICT, "node %s is not accepting new tasks: it is set to %s",
                     ret_node->name, availability_names[ret_node->availability]);
    if (rv < 0)
        record_release(&node_type, ret_node);
    return rv;
}

/* With @beside, another may be there. */
static int check_slot(struct apply *apply, const struct service *service,
                      const struct change_task_create *change, struct err *err)
{
    int64_t slot = change->slot;
    int rv = 0;
    int others = 0;
    sqlite3_stmt *stmt = sql(&apply->store->sql, SQL_TASK_IN_SLOT);
    sql_int(stmt, 1, service->id);
    sql_int(stmt, 2, slot);
    while (sql_step(stmt)) {
        cleanup_of(task) struct task task;
        row_decode(TABLE_TASK, stmt, &task);
        bool runs = task.desired != DESIRED_END && task.job_id == change->job_id;
        if (runs && ++others > (change->beside ? 1 : 0))
            rv =
                err_set(err, ERR_CONFLICT, "%s.%s.%" PRId64 " already has a task, with ID %" PRId64,
                        service->stack, service->name, slot, task.id);
    }
    return rv;
}

/* A task of a job is of a run that is under way. */
static int check_run(struct apply *apply, const struct service *service, int64_t job_id,
                     struct err *err)
{
    cleanup_of(job_run) struct job_run run = {0};
    if (job_id == 0)
        return 0;
    if (apply_get(apply, TABLE_JOB_RUN, job_id, &run, err) < 0)
        return err->code;
    if (run.service_id != service->id || run.state != JOB_RUNNING)
        return err_set(err, ERR_CONFLICT, "run %" PRId64 " of %s.%s has finished", job_id,
                       service->stack, service->name);
    return 0;
}

/* The task that it is to run beside is there, in the same slot of the right service. */
static int check_host(struct apply *apply, const struct service *service,
                      const struct change_task_create *change, struct err *err)
{
    const char *name = spec_beside(&service->spec);
    cleanup_of(task) struct task host = {0};
    if (!*name && change->network_task == 0)
        return 0;
    if (store_get(apply->store, TABLE_TASK, change->network_task, &host) < 0)
        return err_set(err, ERR_CONFLICT,
                       "task %" PRId64 ", which it is to run beside, no longer exists",
                       change->network_task);
    bool fits = str_equal(host.stack, spec_network_stack(&service->spec, service->stack)) &&
                str_equal(host.service, name) && host.slot == change->slot &&
                host.node_id == change->node_id && host.desired == DESIRED_RUN;
    if (!fits)
        return err_set(err, ERR_CONFLICT, "cannot run beside task %" PRId64, change->network_task);
    return 0;
}

int task_check_home(struct apply *apply, const struct service *service, const struct spec *spec,
                    const struct task *task, struct err *err)
{
    const struct write_claim claim = {.task = task, .spec = spec, .service = service};
    const struct write_answer answer = write_rule_ask_store(apply->store, &claim, NULL, 0);
    return answer.refusal == WRITE_NOT_HOME ? err_set(err, ERR_CONFLICT, "%s", answer.cause) : 0;
}

/* The first task that uses a volume makes its node the volume's home. */
static int settle_volumes(struct apply *apply, const struct service *service,
                          const struct node *node, int64_t slot, struct err *err)
{
    int rv = 0;
    for (size_t i = 0; i < service->spec.mounts_n && rv == 0; i++) {
        const struct mount_spec *mount = &service->spec.mounts[i];
        cleanup_of(volume) struct volume volume = {0};
        if (mount->kind != MOUNT_VOLUME ||
            store_find(apply->store, TABLE_VOLUME, str_or_empty(mount->source), &volume) < 0 ||
            volume_is_anywhere(&volume))
            continue;
        if (volume.home_node_id == 0 && *str_or_empty(volume.home_name)) {
            rv = err_set(err, ERR_CONFLICT, "volume %s is waiting for its node %s to join",
                         volume.name, volume.home_name);
        } else if (volume.home_node_id == 0) {
            volume.home_node_id = node->id;
            free(steal(&volume.folder)); /* it was a folder of a member that is gone */
            apply_put(apply, TABLE_VOLUME, &volume);
        }
    }
    const struct task task = {
        .stack = service->stack, .service = service->name, .node_id = node->id, .slot = slot};
    return rv < 0 ? rv : task_check_home(apply, service, &service->spec, &task, err);
}

/* What its service keeps for it, or the next free one. */
int task_take_address(struct apply *apply, struct task *task, const struct attachment *attachment,
                      struct err *err)
{
    cleanup_free char *name = attachment_network(task->stack, attachment);
    cleanup_of(network) struct network network = {0};
    if (store_find(apply->store, TABLE_NETWORK, name, &network) < 0)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_NETWORK, name,
                              "network %s does not exist", name);
    struct task_address *address = &task->addresses[task->addresses_n];
    address->network_id = network.id;
    int rv = 0;
    if (*str_or_empty(attachment->address))
        address->address = str_copy(attachment->address);
    else
        rv = address_take(apply->store, &network, task->id, &address->address, err);
    if (rv == 0) {
        address->address6 = *str_or_empty(attachment->address6)
                                ? str_copy(attachment->address6)
                                : address6_make(&network, address->address);
        task->addresses_n++;
    }
    return rv;
}

/* A task that replaces one which failed on its node inherits how often that was so, the cause
 * and the crash loop: moving has not fixed anything yet. */
static void inherit_failures(struct apply *apply, struct task *heir)
{
    sqlite3_stmt *stmt = sql(&apply->store->sql, SQL_TASK_IN_SLOT);
    sql_int(stmt, 1, heir->service_id);
    sql_int(stmt, 2, heir->slot);
    while (sql_step(stmt)) {
        cleanup_of(task) struct task task;
        row_decode(TABLE_TASK, stmt, &task);
        if (task.move_to == 0 || task.attempts == 0 || task.revision != heir->revision)
            continue;
        heir->hops = task.hops + 1;
        free(heir->last_failure);
        heir->last_failure = steal(&task.last_failure);
        record_release(&failed_run_type, &heir->failed_run);
        record_copy(&failed_run_type, &task.failed_run, &heir->failed_run);
        if (task.problem.crashes > 0) {
            record_release(&task_problem_type, &heir->problem);
            record_copy(&task_problem_type, &task.problem, &heir->problem);
        }
    }
}

/* Returns the ports on which the tasks in @slot listen or are about to, or NULL. */
static char *ports_of_slot(struct apply *apply, int64_t service_id, int64_t slot)
{
    char *ports = NULL;
    sqlite3_stmt *stmt = sql(&apply->store->sql, SQL_TASK_IN_SLOT);
    sql_int(stmt, 1, service_id);
    sql_int(stmt, 2, slot);
    while (sql_step(stmt)) {
        cleanup_of(task) struct task task;
        row_decode(TABLE_TASK, stmt, &task);
        const char *own = task.ports.awaited ? task.inherited_ports : task.listening;
        if (*str_or_empty(own) && (!ports || strcmp(own, ports) < 0)) { /* in any order of rows */
            free(ports);
            ports = str_copy(own);
        }
    }
    return ports;
}

static int place(struct apply *apply, const struct service *service, const struct node *node,
                 const struct change_task_create *change, struct err *err)
{
    const int64_t move_group =
        change->hold ? apply_live_move_group_to(apply, service, node->id) : 0;
    if (!mode_is_global(service->spec.mode) && move_group == 0) {
        int rv = settle_volumes(apply, service, node, change->slot, err);
        if (rv < 0)
            return rv;
    }
    const struct spec *spec = &service->spec;
    struct task task = {.id = apply_next_id(apply),
                        .service_id = service->id,
                        .stack = str_copy(service->stack),
                        .service = str_copy(service->name),
                        .slot = change->slot,
                        .node_id = node->id,
                        .revision = service->revision,
                        .desired = change->hold ? DESIRED_READY : DESIRED_RUN,
                        .stopped = slot_is_stopped(service, change->slot),
                        .job_id = change->job_id,
                        .move_group = move_group,
                        .network_task = *str_or_empty(spec->partner) ? 0 : change->network_task,
                        .partner_task = *str_or_empty(spec->partner) ? change->network_task : 0,
                        .addresses = mem_alloc(spec->networks_n, sizeof(struct task_address)),
                        .created_ms = apply_clock_ms(apply),
                        .state_ms = apply_clock_ms(apply)};
    if (change->beside)
        inherit_failures(apply, &task);
    /* An added replica has no predecessor, and goes by the first one. */
    task.inherited_ports =
        ports_of_slot(apply, service->id, task.slot) ?: ports_of_slot(apply, service->id, 1);
    slot_data_place(apply, service, node, &task);
    int rv = 0;
    for (size_t i = 0; i < spec->networks_n && rv == 0; i++)
        rv = task_take_address(apply, &task, &spec->networks[i], err);
    if (rv == 0) {
        cleanup_free char *title = task_title(&task);
        apply_put(apply, TABLE_TASK, &task);
        apply_event(apply, "task", title, "assigned to %s", node->name);
        host_paths_on_placed(apply, service, node);
        evidence_on_placed(apply, service, &task);
        apply->made = task.id;
    }
    record_release(&task_type, &task);
    return rv;
}

/* Make our copy of @service, which is not stored again, look as it did at @revision. */
static int take_revision(struct apply *apply, struct service *service, int64_t revision,
                         struct err *err)
{
    struct spec spec;
    if (revision == 0)
        return 0;
    if (revision_spec(apply, service, revision, &spec, err) < 0)
        return err->code;
    spec.replicas = service->spec.replicas;
    record_release(&spec_type, &service->spec);
    service->spec = spec;
    service->revision = revision;
    return 0;
}

int apply_task_create(struct apply *apply, const struct change_task_create *change, struct err *err)
{
    cleanup_of(service) struct service service = {0};
    cleanup_of(node) struct node node = {0};
    if (apply_get(apply, TABLE_SERVICE, change->service_id, &service, err) < 0 ||
        check_service(apply, &service, change, err) < 0 ||
        take_revision(apply, &service, change->revision, err) < 0 ||
        check_run(apply, &service, change->job_id, err) < 0 ||
        check_host(apply, &service, change, err) < 0 ||
        check_slot(apply, &service, change, err) < 0 ||
        task_node_get(apply, change->node_id, &node, err) < 0)
        return err->code;
    return place(apply, &service, &node, change, err);
}

/* --- end ----------------------------------------------------------------------------------- */

/* Its node may remove it only after a deploy, and must then still know that it had to leave. */
static void note_departure(struct apply *apply, struct task *task, const char *title)
{
    cleanup_of(node) struct node node = {0};
    cleanup_of(service) struct service service = {0};
    cleanup_buf struct buf directories = BUF_INIT;
    if (store_level(apply->store) < TASK_LAYER_LEVEL ||
        store_get(apply->store, TABLE_NODE, task->node_id, &node) < 0 ||
        (node.status == NODE_UP && node.availability != AVAILABLE_DRAIN && task->move_to == 0) ||
        store_get(apply->store, TABLE_SERVICE, task->service_id, &service) < 0 || service.removed)
        return;
    task->keeps_written = task_layer_matters(&service.spec);
    written_files_describe(&task->written, &directories);
    if (task->keeps_written && node.status != NODE_UP && directories.len > 0)
        apply_event_as(apply, EVENT_WARNING, "task", title,
                       "its files in %.100s are in no volume, and become old data when %s is back",
                       directories.data, node.name);
}

int apply_task_end(struct apply *apply, const struct change_task_end *change, struct err *err)
{
    cleanup_of(task) struct task task = {0};
    if (apply_get(apply, TABLE_TASK, change->task_id, &task, err) < 0)
        return err->code;
    if (change->unless_working && task_may_be_working(&task))
        return err_set(err, ERR_CONFLICT, "the task is starting");
    if (task_moves_live(&task)) {
        apply_live_move_settle(apply, task.id, str_or_empty(change->reason));
        record_release(&task_type, &task);
        check(store_get(apply->store, TABLE_TASK, change->task_id, &task) == 0);
    }
    if (task.desired != DESIRED_END) {
        cleanup_free char *title = task_title(&task);
        evidence_on_ended(apply, &task);
        task.desired = DESIRED_END;
        note_departure(apply, &task, title);
        apply_put(apply, TABLE_TASK, &task);
        const char *reason = str_or_empty(change->reason);
        apply_event(apply, "task", title, "stopping%s%.150s", *reason ? ": " : "", reason);
    }
    apply->made = task.id;
    return 0;
}

/* --- remove -------------------------------------------------------------------------------- */

void task_delete(struct apply *apply, const struct task *task)
{
    if (task_moves_live(task))
        apply_live_move_settle(apply, task->id, "it was lost with its node");
    evidence_note(apply, task, apply_clock_ms(apply));
    addresses_return(apply->store, task->addresses, task->addresses_n, task->id);
    apply_delete(apply, TABLE_TASK, task->id);
    sqlite3_stmt *stmt = sql(&apply->store->sql, SQL_REVISION_FIND);
    sql_int(stmt, 1, task->service_id);
    sql_int(stmt, 2, task->revision);
    bool older = sql_step(stmt);
    sql_reset(stmt);
    if (older)
        revisions_trim(apply, task->service_id);
}

/* True when the node of a task cannot say that it ended. */
static bool node_is_lost(struct apply *apply, int64_t node_id)
{
    cleanup_of(node) struct node node = {0};
    return store_get(apply->store, TABLE_NODE, node_id, &node) < 0 || node.status == NODE_DOWN;
}

static int remove_task(struct apply *apply, const struct task *task, bool lost, struct err *err)
{
    cleanup_free char *title = task_title(task);
    bool over = task->desired == DESIRED_END && task_is_terminal(task->state);
    if (!over && !lost)
        return err_set(err, ERR_CONFLICT,
                       "task %s has not finished: its state is %s and its desired state is %s",
                       title, task_state_names[task->state], task_desired_names[task->desired]);
    if (!over && !node_is_lost(apply, task->node_id))
        return err_set(err, ERR_CONFLICT, "task %s is not lost: its node is up", title);
    apply->made = task->id;
    task_delete(apply, task);
    apply_event_as(apply, over ? EVENT_INFO : EVENT_WARNING, "task", title, "%s",
                   over ? "removed" : "lost with its node");
    return 0;
}

int apply_task_remove(struct apply *apply, const struct change_task_remove *change, struct err *err)
{
    cleanup_of(task) struct task task = {0};
    if (apply_get(apply, TABLE_TASK, change->task_id, &task, err) < 0)
        return err->code;
    return remove_task(apply, &task, change->lost, err);
}
