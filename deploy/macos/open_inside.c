/* SPDX-License-Identifier: Apache-2.0 */
/*
 * open_resolved() of base/fs/open_inside.h without openat2(2): the path is walked name by name, and
 * the kernel never follows a link or "..". It knows RESOLVE_BENEATH, RESOLVE_IN_ROOT and
 * RESOLVE_NO_SYMLINKS, and creates nothing.
 */
#include "base/fs/open_inside.h"

#include "base/base.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/openat2.h>
#include <unistd.h>

enum {
    LINKS_MAX = 40,
};

struct walk {
    const struct open_how *how;
    int top;
    int *entered; /* the directories below the top, down to the current one */
    size_t entered_n;
    char *path; /* what is left to walk begins at @at */
    size_t at;
    int links;
};

static int current(const struct walk *w)
{
    return w->entered_n > 0 ? w->entered[w->entered_n - 1] : w->top;
}

static void leave(struct walk *w, size_t depth)
{
    while (w->entered_n > depth)
        close(w->entered[--w->entered_n]);
}

/* Go on with @first, and then @rest. Returns 0 or -errno. */
static int continue_with(struct walk *w, const char *first, const char *rest)
{
    char *path = str_printf("%s%s", first, rest);
    free(w->path);
    w->path = path;
    w->at = 0;
    if (*first != '/')
        return *first ? 0 : -ENOENT;
    leave(w, 0);
    return w->how->resolve & RESOLVE_BENEATH ? -EXDEV : 0;
}

/* Walk one name. Returns -errno or 0, and sets *@ret_fd after the last one. */
static int step(struct walk *w, int *ret_fd)
{
    const char *begin = w->path + w->at + strspn(w->path + w->at, "/");
    const char *rest = begin + strcspn(begin, "/");
    cleanup_free char *name =
        *begin ? str_printf("%.*s", (int)(rest - begin), begin) : str_copy(".");
    char target[PATH_MAX] = "";
    w->at = (size_t)(rest - w->path);
    if (str_equal(name, "..")) {
        if (w->entered_n == 0)
            return w->how->resolve & RESOLVE_BENEATH ? -EXDEV : 0;
        leave(w, w->entered_n - 1);
        return 0;
    }
    if (*rest && str_equal(name, "."))
        return 0;
    if ((*rest || !(w->how->flags & O_NOFOLLOW)) &&
        readlinkat(current(w), name, target, sizeof(target) - 1) > 0)
        return w->how->resolve & RESOLVE_NO_SYMLINKS || ++w->links > LINKS_MAX
                   ? -ELOOP
                   : continue_with(w, target, rest);
    const int flags = *rest ? O_PATH | O_DIRECTORY | O_CLOEXEC : (int)w->how->flags;
    const int fd = openat(current(w), name, flags | O_NOFOLLOW);
    if (fd < 0)
        return -errno;
    if (*rest)
        ARRAY_ADD(w->entered, w->entered_n) = fd;
    else
        *ret_fd = fd;
    return 0;
}

int open_resolved(int top, const char *path, const struct open_how *how)
{
    struct walk w = {.how = how, .top = top};
    int fd = -1, rv = continue_with(&w, path, "");
    while (rv == 0 && fd < 0)
        rv = step(&w, &fd);
    leave(&w, 0);
    free(w.entered);
    free(w.path);
    errno = -rv;
    return fd;
}
