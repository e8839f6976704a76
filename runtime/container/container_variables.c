/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/container_variables.h"

#include "base/base.h"
#include "base/container/expansion.h"
#include "base/fs/file.h"
#include "runtime/bundle/container_spec.h"
#include "runtime/common/internal.h"
#include "runtime/container/inspect/processes.h"
#include "runtime/image/image.h"

#define SECRET_ARGUMENTS_FILE "secret-arguments"

/* Expand the @n @words in place. The first is the program if @has_program. */
static int expand_words(struct expansion *x, char **words, size_t n, bool has_program,
                        bool *any_secret, struct err *err)
{
    for (size_t i = 0; i < n; i++) {
        cleanup_buf struct buf word = BUF_INIT;
        bool secret = false;
        if (expansion_text(x, str_or_empty(words[i]), &word, &secret, err) < 0)
            return err_wrap(err, "its command");
        if (secret && has_program && i == 0)
            return err_set(err, ERR_INVALID,
                           "a secret cannot be part of the program's name; pass it as an argument");
        *any_secret |= secret;
        free(words[i]);
        words[i] = buf_take(&word);
    }
    return 0;
}

static int expand_all(struct expansion *x, struct container_spec *spec, const struct image *image,
                      bool *any_secret, struct err *err)
{
    const bool has_entrypoint =
        spec->entrypoint_set ? spec->entrypoint_n > 0 : image->entrypoint && *image->entrypoint;
    for (size_t i = 0; i < spec->env_n; i++) {
        cleanup_buf struct buf entry = BUF_INIT;
        if (expansion_variable(x, i, &entry, err) < 0)
            return err->code;
        free(spec->env[i]);
        spec->env[i] = buf_take(&entry);
    }
    if (expand_words(x, spec->entrypoint, spec->entrypoint_n, true, any_secret, err) < 0)
        return err->code;
    return expand_words(x, spec->command, spec->command_n, !has_entrypoint, any_secret, err);
}

int container_variables_expand(const struct container_spec *spec, const struct image *image,
                               const struct buf *secrets, const char *state_dir,
                               struct container_spec *ret_spec, struct err *err)
{
    struct expansion *x = expansion_new(&(struct expansion_names){.facts = spec->facts,
                                                                  .facts_n = spec->facts_n,
                                                                  .variables = spec->env,
                                                                  .variables_n = spec->env_n,
                                                                  .secrets = secrets});
    cleanup_free char *note = str_printf("%s/" SECRET_ARGUMENTS_FILE, state_dir);
    struct container_spec copy;
    bool any_secret = false;
    record_copy(&container_spec_type, spec, &copy);
    int rv = expand_all(x, &copy, image, &any_secret, err);
    expansion_free(x);
    if (rv == 0 && any_secret)
        rv = file_write_fast(note, "", 0, 0600, err);
    if (rv < 0)
        record_release(&container_spec_type, &copy);
    else
        *ret_spec = copy;
    return rv;
}

void container_variables_hide_arguments(struct runtime *rt, const char *id,
                                        struct container_process *processes, size_t n)
{
    cleanup_free char *state_dir = container_state_dir(rt, id);
    cleanup_free char *note = str_printf("%s/" SECRET_ARGUMENTS_FILE, state_dir);
    if (!file_exists(note))
        return;
    for (size_t i = 0; i < n; i++) {
        cleanup_free char *command = processes[i].command;
        const char *blank = strchr(str_or_empty(command), ' ');
        processes[i].command =
            blank ? str_printf("%.*s (arguments hidden)", (int)(blank - command), command)
                  : steal(&command);
    }
}
