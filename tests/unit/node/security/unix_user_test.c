/* SPDX-License-Identifier: Apache-2.0 */
/* The user at the other end of a Unix socket. */
#include "node/security/auth/unix_user.h"

#include "base/base.h"

#include <setjmp.h>
#include <stdarg.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

static void assert_named(uid_t uid, const char *expected)
{
    char name[100];
    int fds[2];
    if (geteuid() != 0 || seteuid(uid) < 0)
        skip();
    int rv = socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds);
    assert_int_equal(seteuid(0), 0);
    assert_int_equal(rv, 0);
    unix_user_describe(fds[0], "n1", name, sizeof(name));
    close(fds[0]);
    close(fds[1]);
    assert_string_equal(name, expected);
}

static void a_user_has_a_name_or_a_number(void **state)
{
    (void)state;
    assert_named(1, "user daemon on n1");
    assert_named(54321, "user 54321 on n1");
}

static void a_closed_socket_names_the_node(void **state)
{
    char name[100];
    (void)state;
    unix_user_describe(-1, "n1", name, sizeof(name));
    assert_string_equal(name, "a user on n1");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_user_has_a_name_or_a_number),
        cmocka_unit_test(a_closed_socket_names_the_node),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
