/* SPDX-License-Identifier: Apache-2.0 */
/* What the daemon keeps for the web page: the tickets of links. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/base.h"
#include "node/frontend/ui/login_links.h"

static void a_ticket_is_good_once_and_not_for_long(void **state)
{
    char ticket[LINK_TICKET], other[LINK_TICKET];
    struct login_links *links = login_links_new();
    (void)state;
    login_links_add(links, "one", 0, ticket);
    login_links_add(links, "two", 0, other);
    assert_null(login_links_take(links, "", 1));
    assert_null(login_links_take(links, "00000000000000000000000000000000", 1));
    cleanup_free char *token = login_links_take(links, ticket, LINK_MS - 1);
    assert_string_equal(token, "one");
    assert_null(login_links_take(links, ticket, LINK_MS - 1));
    assert_null(login_links_take(links, other, LINK_MS));

    login_links_add(links, "oldest", 0, ticket);
    for (int i = 0; i < LINKS_MAX; i++)
        login_links_add(links, "newer", 0, other);
    assert_null(login_links_take(links, ticket, 1));
    login_links_free(links);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_ticket_is_good_once_and_not_for_long),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
