/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/machine/script.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/os/system.h"
#include "cli/common/cli.h"

/* The text of a file as a C string. deploy/package.mk has the dependencies. */
#define EMBED(name, path)                                                                          \
    __asm__(".pushsection " SYSTEM_CONSTANTS "\n" #name ": .incbin \"" path                        \
            "\"\n.byte 0\n.popsection");                                                           \
    extern const char(name)[] __asm__(#name) __attribute__((visibility("hidden")))

#ifdef EMBEDDED_SUM
static_assert(EMBEDDED_SUM >= 0, "makes the preprocessed source change with the files");
#endif

EMBED(common_sh, "cli/machine/common.sh");
EMBED(local_sh, "cli/machine/local.sh");
EMBED(remote_sh, "cli/machine/remote.sh");
EMBED(install_sh, "deploy/install.sh");
EMBED(default_settings, "deploy/systemd/default");
EMBED(sysusers_conf, "deploy/systemd/sysusers.conf");
EMBED(wherry_network, "deploy/systemd/wherry.network");
EMBED(wherry_service, "deploy/systemd/wherry.service");

#define STEP_BEGINS "wherry-step-begins"

static void prepare(const char *first, const char *script, const char *const *step,
                    struct buf *input)
{
    /* In braces, so that a script that was cut off does nothing. */
    buf_printf(input, "{\n%s%s%sstep_%s", first, common_sh, script, *step);
    while (*++step) {
        buf_puts(input, " '");
        for (const char *c = *step; *c; c++) {
            if (*c == '\'')
                buf_puts(input, "'\\'");
            buf_putc(input, *c);
        }
        buf_putc(input, '\'');
    }
    buf_puts(input, "\n}\n");
}

char *script_remote(const char *const *step, struct buf *input)
{
    size_t before = input->len;
    prepare("echo " STEP_BEGINS "; echo " STEP_BEGINS " >&2\n", remote_sh, step, input);
    return str_printf("sh -c 'eval \"$(dd bs=%zu count=1 iflag=fullblock 2>/dev/null)\"'",
                      input->len - before);
}

bool script_drop_greeting(struct buf *stream)
{
    static const char mark[] = STEP_BEGINS "\n";
    const char *at = stream->len ? memmem(stream->data, stream->len, mark, strlen(mark)) : NULL;
    if (at)
        buf_consume(stream, (size_t)(at - stream->data) + strlen(mark));
    return at != NULL;
}

static int run_here(const char *script, const char *const *step, struct buf *out, struct err *err)
{
    cleanup_subprocess struct subprocess child = {0};
    cleanup_buf struct buf notes = BUF_INIT;
    prepare("", script, step, &child.input);
    child.argv = LIST("/bin/sh");
    if (subprocess_run(&child, err) < 0 || script_outcome(&child, &notes, err) < 0)
        return err->code;
    for (char *rest = notes.data; rest && *rest;)
        cli_warn("%s", strsep(&rest, "\n"));
    if (out)
        buf_puts(out, str_or_empty(child.out.data));
    return 0;
}

int script_local(const char *const *step, struct buf *out, struct err *err)
{
    return run_here(local_sh, step, out, err);
}

int script_here(const char *const *step, struct buf *out, struct err *err)
{
    return run_here(remote_sh, step, out, err);
}

int script_outcome(const struct subprocess *child, struct buf *notes, struct err *err)
{
    static const char note[] = "note: ", ours[] = "wherry: ";
    cleanup_free char *text = str_copy(child->errors.data);
    const char *last = NULL;
    for (char *rest = text; rest;) {
        const char *line = strsep(&rest, "\r\n");
        if (str_starts(line, note))
            buf_printf(notes, "%s\n", line + strlen(note));
        else if (*line)
            last = line;
    }
    if (child->status == 0)
        return 0;
    if (!last)
        return err_set(err, ERR_FAILED, "%s exited with status %d", child->argv[0], child->status);
    return err_set(err, ERR_FAILED, "%s", str_starts(last, ours) ? last + strlen(ours) : last);
}

char *script_value(const struct buf *result, const char *key)
{
    cleanup_free char *text = str_printf("\n%s", str_or_empty(result->data));
    cleanup_free char *start = str_printf("\n%s=", key);
    const char *at = strstr(text, start);
    const char *value = at ? at + strlen(start) : "";
    return str_printf("%.*s", (int)strcspn(value, "\r\n"), value);
}

int script_write_kit(const char *folder, struct err *err)
{
    const char *const files[][2] = {
        {"install.sh", install_sh},
        {"deploy/systemd/default", default_settings},
        {"deploy/systemd/sysusers.conf", sysusers_conf},
        {"deploy/systemd/wherry.network", wherry_network},
        {"deploy/systemd/wherry.service", wherry_service},
    };
    cleanup_free char *deepest = str_printf("%s/deploy/systemd", folder);
    int rv = file_mkdirs(deepest, 0755, err);
    for (size_t i = 0; i < ARRAY_SIZE(files) && rv == 0; i++) {
        cleanup_free char *path = str_printf("%s/%s", folder, files[i][0]);
        rv = file_write_fast(path, files[i][1], strlen(files[i][1]), 0644, err);
    }
    return rv;
}
