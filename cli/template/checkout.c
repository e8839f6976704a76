/* SPDX-License-Identifier: Apache-2.0 */
/* checkout: write the project of a recorded deploy into a directory. */
#include "base/base.h"
#include "base/fs/file.h"
#include "cli/common/cli.h"
#include "cli/common/commands.h"
#include "cli/compose/compose_reader.h"
#include "cli/compose/compose_source.h"
#include "cli/text/table.h"

#include <dirent.h>
#include <errno.h>
#include <sys/stat.h>

#define OUTSIDE "outside" /* the directory for files that were not in the project's */

struct checkout_options {
    char *directory;
};

static int check_empty_directory(const char *directory, struct err *err)
{
    DIR *dir = opendir(directory);
    size_t entries = 0;
    if (!dir)
        return errno == ENOENT ? 0 : err_errno(err, errno, "open %.150s", directory);
    while (entries < 3 && readdir(dir))
        entries++;
    closedir(dir);
    if (entries < 3)
        return 0;
    return err_set(err, ERR_EXISTS, "%.150s is not empty; choose another directory with -o",
                   directory);
}

/* Whoever has deployed the stack chose these names, so none may lead out of the directory. */
static char *place_of(const char *name)
{
    cleanup_free char *path = compose_source_path("/", str_or_empty(name));
    if (*str_or_empty(name) == '/')
        return str_printf(OUTSIDE "%s", path);
    return str_copy(str_equal(path, "/-") ? "compose.yaml" : path + 1);
}

static int write_project_file(const char *directory, const char *name, const void *data, size_t len,
                              struct err *err)
{
    cleanup_free char *path = str_printf("%s/%s", directory, name);
    cleanup_free char *parent = str_printf("%.*s", (int)(strrchr(path, '/') - path), path);
    cleanup_buf struct buf shown = BUF_INIT;
    /* The directory keeps the secrets private. Containers must be able to read mounted files. */
    const bool is_script = len > 2 && memcmp(data, "#!", 2) == 0;
    if (file_mkdirs(parent, 0755, err) < 0 || file_write_fast(path, data, len,
                                                              is_script                 ? 0755
                                                              : str_equal(name, ".env") ? 0600
                                                                                        : 0644,
                                                              err) < 0)
        return err->code;
    text_clean(path, &shown);
    puts(shown.data);
    return 0;
}

static void add_env_line(const struct pair *variable, struct buf *out)
{
    buf_printf(out, "%s=\"", str_or_empty(variable->key));
    for (const char *c = str_or_empty(variable->value); *c; c++) {
        if (*c == '\n' || *c == '\r')
            buf_puts(out, *c == '\n' ? "\\n" : "\\r");
        else
            buf_printf(out, "%s%c", strchr("\"\\$", *c) ? "\\" : "", *c);
    }
    buf_puts(out, "\"\n");
}

static const char *no_variable(void *data, const char *name)
{
    (void)data, (void)name;
    return NULL;
}

/* A service may read .env as its env_file too, so that keeps its lines. */
static int write_variables(const char *directory, const struct stack_files_reply *reply,
                           struct err *err)
{
    cleanup_buf struct buf env = BUF_INIT;
    struct compose_env stored = {0};
    int line;
    for (size_t i = 0; i < reply->files_n; i++)
        if (str_equal(reply->files[i].name, ".env"))
            buf_append(&env, reply->files[i].data.data, reply->files[i].data.len);
    const bool exists = env.len > 0;
    compose_env_parse(str_or_empty(env.data), &(struct compose_scope){.get = no_variable}, &stored,
                      &line, NULL);
    for (size_t i = 0; i < reply->variables_n; i++) {
        const struct pair *variable = &reply->variables[i];
        const char *value = compose_env_get(&stored, str_or_empty(variable->key));
        if (value && str_equal(value, variable->value))
            continue;
        if (env.len > 0 && env.data[env.len - 1] != '\n')
            buf_putc(&env, '\n');
        add_env_line(variable, &env);
        if (exists)
            cli_warn("%s came from the environment, and was added to .env", variable->key);
    }
    compose_env_release(&stored);
    return env.len > 0 ? write_project_file(directory, ".env", env.data, env.len, err) : 0;
}

static void print_next_step(const char *directory, const char *stack,
                            const struct stack_files_reply *reply)
{
    cleanup_buf struct buf line = BUF_INIT, shown = BUF_INIT;
    buf_printf(&line, "To deploy it from %s, run: wherry deploy --adopt", directory);
    for (size_t i = 0; i < reply->files_n && (int64_t)i < reply->named; i++) {
        cleanup_free char *place = place_of(reply->files[i].name);
        buf_printf(&line, " -f %s", place);
    }
    for (size_t i = 0; i < reply->options_n; i++)
        buf_printf(&line, " %s", reply->options[i]);
    text_clean(line.data, &shown);
    printf("%s %s\n", shown.data, stack);
}

static int run_checkout(struct cli *cli, const void *options, int words_n, char **words,
                        struct err *err)
{
    const char *directory = ((const struct checkout_options *)options)->directory ?: words[0];
    struct stack_files_request request = {.name = words[0]};
    cleanup_of(stack_files_reply) struct stack_files_reply reply = {0};
    if (words_n > 1 && !compose_number(words[1], 1, INT64_MAX, &request.number))
        return err_set(err, ERR_INVALID, "invalid deploy number '%.40s'", words[1]);
    if (strchr(words[0], '.'))
        return err_set(err, ERR_INVALID, "%.130s is a service; give the name of its stack",
                       words[0]);
    if (cli_call(cli, "stack.files", &request, &reply, err) < 0 ||
        check_empty_directory(directory, err) < 0 || file_mkdirs(directory, 0700, err) < 0)
        return err->code;
    if (chmod(directory, 0700) < 0)
        return err_errno(err, errno, "protect %.150s", directory);
    for (size_t i = 0; i < reply.files_n; i++) {
        const struct pasted_file *file = &reply.files[i];
        cleanup_free char *place = place_of(file->name);
        if (str_equal(file->name, ".env"))
            continue;
        if (write_project_file(directory, place, file->data.data, file->data.len, err) < 0)
            return err->code;
        if (*str_or_empty(file->name) == '/')
            cli_warn("%s was outside the project; put it back there, or change the Compose file",
                     file->name);
    }
    if (write_variables(directory, &reply, err) < 0)
        return err->code;
    fflush(stdout);
    for (size_t i = 0; i < reply.warnings_n; i++)
        cli_warn("%s", reply.warnings[i]);
    print_next_step(directory, words[0], &reply);
    return 0;
}

const struct command command_checkout = {
    .name = "checkout",
    .usage = "[-o DIRECTORY] STACK [DEPLOY]",
    .summary = "write the project of a deploy into a directory",
    .details = "Write the Compose files, env files, configs and secrets that STACK was deployed\n"
               "from into a new or empty directory, and its variables into .env there. DEPLOY\n"
               "defaults to the current one (see 'wherry history'). Mounted files and build\n"
               "contexts are not included. This requires the deployer role, or admin if a\n"
               "service has access to its host.",
    .examples = "  wherry checkout shop\n"
                "  wherry checkout -o shop-old shop 3\n",
    .options =
        (const struct arg_option[]){
            ARG_OPTION(struct checkout_options, ARG_TEXT, directory, 'o', "output", "DIRECTORY",
                       "where to write it (default: the stack's name)"),
            ARG_END,
        },
    .options_size = sizeof(struct checkout_options),
    .words_min = 1,
    .words_max = 2,
    .run = run_checkout,
};
