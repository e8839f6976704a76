/* SPDX-License-Identifier: Apache-2.0 */
/* Any text as a Dockerfile, which the daemon reads. */
#include "base/base.h"
#include "base/dockerfile/chmod_mode.h"
#include "base/dockerfile/dockerfile.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    cleanup_buf struct buf text = BUF_INIT;
    cleanup_of(dockerfile) struct dockerfile file = {0};
    cleanup_of(build_scope) struct build_scope scope = {0};
    struct recipe recipe = {0};
    struct err err;
    buf_append(&text, data, size);
    if (dockerfile_parse("D", str_or_empty(text.data), &file, &err) < 0 ||
        dockerfile_resolve(&file, &recipe, "linux/amd64", &err) < 0) {
        check(str_starts(err.msg, "D:"));
        return 0;
    }
    check(file.stages[file.stages_n - 1].end == (int64_t)file.steps_n);
    for (size_t i = 0; i < file.steps_n; i++) {
        cleanup_of(build_scope) struct build_scope ports = {0};
        dockerfile_declare(&file, &recipe, &file.steps[i], &scope, &err);
        dockerfile_add_ports(&file.steps[i], &scope, &ports, &err);
        chmod_mode_apply(file.steps[i].rest, &(mode_t){0});
    }
    return 0;
}
