/* SPDX-License-Identifier: Apache-2.0 */
/* An egress rule with one entry a line, and the same bytes as a node's file of DNS answers. */
#include "base/base.h"
#include "runtime/net/egress/egress_answers.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void read_rule(char *text)
{
    cleanup_free char **entries = NULL;
    cleanup_egress_rule struct egress_rule rule;
    struct err err;
    size_t n = 0;
    for (char *line; (line = strsep(&text, "\n"));)
        ARRAY_ADD(entries, n) = line;
    if (egress_rule_parse(entries, n, &rule, &err) < 0)
        check(rule.restricts && rule.entries_n == 0);
    for (size_t i = 0; i < rule.entries_n; i++)
        check(egress_rule_covers(&rule, &rule.entries[i]));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct egress_answers answers = {0};
    cleanup_free char *text = str_printf("%.*s", (int)size, size ? (const char *)data : "");
    cleanup_free char *copy = str_copy(text);
    read_rule(text);
    egress_answers_parse(&answers, copy);
    egress_answers_release(&answers);
    return 0;
}
