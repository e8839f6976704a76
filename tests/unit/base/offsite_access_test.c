/* SPDX-License-Identifier: Apache-2.0 */
/* The URLs and credentials of off-site backup targets. */
#include "base/offsite/offsite_access.h"

#include "base/base.h"

#include <setjmp.h>

#include <cmocka.h>

#define KEY_HEAD "-----BEGIN OPENSSH PRIVATE KEY-----\nb3BlbnNzaC1rZXktdjEAAAAA"

static void test_a_url_is_split_as_restic_splits_it(void **state)
{
    static const char *const rows[][2] = {
        {"s3:https://s3.example.com/bucket/a/b", "s3  s3.example.com 0 bucket/a/b"},
        {"s3:http://10.0.0.1:9000/bucket", "s3  10.0.0.1 9000 bucket http"},
        {"s3:https://[fd00::1]:9000/bucket/", "s3  fd00::1 9000 bucket/"},
        {"s3:s3.example.com/bucket", "s3  s3.example.com 0 bucket"},
        {"sftp:me@nas:/srv/my backups", "sftp me nas 0 /srv/my backups"},
        {"sftp:me@corp@nas:backups", "sftp me@corp nas 0 backups"},
        {"sftp://me@nas:23//srv", "sftp me nas 23 /srv"},
        {"sftp://me@[fd00::1]/backups", "sftp me fd00::1 0 backups"},
        {"/mnt/nas:1/a@b", "directory   0 /mnt/nas:1/a@b"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        cleanup_of(offsite_url) struct offsite_url url = {0};
        struct err err;
        if (offsite_url_parse(rows[i][0], &url, &err) < 0)
            fail_msg("%s: %s", rows[i][0], err.msg);
        cleanup_free char *parts =
            str_printf("%s %s %s %" PRId64 " %s%s", offsite_protocol_names[url.protocol],
                       str_or_empty(url.user), str_or_empty(url.host), url.port, url.path,
                       url.plain_http ? " http" : "");
        assert_string_equal(parts, rows[i][1]);
    }
}

static void test_an_invalid_url_gets_advice_without_its_password(void **state)
{
    static const char *const rows[][2] = {
        {"", "absolute path"},
        {"s3://bucket/prefix", "s3.REGION.amazonaws.com"},
        {"s3:bucket", "no bucket"},
        {"s3:https://host/", "no bucket"},
        {"s3:https://id:hunter2@host/bucket", "AWS_ACCESS_KEY_ID"},
        {"s3:https://id:hun/ter2@host/bucket", "AWS_ACCESS_KEY_ID"},
        {"s3:https://host/bucket?secret=hunter2", "only letters"},
        {"s3:https://host/bucket/../other", "only letters"},
        {"s3:https://host:0/bucket", "port"},
        {"s3:https://host:65536/bucket", "port"},
        {"s3:https://[fd00::1/bucket", "its host"},
        {"s3:https://[fd00::1]x/bucket", "its host"},
        {"s3:httpd/bucket", "s3:https://HOST/BUCKET"},
        {"https://id:hunter2@host/bucket", "s3:https://HOST/BUCKET"},
        {"sftp:me@-oProxyCommand=x:path", "its host"},
        {"sftp:-oProxyCommand=x@host:path", "user name"},
        {"sftp:me@-v:path", "its host"},
        {"sftp:-v@host:path", "user name"},
        {"sftp:me x@host:path", "user name"},
        {"sftp:me@%h:path", "its host"},
        {"sftp:me@host\nProxyCommand x:path", "control character"},
        {"sftp://me:hunter2@host//path", "password"},
        {"sftp:me:hunter2@host:path", "password"},
        {"sftp:host:path", "USER@HOST"},
        {"sftp:me@host", "USER@HOST"},
        {"sftp:me@host:~/path", "home directory"},
        {"sftp://me@host/a%20b", "'%'"},
        {"me@nas:/backups", "sftp:USER@HOST:PATH"},
        {"backups", "absolute path"},
        {"./backups", "absolute path"},
        {"//nas/share", "mount the share"},
        {"/", "must not be"},
        {"/mnt/../etc", "must not be"},
        {"rclone:remote:path", "s3:https://HOST/BUCKET"},
        {"rest:https://me:hunter2@host/", "RESTIC_REST_PASSWORD"},
        {"rest:host/backups", "rest:https://HOST/PATH"},
        {"rest:https://host/a/../b", "'..'"},
        {"rest:https://host/a?b", "only letters"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct offsite_url url;
        struct err err = {0};
        if (offsite_url_parse(rows[i][0], &url, &err) != ERR_INVALID ||
            !strstr(err.msg, rows[i][1]) || strstr(err.msg, "ter2"))
            fail_msg("%s: %s", rows[i][0], err.msg);
    }
}

static int check_access(const char *url, const char *recovery_key, const char *name,
                        const char *secret)
{
    cleanup_access struct offsite_access access = {.url = str_copy(url),
                                                   .recovery_key = str_copy(recovery_key),
                                                   .access_key_id = str_copy(name),
                                                   .ssh_known_hosts = str_copy(name),
                                                   .secret_access_key = str_copy(secret),
                                                   .ssh_key = str_copy(secret)};
    return offsite_access_check(&access, NULL);
}

static void test_s3_requires_both_keys(void **state)
{
    static const char url[] = "s3:https://host/bucket";
    (void)state;
    assert_int_equal(check_access(url, "key", "id", "secret"), 0);
    assert_int_equal(check_access(url, "key", NULL, NULL), ERR_INVALID);
    assert_int_equal(check_access(url, "key", "id", " "), ERR_INVALID);
    assert_int_equal(check_access(url, "key", "", "secret"), ERR_INVALID);
    assert_int_equal(check_access(url, "key", "id", "secret\n"), ERR_INVALID);
}

static void test_sftp_requires_a_host_key_and_a_private_key_without_a_passphrase(void **state)
{
    static const char url[] = "sftp:me@host:path";
    (void)state;
    assert_int_equal(check_access(url, "key", "host key", KEY_HEAD "BG5vbmUAAAAE"), 0);
    assert_int_equal(check_access(url, "key", NULL, KEY_HEAD "BG5vbmUAAAAE"), ERR_INVALID);
    assert_int_equal(check_access(url, "key", "host key", KEY_HEAD "CmFlczI1Ni1j"), ERR_INVALID);
    assert_int_equal(check_access(url, "key", "host key", "ssh-ed25519 AAAA"), ERR_INVALID);
    assert_int_equal(check_access(url, "key", "host key", NULL), ERR_INVALID);
}

static void test_a_recovery_key_is_required_and_sizes_are_limited(void **state)
{
    cleanup_free char *large = str_printf("/%*s", OFFSITE_ACCESS_MAX, "");
    (void)state;
    assert_int_equal(check_access("/mnt", "key", NULL, NULL), 0);
    assert_int_equal(check_access("/mnt", "\n", NULL, NULL), ERR_INVALID);
    assert_int_equal(check_access(NULL, "key", NULL, NULL), ERR_INVALID);
    assert_int_equal(check_access("/mnt", large, NULL, NULL), ERR_TOOBIG);
    large[OFFSITE_URL_MAX + 1] = '\0';
    assert_int_equal(check_access(large, "key", NULL, NULL), ERR_INVALID);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_url_is_split_as_restic_splits_it),
        cmocka_unit_test(test_an_invalid_url_gets_advice_without_its_password),
        cmocka_unit_test(test_s3_requires_both_keys),
        cmocka_unit_test(test_sftp_requires_a_host_key_and_a_private_key_without_a_passphrase),
        cmocka_unit_test(test_a_recovery_key_is_required_and_sizes_are_limited),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
