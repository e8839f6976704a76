/* SPDX-License-Identifier: Apache-2.0 */
/* Nothing is written below the mount point while the disk for volumes is missing. */
#include "stage.h"

#include "base/fs/file.h"

static bool exists(const char *path)
{
    cleanup_free char *whole = machine_path(N1, path);
    return file_exists(whole);
}

static void deploy_without_disk(void)
{
    world->machines[N1].has_volumes_disk = true;
    form_cluster_of(1);
    machine_cut_power(N1);
    machine_remove_volumes_disk(N1);
    machine_start(N1);
    pass_time(5000);
    compose("app", "services: {db: {image: db, environment: {SERVICE: db}, volumes: ['data:/d']}}\n"
                   "volumes: {data: {}}\n");
    exits(1, N1, "deploy -f app/compose.yaml");
    expect(running("db") == 0 && !exists(DATA_DIR "/volumes/app_data"));
    expect(lines(exits(1, N1, "status"), "is not mounted.*wherry volume abandon"));
}

STAGED_RUN(a_new_volume_waits_for_the_disk_for_volumes)
{
    deploy_without_disk();
    machine_return_volumes_disk(N1);
    within(90, serving("db") == 1);
}

STAGED_RUN(a_person_can_give_up_the_disk_for_volumes)
{
    deploy_without_disk();
    succeeds(N1, "volume abandon --node n1 " DATA_DIR "/volumes");
    within(90, serving("db") == 1);
}
