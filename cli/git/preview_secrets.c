/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/git/preview_secrets.h"

#include "base/base.h"
#include "cli/common/cli.h"
#include "cli/compose/compose_source.h"
#include "cli/git/git_sandbox.h"

#include <dirent.h>
#include <fnmatch.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    SECRET_FILES_MAX = 1000,
    LINES_MAX = 10, /* the other files share one more line */
};

static bool matches_any(const char *name, const char *const *patterns)
{
    while (*patterns && fnmatch(*patterns, name, FNM_CASEFOLD) != 0)
        patterns++;
    return *patterns != NULL;
}

static bool suggests_secrets(const char *base)
{
    static const char *const secret[] = {".env",       ".env.*",    "*.env",        "*.key",
                                         "secret*",    "*.secret*", "credentials*", "*password.txt",
                                         "*passwords", NULL};
    static const char *const harmless[] = {"*example*", "*sample*", "*template*", "*.dist",
                                           "*.dev*",    "*.test*",  "*.md",       NULL};
    return matches_any(base, secret) && !matches_any(base, harmless);
}

static bool is_replaced(const char *path)
{
    cleanup_free char *own = str_printf("%s" PREVIEW_SUFFIX, path);
    struct stat a, b;
    return stat(path, &a) == 0 && stat(own, &b) == 0 && a.st_ino == b.st_ino;
}

/* Relative to the working directory, or else to the top of the repository. */
static char *name_for_messages(const char *path)
{
    cleanup_free char *here = getcwd(NULL, 0);
    cleanup_free char *clean = compose_source_path(str_or_empty(here), path);
    const size_t len = strlen(str_or_empty(here));
    if (str_starts(clean, str_or_empty(here)) && clean[len] == '/')
        return str_copy(clean + len + 1);
    return str_copy(clean + (str_starts(clean, GIT_CHECKOUT "/") ? strlen(GIT_CHECKOUT "/") : 0));
}

void preview_secrets_note(void *arg, const char *path, bool is_certain)
{
    static const char *const directories[] = {"preview/*", "previews/*", "*/preview/*",
                                              "*/previews/*", NULL};
    struct preview_secrets *secrets = arg;
    cleanup_free char *real = realpath(path, NULL);
    cleanup_free char *name = name_for_messages(path);
    const char *base = strrchr(name, '/') ? strrchr(name, '/') + 1 : name;
    struct stat st;
    if (!real || stat(real, &st) < 0 || !S_ISREG(st.st_mode) || st.st_size == 0 ||
        strstr(base, "preview") || matches_any(name, directories) || is_replaced(path) ||
        is_replaced(real) || !(is_certain || suggests_secrets(base)))
        return;
    for (size_t i = 0; i < secrets->names_n; i++)
        if (str_equal(secrets->names[i], name))
            return;
    if (secrets->names_n < SECRET_FILES_MAX)
        LIST_ADD(secrets->names) = steal(&name);
}

/* Frameworks read files such as .env.production from the top of their project. */
static void note_file_or_top(struct preview_secrets *secrets, const char *path)
{
    struct dirent **entries = NULL;
    const int n = scandir(path, &entries, NULL, alphasort);
    if (n < 0)
        preview_secrets_note(secrets, path, false);
    for (int i = 0; i < n; i++) {
        cleanup_free struct dirent *entry = entries[i];
        cleanup_free char *inside = str_printf("%s/%s", path, entry->d_name);
        if (strstr(entry->d_name, ".env"))
            preview_secrets_note(secrets, inside, false);
    }
    free(entries);
}

static void note_project(struct preview_secrets *secrets, const struct compose_project *p)
{
    for (const struct compose_build *b = p->builds; b && b < p->builds + p->builds_n; b++)
        note_file_or_top(secrets, str_or_empty(b->context));
    for (size_t i = 0; i < p->services_n; i++)
        for (size_t k = 0; k < p->services[i].spec.mounts_n; k++) {
            const struct mount_spec *mount = &p->services[i].spec.mounts[k];
            if (mount->kind != MOUNT_FILES)
                continue;
            cleanup_free char *beside = str_printf("%s/../%s", p->file, mount->source);
            cleanup_free char *path = compose_source_path("/", beside);
            note_file_or_top(secrets, path);
        }
}

void preview_secrets_warn(struct preview_secrets *secrets, const struct compose_project *project)
{
    cleanup_buf struct buf rest = BUF_INIT;
    note_project(secrets, project);
    for (size_t i = 0; i < secrets->names_n; i++)
        if (i < LINES_MAX)
            cli_warn("the preview reads production's %s; add %s" PREVIEW_SUFFIX " to replace it",
                     secrets->names[i], secrets->names[i]);
        else
            buf_printf(&rest, "%s%s", rest.len ? ", " : "", secrets->names[i]);
    if (rest.len > 0)
        cli_warn("the preview reads %zu more of production's files: %s",
                 secrets->names_n - LINES_MAX, rest.data);
}

void preview_secrets_release(struct preview_secrets *secrets)
{
    while (secrets->names_n > 0)
        free(secrets->names[--secrets->names_n]);
    free(secrets->names);
}
