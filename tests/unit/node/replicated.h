/* SPDX-License-Identifier: Apache-2.0 */
/*
 * replicated - the cluster of placement.h with DRBD, and the changes that its nodes would make.
 */
#ifndef WHERRY_TESTS_NODE_REPLICATED_H
#define WHERRY_TESTS_NODE_REPLICATED_H

#include "placement.h"

#include "store/offsite/data_operation.h"
#include "store/replication/replication.h"

static struct volume row;

static inline void assert_contains(const char *text, const char *part)
{
    if (!strstr(str_or_empty(text), part))
        fail_msg("no '%s' in: %s", part, str_or_empty(text));
}

static const struct replication *read_row(const char *name)
{
    record_release(&volume_type, &row);
    assert_int_equal(store_find(lab.store, TABLE_VOLUME, name, &row), 0);
    return &row.replication;
}

static void label_node(int64_t id, bool drbd, char *zone)
{
    struct pair labels[] = {{drbd ? NODE_LABEL_DRBD : "other", "8.4"}, {"zone", zone}};
    cleanup_of(node) struct node node = {0};
    assert_int_equal(store_get(lab.store, TABLE_NODE, id, &node), 0);
    struct change_node_update update = {.node_id = id, .set_self = true, .node = node};
    update.node.labels = labels;
    update.node.labels_n = ARRAY_SIZE(labels);
    change(CHANGE_NODE_UPDATE, &update);
}

static int setup(void **state)
{
    cluster_setup(state);
    for (int64_t id = 1; id <= 3; id++)
        label_node(id, true, "a");
    return 0;
}

static int teardown(void **state)
{
    record_release(&volume_type, &row);
    return cluster_teardown(state);
}

static inline void say(const char *name, bool second, struct change_copy c)
{
    const struct replication *r = read_row(name);
    c.volume_id = row.id;
    c.node_id = second ? r->second_node_id : row.home_node_id;
    c.copy_id = second ? r->second.id : r->primary.id;
    bool of_phase = c.operation == COPY_OP_COPIED || c.operation == COPY_OP_GIVE_UP ||
                    c.operation == COPY_OP_COPIED_AHEAD || c.operation == COPY_OP_COPY_AGAIN;
    c.generation = of_phase ? r->phase_generation : r->generation;
    change(CHANGE_COPY, &c);
    settle();
}

#define PRIMARY_SAYS(name, ...) say(name, false, (struct change_copy){.operation = __VA_ARGS__})
#define SECOND_SAYS(name, ...)  say(name, true, (struct change_copy){.operation = __VA_ARGS__})

static inline void catch_up(const char *name)
{
    SECOND_SAYS(name, COPY_OP_SYNCED);
    PRIMARY_SAYS(name, COPY_OP_CAUGHT_UP);
}

static inline void activate(const char *name)
{
    PRIMARY_SAYS(name, COPY_OP_GROW, .number = GIB);
    PRIMARY_SAYS(name, COPY_OP_COPIED);
    catch_up(name);
}

#endif
