/* SPDX-License-Identifier: Apache-2.0 */
/* On which directories a container may start, once a path has held data. */
#include "runtime/volume/storage_identity.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "runtime/common/internal.h"
#include "tests/unit/obstacle.h"

#include <fcntl.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <sys/inotify.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cmocka.h>

static char top[64], path[96];
static struct runtime rt;
static struct storage_use use;
static bool may_mount;

static void make_dir(const char *name)
{
    assert_int_equal(mkdir(name, 0755), 0);
}

static void make_file(const char *name)
{
    assert_int_equal(file_write_fast(name, "x", 1, 0644, NULL), 0);
}

static int setup(void **state)
{
    (void)state;
    str_fill(top, sizeof(top), "/var/tmp/wherry-identity-XXXXXX");
    assert_non_null(mkdtemp(top));
    assert_int_equal(chdir(top), 0);
    make_dir("storage");
    make_dir("disk");
    make_dir("disk/db");
    snprintf(path, sizeof(path), "%s/disk/db", top);
    rt = (struct runtime){.data_dir = top, .boot_id = "first"};
    use = (struct storage_use){.key = path};
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    umount2("disk", MNT_DETACH);
    umount2("storage", MNT_DETACH);
    return chdir("/") < 0 ? -1 : file_remove_tree(top, NULL);
}

static void start_and_write(void)
{
    storage_identity_note(&rt, &use);
    make_file("disk/db/rows");
    storage_identity_survey(&rt, &use, -1);
}

static void assert_may_start(void)
{
    struct err err;
    if (storage_identity_check(&rt, &use, &err) < 0)
        fail_msg("%s", err.msg);
}

static void assert_waits(const char *problem)
{
    struct err err = {0};
    assert_int_equal(storage_identity_check(&rt, &use, &err), ERR_UNAVAILABLE);
    assert_int_equal(err.reason, REASON_STORAGE_MISSING);
    if (!strstr(err.msg, problem) || !strstr(err.msg, "'wherry volume abandon "))
        fail_msg("%s", err.msg);
}

static void a_directory_that_held_data_is_waited_for_until_it_is_back(void **state)
{
    (void)state;
    start_and_write();
    assert_int_equal(rename("disk/db", "away"), 0);
    assert_waits("disk/db has held data but is missing");
    make_dir("disk/db");
    storage_identity_survey(&rt, &use, -1);
    assert_waits("different, empty directory");
    assert_int_equal(rename("away", "disk/db"), 0);
    assert_may_start();
}

static void a_reused_inode_number_does_not_pass_for_the_old_directory(void **state)
{
    (void)state;
    usleep(20000); /* birth times are as coarse as the kernel's tick */
    start_and_write();
    assert_int_equal(file_remove_tree("disk/db", NULL), 0);
    make_dir("disk/db");
    assert_waits("different, empty directory");
}

static void empty_directories_and_placeholders_are_not_data(void **state)
{
    (void)state;
    start_and_write();
    assert_int_equal(rename("disk/db", "away"), 0);
    make_dir("disk/db");
    make_dir("disk/db/lost+found");
    make_dir("disk/db/base");
    make_file("disk/db/.gitkeep");
    assert_waits("different, empty directory");
    make_file("disk/db/base/1");
    assert_may_start();
}

static void a_directory_that_was_emptied_in_place_is_accepted_and_still_guarded(void **state)
{
    (void)state;
    start_and_write();
    assert_int_equal(unlink("disk/db/rows"), 0);
    assert_may_start();
    storage_identity_note(&rt, &use);
    assert_int_equal(rmdir("disk/db"), 0);
    assert_waits("is missing");
}

static void a_directory_that_never_held_data_may_be_created_again(void **state)
{
    (void)state;
    storage_identity_note(&rt, &use);
    storage_identity_survey(&rt, &use, -1);
    assert_int_equal(rmdir("disk/db"), 0);
    use.existed = use.marked = true; /* the node's own record decides */
    assert_may_start();
}

static void the_first_write_below_an_empty_directory_causes_an_event(void **state)
{
    char events[256];
    (void)state;
    cleanup_close int fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    make_dir("disk/db/base");
    storage_identity_survey(&rt, &use, fd);
    assert_true(read(fd, events, sizeof(events)) < 0);
    make_file("disk/db/base/1");
    assert_true(read(fd, events, sizeof(events)) > 0);
}

static void a_waiting_task_does_not_start_on_a_copy_that_is_under_way(void **state)
{
    (void)state;
    start_and_write();
    assert_int_equal(rename("disk/db", "away"), 0);
    make_dir("disk/db");
    make_file("disk/db/rows");
    use.settle = true;
    assert_waits("is still being copied");
}

static void what_lies_under_a_mount_point_does_not_pass_for_the_disk(void **state)
{
    (void)state;
    if (obstacle_reported() || !may_mount)
        skip();
    make_file("disk/db/stale");
    make_dir("real");
    make_dir("real/db");
    usleep(20000);
    assert_int_equal(mount("real", "disk", NULL, MS_BIND, NULL), 0);
    start_and_write();
    assert_int_equal(umount("disk"), 0);
    assert_waits("is not on its disk");
    usleep(20000);
    make_file("disk/db/rows"); /* the owner copies the data off that disk */
    assert_may_start();
}

static void a_new_machine_believes_the_cluster(void **state)
{
    (void)state;
    use.marked = true;
    storage_identity_survey(&rt, &use, -1);
    assert_waits("different, empty directory");
    storage_identity_expect(&rt, path);
    use.marked = false;
    assert_waits("different, empty directory");
    make_file("disk/db/rows");
    assert_may_start();
}

static void a_container_of_an_older_release_waits_for_its_missing_directory(void **state)
{
    (void)state;
    use.existed = true;
    assert_may_start();
    assert_int_equal(rmdir("disk/db"), 0);
    assert_waits("is missing");
}

static void a_temporary_directory_is_not_expected_after_a_reboot(void **state)
{
    (void)state;
    use.temporary = true;
    start_and_write();
    assert_int_equal(rename("disk/db", "away"), 0);
    assert_waits("is missing");
    str_fill(rt.boot_id, sizeof(rt.boot_id), "second");
    assert_may_start();
}

static void an_unfinished_restore_keeps_containers_waiting(void **state)
{
    struct err err;
    (void)state;
    assert_int_equal(storage_identity_set_restoring(&rt, path, true, &err), 0);
    start_and_write();
    assert_waits("only partly restored");
    assert_int_equal(storage_identity_accept(&rt, path, &err), 0);
    assert_may_start();
}

static void removed_storage_starts_empty_and_leaves_no_record(void **state)
{
    struct identity_record record;
    struct err err;
    (void)state;
    start_and_write();
    assert_int_equal(rename("disk/db", "away"), 0);
    use.marked = true;
    assert_int_equal(storage_identity_forget(&rt, path, true, &err), 0);
    assert_may_start();
    storage_identity_purge(&rt, path);
    assert_false(identity_record_load(&rt, path, &record));
}

static bool removes_when_watched;

/* A survey calls this after it has found the directory, and before it writes the record. */
int inotify_add_watch(int fd, const char *name, uint32_t mask)
{
    struct err err;
    if (removes_when_watched) {
        removes_when_watched = false;
        assert_int_equal(file_remove_tree("disk/db", NULL), 0);
        assert_int_equal(storage_identity_forget(&rt, path, false, &err), 0);
    }
    return (int)syscall(SYS_inotify_add_watch, fd, name, mask);
}

static void storage_that_is_removed_during_a_survey_leaves_no_record(void **state)
{
    cleanup_close int inotify_fd = inotify_init1(IN_CLOEXEC);
    (void)state;
    for (int is_recorded = 0; is_recorded <= 1; is_recorded++) {
        cleanup_of(identity_record) struct identity_record record = {0};
        if (is_recorded) {
            make_dir("disk/db");
            storage_identity_note(&rt, &use);
        }
        removes_when_watched = true;
        storage_identity_survey(&rt, &use, inotify_fd);
        assert_false(removes_when_watched);
        storage_identity_purge(&rt, path);
        assert_false(identity_record_load(&rt, path, &record));
    }
}

static void a_long_path_does_not_push_the_way_out_of_the_message(void **state)
{
    (void)state;
    cleanup_free char *key = str_printf("%s/%0200d", top, 0);
    use = (struct storage_use){.key = key, .marked = true};
    assert_waits("abandon PATH'");
}

static void fill_disk_of_records(void)
{
    if (obstacle_reported() || !may_mount)
        skip();
    assert_int_equal(mount("none", "storage", "tmpfs", 0, "size=8k"), 0);
    start_and_write();
    make_file("storage/ballast");
    str_fill(use.cluster, sizeof(use.cluster), "old");
}

static bool is_move_on_disk(void)
{
    struct identity_record *records;
    size_t n;
    identity_record_list(&rt, &records, &n);
    const bool is_there = n == 1 && str_equal(records->moved_to, "n2");
    record_free_list(&identity_record_type, records, n);
    return is_there;
}

static bool remove_ballast(void)
{
    return unlink("storage/ballast") == 0;
}

static void a_record_comes_out_of_the_reserve(void **state)
{
    (void)state;
    fill_disk_of_records();
    identity_record_set_reserve(remove_ballast);
    storage_identity_set_moved(&rt, &use, "n2");
    identity_record_set_reserve(NULL);
    assert_true(is_move_on_disk());
}

static void a_missed_record_counts_and_is_written_once_there_is_room(void **state)
{
    struct err err;
    (void)state;
    fill_disk_of_records();
    storage_identity_set_moved(&rt, &use, "n2");
    storage_identity_write_missed(&rt);
    assert_false(is_move_on_disk());
    str_fill(use.cluster, sizeof(use.cluster), "restored");
    assert_int_equal(storage_identity_check(&rt, &use, &err), ERR_CONFLICT);
    assert_true(remove_ballast());
    storage_identity_write_missed(&rt);
    assert_true(is_move_on_disk());
    assert_false(identity_record_any_missed());
}

static void a_missed_record_does_not_replace_a_later_one(void **state)
{
    struct err err;
    (void)state;
    fill_disk_of_records();
    storage_identity_set_moved(&rt, &use, "n2");
    assert_true(remove_ballast());
    assert_int_equal(storage_identity_accept(&rt, path, &err), 0);
    storage_identity_write_missed(&rt);
    assert_false(is_move_on_disk());
}

int main(void)
{
    may_mount = unshare(CLONE_NEWNS) == 0 && mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0;
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(a_directory_that_held_data_is_waited_for_until_it_is_back),
        TEST(a_reused_inode_number_does_not_pass_for_the_old_directory),
        TEST(empty_directories_and_placeholders_are_not_data),
        TEST(a_directory_that_was_emptied_in_place_is_accepted_and_still_guarded),
        TEST(a_directory_that_never_held_data_may_be_created_again),
        TEST(the_first_write_below_an_empty_directory_causes_an_event),
        TEST(a_waiting_task_does_not_start_on_a_copy_that_is_under_way),
        TEST(what_lies_under_a_mount_point_does_not_pass_for_the_disk),
        TEST(a_new_machine_believes_the_cluster),
        TEST(a_container_of_an_older_release_waits_for_its_missing_directory),
        TEST(a_temporary_directory_is_not_expected_after_a_reboot),
        TEST(an_unfinished_restore_keeps_containers_waiting),
        TEST(removed_storage_starts_empty_and_leaves_no_record),
        TEST(storage_that_is_removed_during_a_survey_leaves_no_record),
        TEST(a_long_path_does_not_push_the_way_out_of_the_message),
        TEST(a_record_comes_out_of_the_reserve),
        TEST(a_missed_record_counts_and_is_written_once_there_is_room),
        TEST(a_missed_record_does_not_replace_a_later_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
