/* SPDX-License-Identifier: Apache-2.0 */
/* Each case writes to a sound state behind the back of store/apply, and so breaks one invariant. */
#include "world.h"

#include "base/base.h"
#include "store/apply/state_check.h"
#include "store/db/internal.h"

#include <signal.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    NEW_ID = 1000,
    NOBODY = 999,
};

/* The rows of the sound state. A case may put literals into them, because its process ends. */
static struct store *store;
static struct service web;
static struct task old_task, new_task;
static struct volume data;

static void fill_state(struct world *w)
{
    struct deploy_service service = {
        .name = "web",
        .spec = {.image = "web:1",
                 .replicas = 2,
                 .networks = &(struct attachment){.network = "default"},
                 .networks_n = 1,
                 .ports = &(struct port_spec){.target = 80, .published = 8080},
                 .ports_n = 1}};
    init_three(w);
    deploy_app(w, &service, 1, false);
    old_task = get_task(w, place(w, "app.web", 1, 1).id);
    service.spec.image = "web:2";
    deploy_app(w, &service, 1, false);
    new_task = get_task(w, place(w, "app.web", 2, 2).id);
    web = get_service(w, "app.web");
    store = w->store;
    assert_int_equal(store_find(store, TABLE_VOLUME, "app_data", &data), 0);
}

static void break_services(int invariant)
{
    struct service other = {.id = NEW_ID, .stack_id = NEW_ID, .stack = "other", .name = "web"};
    struct route_spec route = {.host = "a.test"};
    switch (invariant) {
    case 1:
        row_delete(store, TABLE_STACK, web.stack_id);
        return;
    case 2:
        web.stable_revision = NOBODY;
        break;
    case 3:
        other.spec = web.spec;
        break;
    case 4:
        web.spec.routes = other.spec.routes = &route;
        web.spec.routes_n = other.spec.routes_n = 1;
        break;
    case 5:
        web.addresses = old_task.addresses;
        break;
    case 6:
        row_delete(store, TABLE_SERVICE, web.id);
        return;
    default:
        row_put(store, TABLE_JOB_RUN,
                &(struct job_run){.id = NEW_ID, .service_id = web.id, .number = 1});
    }
    row_put(store, TABLE_STACK, &(struct stack){.id = NEW_ID, .name = "other"});
    row_put(store, TABLE_SERVICE, &web);
    row_put(store, TABLE_SERVICE, &other);
}

static void break_tasks(int invariant)
{
    switch (invariant) {
    case 8:
        new_task.service = "other";
        break;
    case 9:
        new_task.revision = NOBODY;
        break;
    case 10:
        row_delete(store, TABLE_NODE, new_task.node_id);
        return;
    case 11:
        new_task.slot = old_task.slot;
        old_task.id = NEW_ID;
        row_put(store, TABLE_TASK, &old_task);
        break;
    case 12:
        new_task.addresses = old_task.addresses;
        break;
    default:
        new_task.live = (struct live_move){.phase = LIVE_COPYING, .other_task = old_task.id};
    }
    row_put(store, TABLE_TASK, &new_task);
}

static void break_volumes(int invariant)
{
    struct replication *r = &data.replication;
    r->phase = invariant == 16 ? REPLICATION_OFF : REPLICATION_ACTIVE;
    if (invariant == 16)
        data.home_node_id = NOBODY;
    else if (invariant == 17)
        r->second_state = COPY_CURRENT;
    else if (invariant == 18)
        r->handover = HANDOVER_FAILOVER;
    else
        row_put(store, TABLE_VOLUME,
                &(struct volume){.id = NEW_ID, .name = "other", .replication = *r});
    row_put(store, TABLE_VOLUME, &data);
}

static void put_move(char *name, int64_t node_id)
{
    row_put(store, TABLE_OFFSITE_RESTORE,
            &(struct data_operation){.id = NEW_ID + node_id,
                                     .name = name,
                                     .origin = ORIGIN_MOVE,
                                     .phase = RESTORE_FETCHING,
                                     .group = 1,
                                     .node_id = node_id});
}

static void break_invariant(int invariant)
{
    switch (invariant) {
    case 1 ... 7:
        break_services(invariant);
        break;
    case 8 ... 13:
        break_tasks(invariant);
        break;
    case 14:
        row_put(store, TABLE_NETWORK,
                &(struct network){.id = NEW_ID, .name = "other", .prefix = "10.192.16.0/20"});
        break;
    case 15:
        row_put(store, TABLE_NODE,
                &(struct node){.id = NEW_ID, .name = "n4", .public_key = BYTES("n2")});
        break;
    case 16 ... 19:
        break_volumes(invariant);
        break;
    case 20:
        put_move("one", NOBODY);
        break;
    case 21:
        put_move("one", 2);
        put_move("two", 3);
        break;
    case 22:
        row_put(store, TABLE_OFFSITE_JOB,
                &(struct offsite_job){.id = NEW_ID, .name = "job", .target = "gone"});
        break;
    case 23:
        row_put(store, TABLE_DISK_REPORT, &(struct disk_report){.id = NOBODY});
        break;
    default:
        row_put(store, TABLE_GIT_SOURCE, &(struct git_source){.id = NEW_ID, .name = "app"});
    }
}

/* @act must abort a child process, with a report of @invariant and a row. */
static void assert_aborts(void (*act)(struct world *w, int invariant), struct world *w,
                          int invariant)
{
    FILE *errors = tmpfile();
    char text[256] = "";
    int status;
    assert_non_null(errors);
    const pid_t pid = fork();
    if (pid == 0) {
        setrlimit(RLIMIT_CORE, &(struct rlimit){0});
        signal(SIGABRT, SIG_DFL);
        dup2(fileno(errors), STDERR_FILENO);
        act(w, invariant);
        _exit(0);
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(pread(fileno(errors), text, sizeof(text) - 1, 0) >= 0);
    fclose(errors);
    cleanup_free char *expected = str_printf("invariant %d of", invariant);
    if (WTERMSIG(status) != SIGABRT || !str_starts(text, expected) || !strstr(text, "\"id\""))
        fail_msg("invariant %d: status %d, \"%s\"", invariant, status, text);
}

static void break_in_a_change(struct world *w, int invariant)
{
    struct state_check *c = state_check_begin(w->store);
    break_invariant(invariant);
    state_check_end(c, "a test");
}

static void break_and_restore(struct world *w, int invariant)
{
    cleanup_buf struct buf snapshot = BUF_INIT;
    break_invariant(invariant);
    store->meta.last_id = store->meta.last_node_id = NEW_ID + NOBODY;
    store->level = LEVEL_KNOWN; /* or the snapshot would lack the newer tables */
    store_snapshot(store, &snapshot);
    store_restore_trusted(w->twin, snapshot.data, snapshot.len, &(struct err){0});
}

static void break_and_apply(struct world *w, int invariant)
{
    break_invariant(invariant);
    submit(w, CHANGE_TASK_END, &(struct change_task_end){.task_id = new_task.id});
}

static void each_broken_invariant_aborts(void **state)
{
    struct world *w = *state;
    cleanup_buf struct buf rows = BUF_INIT;
    fill_state(w);
    assert_int_equal(state_check(store, &rows), 0);
    for (int invariant = 1; invariant <= 24; invariant++) {
        assert_aborts(break_in_a_change, w, invariant);
        assert_aborts(break_and_restore, w, invariant);
    }
    assert_aborts(break_and_apply, w, 9);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(each_broken_invariant_aborts, world_setup, world_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
