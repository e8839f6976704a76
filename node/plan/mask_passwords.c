/* SPDX-License-Identifier: Apache-2.0 */
#include "node/plan/mask_passwords.h"

#include "base/base.h"
#include "base/text/drawn_secret.h"

enum {
    /* A shorter password is often the name of the user or the database too. */
    REPEATED_MIN = 10,
    REPEATED_SEARCHED = 200, /* variables of a service that are looked for in its other settings */
};

bool has_url_password(const char *value)
{
    const char *scheme_end = strstr(str_or_empty(value), "://");
    const char *user = scheme_end ? scheme_end + strlen("://") : "";
    const char *colon = user + strcspn(user, ":@/");
    return *colon == ':' && colon[1] != '@' && colon[strcspn(colon, "@/")] == '@';
}

/* ALLOW_EMPTY_PASSWORD=yes is only a switch. */
bool variable_is_credential(const char *name, const char *value)
{
    static const char *const switches[] = {"true", "false", "yes", "no", "on", "off", "0", "1"};
    for (size_t i = 0; i < ARRAY_SIZE(switches); i++)
        if (strcasecmp(value, switches[i]) == 0)
            return false;
    return drawn_secret_key_is_credential(name) || has_url_password(value);
}

/* "USER:PASSWORD@HOST" with or without a scheme, or "USER:$HASH" as in htpasswd. */
static bool has_login(const char *word)
{
    const char *colon = word + strcspn(word, ":/");
    return has_url_password(word) || strstr(word, ":$2") || strstr(word, ":$apr1$") ||
           (*colon == ':' && colon[strcspn(colon, "@/")] == '@' && !strstr(word, "@sha256:"));
}

static bool is_password_option(const char *word)
{
    return *word == '-' && (drawn_secret_key_is_credential(word) || str_ends(word, "pass"));
}

/* Words also end where the parts of a query or of a connection string do. */
static void mask_words(const char *text, struct buf *out)
{
    static const char ends[] = " \t\n\"';&?";
    bool is_argument = false;
    while (*text) {
        const size_t len = strcspn(text, ends), gap = strspn(text + len, ends);
        cleanup_free char *word = str_printf("%.*s", (int)len, text);
        cleanup_free char *name = str_printf("%.*s", (int)strcspn(word, "="), word);
        const char *value = word[strlen(name)] ? word + strlen(name) + 1 : NULL;
        if (value && *value && (is_password_option(name) || variable_is_credential(name, value)))
            buf_printf(out, "%s=" PASSWORD_MASK, name);
        else
            buf_puts(out, (is_argument && *word != '-') || has_login(word) ? PASSWORD_MASK : word);
        is_argument = !value && is_password_option(word);
        buf_append(out, text + len, gap);
        text += len + gap;
    }
}

/* Takes @text. */
static char *mask_repeated(const struct spec *spec, char *text)
{
    for (size_t i = 0; i < spec->environment_n && i < REPEATED_SEARCHED; i++) {
        const char *entry = str_or_empty(spec->environment[i]), *value = strchr(entry, '=');
        if (!value++ || strlen(value) < REPEATED_MIN || !strstr(text, value))
            continue;
        cleanup_free char *name = str_printf("%.*s", (int)strcspn(entry, "="), entry);
        if (!drawn_secret_key_is_credential(name))
            continue;
        struct buf masked = BUF_INIT;
        const char *rest = text;
        for (const char *at; (at = strstr(rest, value)); rest = at + strlen(value))
            buf_printf(&masked, "%.*s" PASSWORD_MASK, (int)(at - rest), rest);
        buf_puts(&masked, rest);
        free(text);
        text = buf_take(&masked);
    }
    return text;
}

char *mask_passwords(const struct spec *spec, const char *text, bool is_pair)
{
    cleanup_buf struct buf out = BUF_INIT;
    const size_t len = strcspn(text, "=");
    cleanup_free char *name = str_printf("%.*s", (int)len, text);
    if (is_pair && text[len] && text[len + 1] &&
        (variable_is_credential(name, text + len + 1) || strcasecmp(name, "authorization") == 0))
        return str_printf("%s=" PASSWORD_MASK, name);
    if (is_pair && text[len]) {
        buf_printf(&out, "%s=", name);
        text += len + 1;
    }
    mask_words(text, &out);
    return mask_repeated(spec, str_copy(str_or_empty(out.data)));
}
