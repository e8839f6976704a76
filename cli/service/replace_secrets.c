/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/service/replace_secrets.h"

#include "base/base.h"

static bool is_marked(const struct content *content)
{
    return content->generate > 0 && content->data.len > 0;
}

static bool is_called(const struct content *content, const char *stack, const char *name)
{
    cleanup_free char *base = str_printf("%s.", content->base);
    cleanup_free char *full = str_printf("%s.", name);
    cleanup_free char *in_stack = str_printf("%s_%s.", stack, name);
    return str_starts(base, full) || str_starts(base, in_stack);
}

void replace_secrets_fill(const struct arg_texts *replaced, struct deploy_request *request)
{
    request->kept_secrets_n = 0;
    for (size_t i = 0; i < request->contents_n; i++) {
        bool kept = is_marked(&request->contents[i]);
        for (size_t k = 0; kept && replaced && k < replaced->n; k++)
            kept = !is_called(&request->contents[i], request->name, replaced->items[k]);
        if (kept)
            LIST_ADD(request->kept_secrets) = request->contents[i].base;
    }
}

bool replace_secrets_look_like_keys(const struct compose_project *project)
{
    for (size_t i = 0; i < project->contents_n; i++)
        if (is_marked(&project->contents[i]) && strchr(project->contents[i].base, '.'))
            return true;
    return false;
}

int replace_secrets_check(const struct arg_texts *replaced, const struct compose_project *project,
                          struct err *err)
{
    for (size_t k = 0; k < replaced->n; k++) {
        bool found = false;
        for (size_t i = 0; i < project->contents_n; i++)
            found |= project->contents[i].kind == CONTENT_SECRET &&
                     project->contents[i].data.len > 0 &&
                     is_called(&project->contents[i], project->name, replaced->items[k]);
        if (!found)
            return err_set(
                err, ERR_INVALID,
                "cannot replace secret '%.100s': the file has no such secret with a value; "
                "see 'wherry secret ls'",
                replaced->items[k]);
    }
    return 0;
}
