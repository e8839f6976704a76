/* SPDX-License-Identifier: Apache-2.0 */
#include "node/plan/stack_comparison.h"

#include "base/base.h"
#include "node/plan/dangers.h"
#include "node/plan/plan_facts.h"

struct stack_services stack_services_read(struct store *store, const char *stack)
{
    cleanup_of(stack) struct stack row = {0};
    struct stack_services all = {0};
    size_t n = 0;
    if (store_find(store, TABLE_STACK, str_or_empty(stack), &row) == 0)
        store_list(store, TABLE_SERVICE, BY_STACK_ID, row.id, &all.list, &n);
    for (size_t i = 0; i < n; i++) {
        if (all.list[i].removed)
            record_release(&service_type, &all.list[i]);
        else
            all.list[all.n++] = all.list[i];
    }
    return all;
}

const struct service *stack_services_find(const struct stack_services *services, const char *name)
{
    FOR_EACH_IN_STACK (s, services)
        if (str_equal(s->name, name))
            return s;
    return NULL;
}

void stack_services_release(struct stack_services *services)
{
    record_free_list(&service_type, services->list, services->n);
}

struct stack_comparison stack_comparison_read(const struct plan_states *states,
                                              const struct plan_facts *facts, const char *stack,
                                              struct plan_reply *plan)
{
    return (struct stack_comparison){.states = states,
                                     .facts = facts,
                                     .stack = stack,
                                     .before = stack_services_read(states->before, stack),
                                     .after = stack_services_read(states->after, stack),
                                     .plan = plan};
}

const struct service *stack_comparison_successor(const struct stack_comparison *c,
                                                 const struct service *old)
{
    const struct service *same = stack_services_find(&c->after, old->name);
    if (same)
        return same;
    FOR_EACH_IN_STACK (s, &c->after)
        if (str_equal(s->spec.image, old->spec.image) && !stack_services_find(&c->before, s->name))
            return s;
    return NULL;
}

void stack_comparison_report(const struct stack_comparison *c, enum deploy_level level, int reason,
                             const struct service *service, const char *fmt, ...)
{
    cleanup_free char *title = str_printf("%s.%s", service->stack, service->name);
    cleanup_buf struct buf text = BUF_INIT;
    va_list args;
    va_start(args, fmt);
    buf_vprintf(&text, fmt, args);
    va_end(args);
    dangers_add(c->plan, level, reason, title, "%s%s", title, text.data);
}

void stack_comparison_release(struct stack_comparison *c)
{
    stack_services_release(&c->before);
    stack_services_release(&c->after);
}

bool names_include(char *const *names, size_t n, const char *name)
{
    for (size_t i = 0; i < n; i++)
        if (str_equal(names[i], name))
            return true;
    return false;
}

const char *spec_variable_value(const struct spec *spec, const char *name)
{
    const size_t len = strlen(name);
    for (size_t i = 0; i < spec->environment_n; i++) {
        const char *entry = str_or_empty(spec->environment[i]);
        if (str_starts(entry, name) && entry[len] == '=')
            return entry + len + 1;
    }
    return NULL;
}

bool spec_has_same_image(const struct spec *a, const struct spec *b)
{
    return str_equal(plan_facts_image_name(a), plan_facts_image_name(b));
}

static bool any_mentions(char *const *texts, size_t n, const char *path)
{
    for (size_t i = 0; i < n && *path; i++)
        for (const char *at = str_or_empty(texts[i]); (at = strstr(at, path)); at++)
            if (strchr("/ ,;:'\"", at[strlen(path)]))
                return true;
    return false;
}

bool spec_mentions_path(const struct spec *spec, const char *path)
{
    return any_mentions(spec->environment, spec->environment_n, path) ||
           any_mentions(spec->command, spec->command_n, path) ||
           any_mentions(&spec->working_dir, 1, path);
}
