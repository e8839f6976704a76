/* SPDX-License-Identifier: Apache-2.0 */
/* The copier: what it keeps, what later passes send, and items that are hostile. */
#include "base/base.h"
#include "base/fs/file.h"
#include "base/tree/tree_reader.h"
#include "base/tree/tree_writer.h"
#include "tests/unit/scale.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <sys/mman.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cmocka.h>

static char *top;
static int from, to;
static struct tree_reader *reader;
static struct tree_writer *writer;
static struct err err;

static void shell(const char *script)
{
    assert_int_equal(system(script), 0); /* NOLINT(cert-env33-c) */
}

static int begin_in(const char *parent)
{
    top = str_printf("%s/tree_XXXXXX", parent);
    assert_non_null(mkdtemp(top));
    assert_int_equal(chdir(top) | mkdir("from", 0755) | mkdir("to", 0700), 0);
    from = open("from", O_RDONLY | O_CLOEXEC);
    to = open("to", O_RDONLY | O_CLOEXEC);
    reader = tree_reader_new(from);
    writer = tree_writer_new(to, true);
    return 0;
}

static int begin(void **state)
{
    (void)state;
    return begin_in("/var/tmp");
}

static int end(void **state)
{
    cleanup_free char *path = top;
    (void)state;
    tree_reader_free(reader);
    tree_writer_free(writer);
    return close(from) | close(to) | file_remove_tree(path, &err);
}

/* Returns how many bytes of files were sent. @meanwhile is called after each item. */
static size_t pass(bool is_last, void (*meanwhile)(void))
{
    struct tree_item item;
    size_t sent = 0;
    tree_reader_begin(reader, is_last);
    for (;;) {
        cleanup_buf struct buf bytes = BUF_INIT;
        if (tree_reader_next(reader, &item, &err) < 0)
            fail_msg("%s", err.msg);
        if (item.kind == TREE_END)
            break;
        sent += item.kind == TREE_DATA ? item.len : 0;
        tree_item_encode(&item, &bytes);
        if (tree_writer_put_encoded(writer, bytes.data, bytes.len, &err) < 0)
            fail_msg("%s", err.msg);
        if (meanwhile)
            meanwhile();
    }
    if (is_last)
        assert_int_equal(tree_writer_finish(writer, &err), 0);
    return sent;
}

static void assert_same(void)
{
    shell("pack() { tar -C $1 -c --sort=name --xattrs --xattrs-include='*' --format=pax "
          "--pax-option=exthdr.name=x,delete=atime,delete=ctime -f $1.tar .; }; "
          "pack from && pack to && cmp from.tar to.tar");
}

static void a_later_pass_sends_only_the_blocks_that_have_changed(void **state)
{
    struct stat st;
    (void)state;
    shell("head -c 20M /dev/urandom >from/large && cp -p from/large old");
    assert_int_equal(pass(false, NULL), 20 << 20);
    shell("echo new | dd of=from/large bs=1M seek=3 conv=notrunc status=none && "
          "fallocate -p -o 16M -l 4M from/large && touch -r old from/large");
    assert_int_equal(pass(true, NULL), TREE_BLOCK_BYTES);
    assert_same();
    assert_int_equal(stat("to/large", &st), 0);
    assert_true(st.st_blocks * 512 < 17 << 20);
}

static void a_write_to_a_mapped_page_that_was_dirty_already_is_noticed(void **state)
{
    const char *const places[] = {"/var/tmp", "/dev/shm"};
    for (size_t i = 0; i < ARRAY_SIZE(places); i++) {
        begin_in(places[i]);
        cleanup_close int fd = open("from/mapped", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
        assert_int_equal(ftruncate(fd, 4096), 0);
        char *page = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
        *page = 'a';
        usleep(1100000); /* until its change time is trusted */
        pass(false, NULL);
        *page = 'b';
        pass(true, NULL);
        assert_same();
        assert_int_equal(munmap(page, 4096) | end(state), 0);
    }
}

static unsigned seed;

static int below(int n)
{
    return rand_r(&seed) % n;
}

static char *random_path(void)
{
    static const char *const names[] = {"/a", "/a-", "/b", "/-"};
    struct buf path = BUF_INIT;
    buf_puts(&path, "from");
    for (int i = below(3); i >= 0; i--)
        buf_puts(&path, names[below(ARRAY_SIZE(names))]);
    return buf_take(&path);
}

/* Many of these fail, which is fine. */
static int try_change(const char *path, const char *other)
{
    const int kind = below(14);
    const off_t at = below(3 * TREE_BLOCK_BYTES);
    cleanup_close int fd =
        kind < 4 ? open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0644) : -1;
    switch (kind) {
    case 0:
    case 1:
        return (int)pwrite(fd, &seed, sizeof(seed), at);
    case 2:
        return ftruncate(fd, at);
    case 3:
        return fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, at / 2, at);
    case 4:
        return rename(path, other);
    case 5:
        return link(path, other);
    case 6:
        return symlink("nowhere", path);
    case 7:
        return mkfifo(path, 0600);
    case 8:
        return remove(path);
    case 9:
        return lsetxattr(path, "user.x", &seed, sizeof(seed), 0);
    case 10:
        return lremovexattr(path, "user.x");
    case 11:
        return chmod(path, 0700 | (mode_t)below(0100));
    default:
        return mkdir(path, 0755);
    }
}

static void change_something(void)
{
    for (int i = 0; i < 8; i++) {
        cleanup_free char *path = random_path(), *other = random_path();
        try_change(path, other);
    }
}

static void the_copy_is_right_whatever_changed_during_earlier_passes(void **state)
{
    for (unsigned i = 0; i < SCALE(200, 40); i++) {
        seed = i;
        begin_in("/dev/shm");
        for (int passes = 0; passes < 8; passes++)
            pass(false, change_something);
        pass(true, NULL);
        assert_same();
        assert_int_equal(end(state), 0);
    }
}

static void no_item_reaches_outside_the_directory(void **state)
{
    const mode_t file = S_IFREG | 0600;
    const struct tree_item refused[] = {
        {.kind = TREE_DATA, .data = "x", .len = 1},
        {.kind = TREE_CREATE, .mode = file, .path = "../from/secret"},
        {.kind = TREE_CREATE, .mode = file, .path = "/secret"},
        {.kind = TREE_CREATE, .mode = file, .path = "out/secret"},
        {.kind = TREE_CREATE, .mode = file, .path = "."},
        {.kind = TREE_UPDATE, .mode = file, .path = "link"},
        {.kind = TREE_HARD_LINK, .path = "new", .link = "out/secret"},
        {.kind = TREE_HARD_LINK, .path = "new", .link = "../from/secret"},
        {.kind = TREE_REMOVE, .path = ".."},
    };
    const struct tree_item harmless[] = {
        {.kind = TREE_REMOVE, .path = "out/secret"},
        {.kind = TREE_CREATE, .mode = S_IFDIR | 0777, .path = "d"},
        {TREE_CREATE, "d", "../from", S_IFLNK, .uid = getuid(), .gid = getgid()},
    };
    (void)state;
    shell("echo text >from/secret && ln -s ../from to/out && ln -s ../from/secret to/link && "
          "stat -c '%z %s' from from/secret >before");
    for (size_t i = 0; i < ARRAY_SIZE(refused); i++)
        assert_int_equal(tree_writer_put(writer, &refused[i], &err), ERR_CORRUPT);
    for (size_t i = 0; i < ARRAY_SIZE(harmless); i++)
        assert_int_equal(tree_writer_put(writer, &harmless[i], &err), 0);
    assert_int_equal(tree_writer_finish(writer, &err), 0);
    shell("stat -c '%z %s' from from/secret | cmp - before");
}

static void an_item_that_is_cut_off_is_refused(void **state)
{
    cleanup_buf struct buf bytes = BUF_INIT;
    struct tree_item item = {TREE_CREATE, "path", "link", .data = "data", .len = 4};
    (void)state;
    tree_item_encode(&item, &bytes);
    for (size_t len = 1; len <= bytes.len; len++) {
        cleanup_free char *part = mem_copy(bytes.data, len);
        assert_int_equal(tree_item_decode(&(struct tree_bytes){part, len}, &item, &err),
                         len < bytes.len ? ERR_CORRUPT : 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_later_pass_sends_only_the_blocks_that_have_changed, begin,
                                        end),
        cmocka_unit_test(a_write_to_a_mapped_page_that_was_dirty_already_is_noticed),
        cmocka_unit_test(the_copy_is_right_whatever_changed_during_earlier_passes),
        cmocka_unit_test_setup_teardown(no_item_reaches_outside_the_directory, begin, end),
        cmocka_unit_test(an_item_that_is_cut_off_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
