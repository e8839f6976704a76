/* SPDX-License-Identifier: Apache-2.0 */
/* Backups, `node rm` and `status` agree on what data there is (store/storage/cluster_data.h). */
#include "stage.h"

#include "base/fs/file.h"

#include <glob.h>

/* Put a file into each directory on @machine that matches @pattern. */
static void fill(int machine, const char *pattern)
{
    glob_t found;
    struct err err;
    expect(glob(machine_path(machine, pattern), 0, NULL, &found) == 0);
    for (size_t i = 0; i < found.gl_pathc; i++)
        expect(file_write_fast(str_printf("%s/file", found.gl_pathv[i]), "data", 4, 0644, &err) ==
               0);
}

static void lose_third_node(void)
{
    machine_cut_power(N3);
    within(60, lines(wherry(N1, "node ls --format {status}")->output, "^down$") == 1);
}

static const char *status_text(void)
{
    return wherry(N1, "status")->output;
}

STAGED_RUN(a_standalone_containers_volume_is_named_until_it_is_backed_up_or_removed)
{
    form_cluster_of(3);
    succeeds(N3, "container run -d --name box -v kept:/k -v lone:/l -v gone:/g -v /own tool:1 x");
    fill(N3, DATA_DIR "/volumes/*");
    pass_time(15000);
    expect(lines(succeeds(N1, "backup target set /server/backups --key-out /server/key"),
                 "local volume kept of node n3"));
    expect(lines(succeeds(N1, "backup now"), "skipped: local volume .* of node n3") == 3);
    expect(lines(status_text(), "not backed up: local volume"));

    succeeds(N3, "container rm -f box");
    succeeds(N3, "volume rm gone");
    succeeds(N1, "volume create --node n3 kept");
    pass_time(15000);
    const char *said = succeeds(N1, "backup now");
    expect(lines(said, "skipped") == 1 && lines(said, "skipped: local volume lone"));
    expect(lines(said, "kept.* saved|saved.* kept"));
    expect(file_exists(machine_path(N3, DATA_DIR "/volumes/kept/file")));

    lose_third_node();
    expect(lines(wherry(N1, "node rm n3")->output, "volume lone is on n3: it is a local volume"));
}

STAGED_RUN(the_data_of_a_global_service_is_named_before_and_after_its_node_is_removed)
{
    form_cluster_of(3);
    compose("app", "services: {agent: {image: web, environment: {SERVICE: agent}, deploy: {mode: "
                   "global}, volumes: ['data:/data', 'empty:/empty', /own, '/srv/a:/a']}}\n"
                   "volumes: {data: {}, empty: {}}");
    succeeds(N1, "deploy -f app/compose.yaml");
    fill(N3, DATA_DIR "/volumes/app_data");
    fill(N3, DATA_DIR "/volumes/_app.agent*");
    fill(N3, "/srv/a");
    pass_time(15000);
    lose_third_node();
    expect(lines(status_text(), "it holds volume app_data( |$)"));
    const char *question = wherry(N1, "node rm n3")->output;
    expect(lines(question, "data of volume app_data is on n3"));
    expect(lines(question, "data of app.agent in /own is on n3"));
    expect(lines(question, "data in /srv/a is on n3"));
    expect(!lines(question, "app_empty"));

    succeeds(N1, "node rm --yes n3");
    expect(lines(status_text(), "app.agent had data in it on n3") == 3);
    char *own = str_copy(strstr(status_text(), "_app.agent"));
    own[strcspn(own, " ")] = '\0';
    succeeds(N1, "volume abandon --node n3 app_data /srv/a %s", own);
    expect(!lines(status_text(), "had data") && serving("agent") == 2);
    succeeds(N1, "backup target set /server/backups --key-out /server/key");
    succeeds(N1, "backup now");
}

STAGED_RUN(old_data_of_one_path_replaces_only_that_path)
{
    form_cluster_of(2);
    compose("app", "services: {web: {image: web, environment: {SERVICE: web}, volumes: ['data:/d'],"
                   " deploy: {placement: {constraints: [node.hostname == n2]}}}}\n"
                   "volumes: {data: {}}");
    succeeds(N1, "deploy -f app/compose.yaml");
    struct err err;
    expect(file_mkdirs(machine_path(N2, DATA_DIR "/volumes/app_data/sub"), 0755, &err) == 0);
    fill(N2, DATA_DIR "/volumes/app_data");
    fill(N2, DATA_DIR "/volumes/app_data/sub");
    succeeds(N1, "backup target set /server/backups --key-out /server/key --schedule off");
    succeeds(N1, "backup now");
    succeeds(N1, "volume restore app_data --at latest --path sub");
    char *old = str_copy(succeeds(N1, "volume old ls -q"));
    old[strcspn(old, "\n")] = '\0';
    for (int asked = N1; asked <= N2; asked++) {
        succeeds(asked, "volume old restore %s", old);
        expect(file_exists(machine_path(N2, DATA_DIR "/volumes/app_data/file")));
        expect(file_exists(machine_path(N2, DATA_DIR "/volumes/app_data/sub/file")));
    }
}
