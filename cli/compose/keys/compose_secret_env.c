/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/keys/compose_secret_env.h"

#include "base/base.h"
#include "store/secret/secret_variable.h"

enum {
    REFS_MAX = 256, /* configs and secrets that a node accepts for a service */
};

bool compose_secret_env_has(const struct content_ref *refs, size_t n, const char *name)
{
    for (size_t i = 0; i < n; i++)
        if (content_ref_is_variable(&refs[i]) && str_equal(refs[i].variable, name))
            return true;
    return false;
}

void compose_secret_env_add(struct reader *r, struct compose_draft *draft,
                            const struct pair *variable)
{
    struct spec *spec = &draft->service->spec;
    if (spec->configs_n + spec->secrets_n >= REFS_MAX) {
        compose_error(r, draft->key, "too many encrypted variables, configs and secrets (limit %d)",
                      REFS_MAX);
        return;
    }
    cleanup_free char *service = compose_cluster_name(r, draft->service->name);
    cleanup_free char *base = str_printf("%s_%s", str_or_empty(r->project.name), service);
    /* The key has a '/', which no key of the file may have. The node drops one line ending. */
    const struct compose_content def = {
        .key = str_printf("/%s/%s", service, variable->key),
        .at = draft->key,
        .base = compose_content_part_name(base, variable->key),
        .text = str_printf("%s%s", variable->value, str_ends(variable->value, "\n") ? "\n" : ""),
        .source_at = draft->key,
        .content = {.kind = CONTENT_SECRET}};
    LIST_ADD(r->content_defs) = def;
    LIST_ADD(spec->secrets) =
        (struct content_ref){.source = str_copy(def.key), .variable = str_copy(variable->key)};
}

static void check_variable(struct reader *r, const struct compose_draft *draft,
                           const struct content_ref *ref)
{
    for (size_t i = 0; i < r->project.contents_n; i++) {
        const struct content *secret = &r->project.contents[i];
        cleanup_buf struct buf entry = BUF_INIT;
        struct err err;
        if (secret->kind == CONTENT_SECRET && str_equal(secret->base, ref->source) &&
            secret_variable_render(ref, secret->data.data, secret->data.len, &entry, &err) < 0)
            compose_error(r, draft->key, "%s", err.msg);
    }
}

void compose_secret_env_check(struct reader *r)
{
    for (size_t i = 0; i < r->drafts_n; i++) {
        const struct spec *spec = &r->drafts[i].service->spec;
        for (size_t k = 0; k < spec->secrets_n; k++)
            if (content_ref_is_variable(&spec->secrets[k]))
                check_variable(r, &r->drafts[i], &spec->secrets[k]);
    }
}
