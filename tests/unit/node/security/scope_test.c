/* SPDX-License-Identifier: Apache-2.0 */
/* The dispatcher's checks on the real records of the API, and the rules for their marks. */
#include "tests/unit/store/world.h"

#include "base/reason.h"
#include "node/api/api.h"
#include "node/security/auth/rights.h"
#include "node/security/auth/scope.h"
#include "node/security/auth/visible_rows.h"

static char *own[] = {"shop"}, *previews[] = {"shop--fix"};
static const struct caller tenant = {
    .token = {.stacks = own, .stacks_n = 1}, .previews = previews, .previews_n = 1};
static const struct caller admin = {.trusted = true};

static struct store *store;

static int setup(void **state)
{
    (void)state;
    store = store_new();
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    store_free(store);
    return 0;
}

/* @json has single quotes. */
static void *parse(const struct record_type *type, const char *json)
{
    cleanup_free char *text = str_copy(json);
    void *record = mem_alloc(1, type->size);
    struct err err;
    for (char *at = text; (at = strchr(at, '\'')); at++)
        *at = '"';
    if (record_from_json(type, text, strlen(text), record, &err) < 0)
        fail_msg("%s: %s", json, err.msg);
    return record;
}

static struct err refusal(const struct caller *caller, const char *method, const char *json)
{
    const struct verb *verb = api_verb(method);
    cleanup_free void *request = parse(verb->request, json);
    struct err err = {0};
    const int rv = scope_check_request(store, caller, verb, request, &err);
    assert_int_equal(rv, err.code);
    record_release(verb->request, request);
    return err;
}

static void assert_filtered(const struct caller *caller, const char *method, const char *json,
                            const char *rest)
{
    const struct verb *verb = api_verb(method);
    cleanup_free void *reply = parse(verb->reply, json), *expected = parse(verb->reply, rest);
    struct err err;
    assert_int_equal(scope_filter_reply(store, caller, verb, reply, &err), 0);
    if (!record_equal(verb->reply, reply, expected))
        fail_msg("%s does not leave %s", method, rest);
    record_release(verb->reply, reply);
    record_release(verb->reply, expected);
}

/* --- requests --------------------------------------------------------------------------------- */

static void refuses_with_the_error_that_the_handler_has_for_a_missing_object(void **state)
{
    static const struct {
        const char *method, *json;
        int code, reason;
    } cases[] = {
        {"service.list", "{'name':'blog'}", ERR_NOTFOUND, REASON_NO_SUCH_STACK},
        {"service.list", "{'name':'shop2.web'}", ERR_NOTFOUND, REASON_NO_SUCH_SERVICE},
        {"service.list", "{'name':'blog.web.x'}", ERR_INVALID, 0},
        {"service.list", "{'name':'.shop'}", ERR_INVALID, 0},
        {"service.history", "{'name':'blog.web'}", ERR_NOTFOUND, REASON_NO_SUCH_SERVICE},
        {"service.history", "{'name':'blog'}", ERR_INVALID, 0},
        {"service.act", "{'name':'blog.web.1'}", ERR_INVALID, 0},
        {"task.move", "{'name':'blog.web.1'}", ERR_NOTFOUND, REASON_NO_SUCH_TASK},
        {"task.move", "{'name':'blog.web'}", ERR_INVALID, 0},
        {"job.list", "{'name':'blog'}", ERR_NOTFOUND, REASON_NO_SUCH_JOB},
        {"stack.history", "{'name':'blog.web'}", ERR_NOTFOUND, REASON_NO_SUCH_STACK},
        {"stack.act", "{'names':['shop','blog']}", ERR_NOTFOUND, REASON_NO_SUCH_STACK},
        {"git.set", "{'name':'blog'}", ERR_NOTFOUND, REASON_NO_SUCH_GIT_SOURCE},
        {"git.add", "{'name':'blog'}", ERR_DENIED, 0},
        {"git.add", "{'name':'shop--fix'}", ERR_DENIED, 0},
        {"exec.start", "{'task_id':999}", ERR_NOTFOUND, REASON_NO_SUCH_TASK},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const struct err err = refusal(&tenant, cases[i].method, cases[i].json);
        if (err.code != cases[i].code || (cases[i].reason && err.reason != cases[i].reason))
            fail_msg("%s %s: \"%s\"", cases[i].method, cases[i].json, err.msg);
        assert_int_equal(refusal(&admin, cases[i].method, cases[i].json).code, 0);
    }
}

static void passes_own_stacks_previews_and_names_of_other_things(void **state)
{
    (void)state;
    assert_int_equal(refusal(&tenant, "service.list", "{}").code, 0);
    assert_int_equal(refusal(&tenant, "task.list", "{'name':'shop.web.1'}").code, 0);
    assert_int_equal(refusal(&tenant, "stack.act", "{'names':['shop--fix.web']}").code, 0);
    assert_int_equal(refusal(&tenant, "git.add", "{'name':'shop'}").code, 0);
    assert_int_equal(refusal(&tenant, "node.inspect", "{'name':'n1'}").code, 0);
    assert_int_equal(refusal(&tenant, "exec.start", "{'container':'web.1'}").code, 0);
}

/* --- replies ---------------------------------------------------------------------------------- */

static void removes_rows_of_other_stacks_and_keeps_the_order(void **state)
{
    const char *all = "{'tasks':[{'service':'blog.a'},{'service':'shop.b'},{'service':''},"
                      "{'service':'shop2.c'},{'service':'shop--fix.d'},{'service':'blog.e'}]}";
    (void)state;
    assert_filtered(&tenant, "task.list", all,
                    "{'tasks':[{'service':'shop.b'},{'service':'shop--fix.d'}]}");
    assert_filtered(&admin, "task.list", all, all);
}

static void filters_a_list_inside_a_row_without_removing_the_row(void **state)
{
    (void)state;
    assert_filtered(&tenant, "content.list",
                    "{'contents':[{'name':'a','stack':'blog','services':['shop.web']},"
                    "{'name':'b','services':['blog.web','shop.web']}]}",
                    "{'contents':[{'name':'b','services':['shop.web']}]}");
    assert_filtered(&tenant, "network.list",
                    "{'networks':[{'name':'n','members':[{'name':'blog.a'},{'name':'shop.a.1'}]}]}",
                    "{'networks':[{'name':'n','members':[{'name':'shop.a.1'}]}]}");
}

static void a_shared_row_is_filtered_only_for_the_method_that_asks(void **state)
{
    const char *items = "{'items':[{'object':'quota of shop'}]}";
    (void)state;
    assert_filtered(&tenant, "service.load", items, "{}");
    assert_filtered(&tenant, "service.why", items, items);
}

static void a_reply_that_is_about_another_stack_becomes_an_error(void **state)
{
    struct service_info info = {.stack = (char[]){"blog"}};
    struct err err;
    (void)state;
    assert_int_equal(scope_filter_reply(store, &tenant, api_verb("service.inspect"), &info, &err),
                     ERR_NOTFOUND);
}

static void rows_of_an_unknown_table_are_hidden(void **state)
{
    (void)state;
    assert_false(visible_rows_include(store, &tenant, TABLE_TOKEN, &(struct token){0}));
    assert_true(visible_rows_include(store, &admin, TABLE_TOKEN, &(struct token){0}));
}

/* --- the table -------------------------------------------------------------------------------- */

/* Fields of replies that are named after a stack or a service, and yet need no mark. */
static const char *const excused[] = {
    /* They are the caller's own, or of the stack that the request or the row has named. */
    "session_reply.stacks",
    "stack_act_reply.services",
    "saved_volume.dump_service",
    "network_info.stack",
    "outdated_image.service",
    /* They may name a stack beside the caller's that shares a quota, a rule or a git source. */
    "health_finding.stack",
    "egress_info.stack",
    /* The handler must leave out other stacks earlier, as scope_table.c says. */
    "egress_info.service",
    "egress_info.stacks",
    "files_use.service",
    "offsite_affected.stack",
    "offsite_job_info.stack",
    "outdated_image.stack",
    "site_reply.service",
    /* They mean something else. */
    "git_settings.previews",
    "healthcheck.service",
};

struct survey {
    const struct verb *verb;
    bool is_reply;
    size_t marks, by_method, faults;
    bool *is_used; /* for each excuse */
};

static bool fits(enum field_scope scope, enum field_kind kind)
{
    return scope == SCOPE_TASK_ID ? kind == FIELD_KIND_INT
                                  : kind == FIELD_KIND_STRING || kind == FIELD_KIND_STRINGS;
}

static bool needs_mark(const struct field *f)
{
    static const char *const words[] = {"stack", "stacks", "service", "services", "previews"};
    for (size_t i = 0; i < ARRAY_SIZE(words); i++)
        if (str_ends(f->name, words[i]))
            return fits(SCOPE_STACK, f->kind);
    return false;
}

static bool is_excused(struct survey *s, const char *name)
{
    for (size_t i = 0; i < ARRAY_SIZE(excused); i++)
        if (str_equal(excused[i], name))
            return s->is_used[i] = true;
    return false;
}

static void survey_record(struct survey *s, const struct record_type *type)
{
    const enum field_scope by_method = s->is_reply ? s->verb->scope->row : s->verb->scope->name;
    for (const struct field *f = type->fields; f < type->fields + type->fields_n; f++) {
        cleanup_free char *name = str_printf("%s.%s", type->name, f->name);
        const enum field_scope scope = f->scope == SCOPE_BY_METHOD ? by_method : f->scope;
        s->marks += scope != SCOPE_NONE;
        s->by_method += f->scope == SCOPE_BY_METHOD;
        if (f->scope != SCOPE_NONE && !fits(scope, f->kind)) {
            print_error("%s: the mark of %s does not fit its type\n", s->verb->name, name);
            s->faults++;
        }
        if (s->is_reply && scope == SCOPE_NONE && needs_mark(f) && !is_excused(s, name)) {
            print_error("%s: %s needs a mark or an excuse\n", s->verb->name, name);
            s->faults++;
        }
        /* A spec is only found in the row of its service. */
        if ((f->kind == FIELD_KIND_RECORD || f->kind == FIELD_KIND_LIST) && f->type != &spec_type)
            survey_record(s, f->type);
    }
}

static void each_method_has_the_marks_that_its_row_promises(void **state)
{
    bool is_used[ARRAY_SIZE(excused)] = {0};
    size_t n, faults = 0;
    const struct verb *verbs = api_verbs(&n);
    (void)state;
    for (const struct verb *verb = verbs; verb < verbs + n; verb++) {
        assert_int_equal(!verb->scope, !(verb->flags & VERB_SCOPED));
        if (!verb->scope)
            continue;
        struct survey request = {verb, false, .is_used = is_used};
        struct survey reply = {verb, true, .is_used = is_used};
        survey_record(&request, verb->request);
        survey_record(&reply, verb->reply);
        faults += request.faults + reply.faults;
        const size_t marks = request.marks + reply.marks;
        if (verb->scope->guard == GUARD_MARKS && marks == 0)
            fail_msg("%s has no mark", verb->name);
        if (verb->scope->guard == GUARD_PUBLIC && marks > 0)
            fail_msg("%s is public, but names a stack", verb->name);
        if (verb->scope->guard == GUARD_CHANGE && verb->reply != &empty_type)
            fail_msg("%s does more than propose a change", verb->name);
        if ((verb->scope->name && !request.by_method) || (verb->scope->row && !reply.by_method))
            fail_msg("%s has no field with SCOPE_BY_METHOD", verb->name);
    }
    assert_int_equal(faults, 0);
    for (size_t i = 0; i < ARRAY_SIZE(excused); i++)
        if (!is_used[i])
            fail_msg("%s needs no excuse", excused[i]);
}

static void each_refusal_has_a_wording(void **state)
{
    size_t n;
    const struct verb *verbs = api_verbs(&n);
    (void)state;
    for (const struct verb *verb = verbs; verb < verbs + n; verb++) {
        struct err err;
        if (!verb->scope || !verb->scope->missing)
            continue;
        const char *name = verb->scope->form == FORM_TASK ? "blog.web.1" : "blog.web";
        assert_int_equal(scope_check_name(&tenant, verb->scope, name, &err), ERR_NOTFOUND);
        assert_int_equal(err.reason, verb->scope->missing);
        assert_string_equal(err.object, name);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(refuses_with_the_error_that_the_handler_has_for_a_missing_object),
        cmocka_unit_test(passes_own_stacks_previews_and_names_of_other_things),
        cmocka_unit_test(removes_rows_of_other_stacks_and_keeps_the_order),
        cmocka_unit_test(filters_a_list_inside_a_row_without_removing_the_row),
        cmocka_unit_test(a_shared_row_is_filtered_only_for_the_method_that_asks),
        cmocka_unit_test(a_reply_that_is_about_another_stack_becomes_an_error),
        cmocka_unit_test(rows_of_an_unknown_table_are_hidden),
        cmocka_unit_test(each_method_has_the_marks_that_its_row_promises),
        cmocka_unit_test(each_refusal_has_a_wording),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
