/* SPDX-License-Identifier: Apache-2.0 */
/* Here-documents, written so that a buildah which does not know them (Debian 12's) runs them. */
#include "runtime/builder/build.h"

#include "base/base.h"
#include "base/file.h"

static void put_script(const struct instruction *step, struct buf *out)
{
    const char *text = step->heredocs[0].text;
    const char *rest = step->rest + strspn(step->rest, "<- \t");
    cleanup_free char *name = dockerfile_word(&rest);
    if (!name || *rest || *step->rest != '<') {
        buf_printf(out, "%s\n", step->rest);
        for (size_t i = 0; i < step->heredocs_n; i++)
            buf_printf(out, "%s%s\n", step->heredocs[i].text, step->heredocs[i].name);
    } else if (str_starts(text, "#!")) {
        buf_printf(out,
                   "cat >/dev/shm/script <<'WHERRY_END'\n%sWHERRY_END\nexec %.*s /dev/shm/script",
                   text, (int)strcspn(text + 2, "\n"), text + 2);
    } else {
        buf_puts(out, text);
    }
}

void build_heredoc_run(const struct instruction *step, struct buf *out)
{
    cleanup_buf struct buf script = BUF_INIT;
    put_script(step, &script);
    buf_puts(out, "eval \"$(printf %b '");
    for (size_t i = 0; i < script.len; i++) {
        if (script.data[i] == '\n')
            buf_puts(out, "\\n");
        else if (strchr("'\"\\<$", script.data[i]))
            buf_printf(out, "\\0%03o", script.data[i]);
        else
            buf_putc(out, script.data[i]);
    }
    buf_puts(out, "')\"");
}

int build_heredoc_copy(const struct build *b, const struct instruction *step,
                       const struct build_scope *scope, struct buf *out, struct err *err)
{
    const char *rest = step->rest;
    cleanup_free char *folder = str_printf("%s/work/" BUILD_HEREDOCS "/%zu", b->root, b->steps_n);
    int rv = file_mkdirs(folder, 0755, err);
    buf_puts(out, "--from=" BUILD_HEREDOCS);
    for (size_t i = 0; i < step->heredocs_n && rv == 0; i++) {
        const struct heredoc *doc = &step->heredocs[i];
        if (*rest != '<' || strpbrk(doc->name, "/ \t"))
            return dockerfile_error(
                &b->file, step->line, err,
                "expected COPY <<NAME DESTINATION; use a separate COPY for other files");
        rest += strspn(rest, "<- \t");
        free(dockerfile_word(&rest));
        cleanup_free char *path = str_printf("%s/%s", folder, doc->name);
        cleanup_free char *text =
            doc->quoted ? str_copy(doc->text) : dockerfile_expand(doc->text, scope, false);
        rv = file_write_fast(path, text, strlen(text), 0644, err);
        buf_printf(out, " %zu/%s", b->steps_n, doc->name);
    }
    buf_printf(out, " %s", rest);
    return rv;
}
