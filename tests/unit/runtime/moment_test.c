/* SPDX-License-Identifier: Apache-2.0 */
/* Moments of a tree that changes before, during and after the pause. */
#include "runtime/moment/moment.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/time/clock.h"
#include "runtime/common/internal.h"
#include "runtime/moment/view.h"

#include <fcntl.h>
#include <linux/capability.h>
#include <setjmp.h>
#include <stdarg.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <cmocka.h>

enum {
    FILE_MAX = 16 << 20,
};

static char top[64];
static struct runtime rt = {.data_dir = top, .run_dir = top};
static atomic_bool cancel;
static struct moment *moment;
static const char *in_pause; /* a script that runs in each pause */
static int obstacles, pauses, draft_reads;
static struct buf contents;
static struct err err;

static void shell(const char *script)
{
    assert_int_equal(system(script), 0); /* NOLINT(cert-env33-c) */
}

static char *find_obstacle(void *arg)
{
    (void)arg;
    if (in_pause)
        shell(in_pause);
    return pauses++ < obstacles ? str_copy("not now") : NULL;
}

static void survey(int64_t since_ms, int64_t reserve_bytes)
{
    moment = moment_new(&(struct moment_request){.capture = {.volume = "v",
                                                             .from = "from",
                                                             .to = "shadows",
                                                             .reserve_bytes = reserve_bytes,
                                                             .cancel = &cancel},
                                                 .since_ms = since_ms,
                                                 .find_obstacle = find_obstacle});
    assert_int_equal(moment_survey(moment, &err), 0);
}

static const struct listing_entry *entry_at(const char *path)
{
    const struct listing_entry *entry = listing_find(moment_listing(moment), path);
    assert_non_null(entry);
    return entry;
}

static void *open_draft(void *arg, const char *path)
{
    (void)arg;
    return str_printf("draft/%s", path);
}

static int read_draft(void *path, char *ret, size_t len, int64_t offset, struct err *why)
{
    cleanup_close int fd = open(path, O_RDONLY | O_CLOEXEC);
    draft_reads++;
    return pread(fd, ret, len, offset) == (ssize_t)len ? 0 : err_set(why, ERR_IO, "short");
}

/* Reads @path into @contents as restic does. Returns NULL if that fails. */
static const char *read_file(const char *path)
{
    static const struct moment_draft draft = {open_draft, read_draft, free, NULL};
    static char block[512 << 10];
    struct moment_file *file = moment_open(moment, entry_at(path), &draft);
    int64_t n = file ? 1 : -1;
    buf_reset(&contents);
    while (n > 0 && (n = moment_read(file, block, sizeof(block), (int64_t)contents.len, &err)) > 0)
        buf_append(&contents, block, (size_t)n);
    moment_close(file);
    return n < 0 ? NULL : str_or_empty(contents.data);
}

static void assert_reads_as(const char *path, const char *expected_path)
{
    cleanup_buf struct buf expected = BUF_INIT;
    assert_int_equal(file_read(expected_path, FILE_MAX, &expected, &err), 0);
    assert_non_null(read_file(path));
    assert_int_equal(contents.len, expected.len);
    assert_true(memcmp(contents.data, expected.data, expected.len) == 0);
}

static void assert_flaw_has(const char *text)
{
    assert_non_null(strstr(str_or_empty(moment_flaw(moment)), text));
}

static int setup(void **state)
{
    (void)state;
    str_fill(top, sizeof(top), "/var/tmp/moment_XXXXXX");
    obstacles = pauses = draft_reads = 0;
    in_pause = NULL;
    return !mkdtemp(top) || chdir(top) < 0 || mkdir("from", 0700) < 0 ||
           mkdir("containers", 0700) < 0;
}

static int teardown(void **state)
{
    (void)state;
    moment_free(steal(&moment));
    buf_release(&contents);
    return file_remove_tree(top, &err);
}

static void what_changes_after_the_moment_is_not_in_it(void **state)
{
    (void)state;
    shell("cd from && mkdir d && echo a >d/a && echo b >b && echo early >gone && "
          "truncate -s 9M holes && echo x | dd of=holes bs=1M seek=3 conv=notrunc status=none");
    survey(0, 0);
    shell("cd from && echo A >d/a && rm gone && echo c >c && ln c twin && cp holes ..");
    moment_take(&rt, &moment, 1);
    shell("cd from && mv d e && echo later >>e/a && rm b && echo later >c && echo later >holes");
    assert_string_equal(read_file("d/a"), "A\n");
    assert_string_equal(read_file("b"), "b\n");
    assert_string_equal(read_file("twin"), "c\n");
    assert_reads_as("holes", "holes");
    assert_null(listing_find(moment_listing(moment), "gone"));
    assert_null(moment_flaw(moment));
    shell("[ $(du -sk shadows | cut -f1) -lt 200 ]");
}

static void a_file_that_the_last_backup_has_is_not_copied_but_checked(void **state)
{
    (void)state;
    shell("cd from && mkdir d && echo a >d/a && echo b >b && echo c >c && sleep 2.1");
    survey(clock_wall_ms() - 1000, 0);
    if (!moment_listing(moment)->disks[0].tracks_writes)
        skip();
    moment_take(&rt, &moment, 1);
    assert_int_equal(pauses, 0);
    shell("[ -z \"$(ls shadows)\" ]");
    assert_int_equal(moment_describe(moment, entry_at("b")).changed_ns, entry_at("b")->changed_ns);
    shell("cd from && mv d e && echo B >b");
    /* It takes a handle, which root in a container may not open. */
    if (geteuid() == 0 && prctl(PR_CAPBSET_READ, CAP_DAC_READ_SEARCH) == 1)
        assert_string_equal(read_file("d/a"), "a\n");
    assert_null(moment_flaw(moment));
    assert_string_equal(read_file("b"), "B\n");
    assert_flaw_has("./b changed while it was read");

    assert_int_equal(moment_survey(moment, &err), 0);
    shell("cd from && mv b c");
    assert_null(read_file("c"));
    assert_flaw_has("./c changed");
}

static void a_file_that_has_just_changed_is_read_again_by_the_next_backup(void **state)
{
    (void)state;
    shell("echo a >from/a");
    survey(0, 0);
    shell("touch from/a");
    in_pause = "echo b >from/a";
    moment_take(&rt, &moment, 1);
    assert_int_not_equal(moment_describe(moment, entry_at("a")).changed_ns,
                         entry_at("a")->changed_ns);
}

static void a_write_during_the_pause_is_a_flaw_of_that_file_alone(void **state)
{
    (void)state;
    shell("cd from && echo a >a && echo b >b");
    survey(0, 0);
    shell("touch from/a");
    in_pause = "sleep 0.02 && echo more >>from/a";
    moment_take(&rt, &moment, 1);
    assert_int_equal(pauses, 3);
    assert_flaw_has("./a is being changed from outside");
    assert_false(moment_has(moment, entry_at("a")));
    assert_true(moment_has(moment, entry_at("b")));
}

static void an_obstacle_takes_another_pause_and_is_a_flaw_if_it_stays(void **state)
{
    (void)state;
    shell("echo a >from/a");
    survey(0, 0);
    shell("touch from/a");
    obstacles = 2;
    moment_take(&rt, &moment, 1);
    assert_int_equal(pauses, 3);
    assert_null(moment_flaw(moment));
    obstacles = 1000;
    assert_int_equal(moment_survey(moment, &err), 0);
    shell("touch from/a");
    moment_take(&rt, &moment, 1);
    assert_flaw_has("not now");
    assert_false(moment_has(moment, entry_at("a")));
}

#define OVERWRITE(block) "echo x | dd of=from/big bs=16k conv=notrunc status=none seek=" #block

static void a_large_file_is_copied_whole_if_there_is_ample_room(void **state)
{
    (void)state;
    shell("head -c 5000000 /dev/urandom >from/big && cp -r from draft");
    survey(0, 0);
    moment_begin_draft(moment);
    assert_reads_as("big", "draft/big");
    moment_end_draft(moment);
    shell(OVERWRITE(7) " && echo tail >>from/big && cp from/big expected");
    assert_int_equal(moment_survey(moment, &err), 0);
    moment_take(&rt, &moment, 1);
    shell(OVERWRITE(7) " && " OVERWRITE(100));
    assert_reads_as("big", "expected");
    assert_int_equal(draft_reads, 0);
    assert_null(moment_flaw(moment));
}

static void too_much_change_takes_a_draft(void **state)
{
    (void)state;
    shell("echo a >from/a");
    survey(0, 0);
    assert_false(moment_needs_draft(moment));
    moment_free(moment);
    survey(0, INT64_MAX / 2);
    assert_true(moment_needs_draft(moment));
    shell("touch from/a");
    assert_int_equal(moment_survey(moment, &err), 0);
    moment_take(&rt, &moment, 1);
    assert_flaw_has("./a is in use, and this node has no room");
}

static void sparse_files_cannot_exhaust_the_memory(void **state)
{
    (void)state;
    shell("truncate -s 1T from/huge");
    survey(0, 0);
    shell("touch from/huge");
    moment_take(&rt, &moment, 1);
    assert_flaw_has("GiB of files have changed");
}

static void a_stopped_view_leaves_the_descriptors_of_others_alone(void **state)
{
    struct view *view;
    int others[8];
    (void)state;
    if (view_check(&err) < 0)
        skip();
    survey(0, 0);
    assert_int_equal(view_start(moment, NULL, &view, &err), 0);
    assert_int_equal(view_stop(view, &err), 0);
    for (size_t i = 0; i < ARRAY_SIZE(others); i++)
        others[i] = open("/dev/null", O_RDONLY | O_CLOEXEC);
    view_free(view);
    for (size_t i = 0; i < ARRAY_SIZE(others); i++)
        assert_int_equal(close(others[i]), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(what_changes_after_the_moment_is_not_in_it),
        TEST(a_file_that_the_last_backup_has_is_not_copied_but_checked),
        TEST(a_file_that_has_just_changed_is_read_again_by_the_next_backup),
        TEST(a_write_during_the_pause_is_a_flaw_of_that_file_alone),
        TEST(an_obstacle_takes_another_pause_and_is_a_flaw_if_it_stays),
        TEST(a_large_file_is_copied_whole_if_there_is_ample_room),
        TEST(too_much_change_takes_a_draft),
        TEST(sparse_files_cannot_exhaust_the_memory),
        TEST(a_stopped_view_leaves_the_descriptors_of_others_alone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
