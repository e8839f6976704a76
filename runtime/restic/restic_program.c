/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/restic/restic_program.h"

#include "base/base.h"
#include "base/os/process.h"
#include "base/reason.h"
#include "base/sandbox/sandbox.h"
#include "runtime/restic/restic.h"

#include <errno.h>
#include <pthread.h>
#include <sys/stat.h>

#define OLDEST "0.14"

enum {
    RUN_MS = 30000,
    OUTPUT_MAX = 4096,
};

static struct installed {
    ino_t inode;
    time_t changed;
    char version[24]; /* "": unknown */
} known;
static pthread_mutex_t known_lock = PTHREAD_MUTEX_INITIALIZER;

char *restic_program_find(const char *name, struct err *err)
{
    cleanup_free char *directories =
        str_printf("%s:/usr/local/bin:/usr/bin:/bin", str_or_empty(getenv("PATH")));
    for (char *rest = directories, *directory; (directory = strsep(&rest, ":"));) {
        cleanup_free char *path = str_printf("%s/%s", directory, name);
        struct stat st;
        if (*directory == '/' && stat(path, &st) == 0 && S_ISREG(st.st_mode) &&
            (st.st_mode & S_IXUSR))
            return steal(&path);
    }
    bool of_ssh = str_equal(name, "ssh") || str_equal(name, "sftp");
    err_set_reason(err, ERR_UNAVAILABLE, REASON_RESTIC_MISSING, name,
                   "%s is not installed; run 'apt install %s' on every node", name,
                   of_ssh ? "openssh-client" : name);
    return NULL;
}

/* It prints "restic 0.14.0 compiled with ...". */
static struct installed read_installed(void)
{
    cleanup_free char *path = restic_program_find("restic", NULL);
    cleanup_buf struct buf out = BUF_INIT;
    struct stat st;
    struct err ignored;
    int status;
    if (!path || stat(path, &st) < 0)
        return (struct installed){0};
    pthread_mutex_lock(&known_lock);
    if (!*known.version || known.inode != st.st_ino || known.changed != st.st_ctime) {
        known = (struct installed){.inode = st.st_ino, .changed = st.st_ctime};
        process_run((const char *[]){path, "version", NULL}, NULL, RUN_MS, OUTPUT_MAX, &out,
                    &status, &ignored);
        sscanf(str_or_empty(out.data), "restic %23[0-9.]", known.version);
    }
    struct installed found = known;
    pthread_mutex_unlock(&known_lock);
    return found;
}

bool restic_program_is_at_least(const char *version)
{
    struct installed found = read_installed();
    return strverscmp(found.version, version) >= 0;
}

int restic_check_installed(const char *url, struct err *err)
{
    cleanup_free char *restic = restic_program_find("restic", err);
    if (!restic)
        return ERR_UNAVAILABLE;
    struct installed found = read_installed();
    if (*found.version && strverscmp(found.version, OLDEST) < 0)
        return err_set_reason(err, ERR_UNAVAILABLE, REASON_RESTIC_MISSING, "restic",
                              "off-site backups require restic " OLDEST
                              " or newer, but %s is installed",
                              found.version);
    if (!sandbox_shows_submounts()) /* a backup would miss them */
        return err_set(err, ERR_UNSUPPORTED, "off-site backups require Linux 5.12 or newer");
    if (!str_starts(str_or_empty(url), "sftp:"))
        return 0;
    cleanup_free char *ssh = restic_program_find("ssh", err);
    return ssh ? 0 : ERR_UNAVAILABLE;
}
