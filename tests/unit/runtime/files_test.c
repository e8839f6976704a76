/* SPDX-License-Identifier: Apache-2.0 */
/* File sets, from a scanned folder through the image store into a folder that programs write to. */
#include "base/base.h"
#include "cli/common/files_scan.h"
#include "runtime/volume/files_sync.h"
#include "tests/unit/runtime/runtime_lab.h"

#include <sys/mman.h>

/* The folder "ours" is deployed into "theirs". */
#define shell(script) lab_command("set -e; cd %s/work; %s", lab_root, script)

static char stored[DIGEST_TEXT]; /* the digest of the set that was stored last */

static int on_piece(void *arg, const void *data, size_t len, struct err *why)
{
    (void)why;
    return fd_write_all(*(int *)arg, data, len);
}

/* @meanwhile is run between the scan and the sending. */
static int store(const char *meanwhile)
{
    cleanup_free char *path = str_printf("%s/work/ours", lab_root);
    cleanup_close int fd = memfd_create("upload", MFD_CLOEXEC);
    struct image_blob blobs[FILESET_BLOBS_MAX];
    struct files_scan scan;
    assert_ok(
        files_scan(path, &(struct files_scan_options){.owners = FILES_OWNERS_ALL}, &scan, &err));
    shell(meanwhile);
    for (size_t i = 0; i < scan.blobs_n; i++) {
        str_fill(blobs[i].digest, sizeof(blobs[i].digest), scan.blobs[i].digest);
        blobs[i].size = scan.blobs[i].size;
        if (i < FILES_BLOB_PACKS)
            assert_ok(fd_write_all(fd, scan.documents[i].data, scan.documents[i].len));
        for (size_t k = 0; k < scan.set.n; k++)
            if ((size_t)scan.set.entries[k].pack + FILES_BLOB_PACKS == i)
                assert_ok(files_scan_read(&scan, &scan.set.entries[k], on_piece, &fd, &err));
    }
    str_fill(stored, sizeof(stored), scan.digest);
    int rv = image_fileset_put(lab_rt, stored, fd, blobs, scan.blobs_n, &err);
    files_scan_release(&scan);
    return rv;
}

/* As a volume does it: a time of 0 says that it was moved here. */
static int bring(int64_t sent_ms)
{
    cleanup_free char *folder = str_printf("%s/work/theirs", lab_root);
    cleanup_free char *stamp = str_printf("%s/work/stamp", lab_root);
    const struct files_sync sync = {.digest = stored,
                                    .sent_ms = sent_ms,
                                    .folder = folder,
                                    .stamp = stamp,
                                    .only_empty = sent_ms == 0};
    return files_sync(lab_rt, &sync, &err);
}

static void deploy(const char *script)
{
    shell(script);
    assert_ok(store("true"));
    assert_ok(bring(10));
}

static int fresh_folders(void **state)
{
    (void)state;
    lab_command("cd %s && rm -rf work && mkdir -p work/ours work/theirs", lab_root);
    return 0;
}

static void a_tree_arrives_and_follows_changes_of_kind(void **state)
{
    (void)state;
    deploy("cd ours; mkdir -p a/b empty; echo 1 >a/b/c; echo 2 >a.b; : >'.wh.two\nlines'; ln -s "
           "../x link;"
           "seq 200000 >large; echo 3 >run; chown 7:8 run; chmod 4750 run");
    shell("diff -r --no-dereference ours theirs; [ $(stat -c %u:%g:%a theirs/run) = 7:8:750 ]");
    deploy(
        "cd ours; rm -r a a.b link; echo 4 >a; mkdir a.b link; echo 5 >link/in; chmod 755 large");
    shell("diff -r --no-dereference ours theirs; [ -x theirs/large ]");
}

static void nothing_that_a_program_wrote_is_lost(void **state)
{
    (void)state;
    deploy("cd ours; mkdir d; for f in both gone same d/f; do echo 1 >$f; done");
    shell("cd theirs; for f in both both.kept-1 gone same new d/own; do echo $f >$f; done");
    deploy("cd ours; rm -r gone d; for f in both new d; do echo 2 >$f; done");
    shell(
        "cd theirs; [ \"$(cat both new d both.kept-? new.kept-1 gone same d.kept-1/* | xargs)\" = "
        "'2 2 2 both.kept-1 both new gone same d/own' ]");
}

static void links_in_the_folder_are_not_followed(void **state)
{
    (void)state;
    deploy("mkdir ours/d outside; for f in ours/f ours/d/f ours/d/g outside/f outside/g; do echo 1 "
           ">$f; done");
    shell("cd theirs; rm -r d f; ln -s ../outside d; ln -s ../outside/f f");
    deploy("cd ours; echo 2 >f; echo 2 >d/f; rm d/g");
    shell("[ \"$(cat outside/* theirs/f theirs/d/f | xargs)\" = '1 1 2 2' ]");
}

static void a_users_folder_is_not_reached_through_a_link(void **state)
{
    (void)state;
    cleanup_free char *folder = str_printf("%s/work/link", lab_root);
    cleanup_free char *stamp = str_printf("%s/work/stamp", lab_root);
    const struct files_sync sync = {
        .digest = stored, .folder = folder, .stamp = stamp, .users_folder = true};
    shell("echo 1 >ours/f; ln -s theirs link");
    assert_ok(store("true"));
    assert_int_equal(files_sync(lab_rt, &sync, &err), ERR_DENIED);
    shell("[ ! -e theirs/f ]");
}

static void removal_stops_at_a_bound_folder(void **state)
{
    (void)state;
    cleanup_free char *folder = str_printf("%s/work/theirs", lab_root);
    shell("echo 1 >ours/f; mkdir theirs/bound; mount --bind ours theirs/bound");
    int rv = file_remove_tree(folder, &err);
    shell("umount -l theirs/bound; [ -e ours/f ]");
    assert_true(rv < 0);
}

static void a_merge_that_was_cut_off_is_finished(void **state)
{
    (void)state;
    shell("echo 1 >ours/a; echo 2 >ours/b; cp ours/a theirs; echo half >theirs/.wherry-part; : "
          ">stamp");
    shell(": >theirs/b");
    assert_ok(store("true"));
    assert_ok(bring(0));
    shell("diff -r ours theirs");
}

static void late_and_moved_sets_change_nothing(void **state)
{
    (void)state;
    deploy("echo 1 >ours/f");
    shell("echo 2 >ours/f");
    assert_ok(store("true"));
    assert_ok(bring(9));
    assert_ok(bring(0));
    shell("[ $(cat theirs/*) = 1 ]");
}

static void wrong_content_is_noticed(void **state)
{
    (void)state;
    shell("echo before >ours/f");
    assert_int_equal(store("echo behind >ours/f"), ERR_CONFLICT);
    assert_false(image_fileset_have(lab_rt, stored));
    assert_ok(store("true"));
    shell("echo broken >../data/images/blobs/sha256/$(sha256sum <ours/f | cut -c1-64)");
    assert_int_equal(bring(10), ERR_CORRUPT);
    assert_false(image_fileset_have(lab_rt, stored));
    shell("[ -z \"$(ls -A theirs)\" ]");
    deploy("true");
    shell("diff -r ours theirs");
}

static void a_list_stays_inside_its_tree(void **state)
{
    (void)state;
    static const char *const paths[] = {"z",       "..",    "/z", "z/..", "z/y",
                                        "-link/z", "-link", "z/", "."};
    for (size_t i = 0; i < ARRAY_SIZE(paths); i++) {
        cleanup_fileset struct fileset set = {0}, read = {0};
        cleanup_buf struct buf list = BUF_INIT;
        fileset_add(&set, &(struct fileset_entry){.path = str_copy(""), .content = str_copy("")});
        fileset_add(&set, &(struct fileset_entry){.kind = FILESET_LINK,
                                                  .path = str_copy("-link"),
                                                  .content = str_copy("..")});
        fileset_add(&set,
                    &(struct fileset_entry){.path = str_copy(paths[i]), .content = str_copy("")});
        fileset_format(&set, &list);
        assert_int_equal(fileset_parse(list.data, list.len - 1, &read, &err), ERR_CORRUPT);
        assert_int_equal(fileset_parse(list.data, list.len, &read, &err), i ? ERR_CORRUPT : 0);
    }
}

static int open_runtime(void **state)
{
    (void)state;
    struct runtime_config config = lab_config();
    assert_ok(runtime_open(&config, &lab_rt, &err));
    return 0;
}

static int close_runtime(void **state)
{
    (void)state;
    lab_release();
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_tree_arrives_and_follows_changes_of_kind, fresh_folders),
        cmocka_unit_test_setup(nothing_that_a_program_wrote_is_lost, fresh_folders),
        cmocka_unit_test_setup(links_in_the_folder_are_not_followed, fresh_folders),
        cmocka_unit_test_setup(a_users_folder_is_not_reached_through_a_link, fresh_folders),
        cmocka_unit_test_setup(removal_stops_at_a_bound_folder, fresh_folders),
        cmocka_unit_test_setup(a_merge_that_was_cut_off_is_finished, fresh_folders),
        cmocka_unit_test_setup(late_and_moved_sets_change_nothing, fresh_folders),
        cmocka_unit_test_setup(wrong_content_is_noticed, fresh_folders),
        cmocka_unit_test(a_list_stays_inside_its_tree),
    };
    return lab_can_run() ? cmocka_run_group_tests_name("files", tests, open_runtime, close_runtime)
                         : 0;
}
