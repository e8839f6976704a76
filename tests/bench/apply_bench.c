/* SPDX-License-Identifier: Apache-2.0 */
/* How long a change holds up the loop of every member: each kind, in a state with 100 and with
 * 10,000 rows of what there can be so many of. Changes touch one thing, so both should cost the
 * same. Beside them the baseline: SQLite alone writes one row. BENCH_ROUNDS rounds, the median. */
#include "base/base.h"
#include "store/db/internal.h"
#include "store/level.h"

#include <time.h>

enum {
    SMALL = 100,
    LARGE = 10000,
    MEMBERS = 100, /* in the large one */
    ROUNDS_MAX = 25,
    KINDS_END = 100,
    CONTENT = 2000, /* bytes of a config */
    TOKENS_LEFT = 20,
};

static struct store *store;
static int64_t now_ms = 1700000000000;
static double taken_ms[2][KINDS_END][ROUNDS_MAX]; /* 0: baseline */
static int state_size, round_no;
static int sizes[2] = {SMALL, LARGE};

/* Applying waits for nothing, so that this is how long it takes when nobody else has work. */
static int64_t processor_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return now.tv_sec * 1000000000LL + now.tv_nsec;
}

static struct bytes text(const char *s)
{
    return (struct bytes){.data = (unsigned char *)(uintptr_t)s, .len = strlen(s)};
}

static struct change_result apply(enum change_kind kind, const void *body, double *ret_ms)
{
    static uint64_t requests;
    struct change change = {.kind = kind, .has_request_id = true, .body = (void *)(uintptr_t)body};
    cleanup_buf struct buf encoded = BUF_INIT;
    cleanup_buf struct buf batch = BUF_INIT;
    struct change_result *results;
    struct err err;
    size_t n;
    requests++;
    memcpy(change.request_id, &requests, sizeof(requests));
    change_encode(&change, &encoded);
    batch_encode(++now_ms, &encoded, 1, &batch);
    int64_t begin = processor_ns();
    int rv = store_apply(store, store_index(store) + 1, batch.data, batch.len, &results, &n, &err);
    *ret_ms = (double)(processor_ns() - begin) / 1e6;
    if (rv < 0 || results[0].err.code != 0) {
        fprintf(stderr, "%s: %s\n", change_name((int)kind), rv < 0 ? err.msg : results[0].err.msg);
        exit(1);
    }
    struct change_result result = results[0];
    free(results);
    return result;
}

static int64_t fill(enum change_kind kind, const void *body)
{
    double ms;
    return apply(kind, body, &ms).id;
}

/* The longest of a kind counts for its round. */
static int64_t measure(enum change_kind kind, const void *body)
{
    double *ms = &taken_ms[state_size][kind][round_no], once;
    int64_t id = apply(kind, body, &once).id;
    *ms = once > *ms ? once : *ms;
    return id;
}

/* --- a state ------------------------------------------------------------------------------- */

static void put(enum table table, void *row, int64_t *id)
{
    *id = ++store->meta.last_id;
    row_put(store, table, row);
}

/* What no other row depends on is written as it stands. */
static void add_rows(int n)
{
    char name[64], prefix[32], other[64];
    for (int i = 0; i < n; i++) {
        snprintf(name, sizeof(name), "row%d", i);
        snprintf(other, sizeof(other), "row%d.example", i);
        snprintf(prefix, sizeof(prefix), "100.%d.%d.0/24", 64 + i / 256, i % 256);
        struct network network = {
            .name = name, .prefix = prefix, .own_range = true, .created_index = 1};
        struct volume volume = {.name = name, .home_node_id = i % MEMBERS + 1, .created_index = 1};
        struct dns_record record = {
            .name = other, .type = "A", .value = "192.0.2.1", .ttl = 60, .created_index = 1};
        put(TABLE_NETWORK, &network, &network.id);
        put(TABLE_VOLUME, &volume, &volume.id);
        if (i < n - ROUNDS_MAX)
            put(TABLE_DNS_RECORD, &record, &record.id);
        unsigned char hash[32] = {1, (unsigned char)(i >> 8), (unsigned char)i};
        struct token token = {.name = name,
                              .kind = TOKEN_CALL,
                              .hash = {.data = hash, .len = sizeof(hash)},
                              .created_index = 1};
        if (i < n - TOKENS_LEFT && i < TOKENS_MAX - TOKENS_LEFT)
            put(TABLE_TOKEN, &token, &token.id);
    }
}

/* Every other stack has a secret in place of a config. */
static bool has_secret(const char *stack)
{
    return atoi(stack + strcspn(stack, "0123456789")) % 2 == 1;
}

static int64_t add_content(const char *name, const char *stack, int64_t version, bool measured)
{
    static unsigned char data[CONTENT];
    struct sealed key = {.generation = 1, .data = text("sealed")};
    bool secret = has_secret(stack);
    struct change_content_add add = {.content = {.kind = secret ? CONTENT_SECRET : CONTENT_CONFIG,
                                                 .key = secret ? key : (struct sealed){0},
                                                 .base = (char *)(uintptr_t)name,
                                                 .stack = (char *)(uintptr_t)stack,
                                                 .version = version,
                                                 .data = {.data = data, .len = sizeof(data)},
                                                 .size = sizeof(data)}};
    return measured ? measure(CHANGE_CONTENT_ADD, &add) : fill(CHANGE_CONTENT_ADD, &add);
}

/* A service with a volume, a config, a network and a port; its stack's revision is the one after
 * @revision. */
static void deploy(const char *stack, const char *image, int64_t revision, int port, bool measured)
{
    cleanup_free char *config = str_printf("%s_site@1", stack);
    cleanup_free char *volume = str_printf("%s_data", stack);
    cleanup_free char *shared = str_printf("row%s", stack + strcspn(stack, "0123456789"));
    struct attachment network = {.network = port ? "default" : shared, .full = port == 0};
    struct mount_spec mount = {.kind = MOUNT_VOLUME, .source = volume, .target = "/data"};
    struct content_ref ref = {.source = config, .target = "/etc/site"};
    char *environment[] = {"ADDRESS=service.example", "LEVEL=information"};
    struct port_spec published = {.published = port, .target = 80};
    char *networks[] = {"default"};
    cleanup_free char *host = str_printf("%s.example", stack);
    struct route_spec route = {.host = host, .port = 80};
    struct deploy_service services[] = {
        {.name = "web",
         .spec = {.image = (char *)(uintptr_t)image,
                  .replicas = 3,
                  .networks = &network,
                  .networks_n = 1,
                  .mounts = &mount,
                  .mounts_n = 1,
                  .configs = &ref,
                  .configs_n = !has_secret(stack),
                  .secrets = &ref,
                  .secrets_n = has_secret(stack),
                  .ports = &published,
                  .ports_n = port > 0,
                  .routes = &route,
                  .routes_n = 1,
                  .environment = environment,
                  .environment_n = 2}},
        {.name = "job", .spec = {.image = "job:1", .mode = MODE_REPLICATED_JOB, .replicas = 1}}};
    struct change_stack_deploy change = {.name = (char *)(uintptr_t)stack,
                                         .project = "bench",
                                         .expected_revision = revision,
                                         .services = services,
                                         .services_n = port > 0 ? 2 : 1,
                                         .networks = networks,
                                         .networks_n = port > 0,
                                         .volumes = &volume,
                                         .volumes_n = 1};
    if (measured)
        measure(CHANGE_STACK_DEPLOY, &change);
    else
        fill(CHANGE_STACK_DEPLOY, &change);
}

static struct service service_named(const char *name)
{
    struct service service;
    if (store_find(store, TABLE_SERVICE, name, &service) < 0) {
        fprintf(stderr, "%s is missing\n", name);
        exit(1);
    }
    record_release(&spec_type, &service.spec);
    return service; /* its numbers are used; the rest is small */
}

static struct bytes join_hash(void)
{
    return text("aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa");
}

static int64_t add_node(const char *name, int number, bool measured)
{
    cleanup_free char *address = str_printf("10.0.%d.%d:7400", number / 200, number % 200 + 1);
    struct change_node_add add = {.node = {.name = (char *)(uintptr_t)name,
                                           .address = address,
                                           .level = LEVEL_KNOWN,
                                           .public_key = text(name)},
                                  .token_hash = join_hash()};
    return measured ? measure(CHANGE_NODE_ADD, &add) : fill(CHANGE_NODE_ADD, &add);
}

static struct cluster_keys keys_of(int64_t generation)
{
    return (struct cluster_keys){.generation = generation,
                                 .check = text("cccccccccccccccccccccccccccccccc"),
                                 .ca_key = {.generation = generation, .data = text("sealed")}};
}

static void make_state(int n)
{
    int nodes = n < MEMBERS ? 3 : MEMBERS;
    struct change_cluster_init init = {.cluster = {.uuid = "0123456789abcdef0123456789abcdef",
                                                   .ca = "PEM",
                                                   .pool = "10.0.0.0/8",
                                                   .vxlan_id = 77,
                                                   .keys = keys_of(1),
                                                   .level = LEVEL_KNOWN},
                                       .node = {.name = "n1",
                                                .address = "10.0.0.1:7400",
                                                .level = LEVEL_KNOWN,
                                                .public_key = text("key")}};
    struct change_token_add token = {.token = {.kind = TOKEN_JOIN, .hash = join_hash()}};
    store = store_new();
    fill(CHANGE_CLUSTER_INIT, &init);
    fill(CHANGE_TOKEN_ADD, &token);
    for (int i = 2; i <= nodes; i++) {
        cleanup_free char *name = str_printf("n%d", i);
        add_node(name, i, false);
    }
    add_rows(n);
    for (int i = 0; i < n - 2 * ROUNDS_MAX; i++) {
        cleanup_free char *stack = str_printf("app%d", i);
        cleanup_free char *config = str_printf("%s_site", stack);
        cleanup_free char *name = str_printf("%s.web", stack);
        add_content(config, stack, 1, false);
        deploy(stack, "web:1", 0, 0, false);
        deploy(stack, "web:2", 1, 0, false);
        struct service service = service_named(name);
        struct change_task_create create = {.service_id = service.id,
                                            .service_index = service.modified_index,
                                            .slot = 1,
                                            .node_id = i % nodes + 1};
        fill(CHANGE_TASK_CREATE, &create);
    }
}

/* --- one change of each kind ----------------------------------------------------------------- */

static void change_members(void)
{
    cleanup_free char *name = str_printf("new%d", round_no);
    int64_t id = add_node(name, 1000 + round_no, true);
    struct node node;
    if (store_get(store, TABLE_NODE, id, &node) < 0)
        exit(1);
    struct change_node_update update = {.node_id = id, .set_self = true, .node = node};
    update.node.cpu_milli = 4000;
    struct change_node_status status = {.node_id = id, .status = NODE_DOWN};
    struct change_node_renew renew = {.node_id = id, .public_key = node.public_key};
    struct change_node_remove removal = {.node_id = id};
    struct change_cluster_set set = {.set_rebalance = true, .no_rebalance = round_no % 2 == 0};
    measure(CHANGE_NODE_UPDATE, &update);
    measure(CHANGE_NODE_STATUS, &status);
    measure(CHANGE_NODE_RENEW, &renew);
    measure(CHANGE_NODE_REMOVE, &removal);
    measure(CHANGE_CLUSTER_SET, &set);
    record_release(&node_type, &node);
}

static void change_tokens(void)
{
    unsigned char hash[32] = {2, (unsigned char)round_no};
    struct token token = {.name = "one", .kind = TOKEN_CALL, .hash = {.data = hash, .len = 32}};
    struct change_token_create create = {.token = token};
    struct change_token_rotate rotate = {.token_id = measure(CHANGE_TOKEN_CREATE, &create)};
    struct change_token_delete deletion = {.token_id = rotate.token_id};
    hash[2] = 1;
    rotate.hash = token.hash;
    measure(CHANGE_TOKEN_ROTATE, &rotate);
    measure(CHANGE_TOKEN_DELETE, &deletion);
    struct change_token_add add = {.token = token};
    add.token.name = "";
    struct change_token_remove removal = {.token_id = measure(CHANGE_TOKEN_ADD, &add)};
    measure(CHANGE_TOKEN_REMOVE, &removal);
}

static void change_things(void)
{
    struct change_network_create network = {.network = {.name = "net"}};
    struct change_network_create own = {.network = {.name = "own", .prefix = "172.28.0.0/16"}};
    struct change_network_remove network_removal = {.name = "net"};
    struct change_network_remove own_removal = {.name = "own"};
    measure(CHANGE_NETWORK_CREATE, &network);
    measure(CHANGE_NETWORK_CREATE, &own);
    measure(CHANGE_NETWORK_REMOVE, &network_removal);
    measure(CHANGE_NETWORK_REMOVE, &own_removal);
    struct change_volume_create volume = {.volume = {.name = "vol", .home_node_id = 1}};
    struct change_volume_home home = {.name = "vol", .from_node_id = 1, .to_node_id = 2};
    struct change_volume_remove volume_removal = {.name = "vol", .home_node_id = 2};
    measure(CHANGE_VOLUME_CREATE, &volume);
    measure(CHANGE_VOLUME_HOME, &home);
    measure(CHANGE_VOLUME_REMOVE, &volume_removal);
    struct change_dns_set set = {.name = "a.example", .type = "A", .value = "192.0.2.9", .ttl = 60};
    struct change_dns_remove removal = {.name = "a.example"};
    measure(CHANGE_DNS_SET, &set);
    measure(CHANGE_DNS_REMOVE, &removal);
    struct change_registry_set registry = {.registry = {.name = "registry.example"}};
    struct change_registry_remove gone = {.registry_id = measure(CHANGE_REGISTRY_SET, &registry),
                                          .expected_index = store_index(store)};
    measure(CHANGE_REGISTRY_REMOVE, &gone);
    struct change_content_remove content = {.kind = CONTENT_CONFIG, .base = "site"};
    add_content("site", "", 1, true);
    add_content("site", "", 2, true);
    add_content("site", "", 3, true);
    measure(CHANGE_CONTENT_REMOVE, &content);
}

static void report_task(int64_t task_id, enum task_state state, int64_t sequence)
{
    struct task_observation seen = {
        .task_id = task_id, .state = state, .run = 1, .sequence = sequence};
    struct change_task_report report = {.node_id = 1, .observations = &seen, .observations_n = 1};
    measure(CHANGE_TASK_REPORT, &report);
}

static void change_tasks(const char *name)
{
    struct service service = service_named(name);
    struct change_task_create create = {.service_id = service.id,
                                        .service_index = service.modified_index,
                                        .slot = 1,
                                        .node_id = 1,
                                        .hold = true};
    int64_t id = measure(CHANGE_TASK_CREATE, &create);
    struct change_task_release release = {.task_id = id};
    struct change_task_move move = {.task_id = id, .node_id = -1};
    struct change_task_end end = {.task_id = id, .reason = "by hand"};
    struct change_task_remove removal = {.task_id = id};
    measure(CHANGE_TASK_RELEASE, &release);
    report_task(id, TASK_RUNNING, 1);
    measure(CHANGE_TASK_MOVE, &move);
    measure(CHANGE_TASK_END, &end);
    report_task(id, TASK_ENDED, 2);
    measure(CHANGE_TASK_REMOVE, &removal);
}

static void change_job(const char *name)
{
    struct service service = service_named(name);
    struct change_job_start start = {
        .service_id = service.id, .service_index = service.modified_index, .cause = "by hand"};
    struct change_job_end end = {.job_id = measure(CHANGE_JOB_START, &start),
                                 .state = JOB_SUCCEEDED};
    measure(CHANGE_JOB_END, &end);
}

static void change_services(void)
{
    cleanup_free char *config = str_printf("new_site");
    struct change_service_scale scale = {.stack = "new", .service = "web", .replicas = 1};
    struct change_service_stop stop = {.stack = "new", .service = "web"};
    struct change_service_stop start = {.stack = "new", .service = "web", .start = true};
    struct change_service_restart restart = {.stack = "new", .service = "web"};
    struct change_service_retire retire = {.stack = "new", .service = "job"};
    struct change_stack_remove removal = {.name = "new"};
    add_content(config, "new", 1, true);
    deploy("new", "web:1", 0, 8080, true);
    change_tasks("new.web");
    deploy("new", "web:2", 1, 8080, true);
    measure(CHANGE_SERVICE_SCALE, &scale);
    measure(CHANGE_SERVICE_STOP, &stop);
    measure(CHANGE_SERVICE_STOP, &start);
    measure(CHANGE_SERVICE_RESTART, &restart);
    struct service service = service_named("new.web");
    struct change_service_rollback back = {
        .stack = "new", .service = "web", .expected_revision = service.revision, .revision = 1};
    measure(CHANGE_SERVICE_ROLLBACK, &back);
    struct change_task_create create = {
        .service_id = service.id, .service_index = store_index(store), .slot = 1, .node_id = 1};
    struct change_task_end end = {.task_id = fill(CHANGE_TASK_CREATE, &create)};
    fill(CHANGE_SERVICE_RESTART, &restart); /* with a task to replace: a rollout */
    struct change_rollout_set rollout = {
        .service_id = service.id, .revision = service.revision + 2, .state = ROLLOUT_PAUSED};
    measure(CHANGE_ROLLOUT_SET, &rollout);
    fill(CHANGE_TASK_END, &end);
    report_task(end.task_id, TASK_ENDED, 1);
    struct change_task_remove task = {.task_id = end.task_id};
    fill(CHANGE_TASK_REMOVE, &task);
    change_job("new.job");
    struct service job = service_named("new.job");
    measure(CHANGE_SERVICE_RETIRE, &retire);
    measure(CHANGE_STACK_REMOVE, &removal);
    struct change_service_remove job_gone = {.service_id = job.id};
    struct change_service_remove gone = {.service_id = service.id};
    measure(CHANGE_SERVICE_REMOVE, &job_gone);
    measure(CHANGE_SERVICE_REMOVE, &gone);
    struct change_volume_remove volume = {.name = "new_data", .home_node_id = 1};
    measure(CHANGE_VOLUME_REMOVE, &volume);
}

/* The cluster's keys: what is sealed by them is sealed anew. */
static void change_keys(void)
{
    struct cluster cluster;
    if (store_get(store, TABLE_CLUSTER, 1, &cluster) < 0)
        exit(1);
    int64_t generation = cluster.keys.generation + 1;
    struct sealed sealed = {.generation = generation, .data = text("sealed")};
    struct change_key_set set = {.expected_revision = cluster.keys.revision,
                                 .keys = keys_of(generation)};
    struct content *contents;
    size_t n;
    store_list(store, TABLE_CONTENT, BY_NONE, 0, &contents, &n);
    set.contents = mem_alloc(n, sizeof(*set.contents));
    for (size_t i = 0; i < n; i++)
        if (contents[i].kind == CONTENT_SECRET)
            set.contents[set.contents_n++] =
                (struct content_key){.content_id = contents[i].id, .key = sealed};
    record_free_list(&content_type, contents, n);
    struct change_ca_rotate rotate = {.expected_revision = set.expected_revision + 1,
                                      .ca = "PEM",
                                      .cross = "PEM",
                                      .ca_key = sealed};
    measure(CHANGE_KEY_SET, &set);
    measure(CHANGE_CA_ROTATE, &rotate);
    free(set.contents);
    record_release(&cluster_type, &cluster);
}

static void change_sites(int n)
{
    struct route_spec routes[] = {{.host = "site.example", .port = 80},
                                  {.host = "site.example", .port = 80, .weight = 5}};
    struct deploy_service services[] = {
        {.name = "web",
         .spec =
             {.image = "web:1", .routes = routes, .routes_n = 1, .auto_update.schedule = "@daily"}},
        {.name = "next", .spec = {.image = "web:2", .routes = routes + 1, .routes_n = 1}}};
    for (size_t i = 0; i < ARRAY_SIZE(services); i++)
        services[i].spec.options.network_host = true;
    fill(CHANGE_STACK_DEPLOY,
         &(struct change_stack_deploy){
             .name = "site", .project = "bench", .services = services, .services_n = 2});
    measure(CHANGE_INGRESS_SET, &(struct change_ingress_set){.set_syslog = true});
    measure(CHANGE_INGRESS_PAUSE,
            &(struct change_ingress_pause){.stack = "site", .host = "site.example"});
    measure(CHANGE_INGRESS_WEIGHT,
            &(struct change_ingress_weight){"site", &(struct service_weight){"next", 50}, 1});
    cleanup_free char *hex = str_printf("%064d", 1);
    measure(CHANGE_SOLO_ACT, &(struct change_solo_act){
                                 .spec = {.image = "web:1", .solo = {.name = "one", .id = hex}}});
    struct service web = service_named("site.web");
    measure(CHANGE_AUTO_UPDATE, &(struct change_auto_update){.service_id = web.id,
                                                             .revision = web.revision,
                                                             .image = "web:3",
                                                             .image_digest = "web@sha256:3"});

    cleanup_of(cluster) struct cluster cluster = {0};
    check(store_get(store, TABLE_CLUSTER, 1, &cluster) == 0);
    struct sealed sealed = {.generation = cluster.keys.generation, .data = text("sealed")};
    struct change_issuer_set issuer = {.issuer.key = sealed};
    fill(CHANGE_ISSUER_SET, &issuer);
    issuer.issuer.modified_index = (int64_t)store_index(store);
    cleanup_free char *chain = str_printf("%*s", CONTENT, "PEM");
    n = n < CERTIFICATES_MAX ? n : CERTIFICATES_MAX;
    for (int i = 1; i <= n; i++) {
        cleanup_free char *host = str_printf("h%d.example", i);
        struct change_certificate_set set = {.certificate = {.host = host, .chain = chain}};
        (i < n ? fill : measure)(CHANGE_CERTIFICATE_SET, &set);
    }
    measure(CHANGE_CERTIFICATE_RENEW, &(struct change_certificate_renew){"h1.example"});
    issuer.issuer.secrets.generation = 1; /* a new site key costs the most */
    measure(CHANGE_ISSUER_SET, &issuer);

    int64_t id =
        measure(CHANGE_NOTIFIER_ADD,
                &(struct change_notifier_add){.notifier = {.name = "chat", .address = sealed}});
    measure(CHANGE_NOTIFIER_MARK, &(struct change_notifier_mark){.notifier_id = id});
    measure(CHANGE_NOTIFIER_REMOVE, &(struct change_notifier_remove){"chat"});

    struct change_pushed_add push = {{.name = "a/b@sha256:1", .digest = "sha256:1"}, "a/b:1"};
    measure(CHANGE_PUSHED_ADD, &push);
    measure(CHANGE_PUSHED_REMOVE,
            &(struct change_pushed_remove){&push.manifest.name, 1, INT64_MAX});
}

/* Of the last round: it takes out what the others need. */
static void change_for_good(void)
{
    struct cluster cluster;
    if (store_get(store, TABLE_CLUSTER, 1, &cluster) < 0)
        exit(1);
    struct change_ca_finish finish = {.expected_revision = cluster.keys.revision,
                                      .ca_hash = join_hash()};
    struct change_recovered recovered = {.epoch = 1, .node_id = 1};
    struct change_level_raise level = {.level = cluster.level + 1};
    measure(CHANGE_CA_FINISH, &finish);
    measure(CHANGE_RECOVERED, &recovered);
    measure(CHANGE_LEVEL_RAISE, &level);
    record_release(&cluster_type, &cluster);
}

/* Another member is sent all of it. */
static double restore(void)
{
    cleanup_buf struct buf snapshot = BUF_INIT;
    struct store *other = store_new();
    struct err err;
    store_snapshot(store, &snapshot);
    int64_t begin = processor_ns();
    if (store_restore_trusted(other, snapshot.data, snapshot.len, &err) < 0)
        exit(1);
    double ms = (double)(processor_ns() - begin) / 1e6;
    store_free(other);
    return ms;
}

/* --- the baseline ---------------------------------------------------------------------------- */

static void baseline(int rows)
{
    sqlite3 *db;
    sqlite3_stmt *stmt;
    static const char put_text[] = "INSERT OR REPLACE INTO row VALUES(?1, zeroblob(500))";
    if (sqlite3_open_v2("bare", &db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, "memdb") ||
        sqlite3_exec(db, "CREATE TABLE row(id INTEGER PRIMARY KEY, record BLOB)", 0, 0, 0) ||
        sqlite3_prepare_v2(db, put_text, -1, &stmt, NULL))
        exit(1);
    for (int i = 0; i < rows + round_no; i++) {
        int64_t begin = processor_ns();
        sqlite3_bind_int(stmt, 1, i);
        sqlite3_step(stmt);
        sqlite3_reset(stmt);
        taken_ms[state_size][0][round_no] = (double)(processor_ns() - begin) / 1e6;
    }
    sqlite3_finalize(stmt);
    sqlite3_close(db);
}

/* --- what came of it ------------------------------------------------------------------------- */

static int rounds;

static int by_value(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;
    return (x > y) - (x < y);
}

static double median(int size, int kind)
{
    double *ms = taken_ms[size][kind];
    size_t n = 0;
    for (int i = 0; i < rounds; i++)
        if (ms[i] > 0)
            ms[n++] = ms[i];
    qsort(ms, n, sizeof(*ms), by_value);
    return n ? ms[n / 2] : 0;
}

static int worst_first(const void *a, const void *b)
{
    return by_value((const double *)b + 1, (const double *)a + 1);
}

int main(void)
{
    const char *given = getenv("BENCH_ROUNDS");
    const char *rows = getenv("BENCH_ROWS");
    double result[KINDS_END][3]; /* small, large, kind */
    double restored_ms[2];
    rounds = given ? atoi(given) : 5;
    rounds = rounds < 1 ? 1 : rounds > ROUNDS_MAX ? ROUNDS_MAX : rounds;
    if (rows)
        sizes[1] = atoi(rows);
    for (state_size = 0; state_size < 2; state_size++) {
        make_state(sizes[state_size]);
        for (round_no = 0; round_no < rounds; round_no++) {
            baseline(sizes[state_size]);
            change_members();
            change_tokens();
            change_things();
            change_services();
            if (round_no == 0)
                change_keys();
        }
        restored_ms[state_size] = restore();
        round_no = 0;
        change_sites(sizes[state_size]);
        change_for_good();
        store_free(store);
    }
    for (int kind = 0; kind < KINDS_END; kind++) {
        result[kind][0] = median(0, kind);
        result[kind][1] = median(1, kind);
        result[kind][2] = kind;
    }
    qsort(result, KINDS_END, sizeof(result[0]), worst_first);
    printf("%-26s %9d %9d rows\n", "one change, ms, with", sizes[0], sizes[1]);
    for (int i = 0; i < KINDS_END && result[i][1] > 0; i++)
        printf("%-26s %9.3f %9.3f\n",
               result[i][2] > 0 ? change_name((int)result[i][2]) : "(SQLite alone: one row)",
               result[i][0], result[i][1]);
    printf("%-26s %9.3f %9.3f\n", "a snapshot comes in", restored_ms[0], restored_ms[1]);
    return 0;
}
