/* SPDX-License-Identifier: Apache-2.0 */
/* A pattern of a Docker filter in the first line, and after it the text to search. */
#include "base/base.h"
#include "base/text/regex.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    enum {
        TEXT_MAX = 256
    };
    cleanup_free char *input = str_printf("%.*s", (int)size, size ? (const char *)data : "");
    char *rest = input;
    cleanup_free char *pattern = str_copy(strsep(&rest, "\n"));
    cleanup_free char *text = str_printf("%.*s", TEXT_MAX, str_or_empty(rest));
    struct regex *regex = NULL, *twice = NULL;
    struct err err;
    if (regex_compile(pattern, &regex, &err) < 0)
        return 0;
    check(regex_size(regex) <= REGEX_SIZE_MAX);
    const bool found = regex_search(regex, text);
    /* Moving and copying its program must not change what it matches. */
    cleanup_free char *moved = str_printf("(?:%s){1}|(?:%s)+", pattern, pattern);
    if (!strstr(pattern, "\\Q") && regex_compile(moved, &twice, &err) == 0)
        check(regex_search(twice, text) == found);
    regex_free(twice);
    regex_free(regex);
    return 0;
}
