/* SPDX-License-Identifier: Apache-2.0 */
/* A volume is browsed, whatever a container has put into it. */
#include "runtime/volume/volume_files.h"

#include "base/base.h"
#include "base/fs/file.h"

#include <fcntl.h>
#include <setjmp.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

static char root[32];
static int top;
static struct err err;

static void put(const char *path, const char *text)
{
    assert_int_equal(file_write_fast(path, text, strlen(text), 0644, NULL), 0);
}

/* The volume is the working directory, and ../secret is outside it. */
static int enter_volume(void **state)
{
    (void)state;
    str_fill(root, sizeof(root), "/tmp/wherry-files-XXXXXX");
    if (!mkdtemp(root) || chdir(root) < 0 || mkdir("volume", 0700) < 0 || chdir("volume") < 0)
        return -1;
    put("../secret", "secret");
    top = open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return 0;
}

static int remove_volume(void **state)
{
    (void)state;
    close(top);
    return chdir("/") < 0 ? -1 : file_remove_tree(root, NULL);
}

/* Its name is not set. */
static struct volume_file listed(const char *path, const char *name)
{
    struct volume_files list;
    struct volume_file found = {0};
    assert_int_equal(volume_files_list(top, path, &list, &err), 0);
    for (size_t i = 0; i < list.files_n; i++)
        if (str_equal(list.files[i].name, name))
            found = list.files[i];
    volume_files_release(&list);
    assert_non_null(found.type);
    found.name = NULL;
    return found;
}

static void release_piece(struct volume_piece *piece)
{
    free(piece->data);
    free(piece->stamp);
}

static void assert_holds(const char *path, const char *text)
{
    struct volume_piece piece;
    assert_int_equal(volume_files_read(top, path, 0, "", &piece, &err), 0);
    assert_int_equal(piece.len, strlen(text));
    assert_memory_equal(piece.data, text, piece.len);
    assert_false(piece.changed);
    release_piece(&piece);
}

static int read_result(const char *path, int64_t offset, const char *stamp)
{
    return volume_files_read(top, path, offset, stamp, &(struct volume_piece){0}, &err);
}

static int list_result(const char *path)
{
    return volume_files_list(top, path, &(struct volume_files){0}, &err);
}

static void every_name_is_text_and_leads_to_its_file(void **state)
{
    static const char *const names[][2] = {
        {"<img src=x> größe", "<img src=x> größe"},
        {"gr\xf6n", "gr\\xf6n"},
        {"gr\\xf6n", "gr\\x5cxf6n"},
        {"a\\b\\", "a\\b\\"},
        {"two\nlines\x1b", "two\\x0alines\\x1b"},
        {"cut\xc3", "cut\\xc3"},
    };
    (void)state;
    assert_int_equal(mkdir("\xff", 0700), 0);
    assert_string_equal(listed("", "\\xff").type, "dir");
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        cleanup_free char *raw = str_printf("\xff/%s", names[i][0]);
        cleanup_free char *path = str_printf("\\xff/%s", names[i][1]);
        put(raw, names[i][1]);
        assert_int_equal(listed("\\xff", names[i][1]).size_bytes, strlen(names[i][1]));
        assert_holds(path, names[i][1]);
    }
    static const char *const invalid[] = {"\\x", "\\xf", "\\xzz", "\\xff\\x00"};
    for (size_t i = 0; i < ARRAY_SIZE(invalid); i++)
        assert_int_equal(list_result(invalid[i]), ERR_INVALID);
}

static void nothing_outside_is_reached(void **state)
{
    (void)state;
    cleanup_free char *absolute = str_printf("%s/secret", root);
    assert_int_equal(symlink(absolute, "link"), 0);
    assert_int_equal(symlink("..", "up"), 0);
    assert_string_equal(listed("", "link").type, "symlink");
    assert_string_equal(listed("", "up").type, "symlink");
    static const char *const files[] = {"link", "up/secret", "../secret", "\\x2e.\\x2fsecret"};
    for (size_t i = 0; i < ARRAY_SIZE(files); i++)
        assert_int_equal(read_result(files[i], 0, ""), ERR_INVALID);
    assert_int_equal(read_result(absolute, 0, ""), ERR_NOTFOUND);
    assert_int_equal(list_result("up"), ERR_INVALID);
    assert_int_equal(list_result(".."), ERR_INVALID);
}

static void a_fifo_is_listed_but_not_read(void **state)
{
    (void)state;
    assert_int_equal(mkfifo("fifo", 0600), 0);
    assert_string_equal(listed("", "fifo").type, "fifo");
    assert_int_equal(read_result("fifo", 0, ""), ERR_INVALID);
    assert_non_null(strstr(err.msg, "not a regular file"));
    assert_true(list_result("fifo") < 0); /* opening it would wait for a writer */
}

static void a_long_listing_is_cut(void **state)
{
    struct volume_files list;
    (void)state;
    for (int i = 1; i <= VOLUME_FILES_MAX + 1; i++) {
        cleanup_free char *name = str_printf("%d", i);
        assert_int_equal(symlink("x", name), 0);
        if (i < VOLUME_FILES_MAX)
            continue;
        assert_int_equal(volume_files_list(top, "", &list, &err), 0);
        assert_int_equal(list.files_n, VOLUME_FILES_MAX);
        assert_int_equal(list.cut, i > VOLUME_FILES_MAX);
        volume_files_release(&list);
    }
}

static void a_later_piece_tells_what_happened_to_the_file(void **state)
{
    struct volume_piece first, next;
    (void)state;
    put("log", "");
    assert_int_equal(truncate("log", VOLUME_PIECE_BYTES + 5), 0);
    assert_int_equal(volume_files_read(top, "log", 0, "", &first, &err), 0);
    assert_int_equal(first.len, VOLUME_PIECE_BYTES);
    assert_int_equal(first.size_bytes, VOLUME_PIECE_BYTES + 5);
    for (int more = 0; more < 2; more++) {
        if (more)
            assert_int_equal(truncate("log", VOLUME_PIECE_BYTES + 6), 0);
        assert_int_equal(
            volume_files_read(top, "log", VOLUME_PIECE_BYTES, first.stamp, &next, &err), 0);
        assert_int_equal(next.len, 5 + more);
        assert_int_equal(next.changed, more);
        release_piece(&next);
    }
    /* Only a first piece is recorded in the audit trail. */
    assert_int_equal(read_result("log", 1, ""), ERR_INVALID);
    assert_int_equal(read_result("log", 0, "x"), ERR_CONFLICT);
    assert_int_equal(read_result("log", -1, first.stamp), ERR_INVALID);
    put("new", "new");
    assert_int_equal(rename("new", "log"), 0);
    assert_int_equal(read_result("log", 1, first.stamp), ERR_CONFLICT);
    release_piece(&first);
}

#define IN_VOLUME(test) cmocka_unit_test_setup_teardown(test, enter_volume, remove_volume)

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_VOLUME(every_name_is_text_and_leads_to_its_file),
        IN_VOLUME(nothing_outside_is_reached),
        IN_VOLUME(a_fifo_is_listed_but_not_read),
        IN_VOLUME(a_long_listing_is_cut),
        IN_VOLUME(a_later_piece_tells_what_happened_to_the_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
