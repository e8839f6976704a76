/* SPDX-License-Identifier: Apache-2.0 */
/* Heaps and shortlists choose the nodes that a reference does, which asks every node each time. */
#include "world.h"

#define S(text) ((char *)(uintptr_t)(text))

enum {
    SEEDS = 300,
};

static struct pair zones[] = {{S("zone"), S("a")}, {S("zone"), S("b")}, {S("zone"), S("c")}};
static struct constraint constraints[] = {{S("node.labels.zone"), false, S("a")},
                                          {S("node.labels.zone"), true, S("a")},
                                          {S("node.hostname"), false, S("n2")}};

static uint64_t dice;

/* 0 … @n - 1. */
static int roll(int n)
{
    dice = dice * 6364136223846793005U + 1442695040888963407U;
    return (int)((dice >> 33) % (uint64_t)n);
}

/* What the reference knows of a node. */
struct load {
    int64_t cpu_milli, memory_bytes, tasks;
    int64_t own[ARRAY_SIZE(((struct world *)0)->services)];
};

static void load_add(struct load *load, const struct world *w, size_t service)
{
    load->cpu_milli += w->services[service].spec.reservations.cpu_milli;
    load->memory_bytes += w->services[service].spec.reservations.memory_bytes;
    load->tasks++;
    load->own[service]++;
}

static bool fits(const struct spec *spec, const struct node *node, const struct load *load,
                 int64_t own)
{
    return node->availability == AVAILABLE_ACTIVE &&
           load->cpu_milli + spec->reservations.cpu_milli <= node->cpu_milli &&
           load->memory_bytes + spec->reservations.memory_bytes <= node->memory_bytes &&
           (spec->max_per_node == 0 || own < spec->max_per_node) &&
           (spec->constraints_n == 0 || node_labels_match(spec->constraints, node));
}

/* The id of the node for one more task of the service at @service; 0: none fits. */
static int64_t reference(const struct world *w, const struct load *loads, size_t service)
{
    int64_t best = 0, best_rank = INT64_MAX;
    for (size_t i = 0; i < w->nodes_n; i++) {
        const struct node *node = &w->nodes[i];
        const struct load *load = &loads[i];
        int64_t used = load->cpu_milli * 1000000 / node->cpu_milli +
                       load->memory_bytes * 1000000 / node->memory_bytes;
        int64_t rank = load->own[service] << 40 | used << 16 | load->tasks;
        if (rank < best_rank && fits(&w->services[service].spec, node, load, load->own[service])) {
            best = node->id;
            best_rank = rank;
        }
    }
    return best;
}

static void assert_all_refuse(const struct world *w, const struct unplaced *unplaced)
{
    int64_t sum = 0;
    for (int i = 0; i < REFUSED_MAX; i++)
        sum += unplaced->refused[i];
    assert_int_equal(sum, w->nodes_n);
}

/* Plan once, compare each slot that is empty, and carry the plan out. */
static void compare(struct world *w, struct load *loads)
{
    struct plan plan;
    size_t steps = 0, unplaced = 0;
    world_plan(w, &plan);
    for (size_t i = 0; i < w->services_n; i++) {
        for (int64_t slot = 1; slot <= w->services[i].spec.replicas; slot++) {
            if (find_running(w, &w->services[i], slot))
                continue;
            int64_t node_id = reference(w, loads, i);
            if (node_id == 0) {
                check(unplaced < plan.unplaced_n);
                assert_all_refuse(w, &plan.unplaced[unplaced++]);
                continue;
            }
            check(steps < plan.steps_n);
            assert_int_equal(plan.steps[steps].service_id, w->services[i].id);
            assert_int_equal(plan.steps[steps++].node_id, node_id);
            load_add(&loads[node_id - 1], w, i);
        }
    }
    assert_int_equal(steps, plan.steps_n);
    world_apply(w, &plan);
    plan_release(&plan);
}

static void add_service(struct world *w)
{
    char name[24];
    snprintf(name, sizeof(name), "s%zu", w->services_n);
    struct spec *spec = &world_service(w, name, 0, 1 + roll(roll(8) ? 12 : 140))->spec;
    spec->reservations.cpu_milli = (int64_t)roll(4) * 150;
    spec->reservations.memory_bytes = (int64_t)roll(3) * 100;
    spec->max_per_node = roll(3) ? 0 : 1 + roll(2);
    spec->constraints = &constraints[roll(3)];
    spec->constraints_n = roll(3) == 0;
}

static void test_the_same_nodes_as_the_reference(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        dice = seed;
        struct world *w = world_new();
        struct load *loads = mem_alloc(ARRAY_SIZE(w->nodes), sizeof(*loads));
        for (int i = roll((int)ARRAY_SIZE(w->nodes)); i >= 0; i--) {
            struct node *node = world_node(w, 1000 + 500 * roll(6), 1000 + 1000 * roll(2));
            node->labels = &zones[roll(3)];
            node->labels_n = 1;
            node->availability = roll(10) ? AVAILABLE_ACTIVE : AVAILABLE_PAUSE;
        }
        for (int round = 0; round < 3; round++) {
            for (size_t i = 0; i < w->services_n; i++)
                w->services[i].spec.replicas += roll(3);
            for (int i = 0; i < 4; i++)
                add_service(w);
            compare(w, loads);
        }
        free(loads);
        world_free(w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_same_nodes_as_the_reference),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
