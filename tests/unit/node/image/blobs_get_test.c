/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Blobs from other members. One other member has every blob, all of it zeros; it stands behind the
 * calls of exchange.h, all else is real.
 */
#include "base/buf.h"
#include "base/err.h"
#include "base/mem.h"
#include "node/cluster/peers/exchange.h"
#include "node/image/local/blob_verbs.h"
#include "node/image/local/blobs.h"
#include "node/image/local/blobs_get.h"
#include "runtime/common/peers.h"
#include "store/model.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

enum {
    SIZE = 100000,
};

struct exchange {
    struct exchange_answer *first;
};

struct exchanges *blobs_exchanges(struct blobs *blobs)
{
    (void)blobs;
    return NULL;
}

struct blob_traffic *blobs_traffic(struct blobs *blobs)
{
    static struct blob_traffic traffic;
    (void)blobs;
    return &traffic;
}

struct runtime *blobs_runtime(struct blobs *blobs)
{
    (void)blobs;
    return NULL;
}

struct blob_wants *blobs_wants(struct blobs *blobs)
{
    (void)blobs;
    return NULL;
}

int64_t blobs_self(struct blobs *blobs)
{
    (void)blobs;
    return 1;
}

struct exchange *exchange_open(struct exchanges *all)
{
    (void)all;
    return mem_alloc(1, sizeof(struct exchange));
}

void exchange_ask(struct exchange *x, int64_t to, uint64_t tag, const char *verb,
                  const struct record_type *type, const void *request, int64_t timeout_ms)
{
    struct exchange_answer *a = mem_alloc(1, sizeof(*a));
    struct buf body = BUF_INIT;
    (void)verb, (void)timeout_ms;
    if (type == &blob_have_request_type) {
        struct blob_found found = {.whole = true, .size = SIZE};
        record_encode(&blob_have_reply_type,
                      &(struct blob_have_reply){.blobs = &found, .blobs_n = 1}, &body);
    } else {
        const struct blob_read_request *read = request;
        unsigned char *zeros = mem_alloc(1, (size_t)read->len);
        struct blob_read_reply reply = {.data = {zeros, (size_t)read->len}};
        record_encode(&blob_read_reply_type, &reply, &body);
        free(zeros);
    }
    *a = (struct exchange_answer){.next = x->first, .from = to ? to : 2, .name = "n2", .tag = tag};
    bytes_set(&a->body, body.data, body.len);
    buf_release(&body);
    x->first = a;
}

struct exchange_answer *exchange_next(struct exchange *x, int64_t wait_ms)
{
    struct exchange_answer *a = x->first;
    (void)wait_ms;
    if (a)
        x->first = a->next;
    return a;
}

int64_t exchange_slack_ms(struct exchange *x)
{
    (void)x;
    return 0;
}

bool exchange_is_open(struct exchange *x)
{
    return x->first != NULL;
}

void exchange_answer_free(struct exchange_answer *answer)
{
    bytes_set(&answer->body, NULL, 0);
    free(answer);
}

void exchange_close(struct exchange *x)
{
    while (x->first)
        exchange_answer_free(exchange_next(x, 0));
    free(x);
}

static bool on_progress(void *arg, int64_t done, const char *from)
{
    (void)arg, (void)done, (void)from;
    return true;
}

static int get(int fd, struct err *err)
{
    static const char digest[] = /* of SIZE zeros */
        "sha256:9192c25b734fcbadbe32dadc28089c60db0e39f90cc20ce2e5733f57261acc0c";
    struct runtime_peers peers;
    blobs_fill_peers(NULL, &peers);
    return peers.blob(peers.arg, digest, SIZE, false, fd, on_progress, NULL, err);
}

static void a_blob_comes_whole(void **state)
{
    char path[] = "/tmp/wherry-blob-XXXXXX";
    int fd = mkstemp(path);
    (void)state;
    assert_true(fd >= 0);
    unlink(path);
    assert_int_equal(get(fd, NULL), 0);
    assert_int_equal(lseek(fd, 0, SEEK_END), SIZE);
    close(fd);
}

static void a_full_disk_is_an_error(void **state)
{
    struct err err = {0};
    int fd = open("/dev/full", O_RDWR | O_CLOEXEC);
    (void)state;
    assert_int_equal(get(fd, &err), ERR_NOSPACE);
    assert_int_equal(err.code, ERR_NOSPACE);
    assert_non_null(strstr(err.msg, "No space left"));
    assert_int_equal(get(fd, NULL), ERR_NOSPACE); /* the caller need not want to know */
    close(fd);
}

static void a_neighbor_is_awaited_while_it_receives_any_blob(void **state)
{
    struct blob_search s = {.digest = "sha256:0", .has_sites = true, .fetchers_n = 1};
    struct blob_waiting w = {0};
    int64_t now_ms = 1;
    (void)state;
    for (; s.activity < 5; s.activity++, now_ms += 20000)
        assert_true(blob_search_is_under_way(&s, &w, now_ms));
    s.activity--;
    assert_true(blob_search_is_under_way(&s, &w, now_ms));
    assert_false(blob_search_is_under_way(&s, &w, now_ms + 20000));
    assert_int_equal(s.left_out_n, 1);
}

static void labels_decide_the_distance_if_both_nodes_have_one(void **state)
{
    const struct node home = {.labels = &(struct pair){"site", "home"}, .labels_n = 1};
    const struct node cloud = {.labels = &(struct pair){"site", "cloud"}, .labels_n = 1};
    const struct node none = {0};
    (void)state;
    assert_int_equal(distance_between(&home, &home, 100), DISTANCE_SAME_SITE);
    assert_int_equal(distance_between(&home, &cloud, 0), DISTANCE_FAR);
    assert_int_equal(distance_between(&home, &none, 1), DISTANCE_LAN);
    assert_int_equal(distance_between(&none, &none, 20), DISTANCE_FAR);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_blob_comes_whole),
        cmocka_unit_test(a_full_disk_is_an_error),
        cmocka_unit_test(a_neighbor_is_awaited_while_it_receives_any_blob),
        cmocka_unit_test(labels_decide_the_distance_if_both_nodes_have_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
