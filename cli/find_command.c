/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the command that the arguments name, in its current spelling or an old one. */
#include "base/base.h"
#include "base/list.h"
#include "cli/common/cli.h"
#include "cli/habit.h"

static const struct command *find_exactly(const struct command *const *commands, const char *name)
{
    for (; *commands; commands++)
        if (strcmp((*commands)->name, name) == 0)
            return *commands;
    return NULL;
}

const struct command *command_find(const struct command *const *commands, const char *name)
{
    static const char *const also[][2] = {{"list", "ls"}, {"remove", "rm"}};
    const struct command *found = find_exactly(commands, name);
    for (size_t i = 0; i < ARRAY_SIZE(also) && !found; i++)
        if (strcmp(name, also[i][0]) == 0)
            found = find_exactly(commands, also[i][1]);
    return found;
}

const struct command *const *command_path_next(const struct program *program,
                                               const struct command_path *path)
{
    return path->command ? path->command->subcommands : program->commands;
}

/* Returns the rest of @old if that is a single word after @path, and otherwise NULL. */
static const char *last_word(const struct old_spelling *old, const struct command_path *path)
{
    const size_t len = strlen(path->words);
    if (len > 0 && (!str_starts(old->words, path->words) || old->words[len] != ' '))
        return NULL;
    const char *rest = old->words + (len > 0 ? len + 1 : 0);
    return strchr(rest, ' ') ? NULL : rest;
}

static void add_word(char *words, size_t size, const char *word)
{
    const size_t len = strlen(words);
    snprintf(words + len, size - len, "%s%s", len ? " " : "", word);
}

bool command_path_enter(const struct program *program, struct command_path *path, const char *word)
{
    const struct command *const *next = command_path_next(program, path);
    const struct command *found = next ? command_find(next, word) : NULL;
    if (found) {
        path->command = found;
        add_word(path->words, sizeof(path->words), found->name);
        if (*path->successor)
            add_word(path->successor, sizeof(path->successor), found->name);
        return true;
    }
    for (const struct old_spelling *old = program->old_spellings; old && old->words; old++) {
        const char *last = last_word(old, path);
        if (!last || !str_equal(last, word))
            continue;
        path->command = old->command;
        str_fill(path->words, sizeof(path->words), old->words);
        str_fill(path->successor, sizeof(path->successor), old->successor);
        return true;
    }
    return false;
}

/* The word that may follow @path and is nearest to @typed, or NULL. */
static const char *nearest_word(const struct program *program, const struct command_path *path,
                                const char *typed)
{
    cleanup_free const char **words = NULL;
    size_t n = 0;
    for (const struct command *const *c = command_path_next(program, path); c && *c; c++)
        ARRAY_ADD(words, n) = (*c)->name;
    for (const struct old_spelling *old = program->old_spellings; old && old->words; old++)
        if (last_word(old, path))
            ARRAY_ADD(words, n) = last_word(old, path);
    ARRAY_ADD(words, n) = NULL;
    return args_nearest(typed, words);
}

static bool suggest(const struct program *program, struct command_path path, const char *word,
                    struct buf *out)
{
    if (!word || !command_path_enter(program, &path, word))
        return false;
    buf_printf(out, "did you mean 'wherry %s'?", *path.successor ? path.successor : path.words);
    return true;
}

int command_unknown(const struct program *program, const struct command_path *path, int n,
                    char *const *words, struct err *err)
{
    cleanup_buf struct buf use = BUF_INIT;
    const char *blank = path->command ? " " : "";
    const int tool = path->command ? 0 : habit_tool(n, words);
    /* A noun such as "service" is ours too, but what follows it may not be. */
    const bool has_advice =
        tool > 0 && n > tool + 1 && habit_find(words[tool], n - tool - 1, words + tool + 1, &use);
    if (!has_advice && !(tool > 0 && suggest(program, *path, words[tool], &use)) &&
        !habit_find(path->words, n - tool, words + tool, &use) &&
        !suggest(program, *path, nearest_word(program, path, words[tool]), &use))
        buf_printf(&use, "see 'wherry help%s%s'", blank, path->words);
    return err_set(err, ERR_INVALID, "unknown command '%s%s%.60s' (%s)", path->words, blank,
                   words[0], use.data);
}
