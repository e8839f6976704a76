/* SPDX-License-Identifier: Apache-2.0 */
/* A tree with every kind of file and attribute is the same after a conversion, in both directions.
 * A directory stands in for the file system on the DRBD device. */
#include "runtime/drbd/conversion.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/time/clock.h"
#include "runtime/common/internal.h"
#include "runtime/common/tree_copy.h"
#include "runtime/drbd/drbd_copy_fs.h"
#include "tests/unit/obstacle.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <unistd.h>

#include <cmocka.h>

#define COPY    "volumes/.copies/data.1"
#define SAME(a) "tree list volumes/data >listed && tree list " a " | diff listed -"

static char top[64], *repository;
static struct runtime rt;
static const struct drbd_copy drbd_copy = {.volume = "data", .id = 1};
static struct err error;

int drbd_copy_fs_create(struct runtime *runtime, const struct drbd_copy *copy, struct err *err)
{
    (void)runtime, (void)copy;
    return file_mkdirs("device", 0755, err);
}

int drbd_copy_fs_stage(struct runtime *runtime, const struct drbd_copy *copy, struct err *err)
{
    (void)runtime, (void)copy, (void)err;
    return open("device", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

bool drbd_copy_fs_is_mounted(const struct runtime *runtime, const struct drbd_copy *copy)
{
    (void)runtime, (void)copy;
    return true;
}

static void shell(const char *script)
{
    cleanup_free char *line =
        str_printf("tree() { python3 '%s/tests/e2e/lib/volumes/every_file.py' \"$@\"; }; %s",
                   repository, script);
    assert_int_equal(system(line), 0); /* NOLINT(cert-env33-c) */
}

static int setup(void **state)
{
    (void)state;
    str_fill(top, sizeof(top), "/var/tmp/wherry-conversion-XXXXXX");
    assert_non_null(mkdtemp(top));
    assert_int_equal(chdir(top), 0);
    shell("mkdir -p containers storage volumes/data " COPY " && tree make volumes/data");
    rt = (struct runtime){.data_dir = top, .run_dir = top, .boot_id = "first"};
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    return chdir("/") < 0 ? -1 : file_remove_tree(top, NULL);
}

static struct conversion *copy_ahead(enum conversion_way way)
{
    struct conversion *conversion;
    assert_int_equal(conversion_new(&rt, &drbd_copy, way, &conversion, &error), 0);
    for (int percent = 0; percent < 100;)
        assert_int_equal(conversion_copy_ahead(conversion, &percent, &error), 0);
    return conversion;
}

static void convert(enum conversion_way way)
{
    struct conversion *conversion = copy_ahead(way);
    shell("cd volumes/data && echo more >>acl && rm program && mv shared moved && mkdir new && "
          "cd new && tree make .");
    assert_int_equal(conversion_finish(conversion, &error), 0);
    conversion_free(conversion);
}

static void every_file_is_copied_in(void **state)
{
    (void)state;
    convert(CONVERSION_IN);
    shell(SAME("device"));
}

static void every_file_is_copied_out_and_installed(void **state)
{
    (void)state;
    convert(CONVERSION_OUT);
    shell("mv volumes/data unmounted");
    assert_int_equal(conversion_install(&rt, &drbd_copy, &error), 0);
    shell(SAME("unmounted"));
}

static void a_directory_that_was_replaced_meanwhile_is_not_converted(void **state)
{
    (void)state;
    struct conversion *conversion = copy_ahead(CONVERSION_IN);
    shell("mv volumes/data replaced && mkdir volumes/data && echo restored >volumes/data/file");
    assert_int_equal(conversion_finish(conversion, &error), ERR_CONFLICT);
    conversion_free(conversion);
}

static void a_pass_can_pause_after_any_item(void **state)
{
    struct tree_ahead ahead = {.is_exact = true};
    (void)state;
    cleanup_close int from = open("volumes/data", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    cleanup_close int to = open(COPY, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    for (int i = 0; i < 10; i++) {
        assert_int_equal(tree_copy_ahead_until(from, to, NULL, &ahead, clock_boot_ms(), &error), 0);
        assert_true(ahead.is_paused);
    }
    shell("echo more >>volumes/data/.wh.name");
    assert_int_equal(tree_copy_rest(from, to, &ahead, NULL, &error), 0);
    tree_ahead_release(&ahead);
    shell(SAME(COPY));
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(every_file_is_copied_in),
        CASE(every_file_is_copied_out_and_installed),
        CASE(a_directory_that_was_replaced_meanwhile_is_not_converted),
        CASE(a_pass_can_pause_after_any_item),
    };
    if (obstacle_reported())
        return 0;
    repository = getcwd(NULL, 0);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
