/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fuzz_kube - any bytes as Kubernetes manifests. What loads must give the same project when its
 * Compose file is read instead, as 'wherry convert' promises.
 */
#include "base/base.h"
#include "base/fs/file.h"
#include "cli/kube/kube.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
const char *__lsan_default_suppressions(void);

/* libfyaml 0.7.12 loses 4 KiB in some parses that fail. A process reads one input and ends. */
const char *__lsan_default_suppressions(void)
{
    return "leak:libfyaml.so";
}

static const char *lookup(void *data, const char *name)
{
    (void)data;
    return str_starts(name, "COMPOSE_") ? NULL : "substituted";
}

static char folder[] = "/tmp/fuzz-kube.XXXXXX";

static void remove_folder(void)
{
    struct err err;
    file_remove_tree(folder, &err);
}

static void put(const char *name, const struct buf *data)
{
    cleanup_free char *path = str_printf("%s/%s", folder, name);
    cleanup_free char *parent = str_printf("%.*s", (int)(strrchr(path, '/') - path), path);
    struct err err;
    check(file_mkdirs(parent, 0700, &err) == 0);
    check(file_write_fast(path, str_or_empty(data->data), data->len, 0600, &err) == 0);
}

static void compare(const struct compose_project *project, const struct kube_converted *converted)
{
    cleanup_free char *path = str_printf("%s/compose.yaml", folder);
    struct compose_errors errors = {0};
    struct compose_project again;
    put("compose.yaml", &converted->text);
    for (size_t i = 0; i < converted->files_n; i++)
        put(converted->files[i].path, &converted->files[i].data);
    check(compose_load(&(struct compose_options){.file = path, .lookup = lookup}, &again,
                       &errors) == 0);
    free(again.file);
    again.file = str_copy(project->file);
    check(record_equal(&compose_project_type, project, &again));
    compose_project_release(&again);
    compose_errors_release(&errors);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static bool ready;
    struct kube_converted converted = {0};
    const struct kube_options options = {.compose = {.file = "fuzz.yaml", .stack = "fuzz"},
                                         .converted = &converted};
    struct compose_errors errors = {0};
    struct compose_project project;
    const char *text = size > 0 ? (const char *)data : "";
    if (!ready) {
        check(mkdtemp(folder));
        atexit(remove_folder);
        ready = true;
    }
    kube_is_manifest(text, size);
    if (kube_parse(&options, text, size, &project, &errors) == 0) {
        compare(&project, &converted);
        compose_project_release(&project);
    } else {
        check(errors.n > 0);
    }
    kube_converted_release(&converted);
    compose_errors_release(&errors);
    return 0;
}
