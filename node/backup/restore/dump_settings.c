/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/restore/dump_settings.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/fs/open_inside.h"
#include "node/task/secret_mask.h"
#include "runtime/database/database_scan.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <sys/stat.h>
#include <unistd.h>

#define VERSION_FILE "PG_VERSION"
#define NEW_FILE     ".wherry-setting"

enum {
    SETTING_MAX_BYTES = 1 << 20,
    RELOAD_MAX_MS = 10000,
};

/* Certificates count too, since the configuration may name them. */
static int is_setting(const struct dirent *e)
{
    return fnmatch("@(*.conf|*.crt|*.crl|*.key|*.pem|mysqld-auto.cnf|" VERSION_FILE ")", e->d_name,
                   FNM_EXTMATCH) == 0;
}

static bool read_setting(int dir_fd, const char *name, struct buf *ret)
{
    struct stat st;
    cleanup_close int fd = database_file_open(dir_fd, name, "", &st);
    cleanup_free char *self = str_printf("/proc/self/fd/%d", fd);
    return fd >= 0 && file_read(self, SETTING_MAX_BYTES, ret, NULL) == 0;
}

/* The file gets the owner of its directory. */
static int copy_setting(int from, int to, const char *name, struct err *err)
{
    cleanup_buf struct buf text = BUF_INIT;
    struct stat dir;
    if (!read_setting(from, name, &text))
        return 0;
    cleanup_close int fd = openat(to, NEW_FILE, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0 || fstat(to, &dir) < 0 || fchown(fd, dir.st_uid, dir.st_gid) < 0 ||
        fd_write_all(fd, text.data, text.len) < 0 || fsync(fd) < 0 ||
        renameat(to, NEW_FILE, to, name) < 0 || fsync(to) < 0)
        return err_errno(err, errno, "write %.100s", name);
    return 0;
}

static int open_below(const char *top, const char *relative)
{
    cleanup_close int top_fd = open(top, O_PATH | O_DIRECTORY | O_CLOEXEC);
    return open_inside(top_fd, relative, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

static void free_entries(struct dirent **entries, int n)
{
    for (int i = 0; i < n; i++)
        free(entries[i]);
    free(entries);
}

int dump_settings_keep(const char *top, const char *database, const char *kept, struct err *err)
{
    struct dirent **entries = NULL;
    if (file_mkdirs(kept, 0700, err) < 0)
        return err->code;
    cleanup_close int from = open_below(top, database);
    cleanup_close int to = open_below(kept, ".");
    const int n = scandirat(from, ".", &entries, is_setting, alphasort);
    const bool is_postgres = faccessat(from, VERSION_FILE, F_OK, AT_SYMLINK_NOFOLLOW) == 0;
    int rv = n < 0 ? err_errno(err, errno, "read the restored database") : 0;
    for (int i = 0; i < n && rv == 0; i++)
        if (is_postgres || str_ends(entries[i]->d_name, ".cnf"))
            rv = copy_setting(from, to, entries[i]->d_name, err);
    free_entries(entries, n);
    return rv;
}

static bool is_same_setting(int kept, int dir, const char *name)
{
    cleanup_buf struct buf old = BUF_INIT, now = BUF_INIT;
    return read_setting(kept, name, &old) && read_setting(dir, name, &now) && old.len == now.len &&
           memcmp(str_or_empty(old.data), str_or_empty(now.data), old.len) == 0;
}

/* True if it includes another file, or names a certificate in a directory: those are not kept. */
static bool needs_other_files(int kept, const char *name)
{
    cleanup_buf struct buf text = BUF_INIT;
    read_setting(kept, name, &text);
    for (char *rest = text.data; rest;) {
        char *line = strsep(&rest, "\n");
        line += strspn(line, " \t");
        line[strcspn(line, "#")] = '\0';
        if (str_starts(line, "include") || (str_starts(line, "ssl_") && strchr(line, '/')))
            return true;
    }
    return false;
}

static void reload_postgres(const struct dump_load *load, int dir)
{
    cleanup_buf struct buf text = BUF_INIT;
    const long pid =
        read_setting(dir, "postmaster.pid", &text) ? strtol(str_or_empty(text.data), NULL, 10) : 0;
    cleanup_free char *script = str_printf("kill -HUP %ld", pid);
    int code;
    buf_reset(&text);
    if (pid > 0)
        secret_mask_exec(load->mask, load->rt, load->container,
                         (const char *[]){"sh", "-c", script, NULL}, true, RELOAD_MAX_MS, &text,
                         &code, &(struct err){0});
}

char *dump_settings_restore(const struct dump_load *load, const char *top, const char *database,
                            const char *kept)
{
    cleanup_close int from = open_below(kept, ".");
    cleanup_close int to = open_below(top, database);
    cleanup_buf struct buf names = BUF_INIT;
    struct dirent **entries = NULL;
    const int n = scandirat(from, ".", &entries, is_setting, alphasort);
    bool puts_back = is_same_setting(from, to, VERSION_FILE);
    for (int i = 0; i < n && puts_back; i++)
        puts_back = !needs_other_files(from, entries[i]->d_name);
    for (int i = 0; i < n; i++) {
        const char *name = entries[i]->d_name;
        if (str_equal(name, VERSION_FILE) || is_same_setting(from, to, name))
            continue;
        buf_printf(&names, "%s%s", names.len > 0 ? ", " : "", name);
        puts_back = puts_back && copy_setting(from, to, name, &(struct err){0}) == 0;
    }
    free_entries(entries, n);
    if (names.len == 0)
        return NULL;
    if (!puts_back)
        return str_printf("the backup has other settings in %.300s, which were not restored: get "
                          "them with 'wherry backup get'",
                          names.data);
    reload_postgres(load, to);
    return str_printf(
        "the settings in %.300s were restored too; some take effect only after 'wherry restart'",
        names.data);
}
