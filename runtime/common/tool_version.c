/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/common/tool_version.h"

#include "base/base.h"
#include "base/os/process.h"

#include <pthread.h>
#include <sys/stat.h>

enum {
    RUN_MS = 10000,
    OUTPUT_MAX = 4096,
};

static const struct requirement {
    const char *name, *binary, *option, *needed_for, *minimum;
} requirements[TOOL_COUNT] = {
    /* The configuration uses set-var-fmt, among others. */
    [TOOL_HAPROXY] = {"HAProxy", "haproxy", "-v", "sites", "2.6"},
    /* The first with --build-context. */
    [TOOL_BUILDAH] = {"buildah", "buildah", "--version", "builds", "1.27"},
};

static struct installed {
    ino_t inode;
    time_t changed;
    char version[24]; /* "": unknown */
} cache[TOOL_COUNT];
static pthread_mutex_t cache_lock = PTHREAD_MUTEX_INITIALIZER;

static char *find_binary(const char *name, struct stat *ret)
{
    static const char *const directories[] = {"/usr/local/sbin", "/usr/local/bin", "/usr/sbin",
                                              "/usr/bin",        "/sbin",          "/bin"};
    for (size_t i = 0; i < ARRAY_SIZE(directories); i++) {
        cleanup_free char *path = str_printf("%s/%s", directories[i], name);
        if (stat(path, ret) == 0 && (ret->st_mode & S_IXUSR))
            return steal(&path);
    }
    return NULL;
}

/* Both print "NAME version 1.2.3" first. */
static void read_version(const char *path, const char *option, struct installed *ret)
{
    static const char lead[] = " version ";
    cleanup_buf struct buf out = BUF_INIT;
    struct err ignored;
    int status;
    *ret->version = '\0';
    if (process_run((const char *[]){path, option, NULL}, NULL, RUN_MS, OUTPUT_MAX, &out, &status,
                    &ignored) < 0)
        return;
    const char *at = strstr(str_or_empty(out.data), lead);
    at = at ? at + strlen(lead) : "";
    snprintf(ret->version, sizeof(ret->version), "%.*s", (int)strspn(at, "0123456789."), at);
}

int tool_version_check(enum tool tool, struct err *err)
{
    const struct requirement *r = &requirements[tool];
    struct installed *known = &cache[tool];
    struct stat st;
    cleanup_free char *path = find_binary(r->binary, &st);
    if (!path)
        return 0;
    pthread_mutex_lock(&cache_lock);
    if (!*known->version || known->inode != st.st_ino || known->changed != st.st_ctime) {
        *known = (struct installed){.inode = st.st_ino, .changed = st.st_ctime};
        read_version(path, r->option, known);
    }
    struct installed found = *known;
    pthread_mutex_unlock(&cache_lock);
    if (!*found.version || strverscmp(found.version, r->minimum) >= 0)
        return 0;
    return err_set(err, ERR_UNSUPPORTED, "%s require %s %s or newer, but %s is installed",
                   r->needed_for, r->name, r->minimum, found.version);
}
