/* SPDX-License-Identifier: Apache-2.0 */
/* Placement by GPUs and CDI devices, from the deploy to the task. */
#pragma GCC diagnostic ignored "-Wunused-function" /* helpers of placement.h */
#include "tests/unit/node/placement.h"

#include "base/container/device_request.h"
#include "scheduler/placement/filter.h"

#define GPUS                                                                                       \
    .options.device_requests = &(struct device_request){.count = DEVICE_COUNT_ALL},                \
    .options.device_requests_n = 1
#define NVIDIA .options.runtime = NVIDIA_RUNTIME

enum gpu {
    GPU_NONE,
    GPU_WORKS,
    GPU_STALE,
};

/* The node also offers one of the countable resource "gpu". */
static void report_gpu(int64_t id, enum gpu gpu, char *runtimes)
{
    cleanup_of(node) struct node row = {0};
    struct node_device device = {"nvidia.com/gpu=0", "/etc/cdi/n.yaml",
                                 gpu == GPU_STALE ? "it is stale" : ""};
    assert_int_equal(store_get(lab.store, TABLE_NODE, id, &row), 0);
    struct change_node_update update = {.node_id = id, .set_self = true, .node = row};
    update.node.inventory = (struct device_inventory){&device, gpu != GPU_NONE, NULL, 0};
    update.node.labels = &(struct pair){NODE_LABEL_RUNTIMES, runtimes};
    update.node.resources = &(struct resource){"gpu", 1};
    update.node.labels_n = update.node.resources_n = 1;
    change(CHANGE_NODE_UPDATE, &update);
    settle();
}

static void gpus_are(enum gpu n1, enum gpu n2, enum gpu n3)
{
    report_gpu(1, n1, "crun");
    report_gpu(2, n2, "crun");
    report_gpu(3, n3, "crun");
}

static void tasks_share_a_gpu_and_avoid_nodes_without_a_working_one(void **state)
{
    (void)state;
    gpus_are(GPU_NONE, GPU_STALE, GPU_WORKS);
    DEPLOY("app", REPLICAS("a", 3, GPUS), SERVICE("b", GPUS), SERVICE("c", NVIDIA));
    assert_on("a", "333");
    assert_on("b", "3");
    assert_on("c", "3");
}

static void a_countable_resource_makes_a_gpu_exclusive(void **state)
{
    (void)state;
    gpus_are(GPU_NONE, GPU_WORKS, GPU_WORKS);
    DEPLOY("app",
           REPLICAS("a", 3, GPUS, .resources = &(struct resource){"gpu", 1}, .resources_n = 1));
    assert_on("a", "23");
}

static void a_task_waits_for_a_gpu_and_is_not_stopped_when_the_file_goes_stale(void **state)
{
    (void)state;
    gpus_are(GPU_NONE, GPU_NONE, GPU_NONE);
    DEPLOY("app", SERVICE("a", GPUS));
    assert_on("a", "");
    gpus_are(GPU_NONE, GPU_WORKS, GPU_NONE);
    assert_on("a", "2");
    gpus_are(GPU_WORKS, GPU_STALE, GPU_NONE);
    assert_on("a", "2");
}

static void a_drain_moves_a_task_only_to_a_node_with_a_gpu(void **state)
{
    (void)state;
    gpus_are(GPU_WORKS, GPU_NONE, GPU_NONE);
    DEPLOY("app", SERVICE("a", GPUS));
    set_availability(1, AVAILABLE_DRAIN);
    assert_on("a", "");
    gpus_are(GPU_WORKS, GPU_NONE, GPU_WORKS);
    assert_on("a", "3");
}

static void a_shared_volume_is_created_on_the_node_with_the_gpu(void **state)
{
    (void)state;
    gpus_are(GPU_NONE, GPU_NONE, GPU_WORKS);
    DEPLOY("app", SERVICE("a", MOUNTS(VOLUME("app_a"))),
           SERVICE("b", GPUS, MOUNTS(VOLUME("app_a"))));
    assert_on("a", "3");
    assert_on("b", "3");
}

static void a_task_stays_with_its_data_while_its_gpu_is_missing(void **state)
{
    (void)state;
    gpus_are(GPU_WORKS, GPU_NONE, GPU_NONE);
    put("/srv/models", "DDD");
    DEPLOY("app", SERVICE("a", NVIDIA, MOUNTS(RW("/srv/models"))));
    set_stopped("a", true);
    gpus_are(GPU_NONE, GPU_WORKS, GPU_NONE);
    set_stopped("a", false);
    assert_on("a", "");
    gpus_are(GPU_WORKS, GPU_WORKS, GPU_NONE);
    assert_on("a", "1");
}

static void older_nodes_run_device_paths_and_their_own_nvidia_runtime(void **state)
{
    (void)state;
    gpus_are(GPU_NONE, GPU_NONE, GPU_NONE);
    report_gpu(2, GPU_NONE, "crun,nvidia");
    DEPLOY("app", REPLICAS("a", 2, NVIDIA), REPLICAS("b", 0, NVIDIA, .mode = MODE_GLOBAL),
           REPLICAS("c", 3, .options.devices = &(struct device_spec){.source = "/dev/dri"},
                    .options.devices_n = 1));
    assert_on("a", "22");
    assert_on("b", "2");
    assert_on("c", "123");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, cluster_setup, cluster_teardown)
    const struct CMUnitTest tests[] = {
        TEST(tasks_share_a_gpu_and_avoid_nodes_without_a_working_one),
        TEST(a_countable_resource_makes_a_gpu_exclusive),
        TEST(a_task_waits_for_a_gpu_and_is_not_stopped_when_the_file_goes_stale),
        TEST(a_drain_moves_a_task_only_to_a_node_with_a_gpu),
        TEST(a_shared_volume_is_created_on_the_node_with_the_gpu),
        TEST(a_task_stays_with_its_data_while_its_gpu_is_missing),
        cmocka_unit_test_setup_teardown(older_nodes_run_device_paths_and_their_own_nvidia_runtime,
                                        old_cluster_setup, cluster_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
