/* SPDX-License-Identifier: Apache-2.0 */
/* A tenant keeps to its own stack and its quota, and a preview gets nothing of production's. */
#include "tests/sim/system/census.h"
#include "tests/sim/system/guarantees.h"
#include "tests/sim/system/releases.h"

#include <sys/param.h>

enum resource_kind {
    OF_TASKS,
    OF_MEMORY, /* in MiB */
    RESOURCE_KINDS
};

/* For each stack, its own quota and that of its token. */
static struct allowance {
    int64_t limit;  /* 0: it has none for sure */
    int64_t had;    /* at the last census */
    bool is_proven; /* that census came after the limit */
} allowances[STACKS][2][RESOURCE_KINDS];

static int quota_stack(const struct step *step)
{
    return strstr(step->action->text, "--token") ? TENANT : step->about.stack;
}

static struct allowance *allowances_of(const struct step *step)
{
    return allowances[quota_stack(step)][strstr(step->action->text, "--token") != NULL];
}

static void on_tenant_step(const struct step *step)
{
    if (step->action->effects & SETS_QUOTA)
        memset(allowances_of(step), 0, RESOURCE_KINDS * sizeof(struct allowance));
}

static int64_t argument_of(const struct user_command *c, const char *key)
{
    const char *at = strstr(c->line, key);
    return at ? strtoll(at + strlen(key), NULL, 10) : 0;
}

static void judge_trespass(const struct user_command *c)
{
    const bool changes = c->step->action->effects & (CHANGES | GIVES_UP | DELETES | SETS_QUOTA);
    if (violates(CHECK_OWN_STACK, c->status != EXIT_TENANT_CHANGES && (c->status != 0 || !changes),
                 NULL))
        violation("token-changes-another-stack", "%.100s: %.150s", c->line, c->output);
    /* All images are in that repository, and no command names one. */
    if (violates(CHECK_OWN_STACK, c->status != EXIT_TENANT_READS && !strstr(c->output, "example/"),
                 NULL))
        violation("token-reads-another-stack", "%.100s: %.150s", c->line, c->output);
}

static void on_tenant_command(const struct user_command *c, enum result result)
{
    const struct step *step = c->step;
    if (step->trespasses || step->action->group == TRESPASSING) {
        judge_trespass(c);
    } else if (step->action->effects & SETS_QUOTA && result == SUCCEEDED &&
               !commands_are_running()) {
        allowances_of(step)[OF_TASKS].limit = argument_of(c, "tasks=");
        allowances_of(step)[OF_MEMORY].limit = argument_of(c, "memory=");
    }
}

static int64_t count_declared(int stack, enum resource_kind kind)
{
    int64_t sum = 0;
    for (int role = 0; role < SERVICES; role++) {
        const struct service_info *s = census_service(stack, role);
        if (!s || s->stopped)
            continue;
        const int64_t bytes = s->spec.limits.memory_bytes ?: s->spec.reservations.memory_bytes;
        sum += (s->spec.mode == MODE_GLOBAL ? NODES : s->spec.replicas) *
               (kind == OF_TASKS ? 1 : bytes >> 20);
    }
    return sum;
}

static void judge_allowance(int stack, enum resource_kind kind, struct allowance *a)
{
    const int64_t now = count_declared(stack, kind);
    const struct permit *permit = !a->is_proven || (now > a->limit && now <= a->had)
                                      ? permit_grant(PERMIT_NEW_QUOTA, OF_SERVICE(stack, APP), NULL)
                                      : NULL;
    if (violates(CHECK_WITHIN_QUOTA, now <= a->limit, permit))
        violation("grows-beyond-quota", "%s goes from %d to %d %s, and its quota is %d",
                  stack_names[stack], (int)a->had, (int)now, kind == OF_TASKS ? "tasks" : "MiB",
                  (int)a->limit);
    a->had = now;
    a->is_proven = true;
}

static void judge_quotas(void)
{
    for (int i = 0; i < STACKS * 2; i++)
        for (enum resource_kind kind = 0; kind < RESOURCE_KINDS; kind++)
            if (allowances[i / 2][i % 2][kind].limit)
                judge_allowance(i / 2, kind, &allowances[i / 2][i % 2][kind]);
}

static void judge_guess(const struct user_command *c)
{
    bool is_deployed = false;
    for (size_t i = 0; i < census.services.services_n; i++)
        is_deployed |= str_equal(census.services.services[i].name, "tenant.guess");
    if (c->step->file.guess && violates(CHECK_OWN_STACK, !is_deployed, NULL))
        violation("token-takes-name", "the tenant has deployed its guess %d", c->step->file.guess);
}

void guarantees_on_any_start(const struct box *b)
{
    const bool is_preview = strstr(b->does.service, "-try-it");
    if (str_equal(b->does.service, "tenant.guess"))
        violation("token-takes-name", "the tenant's guess runs");
    if (is_preview && violates(CHECK_PREVIEW_APART, !b->has_production_data, NULL))
        violation("preview-has-production-data", "%s mounts it", b->does.service);
    if (*b->does.meant_for &&
        violates(CHECK_PREVIEW_APART, str_equal(b->does.meant_for, "preview") == is_preview, NULL))
        violation("variables-of-another", "%s has those of %s", b->does.service, b->does.meant_for);
}

const struct watcher tenant_watcher = {.on_step = on_tenant_step,
                                       .on_command = on_tenant_command,
                                       .after_command = judge_guess,
                                       .on_census = judge_quotas};
