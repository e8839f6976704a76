/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/drbd/drbd_status.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/drbd/drbd.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static const char proc[] =
    "version: 8.4.11 (api:1/proto:86-101)\n"
    "srcversion: 96ED19D4C144624490A9AB1 \n"
    " 0: cs:SyncSource ro:Primary/Secondary ds:UpToDate/Inconsistent C r-----\n"
    "    ns:1024 nr:0 dw:0 dr:1024 al:0 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:2048\n"
    "\t[=====>..............] sync'ed: 33.4% (2048/3072)K\n"
    "\tfinish: 0:00:02 speed: 1,024 (1,024) K/sec\n"
    " 1: cs:WFConnection ro:Primary/Unknown ds:UpToDate/DUnknown C s-----\n"
    "    ns:8 nr:0 dw:12 dr:0 al:1 bm:0 lo:0 pe:1 ua:0 ap:1 ep:1 wo:f oos:0\n"
    " 2: cs:Unconfigured\n"
    "\n"
    "10: cs:StandAlone ro:Secondary/Unknown ds:Consistent/DUnknown   r-----\n"
    "    ns:0 nr:0 dw:0 dr:0 al:0 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:4\n"
    "\n"
    "11: cs:VerifyS ro:Primary/Secondary ds:UpToDate/UpToDate C r-----\n"
    "    ns:7 nr:0 dw:12 dr:4096 al:0 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:8\n"
    "101: cs:Connected ro:Secondary/Primary ds:Failed/UpToDate C r-----\n"
    "    ns:0 nr:0 dw:0 dr:0 al:0 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:0\n";

static void a_resync_has_its_progress(void **state)
{
    (void)state;
    struct drbd_status s = drbd_status_parse(proc, 0);
    assert_true(s.primary && !s.frozen);
    assert_int_equal(s.link, DRBD_RESYNCING);
    assert_int_equal(s.peer_disk, DRBD_INCONSISTENT);
    assert_int_equal(s.resync_percent, 33);
    assert_int_equal(s.out_of_sync_kib, 2048);
}

static void a_primary_without_its_peer_is_frozen(void **state)
{
    (void)state;
    struct drbd_status s = drbd_status_parse(proc, 1);
    assert_true(s.primary && s.frozen);
    assert_int_equal(s.link, DRBD_CONNECTING);
    assert_int_equal(s.disk, DRBD_UP_TO_DATE);
    assert_int_equal(s.peer_disk, DRBD_UNKNOWN);
    assert_int_equal(s.resync_percent, 0);
}

static void a_device_takes_nothing_from_its_neighbors_or_its_peer(void **state)
{
    (void)state;
    struct drbd_status s = drbd_status_parse(proc, 2);
    assert_true(s.exists && s.disk == DRBD_DISKLESS && s.link == DRBD_STANDALONE);
    assert_false(drbd_status_parse(proc, 3).exists);
    s = drbd_status_parse(proc, 10);
    assert_true(s.disk == DRBD_CONSISTENT && s.link == DRBD_STANDALONE && !s.frozen);
    s = drbd_status_parse(proc, 101);
    assert_true(!s.primary && s.disk == DRBD_DISKLESS && s.peer_disk == DRBD_UP_TO_DATE);
}

static void copies_that_are_compared_stay_connected(void **state)
{
    (void)state;
    struct drbd_status s = drbd_status_parse(proc, 11);
    assert_true(s.verifying && s.link == DRBD_CONNECTED);
    assert_true(s.read_kib == 4096 && s.written_kib == 12 && s.out_of_sync_kib == 8);
}

static void version_9_is_refused_before_it_is_loaded(void **state)
{
    (void)state;
    static const char script[] = "#!/bin/sh\necho 9.2.12\n";
    char dir[] = "/tmp/wherry-drbd-XXXXXX";
    struct err err;
    if (file_exists("/proc/drbd"))
        skip();
    assert_non_null(mkdtemp(dir));
    for (int i = 0; i < 2; i++) {
        cleanup_free char *path = str_printf("%s/%s", dir, i ? "modinfo" : "drbdsetup");
        assert_int_equal(file_write_fast(path, script, strlen(script), 0700, &err), 0);
    }
    setenv("PATH", dir, 1);
    assert_int_equal(drbd_check(dir, &err), ERR_UNSUPPORTED);
    file_remove_tree(dir, NULL);
    assert_non_null(strstr(err.msg, "version 9.2.12, but only 8.4"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_resync_has_its_progress),
        cmocka_unit_test(a_primary_without_its_peer_is_frozen),
        cmocka_unit_test(a_device_takes_nothing_from_its_neighbors_or_its_peer),
        cmocka_unit_test(copies_that_are_compared_stay_connected),
        cmocka_unit_test(version_9_is_refused_before_it_is_loaded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
