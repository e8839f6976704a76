/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/template/template_project.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "cli/compose/yaml/yaml_write.h"
#include "cli/template/template.h"
#include "cli/template/template_adapt.h"
#include "cli/template/template_review.h"
#include "cli/text/table.h"
#include "cli/text/utf8.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

static const char *const project_names[] = {TEMPLATE_FILES, ".env", ".gitignore", "compose.yaml"};

/* --- the texts -------------------------------------------------------------------------------- */

/* Only printable characters pass, because YAML ends a comment at more than a line feed. */
static void put_comment(const char *text, struct buf *out)
{
    cleanup_buf struct buf clean = BUF_INIT;
    size_t column = 0;
    text_clean(str_or_empty(text), &clean);
    for (size_t i = 0, len; i < clean.len; i += len ? len : 1) {
        const char *c = clean.data + i;
        len = utf8_length(c, clean.len - i);
        if (*c == ' ' && column > 85) {
            buf_putc(out, '\n');
            column = 0;
        } else if (len > 0 && !str_starts(c, "\u2028") && !str_starts(c, "\u2029")) {
            buf_printf(out, "%s%.*s", column++ ? "" : "# ", (int)len, c);
        }
    }
    if (column > 0)
        buf_putc(out, '\n');
}

static void put_compose(const struct app_template *app, struct buf *out)
{
    cleanup_buf struct buf text = BUF_INIT;
    bool in_services = false, is_first = false;
    buf_printf(out, "# Written from the template %s. Its variables are in .env.\n",
               app->report.name);
    put_comment(app->description, out);
    put_comment(app->website, out);
    buf_putc(out, '\n');
    yaml_write(app->compose, &text);
    /* An empty line stands between two services. */
    for (char *rest = text.data, *line; (line = strsep(&rest, "\n")) && rest;) {
        const size_t indent = strspn(line, " ");
        if (in_services && indent == 2 && !is_first)
            buf_putc(out, '\n');
        is_first = str_equal(line, "services:");
        if (indent == 0 && *line)
            in_services = is_first;
        buf_printf(out, "%s\n", line);
    }
}

/* No value may be expanded when it is read, or it could take in the user's own variables. */
static void put_variable_line(const struct pair *variable, struct buf *out)
{
    const char *value = variable->value, *c = value;
    while (isalnum((unsigned char)*c) || (*c && strchr("_-.,:/@+=%?&", *c)))
        c++;
    if (!*c || !strpbrk(value, "'\\\n\r")) {
        buf_printf(out, *c ? "%s='%s'\n" : "%s=%s\n", variable->key, value);
        return;
    }
    buf_printf(out, "%s=\"", variable->key);
    for (c = value; *c; c++)
        if (*c == '\n' || *c == '\r')
            buf_puts(out, *c == '\n' ? "\\n" : "\\r");
        else
            buf_printf(out, "%s%c", strchr("\"\\$", *c) ? "\\" : "", *c);
    buf_puts(out, "\"\n");
}

static void put_env(const struct app_template *app, struct buf *out)
{
    buf_puts(
        out,
        "# The variables of compose.yaml. Keep a copy: a database remembers its first password.\n");
    for (size_t i = 0; i < app->variables_n; i++)
        put_variable_line(&app->variables[i], out);
}

static bool is_private(const struct app_template *app, const struct template_file *file)
{
    const char *text = str_or_empty(file->text);
    for (size_t i = 0; i < app->given_n; i++)
        if (strlen(app->variables[i].value) >= 6 && strstr(text, app->variables[i].value))
            return true;
    return template_has_secret(app, text);
}

/* Returns true if it names more than .env. */
static bool put_gitignore(const struct app_template *app, struct buf *out)
{
    bool has_more = false;
    buf_puts(out, "# Passwords\n/.env\n");
    for (size_t i = 0; i < app->files_n; i++) {
        if (!is_private(app, &app->files[i]))
            continue;
        has_more = true;
        buf_putc(out, '/');
        for (const char *c = app->files[i].path; *c; c++)
            buf_printf(out, "%s%c", strchr("*?[ ", *c) ? "\\" : "", *c);
        buf_putc(out, '\n');
    }
    return has_more;
}

/* --- the files -------------------------------------------------------------------------------- */

/* A container's user must be able to read it, whatever the umask is. */
static int write_one(const char *top, const char *name, const char *text, mode_t mode,
                     struct err *err)
{
    cleanup_free char *path = str_printf("%s/%s%s", top, name, text ? "" : "/");
    for (char *slash = path + strlen(top); (slash = strchr(slash + 1, '/'));) {
        *slash = '\0';
        if (mkdir(path, 0755) == 0 ? chmod(path, 0755) < 0 : errno != EEXIST)
            return err_errno(err, errno, "create %.150s", name);
        *slash = '/';
    }
    if (text && file_write_fast(path, text, strlen(text), mode, err) < 0)
        return err->code;
    return text && chmod(path, mode) < 0 ? err_errno(err, errno, "chmod %.150s", name) : 0;
}

static int write_all(const struct app_template *app, const char *top, struct err *err)
{
    cleanup_buf struct buf compose = BUF_INIT;
    cleanup_buf struct buf env = BUF_INIT;
    cleanup_buf struct buf ignore = BUF_INIT;
    put_compose(app, &compose);
    put_env(app, &env);
    /* Containers must read those files, so only the directory can keep other users out. */
    if (put_gitignore(app, &ignore) && chmod(top, 0700) < 0)
        return err_errno(err, errno, "chmod %.150s", top);
    for (size_t i = 0; i < app->files_n; i++)
        if (write_one(top, app->files[i].path, app->files[i].text, (mode_t)app->files[i].mode,
                      err) < 0)
            return err->code;
    if (write_one(top, ".gitignore", ignore.data, 0644, err) < 0 ||
        write_one(top, ".env", env.data, 0600, err) < 0)
        return err->code;
    return write_one(top, "compose.yaml", compose.data, 0644, err);
}

/* Ctrl-C waits until the files are complete or gone. */
static void hold_signals(sigset_t *ret_before)
{
    sigset_t held;
    sigemptyset(&held);
    sigaddset(&held, SIGINT);
    sigaddset(&held, SIGTERM);
    sigaddset(&held, SIGHUP);
    sigprocmask(SIG_BLOCK, &held, ret_before);
}

int template_project_check_directory(const char *directory, struct err *err)
{
    DIR *listing = opendir(directory);
    bool is_empty = true;
    if (!listing)
        return errno == ENOENT
                   ? 0
                   : err_errno(err, errno == ENOTDIR ? EEXIST : errno, "%.150s", directory);
    for (const struct dirent *d; is_empty && (d = readdir(listing));)
        is_empty = str_equal(d->d_name, ".") || str_equal(d->d_name, "..");
    closedir(listing);
    return is_empty ? 0
                    : err_set(err, ERR_EXISTS, "directory %.150s is not empty; name another one",
                              directory);
}

/* The Compose reader needs the files on disk, but the user has not agreed yet. */
static void review_in_scratch(struct app_template *app)
{
    const char *tmp = str_or_empty(getenv("TMPDIR"));
    cleanup_free char *scratch = str_printf("%s/wherry-template-XXXXXX", *tmp ? tmp : "/tmp");
    sigset_t before;
    hold_signals(&before);
    if (mkdtemp(scratch)) {
        if (write_all(app, scratch, &app->failure) == 0)
            template_review(app, scratch);
        file_remove_tree(scratch, NULL);
    } else {
        err_errno(&app->failure, errno, "create %.150s", scratch);
    }
    sigprocmask(SIG_SETMASK, &before, NULL);
}

int template_project_prepare(struct app_template *app, struct err *err)
{
    template_adapt(app);
    template_review_find_required(app);
    if (app->failure.code == 0)
        review_in_scratch(app);
    for (size_t i = 0; i < app->variables_n; i++)
        if (template_has_secret(app, app->variables[i].value))
            TEMPLATE_REPORT(app, generated, "%s", app->variables[i].key);
    for (size_t i = app->hosts_n; i < app->domains_n; i++)
        TEMPLATE_REPORT(app, warnings, "the template has no site for --domain %s", app->domains[i]);
    for (size_t i = ARRAY_SIZE(project_names); i-- > 1;)
        TEMPLATE_REPORT(app, files, "%s", project_names[i]);
    for (size_t i = 0; i < app->files_n; i++)
        if (app->files[i].text)
            TEMPLATE_REPORT(app, files, "%s", app->files[i].path);
    return template_result(app, err) < 0 ? err_wrap(err, "template %.60s", app->report.name) : 0;
}

void template_project_texts(const struct app_template *app, struct buf *compose, struct buf *env)
{
    put_compose(app, compose);
    put_env(app, env);
}

int template_project_write(struct app_template *app, const char *directory, struct err *err)
{
    sigset_t before;
    if (template_project_check_directory(directory, err) < 0)
        return err->code;
    hold_signals(&before);
    const bool created = mkdir(directory, 0777) == 0;
    const bool is_there = created || errno == EEXIST;
    const int rv = is_there ? write_all(app, directory, err)
                            : err_errno(err, errno, "create %.150s", directory);
    for (size_t i = 0; rv < 0 && is_there && i < ARRAY_SIZE(project_names); i++) {
        cleanup_free char *path = str_printf("%s/%s", directory, project_names[i]);
        file_remove_tree(path, NULL);
    }
    if (rv < 0 && created)
        rmdir(directory);
    sigprocmask(SIG_SETMASK, &before, NULL);
    free(app->report.directory);
    app->report.directory = str_copy(directory);
    return rv;
}
