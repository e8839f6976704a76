/* SPDX-License-Identifier: Apache-2.0 */
/* Which of the node's proxies a build is given. No connection is made. */
#include "runtime/builder/sandbox_proxy.h"

#include "base/base.h"
#include "base/net/proxy.h"
#include "runtime/builder/sandbox_net.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void a_build_gets_only_a_proxy_that_it_reaches_without_a_login(void **state)
{
    static const char *const cases[][2] = {
        {"", ""},
        {"http://198.51.100.7:3128/", "http://198.51.100.7:3128/"},
        {"198.51.100.7:3128", "198.51.100.7:3128"},
        {"http://ann:secret@198.51.100.7",
         "the proxy's address contains a login, which every Dockerfile could read"},
        {"http://localhost:3128", "builds cannot reach 127.0.0.1"},
        {"http://203.0.113.2:3128", "builds cannot reach 203.0.113.2"},
        {"http://[2001:db8::1]:3128", "the proxy has no IPv4 address"},
    };
    struct network_prefix nodes;
    (void)state;
    assert_true(netprefix_parse("203.0.113.0/24", &nodes));
    clearenv();
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct proxy proxy;
        struct err err;
        setenv("HTTPS_PROXY", cases[i][0], 1);
        const int rv = sandbox_proxy_read(&(struct sandbox_filter){&nodes, 1, NULL}, &proxy, &err);
        assert_string_equal(rv == 0 ? proxy.https : err.msg, cases[i][1]);
        if (rv == 0)
            proxy_release(&proxy);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_build_gets_only_a_proxy_that_it_reaches_without_a_login),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
