/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/storage/path_check.h"

#include "base/base.h"
#include "base/fs/file.h"

#include <setjmp.h>
#include <stdarg.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

static struct path_observation observe(const char *path)
{
    struct path_observation seen = {.path = (char *)(uintptr_t)path};
    path_check(&seen);
    return seen;
}

static void a_directory_has_data_once_it_has_an_entry_besides_lost_and_found(void **state)
{
    (void)state;
    char dir[] = "/tmp/wherry-path-XXXXXX";
    assert_non_null(mkdtemp(dir));
    cleanup_free char *lost = str_printf("%s/lost+found", dir), *link = str_printf("%s/link", dir);
    assert_int_equal(observe(lost).state, PATH_MISSING);
    assert_int_equal(mkdir(lost, 0700), 0);
    assert_int_equal(observe(dir).state, PATH_EMPTY);
    assert_int_equal(symlink(lost, link), 0);
    assert_int_equal(observe(dir).state, PATH_DATA);
    assert_int_equal(observe(link).identity, observe(lost).identity);
    assert_int_not_equal(observe(dir).identity, observe(lost).identity);
    assert_int_equal(rmdir(lost), 0);
    assert_int_equal(observe(link).state, PATH_MISSING);
    assert_int_equal(observe("/dev/null").state, PATH_SPECIAL);
    file_remove_tree(dir, NULL);
}

static void network_file_systems_are_told_from_local_ones_by_their_type(void **state)
{
    (void)state;
    const char *mounts = "3 1 8:1 / / rw - ext4 /dev/sda1 rw\n"
                         "36 3 0:52 / /mnt/nas rw shared:1 - nfs4 nas:/export rw\n"
                         "37 3 0:53 / /mnt/pool rw - fuse.mergerfs a:b rw\n"
                         "38 3 0:54 / /mnt/g rw - fuse.glusterfs g:/v rw";
    assert_false(path_check_is_network_mount(mounts, 3));
    assert_true(path_check_is_network_mount(mounts, 36));
    assert_false(path_check_is_network_mount(mounts, 37));
    assert_true(path_check_is_network_mount(mounts, 38));
    assert_false(path_check_is_network_mount(mounts, 39));
}

static void a_path_is_of_the_system_only_if_every_node_has_its_own(void **state)
{
    (void)state;
    static const struct {
        const char *path;
        enum path_kind kind;
    } cases[] = {{"//", PATH_KIND_SYSTEM},
                 {"/etc/./localtime", PATH_KIND_SYSTEM},
                 {"/var/log/", PATH_KIND_SYSTEM},
                 {"/var/run/dbus/x", PATH_KIND_SYSTEM},
                 {"/run/php", PATH_KIND_RUNTIME},
                 {"/run/media/me/disk", PATH_KIND_DATA},
                 {"/etc/letsencrypt", PATH_KIND_DATA},
                 {"/var/log/app", PATH_KIND_DATA},
                 {"/devel", PATH_KIND_DATA},
                 {"/library", PATH_KIND_DATA}};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        cleanup_free char *clean = host_path_clean(cases[i].path);
        if (host_path_kind(clean) != cases[i].kind)
            fail_msg("%s is of kind %d", cases[i].path, host_path_kind(clean));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_directory_has_data_once_it_has_an_entry_besides_lost_and_found),
        cmocka_unit_test(network_file_systems_are_told_from_local_ones_by_their_type),
        cmocka_unit_test(a_path_is_of_the_system_only_if_every_node_has_its_own),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
