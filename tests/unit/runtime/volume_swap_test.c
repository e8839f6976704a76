/* SPDX-License-Identifier: Apache-2.0 */
/* Replacing a volume's contents, on one file system and across two, with a crash at every step. */
#include "runtime/volume/volume_exchange.h"

#include "base/base.h"
#include "base/fs/file.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <sys/ptrace.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>
#include <dirent.h>

#define OLD_FILES "750 a=old keep=old sub/ sub/b=old"
#define NEW_FILES "711 a=new more=new sub/ sub/b=new"

static char top[64], other[64], volume[96], work[96];

static void put(const char *dir, const char *name, const char *text)
{
    cleanup_free char *path = str_printf("%s/%s", dir, name);
    cleanup_free char *parent = str_printf("%.*s", (int)(strrchr(path, '/') - path), path);
    assert_int_equal(file_mkdirs(parent, 0755, NULL), 0);
    assert_int_equal(file_write_fast(path, text, strlen(text), 0644, NULL), 0);
}

static void list(const char *dir, const char *prefix, struct buf *out)
{
    struct dirent **entries;
    const int n = scandir(dir, &entries, NULL, alphasort);
    for (int i = 0; i < n; i++) {
        cleanup_free struct dirent *e = entries[i];
        cleanup_free char *path = str_printf("%s/%s", dir, e->d_name);
        cleanup_free char *below = str_printf("%s%s/", prefix, e->d_name);
        if (str_equal(e->d_name, ".") || str_equal(e->d_name, ".."))
            continue;
        buf_printf(out, " %s%s%c", prefix, e->d_name, e->d_type == DT_DIR ? '/' : '=');
        if (e->d_type == DT_DIR)
            list(path, below, out);
        else
            file_read(path, 100, out, NULL);
    }
    if (n >= 0)
        free(entries);
}

static void assert_files(const char *dir, const char *name, const char *expected)
{
    cleanup_free char *path = str_printf("%s/%s", dir, name);
    cleanup_buf struct buf out = BUF_INIT;
    struct stat st;
    assert_int_equal(stat(path, &st), 0);
    buf_printf(&out, "%o", st.st_mode & 0777);
    list(path, "", &out);
    assert_string_equal(out.data, expected);
}

static struct volume_exchange prepare(bool two_file_systems, const char *entry)
{
    snprintf(volume, sizeof(volume), "%s/volume", top);
    snprintf(work, sizeof(work), "%s/work", two_file_systems ? other : top);
    assert_int_equal(file_remove_tree(volume, NULL) | file_remove_tree(work, NULL), 0);
    cleanup_free char *new = str_printf("%s/new", work);
    put(volume, "a", "old");
    put(volume, "keep", "old");
    put(volume, "sub/b", "old");
    put(new, *entry ? "b" : "sub/b", "new");
    if (!*entry) {
        put(new, "a", "new");
        put(new, "more", "new");
    }
    assert_int_equal(chmod(volume, 0750) | chmod(new, 0711), 0);
    return (struct volume_exchange){.directory = volume, .work = work, .entry = entry};
}

typedef int (*step_cb)(const struct volume_exchange *exchange, struct err *err);

static void must(step_cb step, const struct volume_exchange *exchange)
{
    struct err err = {0};
    if (step(exchange, &err) < 0)
        fail_msg("%s", err.msg);
}

static bool changes_files(pid_t pid)
{
    static const uint64_t calls[] = {SYS_renameat, SYS_renameat2, SYS_unlinkat,
                                     SYS_mkdirat,  SYS_fchmod,    SYS_fsync};
    struct __ptrace_syscall_info info;
    if (syscall(SYS_ptrace, PTRACE_GET_SYSCALL_INFO, pid, sizeof(info), &info) <= 0 ||
        info.op != PTRACE_SYSCALL_INFO_ENTRY)
        return false;
    for (size_t i = 0; i < ARRAY_SIZE(calls); i++)
        if (info.entry.nr == calls[i])
            return true;
    return false;
}

/* Run @step in a child that is killed before its @nth change. False if it has fewer. */
static bool crash(step_cb step, const struct volume_exchange *exchange, int nth)
{
    int status;
    const pid_t pid = fork();
    if (pid == 0) {
        syscall(SYS_ptrace, PTRACE_TRACEME, 0L, 0L, 0L);
        raise(SIGSTOP);
        _exit(step(exchange, &(struct err){0}) < 0);
    }
    assert_int_equal(waitpid(pid, &status, WUNTRACED), pid);
    if (syscall(SYS_ptrace, PTRACE_SETOPTIONS, pid, 0L, (long)PTRACE_O_TRACESYSGOOD) < 0)
        nth = -1;
    while (WIFSTOPPED(status) && nth > 0) {
        syscall(SYS_ptrace, PTRACE_SYSCALL, pid, 0L, 0L);
        assert_int_equal(waitpid(pid, &status, 0), pid);
        nth -= WIFSTOPPED(status) && changes_files(pid);
    }
    if (!WIFSTOPPED(status)) {
        assert_int_equal(status, 0);
        return false;
    }
    kill(pid, SIGKILL);
    assert_int_equal(waitpid(pid, &status, 0), pid);
    if (nth < 0)
        skip(); /* an emulator has no ptrace */
    return true;
}

static void test_a_swap_continues_after_a_crash_at_any_step(void **state)
{
    (void)state;
    for (int variant = 0; variant < 4; variant++) {
        const char *entry = variant & 2 ? "sub/b" : "";
        int nth = 0;
        for (bool crashed = true; crashed;) {
            const struct volume_exchange exchange = prepare(variant & 1, entry);
            crashed = crash(volume_exchange_run, &exchange, ++nth);
            must(volume_exchange_run, &exchange);
            assert_files(volume, ".", *entry ? "750 a=old keep=old sub/ sub/b=new" : NEW_FILES);
            assert_files(work, "old", *entry ? "755 b=old" : OLD_FILES);
        }
        assert_true(nth > 10);
    }
}

static void test_a_swap_can_be_undone_at_any_step(void **state)
{
    (void)state;
    for (int variant = 0; variant < 4; variant++)
        for (int nth = 1, crashed = true; crashed; nth++) {
            const struct volume_exchange exchange =
                prepare(variant & 1, variant & 2 ? "sub/b" : "");
            crashed = crash(volume_exchange_run, &exchange, nth);
            must(volume_exchange_undo, &exchange);
            assert_files(volume, ".", OLD_FILES);
        }
}

static void test_an_undo_continues_after_a_crash_at_any_step(void **state)
{
    (void)state;
    for (int variant = 0; variant < 4; variant++)
        for (int nth = 1, crashed = true; crashed; nth++) {
            const struct volume_exchange exchange =
                prepare(variant & 1, variant & 2 ? "sub/b" : "");
            must(volume_exchange_run, &exchange);
            crashed = crash(volume_exchange_undo, &exchange, nth);
            must(volume_exchange_undo, &exchange);
            assert_files(volume, ".", OLD_FILES);
        }
}

static void test_missing_parents_are_created_but_links_are_not_followed(void **state)
{
    struct volume_exchange exchange = prepare(false, "link/b");
    cleanup_free char *link = str_printf("%s/link", volume);
    (void)state;
    assert_int_equal(symlink("sub", link), 0);
    assert_true(volume_exchange_run(&exchange, &(struct err){0}) < 0);
    assert_true(volume_exchange_clear(volume, "link", &(struct err){0}) < 0);
    assert_files(volume, "sub", "755 b=old");
    exchange.entry = "x/y/b";
    must(volume_exchange_run, &exchange);
    assert_files(volume, "x", "750 y/ y/b=new");
}

static void test_nothing_is_moved_if_the_new_files_are_gone(void **state)
{
    const struct volume_exchange exchange = prepare(false, "");
    cleanup_free char *new = str_printf("%s/new", work);
    (void)state;
    assert_int_equal(file_remove_tree(new, NULL), 0);
    assert_int_equal(volume_exchange_run(&exchange, &(struct err){0}), ERR_NOTFOUND);
    assert_files(volume, ".", OLD_FILES);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_swap_continues_after_a_crash_at_any_step),
        cmocka_unit_test(test_a_swap_can_be_undone_at_any_step),
        cmocka_unit_test(test_an_undo_continues_after_a_crash_at_any_step),
        cmocka_unit_test(test_missing_parents_are_created_but_links_are_not_followed),
        cmocka_unit_test(test_nothing_is_moved_if_the_new_files_are_gone),
    };
    umask(022);
    str_fill(top, sizeof(top), "/dev/shm/wherry-swap-XXXXXX");
    str_fill(other, sizeof(other), "/var/tmp/wherry-swap-XXXXXX");
    check(mkdtemp(top) && mkdtemp(other));
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    file_remove_tree(top, NULL);
    file_remove_tree(other, NULL);
    return failed;
}
