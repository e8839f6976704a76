/* SPDX-License-Identifier: Apache-2.0 */
/* convert: the Compose file that Kubernetes manifests stand for. */
#include "cli/service/convert_kubernetes.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/os/system.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/service/project.h"

#include <sys/stat.h>
#include <unistd.h>

struct options {
    struct project_options project;
    const char *output;
    bool force;
};

/* The regular file that standard output is redirected to, or NULL. The caller frees it. */
static char *redirected_to(void)
{
    struct stat st;
    return fstat(STDOUT_FILENO, &st) == 0 && S_ISREG(st.st_mode) ? system_path_of(STDOUT_FILENO)
                                                                 : NULL;
}

/* The folder of @path, as a new string. */
static char *folder_of(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash ? str_printf("%.*s", (int)(slash - path), path) : str_copy(".");
}

static int write_beside(const char *output, const struct compose_tree_file *file, struct err *err)
{
    cleanup_free char *top = folder_of(output);
    cleanup_free char *path = str_printf("%s/%s", top, file->path + strlen("./"));
    cleanup_free char *folder = folder_of(path);
    cleanup_free char *ignore = str_printf("%s/.gitignore", folder);
    if (file_mkdirs(folder, file->secret ? 0700 : 0755, err) < 0)
        return err->code;
    if (file->secret && !file_exists(ignore)) {
        if (file_write(ignore, "*\n", 2, 0644, err) < 0)
            return err->code;
    }
    return file_write(path, str_or_empty(file->data.data), file->data.len,
                      file->secret ? 0600 : 0644, err);
}

static int write_files(const char *output, const char *stack,
                       const struct kube_converted *converted, struct err *err)
{
    size_t secrets = 0;
    for (size_t i = 0; i < converted->files_n; i++) {
        secrets += converted->files[i].secret;
        if (output && write_beside(output, &converted->files[i], err) < 0)
            return err->code;
    }
    if (!output && converted->files_n > 0)
        cli_warn("the files of %s were not written; use -o FILE to write them next to the Compose "
                 "file",
                 secrets > 0 ? "secrets" : "large or binary configs");
    else if (secrets > 0)
        fprintf(stderr, "The secrets are in %s.secrets/ next to %s, and only you can read them.\n",
                stack, output);
    return 0;
}

/* Warn of each secret that the manifests repeat outside their Secrets. True if there is one. */
static bool mention_copies(const struct kube_converted *converted)
{
    enum {
        TELLING_BYTES = 8, /* a shorter value is too likely a word */
    };
    bool any = false;
    for (size_t i = 0; i < converted->files_n; i++) {
        const struct compose_tree_file *file = &converted->files[i];
        const char *value = str_or_empty(file->data.data);
        const size_t len = strcspn(value, "\r\n");
        if (!file->secret || len < TELLING_BYTES || len + strlen("\r\n") < file->data.len ||
            !memmem(converted->text.data, converted->text.len, value, len))
            continue;
        cli_warn("the value of %s is in the Compose file too, because the manifests repeat it "
                 "outside a Secret; check that before you share the file",
                 file->path + strlen("./"));
        any = true;
    }
    return any;
}

/* A stack belongs to the folder that it was deployed from. */
static void mention_adopt(const char *output, const struct compose_project *project)
{
    cleanup_free char *folder = folder_of(output), *before = folder_of(project->file);
    cleanup_free char *now = realpath(*folder ? folder : "/", NULL);
    if (now && !str_equal(now, *before ? before : "/"))
        fprintf(stderr,
                "If you have deployed the manifests, add --adopt when you first deploy %s, "
                "because it is in another directory.\n",
                output);
}

static void print_json(struct cli *cli, const char *stack, const struct kube_converted *converted)
{
    cleanup_of(conversion) struct conversion result = {.stack = str_copy(stack),
                                                       .compose = str_copy(converted->text.data)};
    for (size_t i = 0; i < converted->files_n; i++)
        LIST_ADD(result.files) = str_copy(converted->files[i].path);
    cli_print_json_one(cli, &conversion_type, &result);
}

static int write_project(struct cli *cli, const struct options *o,
                         const struct compose_project *project,
                         const struct kube_converted *converted, struct err *err)
{
    const struct buf *text = &converted->text;
    const bool to_file = o->output && !str_equal(o->output, "-");
    cleanup_free char *output = to_file ? str_copy(o->output) : cli->json ? NULL : redirected_to();
    struct stat st;
    if (text->len == 0)
        return err_set(err, ERR_INVALID,
                       "nothing to convert: the input is already a Compose file; expected "
                       "Kubernetes manifests");
    if (to_file && stat(output, &st) == 0 && !S_ISREG(st.st_mode))
        return err_set(err, ERR_INVALID, "%.150s is not a regular file", output);
    if (to_file && !o->force && file_exists(output))
        return err_set(err, ERR_EXISTS, "%.150s already exists; use --force to replace it", output);
    if (write_files(output, project->name, converted, err) < 0)
        return err->code;
    if (output)
        mention_adopt(output, project);
    const mode_t mode = mention_copies(converted) ? 0600 : 0644;
    if (to_file && file_write(output, text->data, text->len, mode, err) < 0)
        return err->code;
    if (cli->json)
        print_json(cli, project->name, converted);
    if (to_file || cli->json)
        return 0;
    const int rv = fd_write_all(STDOUT_FILENO, text->data, text->len);
    return rv < 0 ? err_errno(err, -rv, "write the Compose file") : 0;
}

static int run_convert(struct cli *cli, const void *options, int words_n, char **words,
                       struct err *err)
{
    const struct options *o = options;
    struct project_options input = o->project;
    struct kube_converted converted = {0};
    cleanup_of(compose_project) struct compose_project project = {0};
    if (input.files.n == 0)
        return err_set(
            err, ERR_INVALID,
            "specify the manifests with -f FILE, -f DIRECTORY, or -f - for standard input");
    input.converted = &converted;
    if (project_load(NULL, &input, words_n ? words[0] : NULL, &project, err) < 0)
        return err->code;
    const int rv = write_project(cli, o, &project, &converted, err);
    kube_converted_release(&converted);
    return rv;
}

const struct command command_convert = {
    .name = "convert",
    .usage = "-f FILE... [-o FILE] [--skip KIND] [--namespace NAME] [--json] [STACK]",
    .summary = "translate Kubernetes manifests into a Compose file",
    .details = "Print the Compose file that does the same as the manifests. Deploying it after\n"
               "the manifests changes nothing. No cluster is needed.\n\n"
               "Secrets are not printed. If the output goes to a file, they are written to\n"
               "the directory STACK.secrets next to it, which only you can read. Large or\n"
               "binary configs are written to STACK.configs.",
    .examples = "  wherry convert -f manifests/ -o compose.yaml shop\n"
                "  helm template git gitea/gitea | wherry convert -f - -o compose.yaml\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct options, ARG_TEXTS, project.files, 'f', "file", "FILE",
                       "manifests: a file, a directory, or - for standard input (repeatable)"),
            ARG_OPTION(struct options, ARG_TEXT, output, 'o', "output", "FILE",
                       "write the Compose file there instead of to standard output"),
            ARG_OPTION(struct options, ARG_FLAG, force, 0, "force", NULL,
                       "replace that file if it exists"),
            MANIFEST_OPTIONS(struct options),
            ARG_END,
        },
    .options_size = sizeof(struct options),
    .words_max = 1,
    .json = true,
    .local = true,
    .run = run_convert,
};
