/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/kube/workload/template.h"

#include "base/base.h"

static void quote(struct buf *out, const char *text, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if (text[i] == '$')
            buf_putc(out, '$');
        buf_putc(out, text[i]);
    }
}

void template_quote(struct buf *out, const char *text)
{
    quote(out, text, strlen(text));
}

bool template_expand(struct buf *out, const char *text, template_lookup_cb lookup, void *data,
                     size_t max)
{
    const char *last = strrchr(text, ')');
    while (*text && out->len <= max) {
        if (!str_starts(text, "$(") || !last || last < text) {
            quote(out, text, 1);
            text += text[0] == '$' && text[1] == '$' ? 2 : 1;
            continue;
        }
        const size_t len = strcspn(text, ")") + 1;
        cleanup_free char *name = str_printf("%.*s", (int)(len - strlen("$()")), text + 2);
        const char *value = lookup(data, name);
        if (value)
            buf_puts(out, value);
        else
            quote(out, text, len);
        text += len;
    }
    return out->len <= max;
}

bool template_has_reference(const char *template)
{
    for (const char *at = template; (at = strchr(at, '$')); at += 2)
        if (at[1] != '$')
            return true;
    return false;
}

char *template_text(const char *template, bool expands)
{
    struct buf out = BUF_INIT;
    for (const char *at = template; *at; at++) {
        buf_putc(&out, *at);
        if (at[0] != '$' || at[1] != '$')
            continue;
        at++;
        /* Elsewhere a '$' means itself, and scripts stay readable. */
        if (expands && (at[1] == '$' || at[1] == '('))
            buf_putc(&out, '$');
    }
    return buf_take(&out);
}
