/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `wherry pasted`, which only the daemon starts (node/frontend/ui/compose_upload.h): plan or deploy
 * a Compose file that came from the web UI, or an edit of a stored project (stored_update.h).
 *
 * Compose files name other files and variables in many ways. Instead of guarding each, this process
 * drops access to all of them before it reads any YAML: its root is an empty tmpfs, its environment
 * is empty, and it runs as nobody.
 */
#include "base/base.h"
#include "base/fs/file.h"
#include "base/sandbox/sandbox.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/common/web_ui_order.h"
#include "cli/kube/kube.h"
#include "cli/service/stored_update.h"

#include <errno.h>
#include <unistd.h>

/* Host and folder are a project's identity, which has to be the same through every node. */
#define HOST   "web-page"
#define FOLDER "pasted"
#define MAIN   "compose.yaml"

enum {
    FILE_MAX = 64 << 20,
    CPU_S = 30,
    PLAN_S = 300,
    DEPLOY_S = 3600, /* it may wait for a build */
};

static int lock_in(struct err *err)
{
    const struct sandbox_limits limits = {.cpu_s = CPU_S, .file_bytes = FILE_MAX};
    const struct sandbox_rights rights = {.user = SANDBOX_NOBODY, .calls = SANDBOX_CALLS_INTERNET};
    cleanup_sandbox struct sandbox box;
    clearenv();
    sandbox_init(&box, "the Compose file");
    sandbox_mount_new(&box, "tmpfs", "/work", SANDBOX_WRITE, "size=32m,nr_inodes=4096");
    box.host_name = HOST;
    box.directory = "/work";
    box.expendable = true;
    if (sandbox_enter(&box, err) < 0)
        return err->code;
    if (chroot(".") < 0)
        return err_errno(err, errno, "enter an empty root directory");
    if (sandbox_set_limits(&limits, err) < 0 || sandbox_drop_rights(&rights, err) < 0)
        return err->code;
    if (file_mkdirs("/tmp", 0700, err) < 0 || file_mkdirs("/" FOLDER, 0755, err) < 0)
        return err->code;
    return chdir("/" FOLDER) < 0 ? err_errno(err, errno, "enter /" FOLDER) : 0;
}

static int put_file(const char *name, const void *data, size_t len, struct err *err)
{
    cleanup_free char *path = str_printf("./%s", name);
    if (strstr(path, "/../") || strstr(path, "//") || (str_ends(path, "/") && (len > 0 || !*name)))
        return err_set(err, ERR_INVALID,
                       "'%.100s' must be a file in the Compose file's directory or a subdirectory",
                       name);
    cleanup_free char *folder = str_printf("%.*s", (int)(strrchr(path, '/') - path), path);
    if (file_mkdirs(folder, 0755, err) < 0)
        return err->code;
    if (str_ends(path, "/"))
        return 0;
    /* A browser does not tell a file's mode. */
    bool script = len > 2 && memcmp(data, "#!", 2) == 0;
    return file_write_fast(path, data, len, script ? 0755 : 0644, err);
}

static int put_files(const struct pasted_request *r, struct err *err)
{
    const char *text = str_or_empty(r->text);
    for (size_t i = 0; i < r->files_n; i++)
        if (put_file(str_or_empty(r->files[i].name), r->files[i].data.data, r->files[i].data.len,
                     err) < 0)
            return err->code;
    return put_file(MAIN, text, strlen(text), err);
}

/* If the text is Kubernetes manifests, list it and the added files that are too. Free the list. */
static struct arg_texts list_manifests(const struct pasted_request *r)
{
    struct arg_texts files = {0};
    if (r->revision || !kube_is_manifest(str_or_empty(r->text), strlen(str_or_empty(r->text))))
        return files;
    ARRAY_ADD(files.items, files.n) = MAIN;
    for (size_t i = 0; i < r->files_n; i++)
        if (r->files[i].data.len > 0 && !str_equal(r->files[i].name, "-") &&
            kube_is_manifest((const char *)r->files[i].data.data, r->files[i].data.len))
            ARRAY_ADD(files.items, files.n) = r->files[i].name;
    return files;
}

/* Tell the caller what was read. Mistakes in the file are left for the command to report. */
static int tell_project(const char *stack, const struct arg_texts *manifests, struct err *err)
{
    cleanup_buf struct buf json = BUF_INIT;
    struct compose_errors errors = {0};
    struct compose_project project;
    struct kube_options options = {.compose = {.stack = stack}};
    if (manifests->n > 0) {
        options.compose.file = manifests->items[0];
        options.compose.over = manifests->items + 1;
        options.compose.over_n = manifests->n - 1;
    }
    int rv = kube_load(&options, &project, &errors);
    compose_errors_release(&errors);
    if (rv < 0)
        return 0;
    bool nameless = project.unnamed;
    struct compose_project told = {
        .name = project.name, .services = project.services, .services_n = project.services_n};
    record_json(&compose_project_type, &told, -1, &json);
    compose_project_release(&project);
    if (nameless)
        return err_set(err, ERR_INVALID,
                       "the stack needs a name: enter one, or add name: to the file");
    rv = fd_write_all(PASTED_PROJECT_FD, json.data, json.len);
    return rv < 0 ? err_errno(err, -rv, "reply to the daemon") : 0;
}

/* As much as the stack has room for. */
static void encode_source(const struct pasted_request *r, struct buf *out)
{
    cleanup_free char **names = mem_alloc(r->files_n, sizeof(char *));
    struct pasted_source whole = {.text = r->text, .files = r->files, .files_n = r->files_n};
    struct pasted_source bare = {.text = r->text, .missing = names, .missing_n = r->files_n};
    for (size_t i = 0; i < r->files_n; i++)
        names[i] = r->files[i].name;
    record_encode(&pasted_source_type, r->store_files ? &whole : &bare, out);
    if (out->len <= STACK_SOURCE_MAX)
        return;
    buf_reset(out);
    record_encode(&pasted_source_type, &bare, out);
    if (out->len > STACK_SOURCE_MAX)
        buf_reset(out);
    cli_warn("the files are too large to save for later editing in the web UI (limit %d KiB): keep "
             "your own copy of %s",
             STACK_SOURCE_MAX >> 10, out->len ? "the added files" : "the Compose file");
}

static int run_command(const struct program *program, const struct pasted_order *order,
                       const char *stack, const struct arg_texts *manifests)
{
    const struct pasted_request *r = &order->request;
    const char *words[] = {"wherry",
                           "-H",
                           order->host,
                           "--token",
                           order->token,
                           r->deploy ? "deploy" : "plan",
                           r->deploy ? "--detach" : "--json",
                           r->prune ? "--prune" : NULL,
                           r->adopt ? "--adopt" : NULL,
                           r->pull ? "--pull" : NULL,
                           r->yes && r->deploy ? "--yes" : NULL,
                           r->keep_data ? "--keep-data" : NULL};
    cleanup_free const char **argv =
        mem_alloc(ARRAY_SIZE(words) + 2 * manifests->n + 3, sizeof(char *));
    int argc = 0;
    for (size_t i = 0; i < ARRAY_SIZE(words); i++)
        if (words[i])
            argv[argc++] = words[i];
    for (size_t i = 0; i < manifests->n; i++) {
        argv[argc++] = "-f";
        argv[argc++] = manifests->items[i];
    }
    argv[argc++] = "--";
    argv[argc] = stack;
    return cli_main(program, argc + (stack != NULL), (char **)(uintptr_t)argv);
}

static int run_update(struct cli *cli, const struct pasted_order *order, struct err *err)
{
    struct program program = *cli->program;
    program.planned_index = order->request.planned_index;
    program.review_fd = PASTED_REVIEW_FD;
    if (stored_update_new(order, &program.update, err) < 0)
        return err->code;
    cli->exit_status = run_command(&program, order, order->request.stack, &(struct arg_texts){0});
    const char *json = stored_update_json(program.update);
    int rv = fd_write_all(PASTED_PROJECT_FD, json, strlen(json));
    stored_update_free(program.update);
    return rv < 0 ? err_errno(err, -rv, "reply to the daemon") : 0;
}

static int run_pasted(struct cli *cli, const void *options, int words_n, char **words,
                      struct err *err)
{
    cleanup_of(pasted_order) struct pasted_order order = {0};
    const struct pasted_request *r = &order.request;
    (void)options, (void)words_n, (void)words;
    if (web_ui_order_read(&order, err) < 0 || lock_in(err) < 0)
        return err->code;
    alarm(r->deploy ? DEPLOY_S : PLAN_S);
    const char *stack = *str_or_empty(r->stack) ? r->stack : NULL;
    const struct arg_texts manifests = list_manifests(r);
    cleanup_free const char **listed = manifests.items;
    if (!r->revision && (put_files(r, err) < 0 || tell_project(stack, &manifests, err) < 0))
        return err->code;
    if (!r->deploy && dup2(PASTED_PLAN_FD, STDOUT_FILENO) < 0)
        return err_errno(err, errno, "reply to the daemon");
    setvbuf(stdout, NULL, _IOLBF, 0);
    if (r->revision)
        return run_update(cli, &order, err);
    cleanup_buf struct buf source = BUF_INIT;
    struct program program = *cli->program;
    /* Manifests hold secrets, so their translation is stored instead, as from the command line. */
    if (!listed)
        encode_source(r, &source);
    program.planned_index = r->planned_index;
    program.review_fd = PASTED_REVIEW_FD;
    program.source = (struct bytes){(unsigned char *)source.data, source.len};
    cli->exit_status = run_command(&program, &order, stack, &manifests);
    return 0;
}

const struct command command_pasted = {
    .name = "pasted",
    .usage = "",
    .details = "The daemon runs this for a Compose file that was pasted into the web UI.",
    .local = true,
    .run = run_pasted,
};
