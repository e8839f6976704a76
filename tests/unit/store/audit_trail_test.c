/* SPDX-License-Identifier: Apache-2.0 */
/* What people have done outlasts routine events, and what other people do. */
#include "world.h"

#include "base/list.h"
#include "store/spec/autoscale.h"

static void init_at_audit_level(struct world *w)
{
    init_cluster(w);
    struct change_node_update update = {.node_id = 1, .set_self = true};
    assert_int_equal(store_get(w->store, TABLE_NODE, 1, &update.node), 0);
    update.node.level = AUDIT_LEVEL;
    must(w, CHANGE_NODE_UPDATE, &update);
    record_release(&node_type, &update.node);
    must(w, CHANGE_LEVEL_RAISE, &(struct change_level_raise){AUDIT_LEVEL});
}

/* Make a change that writes one event. */
static void change_as(struct world *w, const char *author)
{
    static int64_t ttl;
    struct change_dns_set set = {"a.example", "A", "192.0.2.1", ++ttl};
    struct change change = {.kind = CHANGE_DNS_SET, .body = &set};
    cleanup_buf struct buf encoded = BUF_INIT, batch = BUF_INIT;
    change.author.name = (char *)(uintptr_t)author;
    change_encode(&change, &encoded);
    batch_encode(w->now_ms, &encoded, 1, &batch);
    feed_aside(w->twin, ++w->index, &batch);
    assert_int_equal(feed(w->store, w->index, &batch).err.code, 0);
}

/* Report @n actions. Each has its number as its text, and after @author if @numbered. */
static void act(struct world *w, const char *author, bool numbered, int n)
{
    struct change_audit_report change = {0};
    for (int i = 1; i <= n; i++) {
        LIST_ADD(change.actions) = (struct event){
            .text = str_printf("%d", i),
            .author.name = numbered ? str_printf("%s%d", author, i) : str_copy(author)};
        if (change.actions_n < AUDIT_REPORT_MAX && i < n)
            continue;
        must(w, CHANGE_AUDIT_REPORT, &change);
        record_release(&change_audit_report_type, &change);
        change = (struct change_audit_report){0};
    }
}

/* Count the entries whose author begins with @author, and that have @text unless it is NULL. */
static int count(struct store *store, const char *author, const char *text)
{
    struct event *events;
    size_t n;
    bool lost;
    int found = 0;
    audit_trail_read(store, 0, AUDIT_KEPT + 1, &events, &n, &lost);
    for (size_t i = 0; i < n; i++)
        found +=
            str_starts(events[i].author.name, author) && (!text || str_equal(events[i].text, text));
    record_free_list(&event_type, events, n);
    return found;
}

static void routine_events_push_nothing_out(void **state)
{
    static const char *const routine[] = {NULL, AUTHOR_AUTO_UPDATE, AUTHOR_AUTO_ROLLBACK,
                                          AUTHOR_AUTOSCALER};
    struct world *w = *state;
    struct event *events;
    size_t n;
    bool lost;
    init_at_audit_level(w);
    change_as(w, "token ann");
    for (size_t i = 0; i < EVENTS_KEPT; i++)
        change_as(w, routine[i % ARRAY_SIZE(routine)]);
    store_events(w->store, 0, 1, &events, &n, &lost);
    assert_null(events[0].author.name); /* the events have lost ann's */
    record_free_list(&event_type, events, n);
    assert_int_equal(count(w->store, "", NULL), 1);
    assert_int_equal(count(w->store, "token ann", "A 192.0.2.1"), 1);
}

static void nothing_is_kept_while_older_nodes_may_apply_it(void **state)
{
    struct world *w = *state;
    init_cluster(w);
    change_as(w, "token ann");
    assert_int_equal(store_count(w->store, TABLE_AUDIT_ENTRY), 0);
}

static void a_flood_pushes_out_only_its_own_oldest(void **state)
{
    static const struct {
        const char *author;
        bool numbered;
    } floods[] = {{"token ci", false}, {"token bob via ui-", true}, {"token git.pr-", true}};
    struct world *w = *state;
    init_at_audit_level(w);
    act(w, "token ann", false, 100);
    for (size_t i = 0; i < ARRAY_SIZE(floods); i++) {
        act(w, floods[i].author, floods[i].numbered, AUDIT_KEPT);
        assert_int_equal(count(w->store, "token ann", NULL), 100);
        assert_in_range(count(w->store, "", NULL), AUDIT_KEPT - AUDIT_DROPPED, AUDIT_KEPT);
        assert_int_equal(count(w->store, floods[i].author, "1"), 0);
        assert_int_equal(count(w->store, floods[i].author, "4096"), 1);
    }
    for (size_t i = 0; i < ARRAY_SIZE(floods); i++)
        assert_true(count(w->store, floods[i].author, NULL) > AUDIT_KEPT / 4);
}

static void a_reader_hears_of_a_gap(void **state)
{
    struct world *w = *state;
    struct event *events;
    size_t n;
    bool lost;
    init_at_audit_level(w);
    act(w, "token ann", false, 2);
    act(w, "token ci", false, AUDIT_KEPT);
    audit_trail_read(w->store, 1, 1, &events, &n, &lost);
    assert_true(n == 1 && events[0].id == 2 && !lost);
    record_free_list(&event_type, events, n);
    audit_trail_read(w->store, 1, 2, &events, &n, &lost);
    assert_true(n == 2 && lost);
    record_free_list(&event_type, events, n);
}

static void the_trail_is_in_snapshots_and_leaves_the_events_alone(void **state)
{
    struct world *w = *state;
    cleanup_buf struct buf image = BUF_INIT;
    struct store *copy = store_new();
    struct err err;
    init_at_audit_level(w);
    const int64_t events = store_count(w->store, TABLE_EVENT);
    act(w, "token ann", false, 50);
    assert_int_equal(store_count(w->store, TABLE_EVENT), events);
    store_snapshot(w->store, &image);
    assert_int_equal(store_restore(copy, image.data, image.len, &err), 0);
    assert_int_equal(count(copy, "token ann", NULL), 50);
    store_free(copy);
}

static void a_report_has_limits(void **state)
{
    struct world *w = *state;
    cleanup_free struct event *actions = mem_alloc(AUDIT_REPORT_MAX + 1, sizeof(*actions));
    cleanup_free char *text = str_printf("%0*d", AUDIT_TEXT_SIZE, 0);
    init_at_audit_level(w);
    refused(w, CHANGE_AUDIT_REPORT, &(struct change_audit_report){actions, AUDIT_REPORT_MAX + 1},
            ERR_INVALID, "too many");
    actions[0].text = text;
    refused(w, CHANGE_AUDIT_REPORT, &(struct change_audit_report){actions, 1}, ERR_INVALID,
            "too long");
}

int main(void)
{
#define TEST(fn) cmocka_unit_test_setup_teardown(fn, world_setup, world_teardown)
    const struct CMUnitTest tests[] = {
        TEST(routine_events_push_nothing_out),
        TEST(nothing_is_kept_while_older_nodes_may_apply_it),
        TEST(a_flood_pushes_out_only_its_own_oldest),
        TEST(a_reader_hears_of_a_gap),
        TEST(the_trail_is_in_snapshots_and_leaves_the_events_alone),
        TEST(a_report_has_limits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
