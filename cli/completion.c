/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/completion.h"

#include "base/base.h"
#include "cli/common/cli.h"
#include "cli/topics.h"

/* --- bash, and zsh through its emulation -------------------------------------------------------
 */

static void put_options(const struct arg_option *options, struct buf *out)
{
    for (const struct arg_option *o = options; o && o->name; o++)
        if (o->help)
            buf_printf(out, " --%s", o->name);
}

static void put_words(const struct command *command, struct buf *out)
{
    const struct arg_option *tables[COMMAND_TABLES];
    for (const struct command *const *sub = command->subcommands; sub && *sub; sub++)
        if ((*sub)->summary)
            buf_printf(out, " %s", (*sub)->name);
    command_tables(command, tables);
    for (size_t i = 0; i < COMMAND_TABLES; i++)
        put_options(tables[i], out);
}

/* True when @noun has a list of its names ("node ls -q"), and @command takes some of them. */
static bool takes_of(const struct command *noun, const struct command *command)
{
    static const char *const makes[] = {"ls",  "create", "add",  "load",    "pull",   "login",
                                        "set", "run",    "join", "connect", "upload", "build"};
    for (size_t i = 0; i < ARRAY_SIZE(makes); i++)
        if (strcmp(command->name, makes[i]) == 0)
            return false;
    const struct command *ls = command_find(noun->subcommands, "ls");
    return ls && ls->quiet && command->words_max != 0;
}

/* The commands whose output, with -q, are words that may follow, with commas; "stacks" is one of
 * ours: what stands before the dots of "ls". */
static void put_sources(const struct command *command, const struct command *noun, const char *path,
                        struct buf *out)
{
    static const struct {
        const char *word, *source;
    } words[] = {{"SERVICE", "ls"},   {"STACK", "stacks"},  {"TASK", "ps"},
                 {"CONTAINER", "ps"}, {" NODE", "node ls"}, {"[NODE]", "node ls"}};
    const char *usage = str_or_empty(command->usage);
    const char *comma = "";
    if (noun && str_equal(noun->name, "backup") && !str_equal(command->name, "inspect")) {
        bool stacks = strstr(usage, "STACK"), volumes = strstr(usage, "VOLUME");
        buf_printf(out, "%s%s%s", stacks ? "stacks" : "", stacks && volumes ? "," : "",
                   volumes ? "volume ls" : "");
    } else if (noun && takes_of(noun, command))
        buf_printf(out, "%.*sls", (int)(strrchr(path, ' ') + 1 - path), path);
    if ((noun && command_find(noun->subcommands, "ls")) || command->words_max == 0)
        return;
    for (size_t i = 0; i < ARRAY_SIZE(words); i++) {
        if (!strstr(usage, words[i].word))
            continue;
        buf_printf(out, "%s%s", comma, words[i].source);
        comma = ",";
    }
}

static void put_case(const struct command *command, const struct command *noun, const char *path,
                     struct buf *out)
{
    cleanup_buf struct buf sources = BUF_INIT;
    if (!command->summary)
        return;
    buf_printf(out, "    '%s') words='", path);
    size_t at = out->len;
    put_words(command, out);
    memmove(out->data + at, out->data + at + 1, out->len - at); /* the first blank */
    out->len--;
    put_sources(command, noun, path, &sources);
    buf_printf(out, sources.len ? "' from='%s' ;;\n" : "' ;;\n", str_or_empty(sources.data));
    for (const struct command *const *sub = command->subcommands; sub && *sub; sub++) {
        cleanup_buf struct buf longer = BUF_INIT;
        buf_printf(&longer, "%s %s", path, (*sub)->name);
        put_case(*sub, command, longer.data, out);
    }
}

/* What may stand in "case" for @command and those below it. */
static void put_paths(const struct command *command, const char *path, const char *before,
                      struct buf *out)
{
    buf_printf(out, "%s'%s'", before, path);
    for (const struct command *const *sub = command->subcommands; sub && *sub; sub++) {
        cleanup_buf struct buf longer = BUF_INIT;
        buf_printf(&longer, "%s %s", path, (*sub)->name);
        put_paths(*sub, longer.data, " | ", out);
    }
}

static void put_names(const struct command *const *commands, struct buf *out)
{
    const char *blank = "";
    for (; *commands; commands++) {
        if (!(*commands)->summary)
            continue;
        buf_printf(out, "%s%s", blank, (*commands)->name);
        blank = " ";
    }
}

static void write_bash(const struct command *const *commands, struct buf *out)
{
    buf_puts(out, "_wherry() {\n"
                  "    local current=${COMP_WORDS[COMP_CWORD]} typed= word words= from= source\n"
                  "    for word in \"${COMP_WORDS[@]:1:$((COMP_CWORD - 1))}\"; do\n"
                  "        case \"${typed:+$typed }$word\" in\n"
                  "        ");
    for (const struct command *const *c = commands; *c; c++) {
        if ((*c)->summary)
            put_paths(*c, (*c)->name, c == commands ? "" : " | ", out);
    }
    buf_puts(out, ")\n            typed=\"${typed:+$typed }$word\" ;;\n"
                  "        esac\n"
                  "    done\n"
                  "    local commands='");
    put_names(commands, out);
    buf_puts(out, "'\n"
                  "    case $typed in\n"
                  "    '') words=\"$commands");
    put_options(global_options, out);
    buf_puts(out, "\" ;;\n");
    for (const struct command *const *c = commands; *c; c++)
        put_case(*c, NULL, (*c)->name, out);
    buf_puts(out, "    esac\n"
                  "    [[ $typed == help ]] && words+=\" $commands topics all");
    for (const struct topic *t = topics; t->name; t++)
        buf_printf(out, " %s", t->name);
    buf_puts(out, "\"\n"
                  "    while [[ $from && $current != -* ]]; do\n"
                  "        source=${from%%,*}\n"
                  "        [[ $from == *,* ]] && from=${from#*,} || from=\n"
                  "        if [[ $source == stacks ]]; then\n"
                  "            words+=\" $(wherry ls -q 2>/dev/null | cut -d. -f1 | sort -u)\"\n"
                  "        else\n"
                  "            words+=\" $(wherry ${source% *} ${source#${source% *}} -q "
                  "2>/dev/null)\"\n"
                  "        fi\n"
                  "    done\n"
                  "    COMPREPLY=($(compgen -W \"$words\" -- \"$current\"))\n"
                  "}\n"
                  "complete -o default -F _wherry wherry\n");
}

/* --- fish --------------------------------------------------------------------------------------
 */

/* Texts here have no backslash and no quote but "'", which is doubled out of the string. */
static void put_quoted(const char *text, struct buf *out)
{
    buf_putc(out, '\'');
    for (; *text; text++)
        buf_printf(out, *text == '\'' ? "\\%c" : "%c", *text);
    buf_putc(out, '\'');
}

/* "complete" for arguments behind @path (NULL: anywhere); with @last directly behind it. */
static void put_complete(const char *path, bool last, struct buf *out)
{
    buf_puts(out, "complete -c wherry");
    if (path)
        buf_printf(out, " -n '__wherry_%s %s'", last ? "is" : "in", path);
}

static void put_fish_options(const char *path, const struct arg_option *options, struct buf *out)
{
    for (const struct arg_option *o = options; o && o->name; o++) {
        if (!o->help)
            continue;
        put_complete(path, false, out);
        if (o->letter)
            buf_printf(out, " -s %c", o->letter);
        buf_printf(out, " -l %s%s -d ", o->name, o->kind == ARG_FLAG ? "" : " -r");
        put_quoted(o->help, out);
        buf_putc(out, '\n');
    }
}

static void put_fish_sources(const char *path, char *sources, struct buf *out)
{
    char *rest = sources;
    for (const char *source = strsep(&rest, ","); source; source = strsep(&rest, ",")) {
        put_complete(path, false, out);
        if (strcmp(source, "stacks") == 0)
            buf_puts(out, " -f -a '(wherry ls -q 2>/dev/null | string replace -r \"\\..*\" \"\" | "
                          "sort -u)'\n");
        else
            buf_printf(out, " -f -a '(wherry %s -q 2>/dev/null)'\n", source);
    }
}

static void put_fish_words(const char *path, const char *word, const char *summary, struct buf *out)
{
    put_complete(path, true, out);
    buf_printf(out, " -f -a %s -d ", word);
    put_quoted(summary, out);
    buf_putc(out, '\n');
}

static void put_fish(const struct command *command, const struct command *noun, const char *path,
                     struct buf *out)
{
    const struct arg_option *tables[COMMAND_TABLES];
    cleanup_buf struct buf sources = BUF_INIT;
    command_tables(command, tables);
    for (size_t i = 0; i < COMMAND_TABLES - 1; i++) /* the last is of all commands */
        put_fish_options(path, tables[i], out);
    put_sources(command, noun, path, &sources);
    if (sources.len > 0)
        put_fish_sources(path, sources.data, out);
    for (const struct command *const *sub = command->subcommands; sub && *sub; sub++) {
        if (!(*sub)->summary)
            continue;
        cleanup_buf struct buf longer = BUF_INIT;
        buf_printf(&longer, "%s %s", path, (*sub)->name);
        put_fish_words(path, (*sub)->name, (*sub)->summary, out);
        put_fish(*sub, command, longer.data, out);
    }
}

static void write_fish(const struct command *const *commands, struct buf *out)
{
    buf_puts(out, "function __wherry_words # that were typed, without options\n"
                  "    commandline -opc | string join ' ' | string replace -ra -- "
                  "'(-H|--host|--token|--context) +[^ ]+|(?<= )-[^ ]*' '' |\n"
                  "        string split -n ' ' | string join ' '\n"
                  "end\n"
                  "function __wherry_is\n"
                  "    test (__wherry_words) = (string join ' ' wherry $argv)\n"
                  "end\n"
                  "function __wherry_in\n"
                  "    string match -q -- \"wherry $argv *\" (__wherry_words)' '\n"
                  "end\n");
    for (const struct command *const *c = commands; *c; c++) {
        if (!(*c)->summary)
            continue;
        put_fish_words("", (*c)->name, (*c)->summary, out);
        put_fish_words("help", (*c)->name, (*c)->summary, out);
        put_fish(*c, NULL, (*c)->name, out);
    }
    for (const struct topic *t = topics; t->name; t++)
        put_fish_words("help", t->name, t->summary, out);
    put_fish_options(NULL, global_options, out);
}

bool completion_write(const struct command *const *commands, const char *shell, struct buf *out)
{
    if (strcmp(shell, "bash") == 0) {
        write_bash(commands, out);
    } else if (strcmp(shell, "zsh") == 0) {
        buf_puts(out, "#compdef wherry\nautoload -U +X bashcompinit && bashcompinit\n");
        write_bash(commands, out);
        /* The first Tab is what has zsh read all this, and wants its answer. */
        buf_puts(out, "[[ -z $compstate ]] || _bash_complete -o default -F _wherry\n");
    } else if (strcmp(shell, "fish") == 0) {
        write_fish(commands, out);
    } else {
        return false;
    }
    return true;
}
