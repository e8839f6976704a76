/* SPDX-License-Identifier: Apache-2.0 */
/* Where a container's output goes. The nodes keep logs themselves; `wherry logs` reads them. */
#include "cli/compose/keys/compose_container.h"

#include "base/base.h"

static void read_driver(struct reader *r, const struct yaml *value, void *object)
{
    struct logging_spec *logging = &compose_options_of(object)->logging;
    cleanup_free char *text = compose_text(r, value);
    if (!text)
        return;
    bool kept = strcmp(text, "json-file") == 0 || strcmp(text, "local") == 0;
    if (!kept && strcmp(text, "none") != 0) {
        compose_warn(r, value,
                     "'%.64s' is ignored: logs are stored on the nodes; see 'wherry logs'", text);
        return;
    }
    free(logging->driver);
    logging->driver = str_copy(kept ? "json-file" : "none");
}

static void add_option(struct logging_spec *logging, const char *key, int64_t value)
{
    LIST_ADD(logging->options) =
        (struct pair){.key = str_copy(key), .value = str_printf("%lld", (long long)value)};
}

static void read_max_size(struct reader *r, const struct yaml *value, void *object)
{
    int64_t bytes;
    if (!compose_read_size(r, value, &bytes))
        return;
    if (bytes < OPTIONS_LOG_BYTES_MIN)
        compose_error(r, value, "the log file size must be at least %d bytes",
                      OPTIONS_LOG_BYTES_MIN);
    else
        add_option(&compose_options_of(object)->logging, "max-size", bytes);
}

static void read_max_file(struct reader *r, const struct yaml *value, void *object)
{
    int64_t files;
    if (!compose_read_number(r, value, 1, INT32_MAX, &files))
        return;
    if (files > OPTIONS_LOG_FILES_MAX) {
        compose_warn(r, value, "at most %d files are kept", OPTIONS_LOG_FILES_MAX);
        files = OPTIONS_LOG_FILES_MAX;
    }
    add_option(&compose_options_of(object)->logging, "max-file", files);
}

static const struct compose_key option_keys[] = {
    {"max-size", .read = read_max_size},
    {"max-file", .read = read_max_file},
};

/* Each driver has options of its own, so no key is unknown. */
static void read_options(struct reader *r, const struct yaml *value, void *object)
{
    if (value->kind == YAML_NULL || !compose_is_map(r, value, "a mapping"))
        return;
    for (size_t i = 0; i < value->n; i++) {
        const struct yaml_pair *pair = &value->pairs[i];
        size_t k = 0, before = compose_enter(r, pair->key->text);
        while (k < ARRAY_SIZE(option_keys) && !str_equal(option_keys[k].name, pair->key->text))
            k++;
        if (k < ARRAY_SIZE(option_keys))
            option_keys[k].read(r, pair->value, object);
        else
            compose_warn(r, pair->key, "is ignored; only max-size and max-file are supported");
        compose_leave(r, before);
    }
}

static const struct compose_key logging_keys[] = {
    {"driver", .read = read_driver},
    {"options", .read = read_options},
};

void compose_read_logging(struct reader *r, const struct yaml *value, void *object)
{
    compose_section(r, value, logging_keys, ARRAY_SIZE(logging_keys), object);
    struct logging_spec *logging = &compose_options_of(object)->logging;
    if (str_equal(logging->driver, "none")) {
        record_free_list(&pair_type, steal(&logging->options), logging->options_n);
        logging->options_n = 0;
    }
}
