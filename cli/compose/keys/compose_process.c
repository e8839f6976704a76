/* SPDX-License-Identifier: Apache-2.0 */
/* What program is process 1 of a container, where its bits come from, what runs it. */
#include "cli/compose/keys/compose_container.h"

#include "base/base.h"
#include "base/container/architecture.h"

#include <ctype.h>

static struct spec *spec_of(void *object)
{
    return &((struct compose_draft *)object)->service->spec;
}

void compose_read_init(struct reader *r, const struct yaml *value, void *object)
{
    bool yes;
    if (compose_read_bool(r, value, &yes))
        compose_options_of(object)->init = yes ? INIT_YES : INIT_NO;
}

/* --- the image ----------------------------------------------------------------------------- */

/* "linux/x86_64" in the words of images: "linux/amd64". */
static void settle_architecture(char **platform)
{
    const char *variant;
    const char *given = *platform + strlen("linux/");
    const char *architecture = architecture_of(given, &variant);
    if (architecture == given)
        return;
    bool usual = strcmp(variant, architecture_usual_variant(architecture)) == 0;
    char *known = str_printf("linux/%s%s%s", architecture, usual ? "" : "/", usual ? "" : variant);
    free(*platform);
    *platform = known;
}

void compose_read_platform(struct reader *r, const struct yaml *value, void *object)
{
    char **platform = &spec_of(object)->platform;
    cleanup_free char *text = compose_text(r, value);
    if (!text)
        return;
    for (char *c = text; *c; c++)
        *c = (char)tolower((unsigned char)*c);
    if (str_equal(text, "linux"))
        return;
    if (!strchr(text, '/') && !str_equal(text, "windows")) { /* "amd64" */
        cleanup_free char *architecture = text;
        text = str_printf("linux/%s", architecture);
    }
    char *slash = strchr(text, '/');
    if (slash && strncmp(text, "linux/", strlen("linux/")) != 0) {
        compose_error(r, value,
                      "invalid platform '%.64s': nodes run Linux, so use linux/ARCHITECTURE", text);
        return;
    }
    if (slash)
        settle_architecture(&text);
    if (!option_ok(OPTION_PLATFORM, text)) {
        compose_error(r, value, "'%.64s' must be %s", text, option_meant(OPTION_PLATFORM));
        return;
    }
    free(*platform);
    *platform = steal(&text);
}

void compose_read_pull_policy(struct reader *r, const struct yaml *value, void *object)
{
    enum pull_policy *policy = &spec_of(object)->pull_policy;
    cleanup_free char *text = compose_text(r, value);
    if (!text)
        return;
    if (strcmp(text, "missing") == 0 || strcmp(text, "if_not_present") == 0)
        *policy = PULL_MISSING;
    else if (strcmp(text, "always") == 0)
        *policy = PULL_ALWAYS;
    else if (strcmp(text, "never") == 0)
        *policy = PULL_NEVER;
    else if (strcmp(text, "build") == 0)
        ((struct compose_draft *)object)->build_always = true;
    else if (strcmp(text, "daily") == 0 || strcmp(text, "weekly") == 0 ||
             strcmp(text, "refresh") == 0 || str_starts(text, "every_"))
        compose_warn(r, value,
                     "'%.64s' is ignored: use 'wherry deploy --pull' to check for newer images",
                     text);
    else
        compose_error(r, value, "'%.64s' must be missing (or if_not_present), always or never",
                      text);
}

/* --- annotations, storage ------------------------------------------------------------------ */

void compose_read_annotations(struct reader *r, const struct yaml *value, void *object)
{
    struct container_options *o = compose_options_of(object);
    struct compose_env pairs = {0};
    compose_read_pairs(r, value, &pairs);
    compose_env_settle(&pairs);
    for (size_t i = 0; i < pairs.n; i++)
        if (!option_ok(OPTION_ANNOTATION, pairs.pairs[i].key))
            compose_error(r, value, "'%.64s' must be %s", pairs.pairs[i].key,
                          option_meant(OPTION_ANNOTATION));
    if (pairs.n > OPTIONS_ANNOTATIONS_MAX)
        compose_error(r, value, "too many annotations (limit %d)", OPTIONS_ANNOTATIONS_MAX);
    o->annotations = pairs.pairs;
    o->annotations_n = pairs.n;
}

static const struct compose_key storage_keys[] = {
    {"size", IN_SPEC(options.storage_bytes, VALUE_SIZE)},
};

void compose_read_storage_opt(struct reader *r, const struct yaml *value, void *object)
{
    compose_section(r, value, storage_keys, ARRAY_SIZE(storage_keys), object);
}
