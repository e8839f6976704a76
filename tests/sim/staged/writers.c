/* SPDX-License-Identifier: Apache-2.0 */
/* Storage that a deploy takes from one service and gives to another. */
#include "stage.h"

#include "base/fs/file.h"

#define DEPLOY "deploy --yes -f shop/compose.yaml"
#define MOUNT  "volumes: ['data:/data'], "
#define NFS    "driver_opts: {type: nfs, o: addr=10.0.0.9, device: ':/data'}"
#define ON(n)  "deploy: {placement: {constraints: [node.hostname == " #n "]}}, "

/* @db is NULL if there is no such service. The first task of main needs 20 s to stop. */
static void write_release(int release, const char *main, const char *db, const char *volume)
{
    compose("shop",
            "volumes: {data: {%s}}\nservices:\n"
            "  main: {%s image: main, stop_grace_period: 20s,"
            " environment: {SERVICE: main, RELEASE: %d, DOES: deaf}}\n"
            "%s db: {%s image: db, healthcheck: {test: [CMD, ready], interval: 1s},"
            " environment: {SERVICE: db, RELEASE: %d}}\n",
            volume, main, release, db ? " " : "#", str_or_empty(db), release);
}

static bool runs_release(const char *service, int release)
{
    for (const struct box *b = NULL; (b = next_running(service, b));)
        if (b->does.release == release)
            return true;
    return false;
}

static void expect_one_writer(void)
{
    expect(!runs_release("main", 1) || !running("db"));
}

static void split_database_off(const char *main, const char *db, const char *volume)
{
    form_cluster_of(2);
    write_release(1, MOUNT ON(n1), NULL, volume);
    succeeds(N1, DEPLOY);
    programs_on_change = expect_one_writer;
    write_release(2, main, db, volume);
    expect(lines(succeeds(N1, DEPLOY), "shop.main still writes to volume shop_data"));
    expect(serving("db") == 1 && runs_release("main", 2));
}

STAGED_RUN(writers_a_new_service_waits_for_the_one_that_loses_the_volume)
{
    split_database_off("", MOUNT, "");
}

STAGED_RUN(writers_a_new_service_waits_for_another_node_on_a_file_server)
{
    split_database_off("", MOUNT ON(n2), NFS);
}

STAGED_RUN(writers_the_old_one_stops_although_its_update_waits_for_the_new_one)
{
    split_database_off("depends_on: {db: {condition: service_healthy}},", MOUNT, "");
}

STAGED_RUN(writers_that_one_file_has_named_together_do_not_wait_for_each_other)
{
    form_cluster_of(1);
    write_release(1, MOUNT, MOUNT, "");
    succeeds(N1, DEPLOY);
    write_release(2, "", MOUNT, "");
    succeeds(N1, DEPLOY " --detach");
    within(10, runs_release("db", 2));
    expect(runs_release("main", 1));
}

STAGED_RUN(writers_of_a_host_path_wait_for_that_of_a_directory_in_it)
{
    form_cluster_of(1);
    file_mkdirs(machine_path(N1, "/srv/files/inner"), 0755, NULL);
    write_release(1, "volumes: ['/srv/files/inner:/data'],", NULL, "");
    succeeds(N1, DEPLOY);
    programs_on_change = expect_one_writer;
    write_release(2, "", "volumes: ['/srv/files:/data'],", "");
    expect(lines(succeeds(N1, DEPLOY), "shop.main still writes to /srv/files/inner"));
    expect(serving("db") == 1);
}

static void write_media_service(const char *stack, const char *name, const char *path)
{
    compose(stack,
            "services: {%s: {image: web, volumes: ['%s:/m'], environment: {SERVICE: media}}}", name,
            path);
}

STAGED_RUN(writers_of_nested_host_paths_are_not_taken_for_a_renamed_service)
{
    static const char *const services[][3] = {
        {"shop", "player", "/srv/media"}, {"series", "tv", "/srv/media/tv"},
        {"files", "srv", "/srv"},         {"files", "root", "/"},
        {"shop", "tv", "/srv/media/tv"},  {"shop", "srv", "/srv"},
    };
    form_cluster_of(1);
    file_mkdirs(machine_path(N1, "/srv/media/tv"), 0755, NULL);
    for (int i = 0; i < (int)ARRAY_SIZE(services); i++) {
        write_media_service(services[i][0], services[i][1], services[i][2]);
        const char *output = succeeds(N1, "deploy --strict -f %s/compose.yaml", services[i][0]);
        expect(!lines(output, "still writes") && serving("media") == i + 1);
    }
    write_media_service("shop", "renamed", "/srv/media");
    expect(lines(exits(2, N1, DEPLOY), "would write to /srv/media while shop.player still does"));
}

#define BOUND "driver_opts: {type: none, o: bind, device: /srv/files}"

static void hand_directory_over(const char *from, const char *to, const char *volume)
{
    write_release(1, from, NULL, "");
    succeeds(N1, DEPLOY);
    programs_on_change = expect_one_writer;
    write_release(2, "", to, volume);
    expect(lines(succeeds(N1, DEPLOY), "shop.main still writes to /"));
    expect(serving("db") == 1);
}

STAGED_RUN(writers_of_a_volume_wait_for_that_of_the_directory_that_it_binds)
{
    form_cluster_of(1);
    file_mkdirs(machine_path(N1, "/srv/files"), 0755, NULL);
    hand_directory_over("volumes: ['/srv/files:/data'],", MOUNT, BOUND);
}

STAGED_RUN(writers_of_a_project_directory_wait_for_that_of_a_directory_in_it)
{
    form_cluster_of(1);
    file_mkdirs(machine_path(N1, "/root/shop/files/inner"), 0755, NULL);
    hand_directory_over("volumes: ['./files/inner:/data'],", "volumes: ['./files:/data'],", "");
}

/* Nodes that are containers on one machine share its directories, and have its boot ID. */
static void share_kernel(void)
{
    static const char path[] = "/proc/sys/kernel/random/boot_id";
    cleanup_buf struct buf id = BUF_INIT;
    expect(file_read(machine_path(N1, path), 64, &id, NULL) == 0);
    expect(file_write_fast(machine_path(N2, path), id.data, id.len, 0644, NULL) == 0);
}

STAGED_RUN(writers_of_a_shared_host_path_wait_for_another_node)
{
    form_cluster_of(2);
    file_mkdirs(ROOTS "/server/files/old", 0755, NULL);
    share_kernel();
    hand_directory_over("volumes: ['/server/files:/data']," ON(n1),
                        "volumes: ['/server/files:/data']," ON(n2), "");
}

static void write_only_db(const char *volume)
{
    compose("shop",
            "volumes: {data: {%s}}\nservices: {db: {" MOUNT
            "image: db, environment: {SERVICE: db}}}",
            volume);
}

STAGED_RUN(writers_a_rename_is_noticed_when_a_host_path_becomes_a_volume)
{
    form_cluster_of(1);
    file_mkdirs(machine_path(N1, "/srv/files"), 0755, NULL);
    write_media_service("shop", "main", "/srv/files");
    succeeds(N1, DEPLOY);
    write_only_db(BOUND);
    expect(lines(exits(2, N1, DEPLOY), "would write to /srv/files while shop.main still does"));
}

static void rename_while_idle(const char *stop, const char *start)
{
    form_cluster_of(1);
    write_release(1, MOUNT, NULL, "");
    succeeds(N1, DEPLOY);
    succeeds(N1, "%s", stop);
    write_only_db("");
    succeeds(N1, DEPLOY);
    expect(lines(exits(2, N1, "%s", start), "db has taken over volume shop_data"));
    expect(!running("main"));
    write_release(1, MOUNT, MOUNT, "");
    succeeds(N1, DEPLOY);
    succeeds(N1, "%s", start);
    expect(serving("main") == 1 && serving("db") == 1);
}

STAGED_RUN(writers_a_stopped_service_does_not_start_beside_its_heir)
{
    rename_while_idle("stop shop.main", "start shop");
}

STAGED_RUN(writers_a_service_without_replicas_does_not_grow_beside_its_heir)
{
    rename_while_idle("scale shop.main=0", "scale shop.main=1");
}

/* The names are those of the services that mount the volumes "data" and "logs". */
static void deploy_writers(const char *of_data, const char *of_logs)
{
    const bool is_one = str_equal(of_data, of_logs);
    compose("shop",
            "volumes: {data: {}, logs: {}}\nservices:\n"
            "  %s: {image: db, volumes: ['data:/data'%s], environment: {SERVICE: %s}}\n"
            "%s %s: {image: db, volumes: ['logs:/logs'], environment: {SERVICE: %s}}\n",
            of_data, is_one ? ", 'logs:/logs'" : "", of_data, is_one ? "#" : " ", of_logs, of_logs);
    succeeds(N1, DEPLOY);
}

STAGED_RUN(writers_a_stopped_service_does_not_start_beside_its_second_heir)
{
    form_cluster_of(1);
    deploy_writers("main", "main");
    succeeds(N1, "stop shop.main");
    deploy_writers("db", "logs");
    succeeds(N1, "rm shop.db");
    expect(lines(exits(2, N1, "start shop"), "logs has taken over volume shop_logs"));
    succeeds(N1, "rm shop.logs");
    succeeds(N1, "start shop");
    expect(serving("main") == 1);
}

STAGED_RUN(writers_a_stopped_service_does_not_start_beside_an_earlier_heir)
{
    form_cluster_of(1);
    deploy_writers("main", "main");
    succeeds(N1, "stop shop.main");
    deploy_writers("db", "db");
    succeeds(N1, "stop shop.db");
    deploy_writers("third", "third");
    succeeds(N1, "rm shop.third");
    succeeds(N1, "start shop.db");
    expect(lines(exits(2, N1, "start shop.main"), "db has taken over volume shop_"));
    expect(serving("db") == 1 && !running("main"));
}

STAGED_RUN(writers_a_move_succeeds_although_its_service_is_removed_meanwhile)
{
    form_cluster_of(2);
    write_release(1, MOUNT, NULL, "");
    succeeds(N1, DEPLOY);
    struct user_command *move =
        wherry_start(N1, "volume move shop_data n%d", 2 - next_running("main", NULL)->machine);
    pass_time(5000);
    write_only_db("");
    succeeds(N1, DEPLOY " --prune");
    expect(wherry_await(move)->status == 0);
}

static void expect_one_of_both(void)
{
    expect(running("db") <= 1);
}

static void deploy_single(const char *stack, const char *name)
{
    compose(stack,
            "volumes: {data: {" NFS "}}\nservices: {%s: {" MOUNT "image: db,"
            " environment: {SERVICE: db}, x-wherry: {single: true}}}",
            name);
    succeeds(N1, "deploy --yes --prune --detach -f %s/compose.yaml", stack);
}

/* Returns the machine on which shop.old still runs. */
static int cut_single_off(void)
{
    form_cluster_of(3);
    succeeds(N1, "node pause n1");
    deploy_single("shop", "old");
    within(30, serving("db") == 1);
    const int lost = next_running("db", NULL)->machine;
    programs_on_change = expect_one_of_both;
    wires_cut_off(lost, true);
    within(10, lines(wherry(N1, "node ls --format {status}")->output, "^down$"));
    return lost;
}

STAGED_RUN(writers_a_renamed_single_service_waits_for_the_lease_of_its_old_task)
{
    const int lost = cut_single_off();
    deploy_single("shop", "new");
    expect(lines(wherry(N1, "why shop.new")->output, "the lease of shop.old to expire"));
    within(60, serving("db") == 1 && next_running("db", NULL)->machine != lost);
}

STAGED_RUN(writers_a_renamed_stack_waits_for_the_lease_of_its_old_task)
{
    const int lost = cut_single_off();
    succeeds(N1, "rm --detach shop");
    succeeds(N1, "ps -a");
    succeeds(N1, "volume ls"); // DBG
    deploy_single("store", "old");
    succeeds(N1, "ps -a"); // DBG
    expect(lines(wherry(N1, "why store.old")->output, "the lease of shop.old to expire"));
    within(60, serving("db") == 1 && next_running("db", NULL)->machine != lost);
}

/* Its task needs 20 s to stop. */
static void write_on_file_server(const char *stack, const char *place, const char *options)
{
    compose(stack,
            "volumes: {data: {driver_opts: {type: nfs, %s}}}\nservices: {db: {" MOUNT
            "%s image: db,"
            " stop_grace_period: 20s, environment: {SERVICE: db, DOES: deaf}}}",
            options, place);
}

STAGED_RUN(writers_a_renamed_stack_waits_for_its_old_task_on_a_file_server)
{
    form_cluster_of(2);
    write_on_file_server("shop", ON(n1), "o: addr=10.0.0.9, device: ':/data'");
    succeeds(N1, DEPLOY);
    programs_on_change = expect_one_of_both;
    succeeds(N1, "rm --detach shop");
    write_on_file_server("store", ON(n2), "o: 'rw,addr=10.0.0.9', device: 'nas:/data/'");
    expect(lines(succeeds(N1, "deploy --yes -f store/compose.yaml"),
                 "shop.db still writes to 10.0.0.9:/data"));
    expect(next_running("db", NULL)->machine == N2);
}

STAGED_RUN(writers_in_two_stacks_share_a_file_server)
{
    form_cluster_of(2);
    write_on_file_server("shop", ON(n1), "o: addr=10.0.0.9, device: ':/data'");
    succeeds(N1, DEPLOY);
    write_on_file_server("store", ON(n2), "o: addr=10.0.0.9, device: ':/data'");
    succeeds(N1, "deploy --yes -f store/compose.yaml");
    expect(serving("db") == 2);
}

static void expect_no_old_main(void)
{
    expect(!runs_release("main", 1));
}

/* While the rollout of main is paused, each new task of it gets the revision that had the volume.
 */
STAGED_RUN(writers_an_old_revision_does_not_take_back_a_volume_between_two_tasks_of_its_heir)
{
    form_cluster_of(1);
    write_release(1, MOUNT, NULL, "");
    succeeds(N1, DEPLOY);
    compose("shop",
            "volumes: {data: {}}\nservices:\n"
            "  main: {image: main, environment: {SERVICE: main, RELEASE: 2, DOES: once fail}}\n"
            "  db: {" MOUNT "image: db, environment: {SERVICE: db}}");
    exits(1, N1, DEPLOY);
    within(30, serving("db") == 1);
    programs_on_change = expect_no_old_main;
    succeeds(N1, "stop shop");
    succeeds(N1, "start --detach shop");
    within(30, serving("db") == 1);
    succeeds(N1, "restart shop.db");
    succeeds(N1, "stop shop.db");
    pass_time(10000);
    expect(lines(wherry(N1, "why shop.main")->output, "shop.db has taken over volume shop_data"));
    programs_on_change = NULL;
    succeeds(N1, "rm shop.db");
    within(10, runs_release("main", 1));
}
