/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The dotenv format of sops. It knows no quotes: a name ends at the first '=', a value at the end
 * of its line, and "\n" stands for a line break. Names that start with "sops_" are metadata.
 */
#include "cli/compose/sops/sops_internal.h"

#include "base/base.h"
#include "base/text/text_file.h"

#define METADATA "sops_"
#define BOM      "\xef\xbb\xbf"

enum {
    LINES_MAX = 65536,
    METADATA_MAX = 1024, /* lines */
};

struct lines {
    struct pair *values, *metadata; /* they point into the text */
    size_t values_n, metadata_n;
};

static void lines_release(struct lines *lines)
{
    free(lines->values);
    free(lines->metadata);
}

static void unescape(char *text)
{
    char *to = text;
    for (; *text; text++) {
        const bool is_break = str_starts(text, "\\n");
        *to++ = (char)(is_break ? '\n' : *text);
        text += is_break;
    }
    *to = '\0';
}

static int split(char *text, struct lines *lines, struct err *err)
{
    int number = 1;
    for (char *line; (line = strsep(&text, "\n")); number++) {
        if (!line[strspn(line, " \t")] || *line == '#')
            continue;
        char *name = strsep(&line, "=");
        if (!line)
            return err_set(err, ERR_CORRUPT, "line %d: expected NAME=VALUE", number);
        if (lines->values_n == LINES_MAX || lines->metadata_n == METADATA_MAX)
            return err_set(err, ERR_TOOBIG, "the file has too many lines");
        if (str_starts(name, METADATA) || sops_value_is_encrypted(line))
            line = text_trim(line); /* in other values the MAC covers the blanks */
        unescape(line);
        if (str_starts(name, METADATA))
            LIST_ADD(lines->metadata) = (struct pair){name + strlen(METADATA), line};
        else
            LIST_ADD(lines->values) = (struct pair){name, line};
    }
    return 0;
}

/* A list is flattened: age__list_0__map_recipient, age__list_0__map_enc, and so on. */
static void read_metadata(struct sops_reader *r, const struct pair *pairs, size_t n)
{
    r->mac = pair_get(pairs, n, "mac");
    r->modified = pair_get(pairs, n, "lastmodified");
    r->mac_only_encrypted = str_equal(pair_get(pairs, n, "mac_only_encrypted"), "true");
    for (size_t i = 0; i < n; i++) {
        const char *name = pairs[i].key;
        r->has_key_groups |= str_starts(name, "key_groups__");
        if (!str_starts(name, "age__list_") || !str_ends(name, "__map_enc"))
            continue;
        cleanup_free char *other =
            str_printf("%.*srecipient", (int)(strlen(name) - strlen("enc")), name);
        const char *recipient = pair_get(pairs, n, other);
        if (recipient)
            LIST_ADD(r->keys) = (struct pair){(char *)(uintptr_t)recipient, pairs[i].value};
    }
}

static int read_line(struct sops_reader *r, const struct pair *line, struct err *err)
{
    cleanup_wipe struct buf value = BUF_INIT, escaped = BUF_INIT;
    cleanup_free char *path = str_printf(BOM "%s:", line->key);
    struct err ignored;
    /* sops takes a byte order mark, which was removed here, for a part of the first name. */
    if (sops_value(r, path + strlen(BOM), line->value, &value, err) < 0 &&
        (r->file.entries_n > 0 || value.len > 0 ||
         sops_value(r, path, line->value, &value, &ignored) < 0))
        return err->code;
    for (size_t i = 0; i < value.len; i++)
        if (value.data[i] == '\n')
            buf_puts(&escaped, "\\n");
        else
            buf_putc(&escaped, value.data[i]);
    buf_printf(&r->file.plain, "%s=%s\n", line->key, str_or_empty(escaped.data));
    sops_add_entry(r, line->key, str_or_empty(escaped.data), sops_value_is_encrypted(line->value));
    return 0;
}

int sops_read_dotenv(struct sops_reader *r, char *text, struct err *err)
{
    __attribute__((cleanup(lines_release))) struct lines lines = {0};
    r->file.format = SOPS_DOTENV;
    if (split(text, &lines, err) < 0)
        return err->code;
    read_metadata(r, lines.metadata, lines.metadata_n);
    int rv = sops_begin(r, err);
    for (size_t i = 0; i < lines.values_n && rv == 0; i++)
        rv = read_line(r, &lines.values[i], err);
    return rv < 0 ? rv : sops_verify(r, err);
}
