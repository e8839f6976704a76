/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/keys/compose_egress.h"

#include "base/base.h"
#include "base/net/egress_rule.h"

static void read_entry(struct reader *r, const struct yaml *value, struct spec *spec)
{
    char *text = compose_text(r, value);
    struct err err;
    if (text && egress_rule_check(&text, 1, &err) == 0) {
        LIST_ADD(spec->egress) = text;
        return;
    }
    if (text)
        compose_error(r, value, "%s", err.msg);
    free(text);
}

/* One entry or a list. An empty list allows nothing, but no value at all is a mistake. */
static void read_rule(struct reader *r, const struct yaml *value, struct spec *spec)
{
    struct err err;
    if (value->kind == YAML_NULL || value->kind == YAML_MAP)
        compose_error(r, value, "must be internet, none, any or a list of destinations");
    else if (value->kind == YAML_SCALAR)
        read_entry(r, value, spec);
    else if (value->n == 0)
        LIST_ADD(spec->egress) = str_copy(EGRESS_NONE);
    for (size_t i = 0; value->kind == YAML_LIST && i < value->n; i++)
        read_entry(r, value->items[i], spec);
    if (egress_rule_check(spec->egress, spec->egress_n, &err) < 0)
        compose_error(r, value, "%s", err.msg);
}

void compose_egress_read(struct reader *r, const struct yaml *value, void *object)
{
    read_rule(r, value, &((struct compose_draft *)object)->service->spec);
}

static bool has_service(const struct reader *r, const char *name)
{
    for (size_t i = 0; i < r->drafts_n && name; i++)
        if (str_equal(r->drafts[i].key->text, name))
            return true;
    return false;
}

void compose_egress_read_stack(struct reader *r, const struct yaml *value, void *object)
{
    cleanup_of(spec) struct spec all = {0};
    (void)object;
    read_rule(r, value, &all);
    for (size_t i = 0; i < r->drafts_n && all.egress_n <= EGRESS_ENTRIES_MAX; i++) {
        struct spec *spec = &r->drafts[i].service->spec;
        /* One in another service's network is under that one's rule. */
        if (spec->egress_n > 0 || has_service(r, spec->network_of))
            continue;
        for (size_t k = 0; k < all.egress_n; k++)
            LIST_ADD(spec->egress) = str_copy(all.egress[k]);
    }
}
