/* SPDX-License-Identifier: Apache-2.0 */
/* Changes of a volume's number of copies. */
#include "stage.h"

#include "base/fs/file.h"
#include "runtime/container/container.h"

#include <glob.h>
#include <signal.h>
#include <sys/stat.h>

#define JOB                                                                                        \
    "report: {image: job, volumes: ['db:/db'], deploy: {mode: replicated-job},"                    \
    " environment: {SERVICE: report, DOES: once, STARTS_MS: 30000}}"

static const char *service = "shop.db", *more_services = "";
static int database_starts;

static void count_start(struct box *box)
{
    database_starts += str_equal(box->does.service, "shop.db");
}

/* The database writes a row while it stops, which only the last pass can copy. */
static void write_shop(int copies)
{
    compose("shop",
            "services: {db: {image: db, stop_grace_period: 2500ms, volumes: ['db:/named'],\n"
            "  environment: {SERVICE: shop.db, DOES: deaf}}, %s}\n"
            "volumes: {db: {x-wherry: {copies: %d}}}",
            more_services, copies);
}

static const char *deploy(int copies)
{
    write_shop(copies);
    return succeeds(N1, "deploy -d -f shop/compose.yaml");
}

static int home(void)
{
    return next_running(service, NULL)->machine;
}

static bool status_has(const char *pattern)
{
    return lines(wherry(N1, "status --format {findings}")->output, "%s", pattern);
}

static bool has_copies(int copies)
{
    const struct user_command *status = wherry(N1, "status");
    if (status->status != 0 || lines(status->output, "under way"))
        return false;
    const char *volumes = wherry(N1, "volume ls")->output;
    return serving(service) == 1 &&
           (copies == 1 ? !lines(volumes, "SECOND COPY") : lines(volumes, "^shop_db .* current"));
}

static void begin_with(int copies, const char *services)
{
    more_services = services;
    form_cluster_of(3);
    deploy(copies);
    within(90, has_copies(copies) && running("report") == 0);
    pass_time(35000 * (*services != '\0') + 2000);
    programs_on_start = count_start;
}

/* Returns the path of the one file below the volumes of the database's node that matches. */
static const char *find_file(const char *pattern)
{
    glob_t found = {0};
    glob(machine_path(home(), str_printf(DATA_DIR "/volumes/%s", pattern)), 0, NULL, &found);
    return found.gl_pathc == 1 ? found.gl_pathv[0] : NULL;
}

/* Where the files of the volume are while it has this many copies. */
static const char *directory_with(int copies)
{
    return find_file(copies == 1 ? "shop_db" : ".copies/shop_db.*/image");
}

static void write_note(int copies, const char *text)
{
    expect(file_write_fast(str_printf("%s/note", directory_with(copies)), text, strlen(text), 0644,
                           NULL) == 0);
}

static bool has_note(int copies, const char *text)
{
    struct buf note = BUF_INIT;
    return file_read(str_printf("%s/note", directory_with(copies)), 64, &note, NULL) == 0 &&
           str_equal(note.data, text);
}

static const char *note_copied_to(int copies)
{
    return find_file(copies == 1 ? ".copies/shop_db.*/files/note" : ".copies/shop_db.*/image/note");
}

static void convert_during_job(int to)
{
    write_note(3 - to, "ahead");
    succeeds(N1, "job run --detach shop.report");
    within(10, running("report") == 1);
    expect(lines(deploy(to), "convert +shop_db"));
    within(20, note_copied_to(to));
    within(10, status_has("conversion is under way: waiting for shop.report to finish"));
}

/* --- the rules of every operation ------------------------------------------------------------- */

STAGED_RUN(a_conversion_copies_while_the_service_runs_and_waits_for_a_job)
{
    begin_with(1, JOB);
    for (int to = 2; to >= 1; to--) {
        struct stat ahead, after;
        database_starts = 0;
        convert_during_job(to);
        expect(stat(note_copied_to(to), &ahead) == 0);
        pass_time(5000);
        expect(database_starts == 0 && serving("shop.db") == 1 && running("report") == 1);
        within(60, has_copies(to));
        expect(stat(str_printf("%s/note", directory_with(to)), &after) == 0);
        expect(database_starts == 1 && after.st_ino == ahead.st_ino);
    }
}

STAGED_RUN(a_conversion_is_canceled_without_a_stop_and_keeps_other_operations_out)
{
    begin_with(1, JOB);
    succeeds(N1, "volume backup shop_db /server/db.tar");
    for (int to = 2; to >= 1; to--) {
        database_starts = 0;
        convert_during_job(to);
        expect(lines(wherry(N1, "volume move shop_db n%d", (home() + 1) % 3 + 1)->output,
                     "is being converted"));
        expect(lines(wherry(N1, "volume restore --force shop_db /server/db.tar")->output,
                     "is being converted"));
        succeeds(N1, "volume cancel %s", to == 2 ? "shop_db" : "shop");
        within(20, has_copies(3 - to) && !note_copied_to(to));
        within(60, running("report") == 0);
        pass_time(5000);
        expect(has_copies(3 - to) && database_starts == 0);
        expect(lines(succeeds(N1, "volume old ls"), "^shop_db") == 2 - to);
        deploy(to);
        within(60, has_copies(to));
    }
}

STAGED_RUN(a_conversion_waits_for_a_move)
{
    begin_with(1, JOB);
    const int to = (home() + 1) % 3;
    succeeds(N1, "job run --detach shop.report");
    within(10, running("report") == 1);
    struct user_command *move = wherry_start(N1, "volume move shop_db n%d", to + 1);
    within(10, status_has("its move is under way"));
    deploy(2);
    expect(status_has("conversion is under way: waiting for its move to end"));
    expect(wherry_await(move)->status == 0);
    within(60, has_copies(2));
    expect(home() == to);
}

STAGED_RUN(a_conversion_begins_when_the_move_before_it_is_canceled)
{
    begin_with(1, JOB);
    const int from = home();
    succeeds(N1, "job run --detach shop.report");
    within(10, running("report") == 1);
    struct user_command *move = wherry_start(N1, "volume move shop_db n%d", (from + 1) % 3 + 1);
    within(10, status_has("its move is under way"));
    deploy(2);
    succeeds(N1, "volume cancel shop_db");
    expect(wherry_await(move)->status != 0);
    within(90, has_copies(2));
    expect(home() == from);
}

STAGED_RUN(a_conversion_without_room_stops_nothing)
{
    begin_with(2, "");
    world->machines[home()].hoarded_bytes = (UINT64_C(64) << 30) - (200 << 20);
    deploy(1);
    within(30, status_has("could not be converted: not enough space"));
    world->machines[home()].hoarded_bytes = 0;
    expect(database_starts == 0 && serving("shop.db") == 1);
    succeeds(N1, "volume cancel shop_db");
    within(30, has_copies(2));
    deploy(1);
    within(60, has_copies(1));
}

STAGED_RUN(a_conversion_leaves_old_data_that_can_be_brought_back)
{
    service = "db"; /* which writes no rows, since a restore would lose them */
    form_cluster_of(3);
    for (int from = 1; from <= 2; from++) {
        const char *text = str_printf("had %d", from);
        for (int copies = from, i = 0; i < 2; copies = 3 - copies, i++) {
            compose("shop",
                    "services: {db: {image: db, environment: {SERVICE: db}, volumes: ['db:/db']}}\n"
                    "volumes: {db: {x-wherry: {copies: %d}}}",
                    copies);
            succeeds(N1, "deploy -d -f shop/compose.yaml");
            within(60, has_copies(copies));
            write_note(copies, i == 0 ? text : "newer");
        }
        const char *old = succeeds(N1, "volume old ls");
        const char *line = strstr(old, from == 1 ? "set aside by" : "converted to one copy");
        expect(line);
        while (line[-1] != '\n')
            line--;
        succeeds(N1, "volume prune --node n%d", home() + 1);
        succeeds(N1, "volume old restore %.*s", (int)strcspn(line, " "), line);
        expect(has_note(3 - from, text));
    }
}

/* --- faults ----------------------------------------------------------------------------------- */

enum victim {
    CLIENT,
    PRIMARY, /* the source and the target of the files */
    SECOND,
    LEADER,
};

enum {
    PHASES = 5,
};

/* What the primary's node logs in each phase, on the way to one copy and to two. */
static const char *const steps[][PHASES] = {
    {"copying the files ahead", "stopping its tasks", "copying the files out",
     "the files are copied", "keeping an old copy"},
    {"creating the copy", "copying the files ahead", "stopping its tasks",
     "filling the file system", "the files are copied"},
};

static int second_machine(int primary)
{
    for (const struct copy *c = world->copies; c < world->copies + COPIES; c++)
        if (c->device.status.exists && c->machine != primary)
            return c->machine;
    return (primary + 1) % 3;
}

/* A node loses its daemon, its power or its network, for a moment or for long. */
static void strike(int machine)
{
    const int64_t fault = world_below(3);
    for (int other = N1; other <= N3 && fault == 2; other++) {
        wire_cut(machine, other, other != machine);
        wire_cut(other, machine, other != machine);
    }
    if (fault == 0)
        daemon_signal(machine, SIGKILL);
    else if (fault == 1)
        machine_cut_power(machine);
    pass_time(world_below(2) ? 100 : 8000);
    for (int other = N1; other <= N3; other++) {
        wire_cut(machine, other, false);
        wire_cut(other, machine, false);
    }
    machine_start(machine);
}

static void disturb(int to, enum victim victim, int phase)
{
    const int primary = home(), leader = leading_machine(N1);
    const char *step = str_printf("shop_db: %s", steps[to - 1][phase]);
    const size_t before = strlen(transcript());
    write_shop(to);
    struct user_command *command = wherry_start(N1, "deploy -f shop/compose.yaml");
    for (int ms = 0; !strstr(transcript() + before, step); ms += 10) {
        expect(ms < 30000);
        pass_time(10);
    }
    pass_time(world_below(30));
    if (victim == CLIENT)
        command->dies_ms = world->now_ms + 1;
    else
        strike(victim == PRIMARY ? primary : victim == SECOND ? second_machine(primary) : leader);
    wherry_await(command);
    within(120, has_copies(to));
}

static void disturb_each_phase(enum victim victim)
{
    begin_with(1, "");
    for (int phase = 0; phase < PHASES; phase++)
        for (int to = 2; to >= 1; to--) {
            disturb(to, victim, phase);
            pass_time(1000);
        }
}

STAGED_RUN(a_conversion_ends_with_all_data_if_the_client_fails_in_any_phase)
{
    disturb_each_phase(CLIENT);
}

STAGED_RUN(a_conversion_ends_with_all_data_if_the_primary_fails_in_any_phase)
{
    disturb_each_phase(PRIMARY);
}

STAGED_RUN(a_conversion_ends_with_all_data_if_the_second_node_fails_in_any_phase)
{
    disturb_each_phase(SECOND);
}

STAGED_RUN(a_conversion_ends_with_all_data_if_the_leader_fails_in_any_phase)
{
    disturb_each_phase(LEADER);
}

STAGED_RUN(a_conversion_says_which_node_it_waits_for)
{
    begin_with(1, JOB);
    const int primary = home(), asked = (primary + 1) % 3;
    convert_during_job(2);
    machine_cut_power(primary);
    within(30, lines(wherry(asked, "status --format {findings}")->output,
                     "conversion makes no progress: waiting for node n%d", primary + 1));
    machine_start(primary);
    within(180, has_copies(2));
}
