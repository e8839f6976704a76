/* SPDX-License-Identifier: Apache-2.0 */
/* Copies for backups: in two passes with changes in between, and ended early. */
#include "runtime/common/tree_copy.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/volume/volume_capture.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

static void shell(const char *script)
{
    assert_int_equal(system(script), 0); /* NOLINT(cert-env33-c) */
}

static void the_second_pass_copies_exactly_what_has_changed(void **state)
{
    char top[] = "/tmp/tree_ahead_XXXXXX";
    struct tree_ahead ahead = {0};
    struct stat before, after;
    struct err err;
    (void)state;
    assert_non_null(mkdtemp(top));
    assert_int_equal(chdir(top), 0);
    shell("mkdir to from && cd from && mkdir a b gone was_dir && echo a >a/x && echo b >b/x && "
          "for f in same edited gone/x removed was_file linked mode; do echo old >$f; done && "
          "touch -d 2020-01-01 a/x b/x edited && sleep 1.1");
    cleanup_close int from = open("from", O_RDONLY | O_CLOEXEC);
    cleanup_close int to = open("to", O_RDONLY | O_CLOEXEC);
    tree_copy_ahead(from, to, NULL, &ahead);
    assert_int_equal(stat("to/same", &before), 0);
    shell("cd from && echo new >edited && touch -d 2020-01-01 edited && mv a c && mv b a && mv c b "
          "&& rm -r gone removed was_file was_dir && mkdir was_file && echo new >was_dir && "
          "ln linked twin && chmod 600 mode && ln -s same link");
    assert_int_equal(tree_copy_rest(from, to, &ahead, NULL, &err), 0);
    shell("diff -r from to && list() { find $1 -printf '%P %y %m %n\\n' | sort; } && "
          "[ \"$(list from)\" = \"$(list to)\" ]");
    assert_int_equal(stat("to/same", &after), 0);
    assert_memory_equal(&before.st_ctim, &after.st_ctim, sizeof(before.st_ctim));
    tree_ahead_release(&ahead);
    assert_int_equal(file_remove_tree(top, &err), 0);
}

static void a_capture_ends_when_it_is_canceled_or_would_fill_the_disk(void **state)
{
    char top[] = "/dev/shm/tree_ahead_XXXXXX";
    atomic_bool cancel = true;
    struct volume_capture capture = {.volume = "v", .from = "from", .to = "a", .cancel = &cancel};
    struct err err;
    (void)state;
    assert_non_null(mkdtemp(top));
    assert_int_equal(chdir(top), 0);
    shell("mkdir from && echo data >from/file");
    assert_int_equal(volume_capture_copy(&capture, &err), ERR_CANCELED);
    cancel = false;
    capture.to = "b";
    capture.reserve_bytes = INT64_MAX / 2;
    assert_int_equal(volume_capture_copy(&capture, &err), ERR_NOSPACE);
    assert_int_equal(file_remove_tree(top, &err), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_capture_ends_when_it_is_canceled_or_would_fill_the_disk),
        cmocka_unit_test(the_second_pass_copies_exactly_what_has_changed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
