/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/common/tree_copy.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "base/tree/tree_reader.h"
#include "base/tree/tree_writer.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

static int copy_pass(int from, int to, struct tree_ahead *copy, bool is_last,
                     const struct tree_guard *guard, int64_t until_ms)
{
    struct err *err = &copy->err;
    struct tree_item item;
    if (err->code != 0)
        return err->code;
    copy->reader = copy->reader ?: tree_reader_new(from);
    copy->writer = copy->writer ?: tree_writer_new(to, copy->is_exact);
    if (!copy->is_paused)
        tree_reader_begin(copy->reader, is_last);
    copy->is_paused = false;
    do {
        if (tree_reader_next(copy->reader, &item, err) < 0 ||
            (guard && guard->ask(guard->arg, item.kind == TREE_DATA, err) < 0) ||
            tree_writer_put(copy->writer, &item, err) < 0)
            return err->code;
        if (item.kind == TREE_CREATE &&
            tree_writer_clone(copy->writer, tree_reader_file(copy->reader)))
            tree_reader_skip_contents(copy->reader);
        copy->bytes += (int64_t)item.len;
        copy->is_paused = item.kind != TREE_END && until_ms != 0 && clock_boot_ms() >= until_ms;
    } while (item.kind != TREE_END && !copy->is_paused);
    return is_last ? tree_writer_finish(copy->writer, err) : 0;
}

void tree_copy_ahead(int from, int to, const struct tree_guard *guard, struct tree_ahead *ahead)
{
    copy_pass(from, to, ahead, false, guard, 0);
}

int tree_copy_ahead_until(int from, int to, const struct tree_guard *guard,
                          struct tree_ahead *ahead, int64_t until_ms, struct err *err)
{
    const int rv = copy_pass(from, to, ahead, false, guard, until_ms);
    if (rv < 0)
        *err = ahead->err;
    return rv;
}

int tree_copy_rest(int from, int to, struct tree_ahead *ahead, const struct tree_guard *guard,
                   struct err *err)
{
    struct tree_ahead own = {0}, *copy = ahead ?: &own;
    if (copy->is_paused)
        tree_copy_ahead(from, to, guard, copy);
    const int rv = copy_pass(from, to, copy, true, guard, 0);
    if (rv < 0)
        *err = copy->err;
    tree_ahead_release(&own);
    return rv;
}

void tree_ahead_release(struct tree_ahead *ahead)
{
    tree_reader_free(ahead->reader);
    tree_writer_free(ahead->writer);
    *ahead = (struct tree_ahead){0};
}

int tree_copy(int from, int to, struct err *err)
{
    return tree_copy_rest(from, to, NULL, NULL, err);
}

int tree_copy_path(const char *from, const char *to, const struct tree_guard *guard,
                   struct err *err)
{
    cleanup_close int in = open(from, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    cleanup_close int out = in < 0 ? -1 : open(to, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (out < 0)
        return err_errno(err, errno, "open %.150s", in < 0 ? from : to);
    if (tree_copy_rest(in, out, NULL, guard, err) < 0)
        return err->code;
    return syncfs(out) < 0 ? err_errno(err, errno, "sync %.150s", to) : 0;
}

int tree_copy_attributes(int from, int to, struct err *err)
{
    struct tree_ahead copy = {.reader = tree_reader_new(from),
                              .writer = tree_writer_new(to, false)};
    struct tree_item top;
    tree_reader_begin(copy.reader, true);
    int rv = tree_reader_next(copy.reader, &top, err);
    top.kind = TREE_UPDATE;
    if (rv == 0)
        rv = tree_writer_put(copy.writer, &top, err);
    if (rv == 0)
        rv = tree_writer_finish(copy.writer, err);
    tree_ahead_release(&copy);
    return rv;
}
