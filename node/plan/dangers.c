/* SPDX-License-Identifier: Apache-2.0 */
#include "node/plan/dangers.h"

#include "base/base.h"
#include "base/reason.h"
#include "cluster/api/api_service.h"
#include "node/plan/access_changes.h"
#include "node/plan/compose_settings.h"
#include "node/plan/setting_changes.h"
#include "node/plan/slot_changes.h"
#include "node/plan/stack_comparison.h"
#include "node/plan/storage_changes.h"
#include "store/offsite/offsite_database.h"
#include "store/storage/write_rule.h"
#include "store/store.h"

#include <ctype.h>
#include <sys/param.h>

#define HOSTS_MAX    16 /* that are searched for; each costs a pass over all settings */
#define SETTINGS_MAX 8  /* that one warning names */

static const struct route_spec *find_first_route(const struct stack_services *all, const char *host)
{
    FOR_EACH_IN_STACK (s, all)
        for (size_t i = 0; i < s->spec.routes_n; i++)
            if (str_equal(s->spec.routes[i].host, host))
                return &s->spec.routes[i];
    return NULL;
}

static bool is_in_label(char c)
{
    return isalnum((unsigned char)c) || c == '-';
}

/* True if @text has @host, other than as a part of a longer name or of a mail address. */
static bool mentions(const char *text, const char *host)
{
    for (const char *at = text; (at = strcasestr(at, host)); at++) {
        const char *start = at > text && at[-1] == '.' ? at - 1 : at, *end = at + strlen(host);
        const char *before = start > text ? start - 1 : "";
        const bool is_mail = *before == '@' && !memmem(text, (size_t)(start - text), "://", 3);
        if (!is_in_label(*before) && !is_mail && !is_in_label(end[*end == '.']))
            return true;
    }
    return false;
}

static void search_service(const struct stack_comparison *c, const struct service *service,
                           const char *host)
{
    cleanup_buf struct buf names = BUF_INIT;
    struct service_setting *settings = NULL;
    size_t n = 0, found = 0;
    compose_settings_list(c->stack, &service->spec, &settings, &n);
    for (size_t i = 0; i < n && found < SETTINGS_MAX; i++) {
        const char *value = str_or_empty(settings[i].value);
        /* The name of a registry is for the nodes, and pulls have checks of their own. */
        if (str_equal(settings[i].key, "image") || !mentions(value, host))
            continue;
        const char *name = str_equal(settings[i].key, "environment") ? value : settings[i].key;
        buf_printf(&names, "%s%.*s", found++ ? ", " : "", (int)strcspn(name, "="), name);
    }
    record_free_list(&service_setting_type, settings, n);
    if (found > 0)
        stack_comparison_report(c, DEPLOY_WARNING, REASON_ACCESS_WARNING, service,
                                " still has %s in %s, but the stack no longer serves that name",
                                host, names.data);
}

/* Add a warning for each service and each such name. It names the settings without their values. */
static void dropped_hosts_find(const struct stack_comparison *c)
{
    size_t searched = 0;
    FOR_EACH_IN_STACK (old, &c->before)
        for (size_t i = 0; i < old->spec.routes_n && searched < HOSTS_MAX; i++) {
            const struct route_spec *route = &old->spec.routes[i];
            /* A name without a dot may be any word. */
            if (!strchr(str_or_empty(route->host), '.') ||
                find_first_route(&c->after, route->host) ||
                find_first_route(&c->before, route->host) != route)
                continue;
            searched++;
            FOR_EACH_IN_STACK (new, &c->after)
                search_service(c, new, route->host);
        }
}

void dangers_add(struct plan_reply *plan, enum deploy_level level, int reason, const char *object,
                 const char *fmt, ...)
{
    struct buf message = BUF_INIT;
    va_list args;
    va_start(args, fmt);
    buf_vprintf(&message, fmt, args);
    va_end(args);
    LIST_ADD(plan->findings) = (struct deploy_finding){.level = level,
                                                       .reason = str_copy(reason_name(reason)),
                                                       .object = str_copy(object),
                                                       .message = buf_take(&message)};
}

int dangers_refuse(const struct plan_reply *plan, struct err *err)
{
    for (const struct deploy_finding *f = plan->findings;
         f && f < plan->findings + plan->findings_n; f++)
        if (f->level == DEPLOY_DANGEROUS && !f->is_confirmed)
            return err_set_reason(err, ERR_DANGEROUS, reason_parse(f->reason), f->object, "%s",
                                  str_or_empty(f->message));
    return 0;
}

/* --- databases -------------------------------------------------------------------------------- */

/* The kind of database server that @spec runs on the data of @mount, or "". A job or another entry
 * point with the same image is a tool, such as one for backups. */
static const char *server_on(const struct spec *spec, const struct mount_spec *mount)
{
    const enum storage_class class = storage_of_mount(mount, NULL);
    if (mount->read_only || mount->step != 0 ||
        (class != STORAGE_VOLUME && class != STORAGE_HOST) || spec_shares_storage(spec) ||
        spec->restart.condition == RESTART_NONE)
        return "";
    const char *database = offsite_database_of_image(spec);
    const char *target = str_or_empty(mount->target);
    /* Redis keeps its files in /data, which many other programs use too. */
    if (*database && (offsite_database_rank(spec, target) == DATA_RANK_DATABASE ||
                      (str_equal(database, "redis") && str_equal(target, "/data"))))
        return spec->entrypoint_set && spec->replicas < 2 ? "" : database;
    return spec->replicas > 1 ? offsite_database_at(spec, target, false) : "";
}

/* How many tasks of @spec can run on one node at once. */
static int64_t most_tasks(const struct spec *spec)
{
    int64_t n = mode_is_global(spec->mode) ? 1 : MAX(spec->replicas, spec->autoscale.max);
    return n + (n > 0 && spec->update.order == ORDER_START_FIRST && !spec->stateful.on);
}

/* Count the database servers among @all that write to the storage of @mount. */
static int64_t count_servers(struct store *store, const struct stack_services *all,
                             struct mount_spec mount)
{
    const struct spec wanted = {.mounts = &mount, .mounts_n = 1};
    int64_t n = 0;
    FOR_EACH_IN_STACK (s, all) {
        bool writes = false;
        for (size_t i = 0; i < s->spec.mounts_n && !writes; i++) {
            const struct spec own = {.mounts = &s->spec.mounts[i], .mounts_n = 1};
            cleanup_free char *storage =
                *server_on(&s->spec, own.mounts)
                    ? storage_same_written_by_both(volume_finder_of(store), &wanted, &own)
                    : NULL;
            writes = storage != NULL;
        }
        if (!writes)
            continue;
        /* Each node has a directory of its own at a host path. */
        if (mount.kind == MOUNT_BIND && (s->spec.max_per_node == 1 || s->spec.constraints_n > 0))
            n = MAX(n, s->spec.max_per_node == 1 ? 1 : most_tasks(&s->spec));
        else
            n += most_tasks(&s->spec);
    }
    return n;
}

static void compare_servers(const struct stack_comparison *c, const struct service *new)
{
    const struct service *old = stack_services_find(&c->before, new->name);
    if (old && record_equal(&spec_type, &old->spec, &new->spec))
        return;
    for (size_t i = 0; i < new->spec.mounts_n; i++) {
        const struct mount_spec *mount = &new->spec.mounts[i];
        const char *database = server_on(&new->spec, mount);
        const int64_t after = *database ? count_servers(c->states->after, &c->after, *mount) : 0;
        const int64_t before = after > 1 ? count_servers(c->states->before, &c->before, *mount) : 0;
        if (after < 2 || after <= before)
            continue;
        stack_comparison_report(
            c, before > 0 ? DEPLOY_DANGEROUS : DEPLOY_WARNING, REASON_SECOND_WRITER, new,
            ": up to %" PRId64 " %s servers would write to %s%s at once, which "
            "corrupts its data",
            after, database, mount->kind == MOUNT_VOLUME ? "volume " : "", mount->source);
        return;
    }
}

/* --- the comparison --------------------------------------------------------------------------- */

void dangers_compare(const struct plan_states *states, const struct plan_facts *facts,
                     const char *stack, struct plan_reply *plan)
{
    cleanup_stack_comparison struct stack_comparison c =
        stack_comparison_read(states, facts, stack, plan);
    storage_changes_find(&c);
    slot_changes_find(&c);
    FOR_EACH_IN_STACK (new, &c.after)
        compare_servers(&c, new);
    access_changes_find(&c);
    dropped_hosts_find(&c);
}

void dangers_find_unset(const struct plan_states *states, const struct plan_facts *facts,
                        const struct deploy_request *request, struct plan_reply *plan)
{
    if (!request->files.is_whole)
        return;
    cleanup_stack_comparison struct stack_comparison c =
        stack_comparison_read(states, facts, request->name, plan);
    setting_changes_find(&c, &request->files);
}

/* --- second writers --------------------------------------------------------------------------- */

static bool is_in_file(const struct deploy_request *r, const char *service)
{
    for (size_t i = 0; i < r->services_n; i++)
        if (str_equal(r->services[i].name, service))
            return true;
    return names_include(r->files.unselected, r->files.unselected_n, service);
}

/* The volumes as they are after a deploy. */
struct planned_volumes {
    struct store *store;
    const struct deploy_request *request;
};

static char *locate_planned(const void *arg, const char *name)
{
    const struct planned_volumes *planned = arg;
    const struct volume_finder stored = volume_finder_of(planned->store);
    char *key = stored.locate(stored.arg, name);
    for (size_t i = 0; i < planned->request->own_volumes_n && !key; i++) {
        const struct deploy_volume *v = &planned->request->own_volumes[i];
        if (str_equal(v->name, name))
            return storage_locate(&(struct volume){.name = v->name,
                                                   .options = v->options,
                                                   .options_n = v->options_n,
                                                   .folder = v->folder});
    }
    return key;
}

/* Nested directories, as in a media library, are no sign of a rename. */
static char *find_shared_storage(struct volume_finder volumes, const struct spec *a,
                                 const struct spec *b)
{
    const bool is_meant = spec_shares_storage(a) || spec_shares_storage(b);
    return is_meant ? NULL : storage_same_written_by_both(volumes, a, b);
}

/* The storage of @old to which @new would begin to write, without the files asking for both to do
 * so. Returns its name for a message, or NULL. */
static char *find_taken_storage(struct volume_finder volumes, const struct deploy_files *files,
                                const struct stack_services *deployed, const struct service *old,
                                const struct deploy_spec *new)
{
    const struct service *now = stack_services_find(deployed, new->name);
    for (size_t i = 0; i < new->spec.mounts_n; i++) {
        struct spec part = new->spec; /* shallow */
        part.mounts += i;
        part.mounts_n = 1;
        bool is_meant = false;
        for (const struct shared_mount *m = files->shared; m && m < files->shared + files->shared_n;
             m++)
            is_meant |= str_equal(m->service, new->name) && str_equal(m->unselected, old->name) &&
                        str_equal(m->target, part.mounts->target);
        cleanup_free char *storage =
            is_meant ? NULL : find_shared_storage(volumes, &old->spec, &part);
        cleanup_free char *already =
            storage && now ? storage_same_written_by_both(volumes, &part, &now->spec) : NULL;
        if (storage && !already)
            return steal(&storage);
    }
    return NULL;
}

/* If a service of @r would begin to write to storage of @old, add a finding and return true. */
static bool find_second_writer(struct volume_finder volumes, const struct deploy_request *r,
                               const struct stack_services *deployed, const struct service *old,
                               struct plan_reply *plan)
{
    for (size_t i = 0; i < r->services_n; i++) {
        const struct deploy_spec *new = &r->services[i];
        cleanup_free char *storage = find_taken_storage(volumes, &r->files, deployed, old, new);
        if (!storage)
            continue;
        cleanup_free char *title = str_printf("%s.%s", old->stack, old->name);
        dangers_add(plan, DEPLOY_DANGEROUS, REASON_SECOND_WRITER, title,
                    "%s.%s would write to %s while %s still does; %s", old->stack, new->name,
                    storage, title,
                    is_in_file(r, old->name)
                        ? "the file has taken it from that service, so deploy both"
                    : r->on_danger != DANGER_WARN
                        ? "that service is no longer in the file, and would be removed first"
                    : names_include(r->keep, r->keep_n, old->name)
                        ? "its profile is off, so remove it first"
                        : "if it was renamed, add --prune, or remove the old service first");
        return true;
    }
    return false;
}

static int refuse_writer(const struct deploy_finding *finding, struct err *err)
{
    return err_set_reason(err, ERR_INVALID, REASON_SECOND_WRITER, finding->object, "%s",
                          finding->message);
}

int dangers_replace_writers(struct store *store, struct deploy_request *r, struct plan_reply *plan,
                            struct err *err)
{
    if (!r->files.is_whole)
        return 0;
    cleanup_stack_services struct stack_services deployed = stack_services_read(store, r->name);
    cleanup_of(deploy_request) struct deploy_request pruning = {0};
    const struct volume_finder volumes = {locate_planned, &(struct planned_volumes){store, r}};
    const size_t first = plan->findings_n;
    /* Nobody has asked to remove a service that is only not selected. */
    FOR_EACH_IN_STACK (s, &deployed)
        if (r->files.knows_shared &&
            names_include(r->files.unselected, r->files.unselected_n, s->name) &&
            find_second_writer(volumes, r, &deployed, s, plan))
            return refuse_writer(&plan->findings[first], err);
    for (const struct service *s = deployed.list; s && s < deployed.list + deployed.n; s++) {
        const bool stays = !r->prune || names_include(r->keep, r->keep_n, s->name);
        if (stays && (is_in_file(r, s->name) || s->stopped ||
                      s->spec.replicas + mode_is_global(s->spec.mode) == 0 ||
                      !find_second_writer(volumes, r, &deployed, s, plan)))
            LIST_ADD(pruning.keep) = str_copy(s->name);
    }
    if (plan->findings_n == first)
        return 0;
    if (r->on_danger == DANGER_WARN)
        return refuse_writer(&plan->findings[first], err);
    char **const old_keep = r->keep;
    const size_t old_keep_n = r->keep_n;
    r->prune = true;
    r->keep = pruning.keep;
    r->keep_n = pruning.keep_n;
    pruning.keep = old_keep;
    pruning.keep_n = old_keep_n;
    return 0;
}

/* --- a renamed directory ---------------------------------------------------------------------- */

int dangers_check_directory(struct store *store, const struct deploy_request *r, struct err *err)
{
    const char *directory = str_or_empty(r->files.inputs.directory);
    cleanup_of(stack) struct stack own = {0};
    struct stack *stacks;
    size_t n;
    int rv = 0;
    if (!r->files.is_unnamed || !*directory ||
        store_find(store, TABLE_STACK, str_or_empty(r->name), &own) == 0)
        return 0;
    store_list(store, TABLE_STACK, BY_NONE, 0, &stacks, &n);
    for (const struct stack *s = stacks; n > 0 && s < stacks + n && rv == 0; s++)
        if (str_equal(s->inputs.directory, directory))
            rv = err_set_reason(
                err, ERR_EXISTS, REASON_PROJECT_MOVED, s->name,
                "this directory was renamed after stack %.40s was deployed from it; run 'wherry "
                "deploy --adopt %.40s', or give a stack name to deploy a second one",
                s->name, s->name);
    record_free_list(&stack_type, stacks, n);
    return rv;
}
