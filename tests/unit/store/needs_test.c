/* SPDX-License-Identifier: Apache-2.0 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/base.h"
#include "store/spec/needs.h"

static struct depends_spec of_migrate[] = {{.service = "db", .condition = DEPENDS_HEALTHY},
                                           {.service = "migrate", .condition = DEPENDS_COMPLETED}};
static struct depends_spec of_cache[] = {{.service = "disk"}};

static void find(const void *arg, const char *name, struct needs *to)
{
    (void)arg;
    if (str_equal(name, "migrate"))
        needs_add(to, &(struct spec){.depends_on = of_migrate, .depends_on_n = 2});
    if (str_equal(name, "cache"))
        needs_add(to, &(struct spec){.depends_on = of_cache, .depends_on_n = 1});
}

static const struct depends_spec *named(const struct needs *needs, const char *name)
{
    for (size_t i = 0; i < needs->list_n; i++)
        if (str_equal(needs->list[i].service, name))
            return &needs->list[i];
    return NULL;
}

static void only_migrations_pass_their_needs_on_even_in_a_cycle(void **state)
{
    (void)state;
    struct depends_spec own[] = {{.service = "cache"},
                                 {.service = "migrate", .condition = DEPENDS_COMPLETED}};
    cleanup_of(needs) struct needs needs =
        needs_of(&(struct spec){.depends_on = own, .depends_on_n = 2}, find, NULL);
    const struct depends_spec *db = named(&needs, "db");
    assert_true(db && db->condition == DEPENDS_HEALTHY && !db->optional);
    assert_null(named(&needs, "disk"));
}

static void what_an_optional_migration_needs_is_optional(void **state)
{
    (void)state;
    struct depends_spec own = {
        .service = "migrate", .condition = DEPENDS_COMPLETED, .optional = true};
    cleanup_of(needs) struct needs needs =
        needs_of(&(struct spec){.depends_on = &own, .depends_on_n = 1}, find, NULL);
    const struct depends_spec *db = named(&needs, "db");
    assert_true(db && db->optional);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_migrations_pass_their_needs_on_even_in_a_cycle),
        cmocka_unit_test(what_an_optional_migration_needs_is_optional),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
