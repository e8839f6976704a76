/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/settings.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/text/text_file.h"
#include "cli/common/cli.h"
#include "cli/common/context.h"

enum {
    FILE_MAX = 64 << 10,
    KEYS_MAX = 64,
    WORDS_MAX = 4, /* of a command's name */
};

static const char machine_file[] = "/etc/wherry/config";
static const char blanks[] = " \t\r";

struct reader {
    const struct cli *cli;
    const struct command *command; /* the one that runs */
    void *options;                 /* … and its options */
    struct cli *globals;
    struct settings *settings;
    const char *file;
    int line;
    const struct command *section; /* NULL: all commands */
};

static int wrong(const struct reader *r, size_t column, const char *what, struct err *err)
{
    return err_set(err, ERR_INVALID, "%s:%d:%zu: %s", r->file, r->line, column + 1, what);
}

/* --- a value -----------------------------------------------------------------------------------
 */

/* Of all commands: whom to call. Tokens are kept by 'wherry login', where others cannot read them.
 */
static const char *const global_keys[] = {"host", "context", NULL};

/* What may be set in this section, NULL-terminated. */
static void list_keys(const struct reader *r, const char *names[KEYS_MAX + 1])
{
    const struct arg_option *tables[COMMAND_TABLES];
    size_t n = 0;
    for (size_t i = 0; !r->section && global_keys[i]; i++)
        names[n++] = global_keys[i];
    if (r->section)
        command_tables(r->section, tables);
    for (size_t i = 0; r->section && i < COMMAND_TABLES - 1; i++) /* the last is of all */
        for (const struct arg_option *o = tables[i]; o && o->name && n < KEYS_MAX; o++)
            names[n++] = o->name;
    names[n] = NULL;
}

static int check_key(const struct reader *r, const char *key, size_t column, struct err *err)
{
    const char *names[KEYS_MAX + 1];
    list_keys(r, names);
    for (size_t i = 0; names[i]; i++)
        if (strcmp(names[i], key) == 0)
            return 0;
    const char *nearest = args_nearest(key, names);
    cleanup_free char *what =
        nearest      ? str_printf("unknown key '%.40s' (did you mean '%s'?)", key, nearest)
        : r->section ? str_printf("unknown key '%.40s': expected one of the command's options", key)
                     : str_printf("unknown key '%.40s': only host and context are global; put "
                                  "other keys in a [COMMAND] section",
                                  key);
    return wrong(r, column, what, err);
}

/* As if the option were given on the command line. */
static int take_value(const struct reader *r, const char *key, const char *value, size_t column,
                      struct err *err)
{
    const struct arg_option *tables[COMMAND_TABLES] = {[COMMAND_TABLES - 1] = global_options};
    struct arg_set sets[COMMAND_TABLES];
    struct settings *kept = r->settings;
    bool mine = !r->section || r->section == r->command;
    cleanup_free void *other = mem_alloc(1, r->section ? r->section->options_size + 1 : 1);
    struct cli other_globals = {0};
    struct err reason;
    if (r->section)
        command_tables(r->section, tables);
    for (size_t i = 0; i < COMMAND_TABLES; i++)
        sets[i] = (struct arg_set){tables[i], mine ? r->globals : &other_globals};
    sets[0].into = mine && r->section ? r->options : other;
    char *argument = ARRAY_ADD(kept->texts, kept->n) = str_printf("--%s=%s", key, value);
    int rv = args_parse(sets, COMMAND_TABLES, 1, &argument, &reason);
    if (sets[0].into == other)
        args_release(&sets[0]);
    free(other_globals.filters.items);
    if (rv < 0)
        return wrong(r, column, reason.msg, err);
    if (!r->section && strcmp(key, "host") == 0)
        r->globals->context = NULL; /* the last one counts */
    else if (!r->section)
        r->globals->host = NULL;
    return 0;
}

/* --- lines -------------------------------------------------------------------------------------
 */

static void cut_blanks(char *text)
{
    size_t len = strlen(text);
    while (len > 0 && strchr(blanks, text[len - 1]))
        text[--len] = '\0';
}

static void cut_comment(char *text)
{
    text_cut_comment(text);
    cut_blanks(text);
}

/* In the values of these options " #" and quotes can be meant. */
static bool takes_any_text(const char *key)
{
    return str_equal(key, "format") || str_equal(key, "env") || str_equal(key, "label") ||
           str_equal(key, "build-arg");
}

/* "[volume ls]" */
static int take_section(struct reader *r, char *name, size_t column, struct err *err)
{
    char *words[WORDS_MAX];
    int n = 0;
    size_t len = strlen(name);
    struct err reason;
    if (name[len - 1] != ']')
        return wrong(r, column, "invalid section header: expected [COMMAND]", err);
    name[len - 1] = '\0';
    for (char *word = strtok(name + 1, blanks); word && n < WORDS_MAX; word = strtok(NULL, blanks))
        words[n++] = word;
    const struct program *program = r->cli->program;
    struct command_path path = {0};
    bool known = true;
    for (int i = 0; i < n && known; i++) {
        known = command_path_enter(program, &path, words[i]);
        if (!known && command_path_next(program, &path)) {
            command_unknown(program, &path, n - i, words + i, &reason);
            return wrong(r, column, reason.msg, err);
        }
    }
    r->section = known ? path.command : NULL;
    if (!r->section || !r->section->run)
        return wrong(r, column, "unknown command", err);
    if (r->section->local)
        return wrong(r, column,
                     "this command runs locally and has no settings (daemon options are in "
                     "/etc/default/wherry)",
                     err);
    return 0;
}

static int take_line(struct reader *r, char *line, struct err *err)
{
    size_t column = strspn(line, blanks);
    char *key = line + column;
    cut_blanks(key);
    if (!*key || *key == '#')
        return 0;
    if (*key == '[') {
        cut_comment(key);
        return take_section(r, key, column, err);
    }
    char *equals = strchr(key, '=');
    if (!equals)
        return wrong(r, column, "expected KEY = VALUE", err);
    *equals = '\0';
    cut_blanks(key);
    if (!takes_any_text(key))
        cut_comment(equals + 1);
    char *value = equals + 1 + strspn(equals + 1, blanks);
    const size_t len = strlen(value);
    if (!takes_any_text(key) && len >= 2 && strchr("\"'", *value) && value[len - 1] == *value) {
        value[len - 1] = '\0';
        value++;
    }
    if (check_key(r, key, column, err) < 0)
        return err->code;
    if (!*value)
        return wrong(r, (size_t)(value - line), "missing value", err);
    return take_value(r, key, value, (size_t)(value - line), err);
}

static int read_file(struct reader *r, const char *file, struct err *err)
{
    cleanup_buf struct buf text = BUF_INIT;
    int rv = text_file_read(file, FILE_MAX, &text, err);
    r->file = file;
    r->line = 0;
    r->section = NULL;
    if (rv < 0)
        return rv;
    char *rest = text.data;
    for (char *line = strsep(&rest, "\n"); line && rv == 0; line = strsep(&rest, "\n")) {
        r->line++;
        rv = take_line(r, line, err);
    }
    return rv;
}

/* --- all of it ---------------------------------------------------------------------------------
 */

int settings_read(const struct cli *cli, const struct command *command, void *options,
                  struct cli *ret_cli, struct settings *ret, struct err *err)
{
    struct reader r = {
        .cli = cli, .command = command, .options = options, .globals = ret_cli, .settings = ret};
    cleanup_free char *own = NULL;
    struct err no_home;
    const char *only = getenv("WHERRY_CONFIG");
    if (only && *only)
        return read_file(&r, only, err);
    int rv = file_exists(machine_file) ? read_file(&r, machine_file, err) : 0;
    if (rv == 0 && context_folder(&own, &no_home) == 0) {
        cleanup_free char *file = str_printf("%s/config", own);
        rv = file_exists(file) ? read_file(&r, file, err) : 0;
    }
    return rv;
}

static bool is_set(const char *variable)
{
    return *str_or_empty(getenv(variable));
}

void settings_begin(struct cli *cli, const struct cli *from)
{
    cli->json = from->json;
    cli->format = from->format;
    cli->quiet = from->quiet;
    cli->stale = from->stale;
}

void settings_end(struct cli *cli, const struct cli *from)
{
    bool json = cli->json != from->json;
    bool format = cli->format != from->format;
    bool quiet = cli->quiet != from->quiet;
    if (json || format || quiet) {
        cli->json &= json;
        cli->format = format ? cli->format : NULL;
        cli->quiet &= quiet;
    }
    if (cli->filters.n == 0)
        cli->filters = from->filters;
    if (!cli->host && !cli->context && !is_set("WHERRY_HOST") && !is_set("WHERRY_CONTEXT")) {
        cli->host = from->host;
        cli->context = from->context;
    }
}

void settings_release(struct settings *settings)
{
    for (size_t i = 0; i < settings->n; i++)
        free(settings->texts[i]);
    free(settings->texts);
    *settings = (struct settings){0};
}
