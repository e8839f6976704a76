/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/compose_inputs.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/text/text_decode.h"
#include "cli/compose/compose_source.h"

const struct stored_file *compose_inputs_find_file(const struct stored_project *stored,
                                                   const char *path)
{
    for (size_t i = 0; i < stored->files_n; i++)
        if (str_equal(stored->files[i].path, path))
            return &stored->files[i];
    return NULL;
}

const char *compose_inputs_find_variable(const struct stored_project *stored, const char *name)
{
    for (size_t i = 0; i < stored->variables_n; i++)
        if (str_equal(stored->variables[i].key, name))
            return str_or_empty(stored->variables[i].value);
    return NULL;
}

static bool has_room(struct compose_inputs *inputs, size_t len)
{
    inputs->bytes += len;
    inputs->stored.too_large |= inputs->bytes > STORED_PROJECT_MAX;
    return !inputs->stored.too_large;
}

void compose_inputs_add_file(struct compose_inputs *inputs, enum stored_kind kind, const char *path,
                             const struct buf *data)
{
    if (!inputs || inputs->stored.too_large)
        return;
    cleanup_free char *here = *path == '/' ? NULL : realpath(".", NULL);
    cleanup_free char *full = str_printf("/%s/%s", str_or_empty(here), path);
    cleanup_free char *clean = compose_source_path("/", full);
    cleanup_buf struct buf text = BUF_INIT;
    if (compose_inputs_find_file(&inputs->stored, clean) || !has_room(inputs, data->len))
        return;
    if (kind != STORED_PRIVATE) { /* an editor shows it, so it must be UTF-8 */
        text_decode(str_or_empty(data->data), data->len, &text);
        data = &text;
    }
    struct stored_file file = {.path = steal(&clean), .kind = kind};
    bytes_set(&file.data, data->data, data->len);
    LIST_ADD(inputs->stored.files) = file;
}

void compose_inputs_add_variable(struct compose_inputs *inputs, const char *name, const char *value,
                                 bool secret)
{
    if (!inputs || inputs->stored.too_large ||
        compose_inputs_find_variable(&inputs->stored, name) ||
        !has_room(inputs, strlen(name) + strlen(value)))
        return;
    LIST_ADD(inputs->stored.variables) = (struct pair){str_copy(name), str_copy(value)};
    if (secret)
        LIST_ADD(inputs->stored.secret_names) = str_copy(name);
}

void compose_inputs_add_options(struct compose_inputs *inputs,
                                const struct compose_options *options)
{
    if (!inputs)
        return;
    for (size_t i = 0; i < options->profiles_n; i++)
        LIST_ADD(inputs->stored.profiles) = str_copy(options->profiles[i]);
    for (size_t i = 0; i < options->services_n; i++)
        LIST_ADD(inputs->stored.services) = str_copy(options->services[i]);
    inputs->stored.no_deps = options->no_deps;
    inputs->stored.home = str_copy(getenv("HOME"));
}

char *compose_inputs_digest(const struct compose_project *project)
{
    cleanup_buf struct buf encoded = BUF_INIT;
    unsigned char hash[DIGEST_BYTES];
    char hex[DIGEST_HEX + 1];
    struct compose_project rest = *project;
    rest.builds_n = 0;
    rest.read = (struct deploy_files){0};
    record_encode(&compose_project_type, &rest, &encoded);
    digest_of(encoded.data, encoded.len, hash);
    hex_encode(hash, sizeof(hash), hex);
    return str_copy(hex);
}

void compose_inputs_encode(struct compose_inputs *inputs, const struct compose_project *project,
                           struct buf *out)
{
    struct stored_project *stored = &inputs->stored;
    if (!stored->too_large) {
        free(stored->digest);
        stored->digest = compose_inputs_digest(project);
        record_encode(&stored_project_type, stored, out);
    }
    if (!stored->too_large && out->len <= STORED_PROJECT_MAX)
        return;
    buf_reset(out);
    record_encode(&stored_project_type, &(struct stored_project){.too_large = true}, out);
}

void compose_inputs_release(struct compose_inputs *inputs)
{
    record_release(&stored_project_type, &inputs->stored);
    *inputs = (struct compose_inputs){0};
}
