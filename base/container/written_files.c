/* SPDX-License-Identifier: Apache-2.0 */
#include "base/container/written_files.h"

#include "base/base.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdckdint.h>

/* All tables have patterns of fnmatch(3), in which '*' does not match a slash. */
/* clang-format off */

/* Nothing below these directories is data. */
static const char *const scratch_trees[] = {
    "/dev", "/proc", "/run", "/sys", "/var/lock", "/var/log", "/var/run",
    /* Programs and packages, which some entry scripts install. */
    "/bin", "/sbin", "/lib", "/lib64", "/usr/bin", "/usr/sbin", "/usr/include", "/usr/lib",
    "/usr/lib64", "/usr/libexec", "/usr/local/bin", "/usr/local/sbin", "/usr/local/include",
    "/usr/local/lib", "/usr/share/doc", "/usr/share/locale", "/usr/share/man",
    "/usr/share/zoneinfo", "/var/lib/apt", "/var/lib/dpkg", "/var/lib/rpm", "/etc/apk", "/etc/apt",
    /* Process supervisors. */
    "/command", "/package", "/etc/cont-*.d", "/etc/s6*", "/etc/service*", "/etc/sv",
    "/etc/supervisor*", "/etc/systemd", "/var/lib/dbus", "/var/lib/systemd",
    /* Configuration that entry scripts generate from variables. */
    "/etc/apache2", "/etc/cron*", "/etc/default", "/etc/httpd", "/etc/logrotate.d", "/etc/mysql",
    "/etc/nginx", "/etc/php*", "/etc/postfix", "/etc/profile.d", "/etc/samba", "/etc/ssl/certs",
    "/etc/sudoers.d", "/opt/bitnami", "/usr/local/etc", "/var/spool/cron",
    /* The working files of servers. */
    "/var/lib/logrotate", "/var/lib/nginx", "/var/lib/php", "/usr/local/tomcat/work", NULL,
};

/* The same holds for directories with these names, wherever they are. */
static const char *const scratch_directories[] = {
    "tmp", ".tmp", "[Tt]emp", "*_temp", "[Cc]ache", "caches", "*[._-]cache",
    "__pycache__", "site-packages", "node_modules", ".npm", ".pm2", "supervise", NULL,
};

static const char *const scratch_files[] = {
    "*.pid", "*.lock", "*.lck", "*.sock", "*.tmp", "*.cache", "*.pyc", "core", "core.[0-9]*",
    /* A log whose name is a number is the journal of a database. */
    "*[!0-9]*.log", "*.log.[0-9]*", "nohup.out",
    /* What useradd and interactive shells leave. */
    ".*_history", ".bash_logout", ".bashrc", ".profile", ".lesshst", ".rnd", ".viminfo",
    ".wget-hsts", NULL,
};

/* A volume belongs on a subdirectory of these, because they also have other things. */
static const char *const shared_directories[] = {
    "/app", "/etc", "/home", "/home/*", "/mnt", "/opt", "/opt/*", "/root", "/srv", "/usr",
    "/usr/local", "/usr/local/*", "/usr/share", "/usr/share/*", "/usr/src", "/usr/src/*", "/var",
    "/var/db", "/var/lib", "/var/opt", "/var/spool", "/var/www", NULL,
};

/* clang-format on */

enum {
    LABEL_BYTES_MAX = 24,
};

static bool matches_any(const char *const *patterns, const char *text)
{
    while (*patterns && fnmatch(*patterns, text, FNM_PATHNAME) != 0)
        patterns++;
    return *patterns != NULL;
}

/* --- what is data ----------------------------------------------------------------------------- */

bool written_directory_may_have_data(const char *path)
{
    cleanup_free char *directory = str_copy(path);
    for (char *slash; (slash = strrchr(directory, '/')); *slash = '\0')
        if (matches_any(scratch_trees, directory) || matches_any(scratch_directories, slash + 1))
            return false;
    return true;
}

/* Kafka and others keep their data in a directory for logs, in files with padded numbers. */
static bool is_log(const char *path, const char *name)
{
    return (strstr(path, "/log/") || strcasestr(path, "/logs/")) && !strstr(name, "0000000");
}

bool written_path_may_be_data(const char *path)
{
    const char *slash = strrchr(path, '/');
    if (!slash || *path != '/' || matches_any(scratch_files, slash + 1) || is_log(path, slash + 1))
        return false;
    cleanup_free char *directory = str_printf("%.*s", (int)(slash - path), path);
    /* The files in /etc itself are accounts, the time zone and the like. */
    return !str_equal(directory, "/etc") && written_directory_may_have_data(directory);
}

bool written_file_is_data(const struct written_file *file)
{
    return file->is_regular && file->bytes > 0 && !file->is_as_in_image &&
           written_path_may_be_data(file->path);
}

/* --- the sum ---------------------------------------------------------------------------------- */

/* A name must be safe on a terminal, and in a line of YAML. */
static bool can_be_named(const char *directory)
{
    for (const char *c = directory; *c; c++)
        if ((*c & 0x80) || (!isalnum((unsigned char)*c) && !strchr("/._-+@", *c)))
            return false;
    return *directory == '/' && strlen(directory) <= WRITTEN_DIRECTORY_BYTES_MAX;
}

static char *directory_to_name(const char *path)
{
    char *best = str_copy(WRITTEN_ELSEWHERE);
    for (const char *slash = path; (slash = strchr(slash + 1, '/'));) {
        cleanup_free char *next = str_printf("%.*s", (int)(slash - path), path);
        if (!can_be_named(next))
            break;
        free(best);
        best = steal(&next);
        if (!matches_any(shared_directories, best))
            break;
    }
    return best;
}

static bool is_at_or_below(const char *path, const char *directory)
{
    const size_t len = strlen(directory);
    return str_starts(path, directory) && (path[len] == '\0' || path[len] == '/');
}

bool written_files_cover(const struct written_files *files, const char *path)
{
    for (size_t i = 0; i < files->directories_n; i++)
        if (is_at_or_below(path, files->directories[i]))
            return true;
    return false;
}

static void insert_directory(struct written_files *files, const char *directory)
{
    size_t at = 0;
    if (written_files_cover(files, directory))
        return;
    for (size_t i = 0; i < files->directories_n; i++)
        if (is_at_or_below(files->directories[i], directory))
            free(files->directories[i]);
        else
            files->directories[at++] = files->directories[i];
    files->directories_n = at;
    LIST_ADD(files->directories) = NULL;
    for (; at > 0 && strcmp(files->directories[at - 1], directory) > 0; at--)
        files->directories[at] = files->directories[at - 1];
    files->directories[at] = str_copy(directory);
}

void written_files_add(struct written_files *files, const struct written_file *file)
{
    cleanup_free char *directory = directory_to_name(file->path);
    if (ckd_add(&files->bytes, files->bytes, file->bytes))
        files->bytes = INT64_MAX;
    insert_directory(files, directory);
    if (files->directories_n > WRITTEN_DIRECTORIES_MAX)
        insert_directory(files, WRITTEN_ELSEWHERE);
    while (files->directories_n > WRITTEN_DIRECTORIES_MAX)
        free(files->directories[--files->directories_n]);
}

bool written_files_are_valid(const struct written_files *files)
{
    for (size_t i = 0; i < files->directories_n; i++)
        if (!can_be_named(str_or_empty(files->directories[i])))
            return false;
    return files->directories_n <= WRITTEN_DIRECTORIES_MAX && files->bytes >= 0;
}

/* --- words ------------------------------------------------------------------------------------ */

void written_files_describe(const struct written_files *files, struct buf *out)
{
    for (size_t i = 0; i < files->directories_n; i++) {
        if (i > 0)
            buf_puts(out, i + 1 < files->directories_n ? ", " : " and ");
        buf_puts(out, files->directories[i]);
    }
}

void written_directory_label(const char *directory, struct buf *out)
{
    const char *name = strrchr(directory, '/') + 1;
    name += strspn(name, "._-+@");
    for (size_t i = 0; name[i] && i < LABEL_BYTES_MAX; i++)
        buf_printf(out, "%c",
                   isalnum((unsigned char)name[i]) ? tolower((unsigned char)name[i]) : '-');
    if (!*name)
        buf_puts(out, "other");
}

bool written_files_advise(const struct written_files *files, const char *service, struct buf *out)
{
    size_t n = 0;
    for (size_t i = 0; i < files->directories_n; i++) {
        if (str_equal(files->directories[i], WRITTEN_ELSEWHERE))
            continue;
        buf_printf(out, "%s%s-", n++ == 0 ? "volumes: [" : ", ", service);
        written_directory_label(files->directories[i], out);
        if (n > 1) /* two directories may have the same label */
            buf_printf(out, "%zu", n);
        buf_printf(out, ":%s", files->directories[i]);
    }
    if (n > 0)
        buf_putc(out, ']');
    return n > 0;
}
