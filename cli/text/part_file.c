/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/text/part_file.h"

#include "base/base.h"
#include "base/fs/file.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

static const char *volatile unfinished;

static void on_signal(int number)
{
    if (unfinished)
        unlink(unfinished);
    signal(number, SIG_DFL);
    raise(number);
}

/* Let the signals that would end the program delete @part first, or with NULL no longer. A signal
 * that the caller ignores or handles is left alone. */
static void delete_on_signal(const char *part)
{
    static const int numbers[] = {SIGINT, SIGTERM, SIGHUP};
    unfinished = part;
    for (size_t i = 0; i < ARRAY_SIZE(numbers); i++) {
        struct sigaction now;
        if (sigaction(numbers[i], NULL, &now) == 0 &&
            now.sa_handler == (part ? SIG_DFL : on_signal))
            signal(numbers[i], part ? on_signal : SIG_DFL);
    }
}

int part_file_check_target(const char *path, struct err *err)
{
    struct stat st;
    char link[8] = "";
    bool is_descriptor = readlink(path, link, sizeof(link) - 1) > 0 && str_starts(link, "/proc/");
    if (is_descriptor || (stat(path, &st) == 0 && !S_ISREG(st.st_mode)))
        return err_set(err, ERR_INVALID, "%.150s is not a regular file: choose another name", path);
    return 0;
}

int part_file_begin(struct part_file *f, const char *path, bool force, struct err *err)
{
    if (part_file_check_target(path, err) < 0)
        return err->code;
    if (!force && file_exists(path))
        return err_set(err, ERR_EXISTS,
                       "%s already exists: choose another name, or use --force to overwrite it",
                       path);
    char *part = str_printf("%s.part-%d", path, (int)getpid());
    int fd = open(part, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        if (errno == ENOENT)
            err_set(err, ERR_NOTFOUND, "cannot create %s: no such directory", path);
        else
            err_errno(err, errno, "create %s", part);
        free(part);
        return err->code;
    }
    delete_on_signal(part);
    *f = (struct part_file){.fd = fd, .force = force, .path = str_copy(path), .part = part};
    return 0;
}

static int publish(const struct part_file *f, struct err *err)
{
    if (fsync(f->fd) < 0)
        return err_errno(err, errno, "sync %s", f->part);
    if (renameat2(AT_FDCWD, f->part, AT_FDCWD, f->path, f->force ? 0 : RENAME_NOREPLACE) < 0)
        return err_errno(err, errno, "rename %s to %s", f->part, f->path);
    cleanup_free char *dir = str_copy(f->path);
    char *slash = strrchr(dir, '/');
    if (slash == dir)
        slash[1] = '\0';
    else if (slash)
        *slash = '\0';
    return file_sync_dir(slash ? dir : ".", err);
}

int part_file_end(struct part_file *f, int rv, struct err *err)
{
    if (rv == 0)
        rv = publish(f, err);
    if (rv < 0)
        unlink(f->part);
    delete_on_signal(NULL);
    close(f->fd);
    free(f->path);
    free(f->part);
    return rv;
}
