/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fuzz_compose - any bytes as a Compose file; what follows a form feed is the file b.yaml beside
 * it, which it may include or extend from. What loads must survive its own encoding.
 */
#include "base/buf.h"
#include "base/cleanup.h"
#include "base/err.h"
#include "base/fs/file.h"
#include "base/mem.h"
#include "cli/compose/compose.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
const char *__lsan_default_suppressions(void);

/* libfyaml 0.7.12 loses 4 KiB in some parses that fail. A process reads one file and ends. */
const char *__lsan_default_suppressions(void)
{
    return "leak:libfyaml.so";
}

static const char *lookup(void *context, const char *name)
{
    (void)context;
    return name[0] == 'S' ? "set" : NULL;
}

static char folder[] = "/tmp/fuzz-compose.XXXXXX";

static void write_file(const char *name, const uint8_t *data, size_t size)
{
    cleanup_free char *path = str_printf("%s/%s", folder, name);
    FILE *file = fopen(path, "w");
    check(file);
    fwrite(data, 1, size, file);
    fclose(file);
}

static void remove_folder(void)
{
    struct err err;
    file_remove_tree(folder, &err);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static char *path;
    if (!path) {
        check(mkdtemp(folder));
        atexit(remove_folder);
        write_file("fuzz.yaml", data, 0); /* only its name counts */
        path = str_printf("%s/fuzz.yaml", folder);
    }
    struct compose_options options = {.file = path, .stack = "fuzz", .lookup = lookup};
    struct compose_project project, again;
    struct compose_errors errors = {0};
    const uint8_t *other = size ? memchr(data, '\f', size) : NULL;
    if (other) {
        write_file("b.yaml", other + 1, (size_t)(data + size - other) - 1);
        size = (size_t)(other - data);
    }
    if (compose_parse(&options, (const char *)data, size, &project, &errors) == 0) {
        cleanup_buf struct buf encoded = BUF_INIT;
        struct err err;
        record_encode(&compose_project_type, &project, &encoded);
        check(record_decode(&compose_project_type, encoded.data, encoded.len, true, &again, &err) ==
              0);
        check(record_equal(&compose_project_type, &project, &again));
        compose_project_release(&again);
        compose_project_release(&project);
    }
    compose_errors_release(&errors);
    return 0;
}
