/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/deploy/history_checks.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/plan/dangers.h"
#include "store/deploy/deploy_history.h"

static const char *author_of(const struct deploy_record *record)
{
    return *str_or_empty(record->author.name) ? record->author.name : "somebody";
}

/* A deploy that changes nothing and a one-off command write the stack's row too. */
static bool has_lost_service(const struct deploy_record *last)
{
    bool found = !last || last->id == 0; /* without records nobody can tell */
    for (size_t i = 0; !found && i < last->services_n; i++)
        found = last->services[i].removed;
    return found;
}

int history_checks_planned(struct store *store, const struct deploy_request *request,
                           struct err *err)
{
    cleanup_of(stack) struct stack stack = {0};
    if (request->planned_index == 0 ||
        store_find(store, TABLE_STACK, str_or_empty(request->name), &stack) < 0)
        return 0;
    cleanup_history struct deploy_history history =
        deploy_history_read(store, &stack, clock_wall_ms());
    const struct deploy_record *last = deploy_history_last(&history);
    if (last && last->created_index > request->planned_index)
        return err_set_reason(err, ERR_CONFLICT, REASON_STACK_CHANGED, stack.name,
                              "stack %.63s has changed since the plan, in deploy %" PRId64
                              " by %.60s; nothing was done, so check the plan again",
                              stack.name, last->number, author_of(last));
    if (stack.modified_index > request->planned_index && has_lost_service(last))
        return err_set_reason(err, ERR_CONFLICT, REASON_STACK_CHANGED, stack.name,
                              "stack %.63s has changed since the plan (see 'wherry cluster events "
                              "%.63s'); nothing was done, so check the plan again",
                              stack.name, stack.name);
    return 0;
}

/* --- changes that the files do not have ------------------------------------------------------- */

/* Return the entry "NAME=VALUE" of @spec that has the name of @entry, or "". */
static const char *find_variable(const struct spec *spec, const char *entry)
{
    const size_t len = strcspn(entry, "=") + 1;
    for (size_t i = 0; i < spec->environment_n; i++)
        if (strncmp(spec->environment[i], entry, len) == 0)
            return spec->environment[i];
    return "";
}

struct three_specs {
    const struct spec *base; /* before the edits */
    const struct spec *now;
    const struct spec *next;
};

static void add_undone_variables(const struct three_specs *s, struct buf *out)
{
    for (int side = 0; side < 2; side++) {
        const struct spec *from = side == 0 ? s->now : s->base;
        for (size_t i = 0; i < from->environment_n; i++) {
            const char *entry = from->environment[i];
            const char *base = find_variable(s->base, entry), *now = find_variable(s->now, entry);
            if ((side == 0 || !*now) && !str_equal(base, now) &&
                str_equal(base, find_variable(s->next, entry)))
                buf_printf(out, "%s%.*s", out->len ? ", " : "", (int)strcspn(entry, "="), entry);
        }
    }
}

/* A config or secret that gets its old content back has a new version all the same. */
static void add_undone_fields(const struct three_specs *s, struct buf *out)
{
    static const char *const own[] = {"environment", "replicas",           "restarts",
                                      "restart",     "image_digest",       "lifecycle",
                                      "built",       "image_architectures"};
    for (size_t i = 0; i < spec_type.fields_n; i++) {
        const struct field *f = &spec_type.fields[i];
        bool is_undone = !record_field_equal(f, s->base, s->now) &&
                         (f->type == &content_ref_type ? !record_field_equal(f, s->now, s->next)
                                                       : record_field_equal(f, s->base, s->next));
        for (size_t k = 0; k < ARRAY_SIZE(own); k++)
            is_undone &= !str_equal(f->name, own[k]);
        if (is_undone)
            buf_printf(out, "%s%s", out->len ? ", " : "", f->name);
    }
}

static void find_undone_edits(const struct deploy_history *history,
                              const struct deploy_request *request, struct plan_reply *plan)
{
    const struct deploy_record *last = deploy_history_last(history), *base = last, *edit = NULL;
    while ((base = deploy_history_origin(history, base)) &&
           (base->kind == KIND_EDIT || base->kind == KIND_AUTOMATIC_UPDATE)) {
        edit = edit || base->kind != KIND_EDIT ? edit : base;
        base = deploy_history_before(history, base);
    }
    for (size_t i = 0; i < request->services_n && edit && base; i++) {
        const char *name = request->services[i].name;
        const struct recorded_service *before = deploy_record_find(base, name);
        const struct recorded_service *now = deploy_record_find(last, name);
        cleanup_buf struct buf undone = BUF_INIT;
        if (!before || !now || now->removed)
            continue;
        const struct three_specs specs = {&before->spec, &now->spec, &request->services[i].spec};
        add_undone_variables(&specs, &undone);
        add_undone_fields(&specs, &undone);
        cleanup_free char *title = str_printf("%s.%s", request->name, name);
        if (undone.len > 0)
            dangers_add(plan, DEPLOY_DANGEROUS, REASON_SETTING_LOST, title,
                        "%s: this undoes what %s changed in the web UI in deploy %" PRId64
                        " (%.300s); 'wherry checkout %s' gets those files",
                        title, author_of(edit), edit->number, undone.data, request->name);
    }
}

void history_checks_overwrites(struct store *store, const struct deploy_request *request,
                               struct plan_reply *plan)
{
    cleanup_of(stack) struct stack stack = {0};
    if (!request->files.is_whole ||
        store_find(store, TABLE_STACK, str_or_empty(request->name), &stack) < 0)
        return;
    cleanup_history struct deploy_history history =
        deploy_history_read(store, &stack, clock_wall_ms());
    const struct deploy_record *last = deploy_history_last(&history);
    if (!last)
        return;
    if (!request->is_edit && request->source.len == 0)
        find_undone_edits(&history, request, plan);
    else if (last->files.are_outdated && deploy_record_has_files(last))
        dangers_add(plan, DEPLOY_DANGEROUS, REASON_SETTING_LOST, stack.name,
                    "the stored files of %s do not have deploy %" PRId64
                    " (%s, by %s), so this may undo it; see 'wherry history %s'",
                    stack.name, last->number,
                    deploy_record_is_rollback(last) ? "a rollback of some services"
                                                    : "a change of one service",
                    author_of(last), stack.name);
}
