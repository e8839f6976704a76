/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/acme/dns_credentials.h"

#include "base/base.h"
#include "base/text/text_decode.h"

enum {
    CREDENTIALS_MAX = 64,
    CREDENTIAL_NAME_MAX = 64,
    SECRET_MIN = 6,
};

static char *trim(char *text)
{
    text += strspn(text, " \t");
    for (size_t len = strlen(text); len > 0 && strchr(" \t", text[len - 1]);)
        text[--len] = '\0';
    return text;
}

/* Remove quotes or a comment. NULL: a quote is not closed, or text follows it. */
static char *unquote(char *value)
{
    const bool quoted = *value == '"' || *value == '\'';
    char *end = quoted ? strchr(value + 1, *value) : strstr(value, " #");
    if (quoted && (!end || !strchr("#", end[1 + strspn(end + 1, " \t")])))
        return NULL;
    if (end)
        *end = '\0';
    return quoted ? value + 1 : trim(value);
}

static int read_line(char *line, struct site_secrets *secrets, struct err *err)
{
    if (str_starts(line, "export "))
        line = trim(line + strlen("export "));
    size_t len = strspn(line, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_");
    char *sign = line + len + strspn(line + len, " \t");
    if (len == 0 || len > CREDENTIAL_NAME_MAX || *sign != '=')
        return err_set(err, ERR_INVALID, "expected NAME=VALUE, with the name in upper case");
    line[len] = '\0';
    const char *value = unquote(trim(sign + 1));
    if (!value)
        return err_set(err, ERR_INVALID, "the value of %s has unbalanced quotes", line);
    for (const char *c = value; *c; c++)
        if (*c < ' ' || *c > '~')
            return err_set(err, ERR_INVALID, "the value of %s is not printable ASCII", line);
    if (str_ends(line, "_FILE"))
        return err_set(err, ERR_INVALID,
                       "cannot read %s from a file; give the value itself, without _FILE", line);
    if (str_starts(line, "LD_") || str_starts(line, "LEGO_"))
        return err_set(err, ERR_INVALID, "%s is not a setting of a DNS provider", line);
    if (secrets->dns_credentials_n == CREDENTIALS_MAX)
        return err_set(err, ERR_INVALID, "too many settings (limit %d)", CREDENTIALS_MAX);
    LIST_ADD(secrets->dns_credentials) = (struct pair){str_copy(line), str_copy(value)};
    return 0;
}

int dns_credentials_read(const char *text, struct site_secrets *secrets, struct err *err)
{
    cleanup_secret struct buf plain = BUF_INIT;
    for (size_t i = 0; i < secrets->dns_credentials_n; i++) {
        struct pair *old = &secrets->dns_credentials[i];
        if (old->value)
            explicit_bzero(old->value, strlen(old->value));
        record_release(&pair_type, old);
    }
    free(steal(&secrets->dns_credentials));
    secrets->dns_credentials_n = 0;
    text_decode(text, strlen(text), &plain);
    char *rest = plain.data;
    for (int number = 1; rest; number++) {
        char *line = trim(strsep(&rest, "\n"));
        if (*line && *line != '#' && read_line(line, secrets, err) < 0)
            return err_wrap(err, "line %d", number);
    }
    return 0;
}

const char *dns_credentials_get(const struct site_secrets *secrets, const char *name)
{
    const char *value = NULL;
    for (size_t i = 0; i < secrets->dns_credentials_n; i++)
        if (str_equal(secrets->dns_credentials[i].key, name))
            value = secrets->dns_credentials[i].value;
    return value && *value ? value : NULL;
}

void dns_credentials_hide(const struct site_secrets *secrets, char *text)
{
    for (size_t i = 0; i < secrets->dns_credentials_n; i++) {
        const char *value = str_or_empty(secrets->dns_credentials[i].value);
        const size_t len = strlen(value);
        for (char *at = text; len >= SECRET_MIN && (at = strstr(at, value)); at += len)
            memset(at, '*', len);
    }
}
