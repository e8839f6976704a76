/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A node was off while much happened: its tasks were replaced, stacks came and went, and the part
 * of the log that it would continue from is gone.
 */
#include "stage.h"

#include <dirent.h>
#include <sys/param.h>

enum {
    PAUSES = 90, /* Each adds two entries to the log. */
};

static void deploy(const char *stack, int replicas)
{
    compose(stack,
            "services: {web: {image: web, environment: {SERVICE: %s}, deploy: {replicas: %d}}}",
            stack, replicas);
    succeeds(N1, "deploy -f %s/compose.yaml", stack);
}

static int64_t applied_index(int machine)
{
    return strtoll(wherry(machine, "status --format {index}")->output, NULL, 10);
}

/* A closed segment is named after its first and its last index. NEVER if there is none. */
static int64_t first_index_in_log(int machine)
{
    cleanup_free char *path = machine_path(machine, DATA_DIR "/raft");
    DIR *directory = opendir(path);
    int64_t first = NEVER;
    check(directory);
    for (const struct dirent *entry; (entry = readdir(directory));)
        if (lines(entry->d_name, "^[0-9]+-[0-9]+$"))
            first = MIN(first, strtoll(entry->d_name, NULL, 10));
    closedir(directory);
    return first;
}

static int programs_on(int machine)
{
    static const char *const stacks[] = {"app", "old", "new"};
    int n = 0;
    for (size_t i = 0; i < ARRAY_SIZE(stacks); i++)
        for (const struct box *b = NULL; (b = next_running(stacks[i], b));)
            n += b->machine == machine;
    return n;
}

static bool programs_match_the_state(void)
{
    const char *tasks = succeeds(N1, "ps --format {node}:{state}:{desired}:{service}");
    for (int machine = N1; machine <= N3; machine++)
        if (programs_on(machine) != lines(tasks, "^n%d:running:", machine + 1))
            return false;
    return lines(tasks, ":running:run:app.web$") == 4 && running("app") == 4 &&
           lines(tasks, ":running:run:new.web$") == 3 && running("new") == 3 && running("old") == 0;
}

static bool is_shown(const char *status)
{
    return lines(succeeds(N1, "node ls --format {name}:{status}"), "^n2:%s$", status);
}

STAGED_RUN(a_node_that_returns_after_the_log_has_moved_on_catches_up)
{
    for (int machine = N1; machine <= N3; machine++)
        world->machines[machine].options = "--snapshot-entries 64";
    form_cluster_of(3);
    deploy("app", 6);
    deploy("old", 3);
    expect(leading_machine(N1) == N1 && programs_on(N2) >= 2);
    const int64_t last = applied_index(N2);
    expect(last > 0);

    machine_cut_power(N2);
    within(30, is_shown("down"));
    within(30, lines(succeeds(N1, "ps --format {node}:{state}:{desired} app"),
                     "^n[13]:running:run$") == 6);
    succeeds(N1, "rm -d old");
    succeeds(N1, "scale app.web=4");
    deploy("new", 3);
    for (int i = 0; i < PAUSES; i++) {
        succeeds(N1, "node pause n2");
        succeeds(N1, "node activate n2");
    }
    within(60, first_index_in_log(N1) != NEVER && first_index_in_log(N1) > last);

    machine_start(N2);
    within(60, is_shown("up"));
    const int64_t index = applied_index(N1);
    within(60, applied_index(N2) >= index);
    within(60, programs_match_the_state() && wherry(N1, "ps old")->status == 3);
    succeeds(N2, "rm new");
}
