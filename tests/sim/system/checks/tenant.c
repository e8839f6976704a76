/* SPDX-License-Identifier: Apache-2.0 */
/* A tenant keeps to its own stack and its quota, and a preview gets nothing of production's. */
#include "tests/sim/system/census.h"
#include "tests/sim/system/guarantees.h"
#include "tests/sim/system/releases.h"

#include <sys/param.h>

enum resource_kind {
    OF_TASKS,
    OF_MEMORY, /* in MiB */
    OF_CPUS,
    RESOURCE_KINDS
};

enum {
    SPREAD_MS = 1000, /* until all nodes know of a quota */
};

static const char *const resource_keys[RESOURCE_KINDS] = {"tasks=", "memory=", "cpus="};

/* For each stack, its own quota and that of its token. */
static struct allowance {
    int64_t limit;  /* 0: it has none for sure */
    int64_t had;    /* at the last census */
    bool is_proven; /* that census came after the limit */
    int64_t set_ms;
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
        for (enum resource_kind kind = 0; kind < RESOURCE_KINDS; kind++)
            allowances_of(step)[kind] = (struct allowance){
                .limit = argument_of(c, resource_keys[kind]), .set_ms = world->now_ms};
    }
}

/* A global service counts for the nodes that fit it, so this returns a bound: with @is_upper for
 * all nodes, and otherwise for those on which it runs. */
static int64_t count_declared(int stack, enum resource_kind kind, bool is_upper)
{
    int64_t sum = 0;
    for (int role = 0; role < SERVICES; role++) {
        const struct service_info *s = census_service(stack, role);
        if (!s || s->stopped)
            continue;
        const int64_t bytes = s->spec.limits.memory_bytes ?: s->spec.reservations.memory_bytes;
        const int64_t each[RESOURCE_KINDS] = {1, bytes >> 20, s->spec.limits.cpu_milli / 1000};
        const int64_t nodes = is_upper ? NODES : MIN(s->running, s->replicas);
        sum += (s->spec.mode == MODE_GLOBAL ? nodes : s->spec.replicas) * each[kind];
    }
    return sum;
}

static void judge_allowance(int stack, enum resource_kind kind, struct allowance *a)
{
    const int64_t now = count_declared(stack, kind, false);
    const struct permit *permit = !a->is_proven || (now > a->limit && now <= a->had)
                                      ? permit_grant(PERMIT_NEW_QUOTA, OF_SERVICE(stack, APP), NULL)
                                      : NULL;
    if (violates(CHECK_WITHIN_QUOTA, now <= a->limit, permit))
        violation("grows-beyond-quota", "%s goes from %d to %d, and its quota is %s%d",
                  stack_names[stack], (int)a->had, (int)now, resource_keys[kind], (int)a->limit);
    a->had = count_declared(stack, kind, true);
    a->is_proven = true;
}

/* Returns the tightest limit on the memory of the groups that @b is in, in MiB, or 0. */
static int64_t group_limit_of(const struct box *b)
{
    int64_t least = 0;
    for (int i = 0; i < CGROUPS_MAX; i++) {
        const struct quota_cgroup *g = &world->machines[b->machine].cgroups[i];
        if (g->memory_bytes > 0 && str_starts(b->quota_group, g->name))
            least = least ? MIN(least, g->memory_bytes) : g->memory_bytes;
    }
    return howmany(least, 1 << 20);
}

static void judge_group(const struct box *b, const struct allowance *a)
{
    const int64_t limit = group_limit_of(b);
    if (a->limit && b->started_ms > a->set_ms + SPREAD_MS &&
        violates(CHECK_QUOTA_ENFORCED, limit > 0 && limit <= MAX(a->limit, a->had), NULL))
        violation("quota-not-enforced", "%s of %s is limited to %d MiB, and its quota is %d", b->id,
                  b->does.service, (int)limit, (int)a->limit);
}

static void judge_enforcement(void)
{
    FOR_EACH_SERVICE (stack, role)
        for (const struct box *b = NULL; (b = next_running(role_title(stack, role), b));) {
            judge_group(b, &allowances[stack][0][OF_MEMORY]);
            judge_group(b, &allowances[stack][1][OF_MEMORY]);
        }
}

/* The names of production's volumes, networks, secrets and configs begin with that of its stack. */
static void judge_previews(void)
{
    for (size_t i = 0; i < census.services.services_n; i++) {
        const struct service_info *s = &census.services.services[i];
        const char *suffix = strstr(s->stack, "-try-it");
        if (!suffix)
            continue;
        cleanup_buf struct buf json = BUF_INIT;
        cleanup_free char *prefix = str_printf("\"%.*s_", (int)strcspn(s->stack, "-"), s->stack);
        record_json(&spec_type, &s->spec, -1, &json);
        const char *name = strstr(json.data, prefix);
        if (violates(CHECK_PREVIEW_APART, !name, NULL))
            violation("preview-has-production-data", "%s uses %.30s", s->name, name);
    }
}

static void on_tenant_census(void)
{
    judge_previews();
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
                                       .on_census = on_tenant_census,
                                       .at_rest = judge_enforcement};
