/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/builds/context_filter.h"

#include "base/base.h"
#include "base/dockerfile/dockerfile.h"
#include "base/dockerfile/dockerignore.h"

#include <glob.h>
#include <jansson.h>

/* Each of these returns false when the whole context may be needed. */

static bool use_path(const char *folder, const char *source, struct dockerignore *rules)
{
    while (*source == '/' || str_starts(source, "./"))
        source++;
    if (!*source || str_equal(source, ".") || strpbrk(source, "$'\"\\") || strstr(source, ".."))
        return false;
    cleanup_free char *pattern = str_printf("%s/%s", folder, source);
    while (str_ends(pattern, "/") || str_ends(pattern, "/."))
        pattern[strlen(pattern) - 1] = '\0';
    bool direct = true; /* no link on the way, which COPY would follow */
    glob_t found = {0};
    glob(pattern, GLOB_NOSORT, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc && direct; i++) {
        cleanup_free char *real = realpath(found.gl_pathv[i], NULL);
        direct = str_equal(real, found.gl_pathv[i]);
    }
    globfree(&found);
    dockerignore_add(rules, source, true);
    return direct;
}

/* The last argument is the destination. */
static bool use_sources(const char *folder, const char *arguments, struct dockerignore *rules)
{
    json_auto_t *list = *arguments == '[' ? json_loads(arguments, 0, NULL) : NULL;
    bool known = true;
    for (size_t i = 0; i + 1 < json_array_size(list) && known; i++)
        known = use_path(folder, str_or_empty(json_string_value(json_array_get(list, i))), rules);
    while (!list && known && *arguments) {
        cleanup_free char *word = dockerfile_word(&arguments);
        known = !*arguments || strstr(word, "://") || use_path(folder, word, rules);
    }
    return known;
}

static bool use_mount(const char *folder, const char *flag, struct dockerignore *rules)
{
    cleanup_free char *type = dockerfile_mount_option(flag, "type");
    cleanup_free char *from = dockerfile_mount_option(flag, "from");
    cleanup_free char *source = dockerfile_mount_option(flag, "source");
    cleanup_free char *src = dockerfile_mount_option(flag, "src");
    return from || (type && !strstr(type, "bind")) ||
           use_path(folder, source ? source : str_or_empty(src), rules);
}

static bool use_step(const char *folder, const struct instruction *step, struct dockerignore *rules)
{
    for (size_t i = 0; i < step->flags_n; i++) {
        if (str_starts(step->flags[i], "--from="))
            return true;
        if (str_starts(step->flags[i], "--mount=") && !use_mount(folder, step->flags[i], rules))
            return false;
    }
    if (str_equal(step->keyword, "COPY") || str_equal(step->keyword, "ADD"))
        return step->heredocs_n > 0 || use_sources(folder, step->rest, rules);
    return !str_equal(step->keyword, "ONBUILD");
}

void context_filter(const struct dockerfile *file, const char *folder, struct dockerignore *ret)
{
    bool known = true;
    dockerignore_add(ret, "*", false);
    for (size_t i = 0; i < file->stages_n; i++) {
        const struct build_stage *stage = &file->stages[i];
        for (int64_t k = stage->first; stage->needed && k < stage->end && known; k++)
            known = use_step(folder, &file->steps[k], ret);
    }
    if (!known)
        dockerignore_release(ret);
}
