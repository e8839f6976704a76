/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/template/catalog_cache.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "base/os/process.h"
#include "base/time/clock.h"
#include "cli/common/cli.h"
#include "cli/common/user_cache.h"
#include "cli/text/units.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    CATALOG_FRESH_MS = 3600 * 1000,
    CATALOG_UPDATE_MS = 60 * 1000,
};

static int run_git(const char *const *argv, int64_t timeout_ms, struct err *err)
{
    /* In a hook of git, these point at the user's own repository. */
    static const char *const elsewhere[] = {"GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE",
                                            "GIT_OBJECT_DIRECTORY", "GIT_COMMON_DIR"};
    cleanup_buf struct buf out = BUF_INIT;
    for (size_t i = 0; i < ARRAY_SIZE(elsewhere); i++)
        unsetenv(elsewhere[i]);
    const int status =
        process_communicate(&(struct process){.argv = argv, .foreground = true},
                            &(struct process_io){.out = &out, .errors = &out, .max_bytes = 4096},
                            &(struct process_limits){.timeout_ms = timeout_ms}, err);
    if (status == ERR_NOTFOUND)
        return err_set(err, ERR_UNSUPPORTED,
                       "git is not installed; install it, or give --catalog a directory");
    if (status <= 0)
        return status;
    const char *fatal = strstr(str_or_empty(out.data), "fatal: ");
    const char *line = fatal ? fatal + strlen("fatal: ") : str_or_empty(out.data);
    return err_set(err, ERR_UNAVAILABLE, "git: %.*s", (int)strcspn(line, "\r\n"), line);
}

static int clone_catalog(const char *url, const char *directory, struct err *err)
{
    if (isatty(STDERR_FILENO))
        fputs("Downloading the catalog...\n", stderr);
    if (file_remove_tree(directory, err) < 0 ||
        run_git((const char *[]){"git", "clone", "-q", "--depth=1", "--", url, directory, NULL}, 0,
                err) < 0)
        return err_wrap(err, "cannot download the catalog");
    return 0;
}

static int update_catalog(const char *url, const char *directory, struct err *err)
{
    if (run_git((const char *[]){"git", "-C", directory, "--git-dir=.git", "fetch", "-q",
                                 "--depth=1", "--", url, "HEAD", NULL},
                CATALOG_UPDATE_MS, err) < 0)
        return err->code;
    return run_git((const char *[]){"git", "-C", directory, "--git-dir=.git", "reset", "-q",
                                    "--hard", "FETCH_HEAD", NULL},
                   0, err);
}

char *catalog_cache_directory(const char *url)
{
    cleanup_free char *top = user_cache_directory("catalogs");
    unsigned char digest[DIGEST_BYTES];
    char name[DIGEST_HEX + 1];
    digest_of(url, strlen(url), digest);
    hex_encode(digest, 8, name);
    return top ? str_printf("%s/%s", top, name) : NULL;
}

int catalog_cache_get(const char *url, char **ret_directory, int *ret_lock, struct err *err)
{
    cleanup_free char *top = user_cache_directory("catalogs");
    char ago[UNITS_TEXT];
    struct stat st;
    if (!top)
        return err_set(
            err, ERR_INVALID,
            "there is no cache directory for the template catalog: set XDG_CACHE_HOME, or "
            "set HOME to your "
            "own directory");
    if (file_mkdirs(top, 0700, err) < 0)
        return err->code;
    cleanup_free char *directory = catalog_cache_directory(url);
    cleanup_free char *lock_path = str_printf("%s.lock", directory);
    /* It is written last, so a clone that was interrupted has none. */
    cleanup_free char *stamp = str_printf("%s/.git/wherry-updated", directory);
    cleanup_close int lock = open(lock_path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (lock < 0 || flock(lock, LOCK_EX) < 0)
        return err_errno(err, errno, "lock %.150s", lock_path);
    const bool cloned = stat(stamp, &st) == 0;
    const int64_t now_ms = clock_wall_ms(), updated_ms = cloned ? st.st_mtime * 1000LL : 0;
    if (!cloned || llabs(now_ms - updated_ms) > CATALOG_FRESH_MS) {
        struct err why;
        if (!cloned && clone_catalog(url, directory, err) < 0)
            return err->code;
        if (cloned && update_catalog(url, directory, &why) < 0)
            cli_warn("using the catalog as downloaded %s, because it cannot be updated: %s",
                     units_ago(updated_ms, now_ms, ago), why.msg);
        else if (file_write_fast(stamp, "", 0, 0600, err) < 0)
            return err->code;
    }
    *ret_directory = steal(&directory);
    *ret_lock = steal_fd(&lock);
    return 0;
}
