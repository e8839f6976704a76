/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `wherry template-job`, which only the daemon starts (node/frontend/ui/compose_upload.h): list the
 * node's catalog for the web UI, or turn one of its templates into a project.
 *
 * It has two stages, each in a sandbox with the machine's programs and none of its data. The first
 * runs git, and is the only one with a network and with the right to write the clone. The second
 * reads the catalog and what the caller has typed, so no caller can change what the next one gets.
 */
#include "base/base.h"
#include "base/fs/file.h"
#include "base/net/proxy.h"
#include "base/sandbox/sandbox.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/common/web_ui_order.h"
#include "cli/git/git_sandbox.h"
#include "cli/template/catalog.h"
#include "cli/template/catalog_cache.h"
#include "cli/template/template.h"
#include "cli/template/template_project.h"
#include "cli/text/table.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define CATALOG_MOUNT "/catalog"

enum {
    JOB_S = 600,
    JOB_CPU_S = 120,
    JOB_MEMORY_BYTES = 1 << 30,
    JOB_FILE_BYTES = 1 << 30,
    JOB_PROCESSES = 1024, /* together with those of git sources, which have the same user */
};

static const char *location_of(const struct pasted_order *order)
{
    return *str_or_empty(order->catalog) ? order->catalog : CATALOG_DEFAULT;
}

/* --- the stages ------------------------------------------------------------------------------- */

static int download_stage(const struct pasted_order *order, struct err *err)
{
    cleanup_free char *directory = NULL;
    cleanup_close int lock = -1;
    return catalog_cache_get(location_of(order), &directory, &lock, err);
}

static void add_project_file(struct template_project *project, const char *name, const char *text)
{
    struct pasted_file file = {.name = str_copy(name)};
    bytes_set(&file.data, text, strlen(text));
    LIST_ADD(project->files) = file;
}

static int put_project(const struct catalog *catalog, const struct template_request *r,
                       struct app_template *app, struct buf *json, struct err *err)
{
    cleanup_of(template_project) struct template_project project = {0};
    cleanup_buf struct buf compose = BUF_INIT, env = BUF_INIT;
    if (!name_is_valid(app->stack))
        return err_set(err, ERR_INVALID,
                       "invalid name '%.80s': use lower-case letters, digits, '-' and '_'",
                       app->stack);
    if (template_take_choices(app, (const char *const *)r->domains, r->domains_n,
                              (const char *const *)r->variables, r->variables_n, err) < 0 ||
        catalog_read(catalog, r->name, app, err) < 0 || template_project_prepare(app, err) < 0)
        return err->code;
    template_project_texts(app, &compose, &env);
    record_copy(&template_report_type, &app->report, &project.report);
    project.text = buf_take(&compose);
    add_project_file(&project, ".env", env.data);
    for (size_t i = 0; i < app->files_n; i++) {
        const struct template_file *file = &app->files[i];
        cleanup_free char *name = str_printf("%s%s", file->path, file->text ? "" : "/");
        add_project_file(&project, name, str_or_empty(file->text));
    }
    record_json(&template_project_type, &project, -1, json);
    return 0;
}

static void put_listing(const struct catalog *catalog, struct buf *json)
{
    struct catalog_entry *entries;
    size_t n;
    catalog_search(catalog, NULL, 0, &entries, &n);
    buf_putc(json, '[');
    for (size_t i = 0; i < n; i++) {
        buf_puts(json, i > 0 ? "," : "");
        record_json(&catalog_entry_type, &entries[i], -1, json);
    }
    buf_putc(json, ']');
    record_free_list(&catalog_entry_type, entries, n);
}

static int read_stage(const struct pasted_order *order, struct err *err)
{
    const char *location = location_of(order);
    cleanup_free char *clone = catalog_is_url(location) ? catalog_cache_directory(location) : NULL;
    cleanup_buf struct buf json = BUF_INIT;
    struct app_template app = {.stack = str_or_empty(order->wanted.stack)};
    struct catalog catalog;
    int rv = 0;
    clearenv(); /* a template must not get at the password of a proxy */
    if (catalog_open(clone ? clone : CATALOG_MOUNT, &catalog, err) < 0)
        return err->code;
    if (*str_or_empty(order->wanted.name))
        rv = put_project(&catalog, &order->wanted, &app, &json, err);
    else
        put_listing(&catalog, &json);
    catalog_close(&catalog);
    template_release(&app);
    if (rv < 0)
        return rv;
    rv = fd_write_all(PASTED_PROJECT_FD, json.data, json.len);
    return rv < 0 ? err_errno(err, -rv, "reply to the daemon") : 0;
}

/* --- their sandbox ---------------------------------------------------------------------------- */

static int enter_stage_root(const struct pasted_order *order, bool downloads, struct err *err)
{
    const char *location = location_of(order);
    cleanup_sandbox struct sandbox box;
    sandbox_init(&box, "the template catalog");
    sandbox_add_programs(&box);
    sandbox_add_devices(&box, SANDBOX_DEVICE);
    if (downloads)
        sandbox_add_internet(&box, NULL);
    sandbox_mount(&box, catalog_is_url(location) ? order->catalog_cache : location, CATALOG_MOUNT,
                  downloads ? SANDBOX_WRITE : SANDBOX_READ);
    sandbox_mount_new(&box, "tmpfs", "/tmp", SANDBOX_WRITE, "size=32m,nr_inodes=4096,mode=1777");
    box.offline = !downloads;
    box.expendable = true;
    return sandbox_enter(&box, err);
}

static int work_confined(const struct pasted_order *order, bool downloads, uid_t user,
                         struct err *err)
{
    const struct sandbox_limits limits = {.cpu_s = JOB_CPU_S,
                                          .data_bytes = JOB_MEMORY_BYTES,
                                          .file_bytes = JOB_FILE_BYTES,
                                          .processes = JOB_PROCESSES};
    /* The input of python3 is a socket pair. The second stage has an empty network namespace. */
    const struct sandbox_rights rights = {
        .user = user, .calls = SANDBOX_CALLS_EXEC | SANDBOX_CALLS_SIGNALS | SANDBOX_CALLS_INTERNET};
    if (enter_stage_root(order, downloads, err) < 0 || sandbox_set_limits(&limits, err) < 0 ||
        sandbox_drop_rights(&rights, err) < 0)
        return err->code;
    git_sandbox_follow_parent(); /* a change of user has cleared it */
    return downloads ? download_stage(order, err) : read_stage(order, err);
}

static bool child_succeeds(pid_t pid)
{
    int status;
    if (pid < 0 || waitpid(pid, &status, 0) < 0) {
        fprintf(stderr, "wherry: cannot start a process for the catalog: %s\n", strerror(errno));
        return false;
    }
    if (WIFSIGNALED(status))
        fprintf(stderr, "wherry: reading the catalog was killed by signal %d\n", WTERMSIG(status));
    return status == 0;
}

/* The stage is process 1 of a PID namespace, so whatever it starts ends with it. A process can
 * create only one such namespace, so a child does that. The stage prints its own error. */
static bool stage_succeeds(const struct pasted_order *order, bool downloads, int lock)
{
    const uid_t user = git_sandbox_user();
    pid_t pid = fork();
    if (pid != 0)
        return child_succeeds(pid);
    close(lock); /* it is a way to the node's data */
    git_sandbox_follow_parent();
    pid = unshare(CLONE_NEWPID) < 0 ? -1 : fork();
    if (pid != 0)
        _exit(!child_succeeds(pid));
    struct buf clean = BUF_INIT;
    struct err err;
    if (work_confined(order, downloads, user, &err) == 0)
        _exit(0);
    text_clean(err.msg, &clean);
    fprintf(stderr, "wherry: %s\n", clean.data);
    _exit(1);
}

static int run_template_job(struct cli *cli, const void *options, int words_n, char **words,
                            struct err *err)
{
    cleanup_of(pasted_order) struct pasted_order order = {0};
    const uid_t user = git_sandbox_user();
    (void)options, (void)words_n, (void)words;
    if (web_ui_order_read(&order, err) < 0 || file_mkdirs(order.catalog_cache, 0700, err) < 0)
        return err->code;
    alarm(JOB_S);
    git_sandbox_follow_parent();
    /* One job at a time, so that none reads a clone that another updates. */
    cleanup_close int lock = open(order.catalog_cache, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct stat st;
    if (lock < 0 || flock(lock, LOCK_EX) < 0 || fstat(lock, &st) < 0 ||
        (st.st_uid != user && fchown(lock, user, user) < 0))
        return err_errno(err, errno, "prepare the directory for the catalog");
    proxy_clear_other_variables();
    setenv("PATH", "/usr/local/bin:/usr/bin:/bin", 1);
    setenv("XDG_CACHE_HOME", CATALOG_MOUNT, 1);
    setenv("GIT_TERMINAL_PROMPT", "0", 1);
    if ((catalog_is_url(location_of(&order)) && !stage_succeeds(&order, true, lock)) ||
        !stage_succeeds(&order, false, lock))
        cli->exit_status = 1;
    return 0;
}

const struct command command_template_job = {
    .name = "template-job",
    .usage = "",
    .details = "The daemon runs this to read the template catalog for the web UI.",
    .local = true,
    .run = run_template_job,
};
