/* SPDX-License-Identifier: Apache-2.0 */
#include "store/storage/share.h"

#include "base/base.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void a_volume_names_its_share(void **state)
{
    static const struct {
        char *type, *device, *o, *share;
    } cases[] = {
        {"nfs", ":/srv/db", "addr=nas.lan,nfsvers=4", "nas.lan:/srv/db"},
        {"nfs4", "nas.lan:/srv//db/", "", "nas.lan:/srv/db"},
        {"nfs", "nas:/", "soft,addr=fd00::9", "fd00::9:/"},
        {"nfs", "/srv/db", "addr=10.0.0.9", "10.0.0.9:/srv/db"},
        {"nfs", ":/srv/db", "ro,addr=nas,rw", "nas:/srv/db"},
        {"cifs", "//nas.lan/photos", "username=u,password=p", "nas.lan:/photos"},
        {"nfs", ":/srv/db", "addr=nas,ro", ""},
        {"nfs", ":/srv/db", "", ""},
        {"nfs", "", "addr=nas", ""},
        {"cifs", "//", "", ""},
        {"tmpfs", "a:/b", "", ""},
        {"ext4", "/dev/vdb1", "", ""},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct pair options[] = {
            {"type", cases[i].type}, {"device", cases[i].device}, {"o", cases[i].o}};
        cleanup_free char *share =
            share_of_volume(&(struct volume){.options = options, .options_n = ARRAY_SIZE(options)});
        assert_string_equal(str_or_empty(share), cases[i].share);
    }
}

static void servers_are_compared_by_their_whole_names(void **state)
{
    (void)state;
    assert_true(share_has_same_server("NAS:/a", "nas:/b"));
    assert_false(share_has_same_server("nas:/a", "nas2:/a"));
    assert_false(share_has_same_server("fd00::9:/a", "fd00::9:1:/a"));
    assert_false(share_has_same_server("/srv/a:/b", "/srv/a:/b"));
    assert_false(share_has_same_server("nas:/a", NULL));
    assert_false(share_has_same_server("shop_data", "shop_data"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_volume_names_its_share),
        cmocka_unit_test(servers_are_compared_by_their_whole_names),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
