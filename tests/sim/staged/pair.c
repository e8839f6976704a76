/* SPDX-License-Identifier: Apache-2.0 */
/* Of two nodes, only the leader votes. It hands its vote over before it is removed. */
#include "stage.h"

#include "base/fs/file.h"

#include <unistd.h>

enum {
    BOOT_MS = 500,
};

static bool has_nodes(int asked, const char *nodes)
{
    return str_equal(wherry(asked, "node ls --format {name}:{status}:{role}")->output, nodes);
}

STAGED_RUN(the_second_of_two_nodes_takes_over_when_it_removes_the_leader)
{
    form_cluster_of(2);
    compose("app", "services: {web: {image: web, deploy: {replicas: 2}}}");
    succeeds(N2, "deploy -f app/compose.yaml");
    expect(lines(succeeds(N1, "status"), "keeps a copy of the state"));
    expect(lines(exits(12, N2, "node rm --force n1"), "one more failure would block all changes"));

    succeeds(N2, "node rm --force --yes n1");
    within(30, wherry(N2, "scale --detach app.web=3")->status == 0);
    within(20, lines(succeeds(N2, "ps --format {node}:{state}:{desired} app.web"),
                     "^n2:running:run$") == 3);
    within(10, has_nodes(N2, "n2:up:voter\n"));
}

STAGED_RUN(the_only_voter_of_two_nodes_can_remove_itself)
{
    form_cluster_of(2);
    succeeds(N1, "node rm --force --yes n1");
    within(30, has_nodes(N2, "n2:up:voter\n"));
}

STAGED_RUN(a_join_that_stops_half_way_is_completed_by_a_restart)
{
    form_cluster_of(1);
    machine_start(N2);
    pass_time(BOOT_MS);
    /* A directory is in the way of the file which notes that the log has begun. An init that failed
     * has left its mark too. */
    const pid_t pid = world->processes[N2].pid;
    cleanup_free char *identity = machine_path(N2, DATA_DIR "/identity");
    cleanup_free char *obstacle = str_printf("%s/raft.tmp.%d.%d", identity, pid, pid);
    cleanup_free char *mark = str_printf("%s/founding", identity);
    check(file_mkdirs(obstacle, 0700, NULL) == 0 && file_write_fast(mark, "", 0, 0600, NULL) == 0);

    const char *token = succeeds(N1, "token -q");
    expect(lines(exits(11, N2, "join 10.0.0.1 --token %.*s", (int)strcspn(token, "\n"), token),
                 "must be restarted"));
    await_daemon_failure(N2, 11);
    expect(lines(transcript(), "raft\\.tmp.*Is a directory"));

    check(rmdir(obstacle) == 0);
    daemon_start(N2);
    within(30, has_nodes(N1, "n1:up:voter\nn2:up:standby\n"));
    expect(has_nodes(N2, "n1:up:voter\nn2:up:standby\n"));
}
