/* SPDX-License-Identifier: Apache-2.0 */
/* The stages of a Dockerfile, and what the target needs. */
#include "base/dockerfile/dockerfile.h"

#include "base/base.h"

#include <ctype.h>

int dockerfile_stage(const struct dockerfile *file, const char *name, size_t before)
{
    char *end;
    unsigned long number = strtoul(name, &end, 10);
    if (end > name && !*end)
        return number < before ? (int)number : -1;
    while (before-- > 0)
        if (file->stages[before].name && strcasecmp(file->stages[before].name, name) == 0)
            return (int)before;
    return -1;
}

char *dockerfile_mount_option(const char *flag, const char *key)
{
    size_t len = strlen(key);
    if (!str_starts(flag, "--mount="))
        return NULL;
    for (const char *at = strchr(flag, '='); at; at = strchr(at + 1, ',')) {
        if (strncasecmp(at + 1, key, len) != 0 || at[1 + len] != '=')
            continue;
        const char *value = at + len + 2;
        return str_printf("%.*s", (int)strcspn(value, ","), value);
    }
    return NULL;
}

/* BUILDPLATFORM, TARGETARCH and their like. A build is for the machine that it runs on. */
static void declare_platform(struct build_scope *scope, const char *platform)
{
    static const char *const names[] = {"PLATFORM", "OS", "ARCH", "VARIANT"};
    cleanup_free char *copy = str_copy(platform);
    char *rest = copy;
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        const char *value = i == 0 ? platform : strsep(&rest, "/");
        cleanup_free char *build = str_printf("BUILD%s", names[i]);
        cleanup_free char *target = str_printf("TARGET%s", names[i]);
        recipe_set(&scope->pairs, &scope->pairs_n, build, value);
        recipe_set(&scope->pairs, &scope->pairs_n, target, value);
    }
}

static int add_stage(struct dockerfile *file, size_t first, struct err *err)
{
    const struct instruction *from = &file->steps[first];
    const char *rest = from->rest;
    if (file->stages_n == DOCKERFILE_STAGES_MAX)
        return dockerfile_error(file, from->line, err, "too many stages (limit %d)",
                                DOCKERFILE_STAGES_MAX);
    cleanup_free char *base = dockerfile_word(&rest);
    cleanup_free char *as = dockerfile_word(&rest);
    struct build_stage *stage = &LIST_ADD(file->stages);
    *stage = (struct build_stage){.name = dockerfile_word(&rest),
                                  .base = dockerfile_expand(base, &file->globals, true),
                                  .first = (int64_t)first,
                                  .end = (int64_t)first + 1};
    for (char *c = stage->name; c && *c; c++)
        *c = (char)tolower((unsigned char)*c);
    if (from->flags_n == 1 && str_starts(from->flags[0], "--platform="))
        stage->platform =
            dockerfile_expand(from->flags[0] + strlen("--platform="), &file->globals, true);
    if (*rest || (as && (strcasecmp(as, "as") != 0 || !stage->name)) ||
        (from->flags_n > 0 && !stage->platform))
        return dockerfile_error(file, from->line, err,
                                "expected FROM [--platform=PLATFORM] IMAGE [AS NAME]");
    return 0;
}

/* Stage @user names @name on @line. */
static int need(struct dockerfile *file, size_t user, const char *name, int64_t line,
                struct err *err)
{
    int stage = dockerfile_stage(file, name, user);
    if (!*name)
        return dockerfile_error(file, line, err,
                                "the image name is empty; set its variable in build.args");
    if (stage >= 0)
        file->stages[stage].needed = true;
    if (stage >= 0 || str_equal(name, "scratch"))
        return 0;
    for (size_t i = 0; i < file->inputs_n; i++)
        if (str_equal(file->inputs[i].name, name))
            return 0;
    if (file->inputs_n == DOCKERFILE_PARTS_MAX)
        return dockerfile_error(file, line, err,
                                "the Dockerfile refers to too many images (limit %d)",
                                DOCKERFILE_PARTS_MAX);
    LIST_ADD(file->inputs) = (struct build_input){.name = str_copy(name), .line = line};
    return 0;
}

static int need_flags(struct dockerfile *file, size_t user, const struct instruction *step,
                      struct err *err)
{
    for (size_t i = 0; i < step->flags_n; i++) {
        cleanup_free char *flag = dockerfile_expand(step->flags[i], &file->globals, true);
        cleanup_free char *from = str_starts(flag, "--from=")
                                      ? str_copy(flag + strlen("--from="))
                                      : dockerfile_mount_option(flag, "from");
        if (!from)
            continue;
        if (dockerfile_stage(file, from, user) < 0 &&
            dockerfile_stage(file, from, file->stages_n) > (int)user)
            return dockerfile_error(file, step->line, err,
                                    "stage '%.60s' is defined later; move it before this stage",
                                    from);
        if (need(file, user, from, step->line, err) < 0)
            return ERR_INVALID;
    }
    return 0;
}

static int find_stages(struct dockerfile *file, const struct recipe *recipe, struct err *err)
{
    struct err why;
    int rv = 0;
    for (size_t i = 0; i < file->steps_n && rv == 0; i++) {
        const struct instruction *step = &file->steps[i];
        if (str_equal(step->keyword, "FROM"))
            rv = add_stage(file, i, err);
        else if (file->stages_n > 0)
            file->stages[file->stages_n - 1].end++;
        else if (!str_equal(step->keyword, "ARG"))
            rv = dockerfile_error(file, step->line, err, "only ARG may come before FROM");
        else if (dockerfile_declare(file, recipe, step, &file->globals, &why) < 0)
            rv = dockerfile_error(file, step->line, err, "%s", why.msg);
    }
    return rv == 0 && file->stages_n == 0 ? dockerfile_error(file, 1, err, "no FROM instruction")
                                          : rv;
}

/* Make @text step number @at of @stage, counted from its FROM. Messages will name @line. */
static int insert_trigger(struct dockerfile *file, size_t stage, int64_t at, const char *text,
                          int64_t line, struct err *err)
{
    cleanup_of(dockerfile) struct dockerfile parsed = {0};
    struct err why;
    if (dockerfile_parse("ONBUILD", text, &parsed, &why) < 0)
        return dockerfile_error(file, line, err, "%s", why.msg);
    if (parsed.steps_n != 1 || str_equal(parsed.steps->keyword, "FROM") ||
        str_equal(parsed.steps->keyword, "ONBUILD"))
        return dockerfile_error(
            file, line, err,
            "invalid ONBUILD step '%.60s': expected one instruction other than FROM or ONBUILD",
            text);
    if (file->steps_n == DOCKERFILE_STEPS_MAX)
        return dockerfile_error(file, line, err, "too many instructions (limit %d)",
                                DOCKERFILE_STEPS_MAX);
    size_t index = (size_t)(file->stages[stage].first + at);
    LIST_ADD(file->steps) = (struct instruction){0};
    memmove(&file->steps[index + 1], &file->steps[index],
            (file->steps_n - 1 - index) * sizeof(*file->steps));
    file->steps[index] = parsed.steps[0];
    file->steps[index].line = line;
    parsed.steps[0] = (struct instruction){0};
    for (size_t i = stage; i < file->stages_n; i++) {
        file->stages[i].first += i > stage;
        file->stages[i].end++;
    }
    return 0;
}

static int inherit_triggers(struct dockerfile *file, size_t stage, struct err *err)
{
    int index = dockerfile_stage(file, file->stages[stage].base, stage);
    if (index < 0)
        return 0;
    const struct build_stage *parent = &file->stages[index];
    for (int64_t i = parent->first, at = 1; i < parent->end; i++) {
        const struct instruction *step = &file->steps[i];
        if (str_equal(step->keyword, "ONBUILD") &&
            insert_trigger(file, stage, at++, step->rest, step->line, err) < 0)
            return ERR_INVALID;
    }
    return 0;
}

/* Add what the needed stages need in turn. */
static int find_needs(struct dockerfile *file, struct err *err)
{
    int rv = 0;
    for (size_t i = file->stages_n; i-- > 0 && rv == 0;) {
        const struct build_stage *stage = &file->stages[i];
        if (!stage->needed)
            continue;
        const struct instruction *from = &file->steps[stage->first];
        struct err why;
        if (dockerfile_check_variables(from->rest, &file->globals, true, &why) < 0)
            return dockerfile_error(file, from->line, err, "%s", why.msg);
        rv = need(file, i, stage->base, from->line, err);
        for (int64_t k = stage->first + 1; k < stage->end && rv == 0; k++)
            rv = need_flags(file, i, &file->steps[k], err);
    }
    return rv;
}

int dockerfile_resolve(struct dockerfile *file, const struct recipe *recipe, const char *platform,
                       struct err *err)
{
    declare_platform(&file->globals, platform);
    int rv = find_stages(file, recipe, err);
    for (size_t i = 0; i < file->stages_n && rv == 0; i++)
        rv = inherit_triggers(file, i, err);
    if (rv < 0)
        return rv;
    int target = *str_or_empty(recipe->target)
                     ? dockerfile_stage(file, recipe->target, file->stages_n)
                     : (int)file->stages_n - 1;
    if (target < 0)
        return err_set(err, ERR_INVALID, "%s has no stage '%.60s' (set in build.target)",
                       file->name, recipe->target);
    file->stages[target].needed = true;
    return find_needs(file, err);
}

int dockerfile_add_triggers(struct dockerfile *file, const char *base, const char *const *triggers,
                            struct err *err)
{
    for (size_t i = 0; i < file->stages_n; i++) {
        if (!str_equal(file->stages[i].base, base) || dockerfile_stage(file, base, i) >= 0)
            continue;
        int64_t line = file->steps[file->stages[i].first].line;
        for (int64_t k = 0; triggers[k]; k++)
            if (insert_trigger(file, i, k + 1, triggers[k], line, err) < 0)
                return ERR_INVALID;
    }
    return find_needs(file, err);
}
