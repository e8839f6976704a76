/* SPDX-License-Identifier: Apache-2.0 */
/* Variables that refer to each other, one a line. Each line is also expanded as an argument. */
#include "base/base.h"
#include "base/container/expansion.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static char secrets[] = "S=\x01";
    cleanup_free char *text = str_printf("%.*s", (int)size, size ? (const char *)data : "");
    cleanup_free char **lines = NULL;
    const bool has_mark = strchr(text, 1);
    size_t n = 0;
    for (char *rest = text, *line; (line = strsep(&rest, "\n"));)
        ARRAY_ADD(lines, n) = line;
    struct expansion *x = expansion_new(&(struct expansion_names){
        .variables = lines,
        .variables_n = n,
        .secrets = &(struct buf){.data = secrets, .len = sizeof(secrets)}});
    for (size_t i = 0; i < n; i++) {
        cleanup_buf struct buf variable = BUF_INIT, argument = BUF_INIT;
        struct err err;
        bool secret;
        if (expansion_variable(x, i, &variable, &err) < 0 ||
            expansion_text(x, lines[i], &argument, &secret, &err) < 0)
            break;
        check(argument.len < EXPANSION_TEXT_MAX);
        check(has_mark || secret == (strchr(str_or_empty(argument.data), 1) != NULL));
    }
    expansion_free(x);
    return 0;
}
