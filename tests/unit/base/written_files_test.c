/* SPDX-License-Identifier: Apache-2.0 */
#include "base/base.h"
#include "base/container/written_files.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct written_files sum_up(const char *paths)
{
    struct written_files files = {0};
    cleanup_free char *copy = str_copy(paths);
    for (char *rest = copy, *path; (path = strsep(&rest, " "));) {
        const struct written_file file = {.path = path, .bytes = INT64_MAX, .is_regular = true};
        if (written_file_is_data(&file))
            written_files_add(&files, &file);
    }
    assert_true(written_files_are_valid(&files));
    return files;
}

static void assert_sum(const char *paths, const char *expected)
{
    cleanup_of(written_files) struct written_files files = sum_up(paths);
    cleanup_buf struct buf text = BUF_INIT;
    written_files_describe(&files, &text);
    assert_string_equal(str_or_empty(text.data), expected);
}

static void what_every_start_writes_is_not_data(void **state)
{
    (void)state;
    assert_sum("/etc/nginx/conf.d/default.conf /var/cache/nginx/proxy_temp/1 /run/nginx.pid", "");
    assert_sum("/etc/passwd /etc/group- /etc/s6-overlay/s6-rc.d/a/run /home/abc/.bashrc", "");
    assert_sum("/app/__pycache__/a.pyc /root/.cache/pip/x /var/tmp/a /app/out.log /app/a.pid", "");
    assert_sum("relative/path name ", "");
    assert_false(written_file_is_data(&(struct written_file){"/data/a", 0, true, false}));
    assert_false(written_file_is_data(&(struct written_file){"/data/a", 9, false, false}));
    assert_false(written_file_is_data(&(struct written_file){"/data/a", 9, true, true}));
}

static void data_is_named_by_where_its_volume_belongs(void **state)
{
    (void)state;
    assert_sum("/data/flows.json /data/lib/flows/a.json", "/data");
    assert_sum("/home/postgres/etcd1.etcd/member/snap/db", "/home/postgres/etcd1.etcd");
    assert_sum("/var/lib/db/000003.log /etc/pihole/gravity.db", "/etc/pihole and /var/lib/db");
    assert_sum("/kafka/logs/t-0/00000000.log /app/logs/20270102.log /srv/log/current", "/kafka");
    assert_sum("/app/data/a /app/uploads/b /app/db.sqlite /apple/c", "/app and /apple");
    assert_sum("/library/a /dump.rdb /running/b", "/, /library and /running");
}

static void hostile_names_and_numbers_are_bounded(void **state)
{
    cleanup_free char *long_path = str_printf("/srv/%0200d/a", 0);
    (void)state;
    assert_sum("/\033[2J/a /srv/a:b/c", "/ and /srv");
    assert_sum(long_path, "/srv");
    assert_sum("/h/1 /g/1 /f/1 /e/1 /d/1 /c/1 /b/1 /a/1", "/, /a, /b, /c, /d and /e");
}

static void each_directory_gets_a_volume_of_its_own(void **state)
{
    cleanup_of(written_files) struct written_files files = sum_up("/a /data/a /root/.Data/a");
    cleanup_buf struct buf text = BUF_INIT;
    (void)state;
    assert_true(written_files_advise(&files, "web", &text));
    assert_string_equal(text.data, "volumes: [web-data:/data, web-data2:/root/.Data]");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_every_start_writes_is_not_data),
        cmocka_unit_test(data_is_named_by_where_its_volume_belongs),
        cmocka_unit_test(hostile_names_and_numbers_are_bounded),
        cmocka_unit_test(each_directory_gets_a_volume_of_its_own),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
