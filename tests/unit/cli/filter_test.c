/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/common/filter.h"

#include "base/base.h"
#include "cluster/api/api.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static const struct {
    const char *name, *state, *label, *value;
    int64_t replicas;
    bool stopped;
} all[] = {
    {"shop.web", "running", "team", "web", 3, false},
    {"shop.db", "waiting", "team", "data", 1, false},
    {"blog.web", "running", "public", "", 1, true},
};

static void fill(struct service_list_reply *list)
{
    list->services = mem_alloc(ARRAY_SIZE(all), sizeof(*list->services));
    for (size_t i = 0; i < ARRAY_SIZE(all); i++) {
        struct service_info *s = &list->services[list->services_n++];
        s->name = str_copy(all[i].name);
        s->state = str_copy(all[i].state);
        s->replicas = all[i].replicas;
        s->stopped = all[i].stopped;
        s->spec.labels = mem_alloc(1, sizeof(struct pair));
        s->spec.labels_n = 1;
        s->spec.labels[0].key = str_copy(all[i].label);
        s->spec.labels[0].value = str_copy(all[i].value);
    }
}

/* What is left of them, by name. */
static char *left_by(const char *const *texts, size_t n, struct err *err)
{
    cleanup_of(service_list_reply) struct service_list_reply list = {0};
    struct buf out = BUF_INIT;
    const struct arg_texts filters = {.items = (const char **)(uintptr_t)texts, .n = n};
    fill(&list);
    if (filter_records(&filters, &service_info_type, list.services, &list.services_n, err) < 0) {
        assert_int_equal(list.services_n, ARRAY_SIZE(all));
        return NULL;
    }
    for (size_t i = 0; i < list.services_n; i++)
        buf_printf(&out, "%s ", list.services[i].name);
    return out.data ? buf_take(&out) : str_copy("");
}

static void lists_keep_what_all_keys_let_through(void **state)
{
    (void)state;
    static const struct {
        const char *filters[3];
        const char *left;
    } cases[] = {
        {{NULL}, "shop.web shop.db blog.web "},
        {{"state=running"}, "shop.web blog.web "},
        {{"status=running", "name=shop"}, "shop.web "},
        {{"state=running", "state=waiting"}, "shop.web shop.db blog.web "},
        {{"state!=running"}, "shop.db "},
        {{"label=team"}, "shop.web shop.db "},
        {{"label=team", "label=team=data"}, "shop.db "},
        {{"label=team=web", "label=public"}, ""},
        {{"label!=team"}, "blog.web "},
        {{"replicas=1", "stopped=false"}, "shop.db "},
        {{"state="}, ""},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct err err;
        size_t n = 0;
        while (n < 3 && cases[i].filters[n])
            n++;
        cleanup_free char *left = left_by(cases[i].filters, n, &err);
        assert_non_null(left);
        assert_string_equal(left, cases[i].left);
    }
}

static void what_is_no_filter_is_said(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"running", "'running': expected KEY=VALUE, such as state=running"},
        {"=x", "expected KEY=VALUE"},
        {"!=x", "expected KEY=VALUE"},
        {"colour=red", "unknown field 'colour'; valid fields: label, id, name"},
        {"spec=x", "unknown field 'spec'"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct err err;
        assert_null(left_by(cases[i], 1, &err));
        if (!strstr(err.msg, cases[i][1]))
            fail_msg("'%s' gives: %s", cases[i][0], err.msg);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lists_keep_what_all_keys_let_through),
        cmocka_unit_test(what_is_no_filter_is_said),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
