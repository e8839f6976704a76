/* SPDX-License-Identifier: Apache-2.0 */
/* Linked into every unit test program: CMOCKA_TEST_FILTER=PATTERN runs only the matching cases.
 * The cmocka of Debian 12 does not read that variable itself. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

__attribute__((constructor)) static void set_case_filter(void)
{
    const char *pattern = getenv("CMOCKA_TEST_FILTER");
    if (pattern && *pattern)
        cmocka_set_test_filter(pattern);
}
