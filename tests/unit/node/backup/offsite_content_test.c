/* SPDX-License-Identifier: Apache-2.0 */
/* Images, file sets and changed files are saved, lost, and brought back. */
#include "base/base.h"
#include "cli/common/files_scan.h"
#include "node/backup/state/offsite_file.h"
#include "node/backup/state/offsite_image.h"
#include "runtime/image/image_fileset.h"
#include "runtime/image/image_upload.h"
#include "runtime/volume/files_copy.h"
#include "tests/unit/runtime/runtime_lab.h"

#include <sys/mman.h>

#define shell(...) lab_command("set -e; " __VA_ARGS__)

static char saved[128]; /* the content of the snapshot */
static char manifest[DIGEST_TEXT];

static int open_runtime(void **state)
{
    struct runtime_config config = lab_config();
    (void)state;
    assert_ok(runtime_open(&config, &lab_rt, &err));
    snprintf(saved, sizeof(saved), "%s/saved", lab_root);
    return 0;
}

static int close_runtime(void **state)
{
    (void)state;
    lab_release();
    return 0;
}

static int open_with_image(void **state)
{
    struct image image = {0};
    open_runtime(state);
    lab_load_image();
    assert_ok(image_find(lab_rt, "busybox", &image, &err));
    str_fill(manifest, sizeof(manifest), image.digest);
    image_release(&image);
    return 0;
}

static void lose_the_node(void)
{
    runtime_close(lab_rt);
    shell("rm -r %s/data", lab_root);
    open_runtime(NULL);
}

static void save(const struct offsite_image *image)
{
    int64_t bytes = 0;
    assert_ok(offsite_image_save(lab_rt, image, saved, NULL, &bytes, &err));
    assert_true(bytes > 0);
}

static void save_lose_and_load(const struct offsite_image *image)
{
    save(image);
    lose_the_node();
    assert_false(offsite_image_is_here(lab_rt, image));
    assert_ok(offsite_image_load(lab_rt, saved, image->tag, NULL, &err));
    assert_true(offsite_image_is_here(lab_rt, image));
}

static void assert_names_the_image(const char *name)
{
    struct image image = {0};
    assert_ok(image_find(lab_rt, name, &image, &err));
    assert_string_equal(image.digest, manifest);
    image_release(&image);
}

static void a_pinned_image_comes_back_with_its_digest_and_tag(void **state)
{
    cleanup_free char *reference = str_printf("app@%s", manifest);
    (void)state;
    save_lose_and_load(
        &(struct offsite_image){.item = manifest, .reference = reference, .tag = "app:1"});
    assert_names_the_image(reference);
    assert_names_the_image("app:1");
}

static void an_image_that_is_known_only_by_its_tag_comes_back(void **state)
{
    (void)state;
    save_lose_and_load(&(struct offsite_image){.reference = "busybox", .by_tag = true});
    assert_names_the_image("busybox");
}

static void an_index_keeps_its_digest_although_no_node_has_one_of_its_platforms(void **state)
{
    cleanup_buf struct buf own = BUF_INIT;
    char digest[DIGEST_TEXT];
    (void)state;
    assert_ok(image_store_read(lab_rt, manifest, &own, &err));
    cleanup_free char *index = str_printf(
        "{\"schemaVersion\":2,\"mediaType\":\"" IMAGE_TYPE_OCI_INDEX "\",\"manifests\":["
        "{\"digest\":\"sha256:%064d\",\"size\":9,\"platform\":{\"os\":\"linux\",\"architecture\":"
        "\"s390x\"}},{\"digest\":\"%s\",\"size\":%zu,\"platform\":{\"os\":\"linux\","
        "\"architecture\":\"amd64\"}}]}",
        0, manifest, own.len);
    fileset_digest(index, strlen(index), digest);
    assert_ok(image_upload_bytes(lab_rt, index, strlen(index), digest, &err));
    cleanup_free char *reference = str_printf("app@%s", digest);
    save_lose_and_load(&(struct offsite_image){.item = digest, .reference = reference});
    assert_names_the_image(reference);
}

static void a_damaged_blob_is_neither_saved_nor_loaded(void **state)
{
    const struct offsite_image image = {.reference = "busybox", .by_tag = true};
    cleanup_free char *again = str_printf("%s-again", saved);
    int64_t bytes;
    (void)state;
    save(&image);
    shell("cd %s/blobs/sha256; echo x | dd of=$(ls -S | head -1) conv=notrunc 2>/dev/null", saved);
    assert_int_equal(offsite_image_save(lab_rt, &image, again, NULL, &bytes, &err), ERR_NOTFOUND);
    lose_the_node();
    assert_int_equal(offsite_image_load(lab_rt, saved, "", NULL, &err), ERR_CORRUPT);
    assert_false(offsite_image_is_here(lab_rt, &image));
}

static int on_piece(void *fd, const void *data, size_t len, struct err *why)
{
    (void)why;
    return fd_write_all(*(int *)fd, data, len);
}

static void deploy_file(char digest[DIGEST_TEXT])
{
    cleanup_free char *path = str_printf("%s/project", lab_root);
    cleanup_close int fd = memfd_create("upload", MFD_CLOEXEC);
    struct image_blob blobs[FILESET_BLOBS_MAX];
    struct files_scan scan;
    shell("mkdir %s; echo deployed >%s/conf", path, path);
    assert_ok(files_scan(path, &(struct files_scan_options){0}, &scan, &err));
    for (size_t i = 0; i < scan.blobs_n; i++) {
        str_fill(blobs[i].digest, sizeof(blobs[i].digest), scan.blobs[i].digest);
        blobs[i].size = scan.blobs[i].size;
        if (i < FILES_BLOB_PACKS)
            assert_ok(fd_write_all(fd, scan.documents[i].data, scan.documents[i].len));
        else
            assert_ok(files_scan_read(&scan, &scan.set.entries[1], on_piece, &fd, &err));
    }
    str_fill(digest, DIGEST_TEXT, scan.digest);
    assert_ok(image_fileset_put(lab_rt, digest, fd, blobs, scan.blobs_n, &err));
    files_scan_release(&scan);
}

static void a_changed_file_comes_back_over_its_deployed_version(void **state)
{
    char digest[DIGEST_TEXT];
    const struct change_file_written file = {.stack = "app", .source = "./conf", .digest = digest};
    const struct files_copy copy = {
        .stack = "app", .source = "./conf", .digest = digest, .user = "t1", .writable = true};
    cleanup_free char *mounted = NULL, *changed = NULL, *mounted_again = NULL;
    cleanup_free char *backup = str_printf("%s-file", saved);
    (void)state;
    deploy_file(digest);
    assert_ok(files_copy_take(lab_rt, &copy, &mounted, &err));
    assert_int_equal(offsite_file_locate(lab_rt, &file, &changed, &err), ERR_NOTFOUND);
    shell("cd %s; echo new >conf; chown 7:8 conf; chmod 640 conf", mounted);
    assert_ok(offsite_file_locate(lab_rt, &file, &changed, &err));
    shell("cp -a %s %s", changed, backup);
    cleanup_free char *reference = str_printf(FILESET_NAME "@%s", digest);
    save_lose_and_load(
        &(struct offsite_image){.item = digest, .reference = reference, .is_files = true});
    assert_ok(offsite_file_put(lab_rt, &file, backup, &err));
    assert_ok(files_copy_take(lab_rt, &copy, &mounted_again, &err));
    shell("cd %s; [ $(cat conf):$(stat -c %%u:%%g:%%a conf) = new:7:8:640 ]", mounted_again);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, open_with_image, close_runtime)
    const struct CMUnitTest tests[] = {
        T(a_pinned_image_comes_back_with_its_digest_and_tag),
        T(an_image_that_is_known_only_by_its_tag_comes_back),
        T(an_index_keeps_its_digest_although_no_node_has_one_of_its_platforms),
        T(a_damaged_blob_is_neither_saved_nor_loaded),
        cmocka_unit_test_setup_teardown(a_changed_file_comes_back_over_its_deployed_version,
                                        open_runtime, close_runtime),
    };
    return lab_can_run() ? cmocka_run_group_tests_name("offsite_content", tests, NULL, NULL) : 0;
}
