/* SPDX-License-Identifier: Apache-2.0 */
/* Private memory that the state takes on every member for each of 1,000 members, services and
 * tasks, with their events and indexes. memory.sh measures a whole daemon. */
#include "base/base.h"
#include "base/fs/file.h"
#include "store/level.h"
#include "store/store.h"

enum {
    COUNT = 1000,
    KEY_BYTES = 91, /* of P-256, in DER */
};

static struct store *store;
static unsigned char token_hash[32] = {1};

static void apply(enum change_kind kind, void *body)
{
    cleanup_buf struct buf encoded = BUF_INIT;
    cleanup_buf struct buf batch = BUF_INIT;
    cleanup_free struct change_result *results = NULL;
    struct err err;
    size_t n;
    change_encode(&(struct change){.kind = kind, .body = body}, &encoded);
    batch_encode(1700000000000, &encoded, 1, &batch);
    int rv = store_apply(store, store_index(store) + 1, batch.data, batch.len, &results, &n, &err);
    if (rv < 0 || results[0].err.code != 0) {
        fprintf(stderr, "%s: %s\n", change_name((int)kind), rv < 0 ? err.msg : results[0].err.msg);
        exit(1);
    }
}

/* The first one founds the cluster. */
static void add_member(int number)
{
    cleanup_free char *name = str_printf("n%d", number);
    cleanup_free char *address = str_printf("10.0.%d.%d:7400", number / 250, number % 250 + 1);
    unsigned char key[KEY_BYTES] = {(unsigned char)number, (unsigned char)(number >> 8)};
    struct bytes hash = {token_hash, sizeof(token_hash)};
    struct node node = {
        .name = name, .address = address, .level = LEVEL_KNOWN, .public_key = {key, sizeof(key)}};
    if (number > 0) {
        apply(CHANGE_NODE_ADD, &(struct change_node_add){.node = node, .token_hash = hash});
        return;
    }
    struct cluster cluster = {.uuid = "0123456789abcdef0123456789abcdef",
                              .ca = "PEM",
                              .pool = "10.192.0.0/10",
                              .vxlan_id = 77,
                              .level = LEVEL_KNOWN};
    apply(CHANGE_CLUSTER_INIT, &(struct change_cluster_init){.cluster = cluster, .node = node});
    apply(CHANGE_TOKEN_ADD,
          &(struct change_token_add){.token = {.kind = TOKEN_JOIN, .hash = hash}});
}

static void add_members(void)
{
    for (int i = 1; i <= COUNT; i++)
        add_member(i);
}

static void add_services(void)
{
    char *networks[] = {"default"}, *command[] = {"sleep", "100000"};
    struct attachment attachment = {.network = "default"};
    cleanup_free struct deploy_service *services = mem_alloc(COUNT, sizeof(*services));
    for (size_t i = 0; i < COUNT; i++)
        services[i] = (struct deploy_service){.name = str_printf("s%zu", i),
                                              .spec = {.image = "demo/busybox:1",
                                                       .replicas = 1,
                                                       .command = command,
                                                       .command_n = ARRAY_SIZE(command),
                                                       .networks = &attachment,
                                                       .networks_n = 1}};
    apply(CHANGE_STACK_DEPLOY, &(struct change_stack_deploy){.name = "many",
                                                             .services = services,
                                                             .services_n = COUNT,
                                                             .networks = networks,
                                                             .networks_n = 1});
    for (size_t i = 0; i < COUNT; i++)
        free(services[i].name);
}

static void add_tasks(void)
{
    struct service *services;
    size_t n;
    store_list(store, TABLE_SERVICE, BY_NONE, 0, &services, &n);
    for (size_t i = 0; i < n; i++)
        apply(CHANGE_TASK_CREATE,
              &(struct change_task_create){.service_id = services[i].id,
                                           .service_index = services[i].modified_index,
                                           .slot = 1,
                                           .node_id = 1});
    record_free_list(&service_type, services, n);
}

/* Once free memory was given back, as a daemon at rest does. */
static long private_kib(void)
{
    cleanup_buf struct buf text = BUF_INIT;
    struct err err;
    mem_trim();
    check(file_read("/proc/self/smaps_rollup", 1 << 16, &text, &err) == 0);
    const char *line = strstr(text.data, "Anonymous:");
    check(line);
    return strtol(line + strlen("Anonymous:"), NULL, 10);
}

static void measure(const char *what, void (*add)(void))
{
    long before = private_kib();
    add();
    printf("in the state, each of %d %-8s %5.2f KiB\n", COUNT, what,
           (double)(private_kib() - before) / COUNT);
}

int main(void)
{
    mem_tune();
    store = store_new();
    add_member(0);
    measure("members", add_members);
    measure("services", add_services);
    measure("tasks", add_tasks);
    store_free(store);
    return 0;
}
