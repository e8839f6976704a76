/* SPDX-License-Identifier: Apache-2.0 */
/* Which requests the HTTP parser accepts. The results must be the same with llhttp 8 and 9. */
#include "node/frontend/http/http_internal.h"

#include "base/base.h"

#include <setjmp.h>

#include <cmocka.h>

#define GET        "GET / HTTP/1.1\r\nHost: h\r\n"
#define POST       "POST / HTTP/1.1\r\nHost: h\r\n"
#define CHUNKED    POST "Transfer-Encoding: chunked\r\n\r\n"
#define LAST_CHUNK "0\r\n\r\n"

/* Parse @text in pieces of @step bytes. The result is "HOST PATH [BODY] UNUSED-INPUT",
 * "incomplete", "invalid" or "too big". */
static char *parse(const char *text, size_t step)
{
    struct http_request *r = mem_alloc(1, sizeof(*r));
    size_t used = 0, body_len;
    int rv = 0;
    http_parse_init(r);
    while (rv == 0 && *text && !r->whole) {
        rv = http_parse(r, text, strnlen(text, step), &used);
        text += rv == 0 ? used : 0;
    }
    char *result;
    if (rv < 0)
        result = str_copy(rv == ERR_TOOBIG ? "too big" : "invalid");
    else if (!r->whole)
        result = str_copy("incomplete");
    else
        result = str_printf("%s %s [%s] %s", str_or_empty(http_header(r, "Host")), http_path(r),
                            http_body(r, &body_len), text);
    http_request_free(r);
    return result;
}

static void expect(const char *text, const char *expected)
{
    const size_t steps[] = {1, 2, 7, strlen(text)};
    for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
        cleanup_free char *result = parse(text, steps[i]);
        if (!str_equal(result, expected))
            fail_msg("got '%s', expected '%s', for:\n%.200s", result, expected, text);
    }
}

static void test_parsing_stops_at_the_end_of_the_request(void **state)
{
    (void)state;
    expect("\r\n" GET "\r\nnext", "h / [] next");
    expect(POST "Content-Length: 3\r\n\r\n\r\1\nnext", "h / [\r\1\n] next");
    expect(CHUNKED "1;c=\"d e\"\r\nx\r\nA;a=b\r\n0123456\r\n9\r\n0\r\nHost: t\r\n\r\nnext",
           "h / [x0123456\r\n9] next");
    expect(GET "Connection: Upgrade\r\nUpgrade: tcp\r\n\r\n\1raw", "h / [] \1raw");
    expect(POST "Connection: Upgrade\r\nUpgrade: tcp\r\nTransfer-Encoding: chunked\r\n\r\n"
                "2\r\n{}\r\n" LAST_CHUNK "\1raw",
           "h / [{}] \1raw");
    expect(CHUNKED "1\r\nx\r\n0\r\n", "incomplete");
}

static void test_a_bare_line_feed_ends_a_line_only_in_the_head(void **state)
{
    (void)state;
    expect("GET / HTTP/1.1\nHost: h\n\n", "h / [] ");
    expect(CHUNKED "1\nx\r\n" LAST_CHUNK, "invalid");
    expect(CHUNKED "1\r\nx\n" LAST_CHUNK, "invalid");
    expect(CHUNKED "0\r\n\n", "invalid");
}

static void test_a_line_feed_in_a_chunk_extension_is_rejected(void **state)
{
    (void)state;
    expect(CHUNKED "1;a\nb\r\nx\r\n" LAST_CHUNK, "invalid");
    expect(CHUNKED "1;a=\"\nb\"\r\nx\r\n" LAST_CHUNK, "invalid");
    expect(CHUNKED "1;a=\"\r\n1;\"\r\nx\r\n" LAST_CHUNK, "invalid");
}

static void test_chunk_data_must_be_followed_by_crlf(void **state)
{
    (void)state;
    expect(CHUNKED "1\r\nxAB" LAST_CHUNK, "invalid");
}

static void test_a_bare_carriage_return_after_a_chunk_size_is_rejected(void **state)
{
    (void)state;
    expect(CHUNKED "1\rXx\r\n" LAST_CHUNK, "invalid");
}

static void test_a_malformed_chunk_size_is_rejected(void **state)
{
    (void)state;
    expect(CHUNKED "1 x\r\nx\r\n" LAST_CHUNK, "invalid");
    expect(CHUNKED "1 \r\nx\r\n" LAST_CHUNK, "invalid");
    expect(CHUNKED "10000000000000001\r\nx\r\n" LAST_CHUNK, "invalid");
}

static void test_a_bare_carriage_return_in_the_head_is_rejected(void **state)
{
    (void)state;
    expect(GET "\rX", "invalid");
    expect(GET "A: b\rXC: d\r\n\r\n", "invalid");
}

static void test_a_folded_header_is_rejected(void **state)
{
    (void)state;
    expect(GET "A: b\r\n c: d\r\n\r\n", "invalid");
    expect(GET "A:\r\n\tb\r\n\r\n", "invalid");
}

static void test_chunks_are_rejected_in_http_1_0(void **state)
{
    (void)state;
    expect("POST / HTTP/1.0\r\nConnection: keep-alive\r\nTransfer-Encoding: "
           "chunked\r\n\r\n" LAST_CHUNK,
           "invalid");
}

static void test_chunked_is_the_only_transfer_coding(void **state)
{
    (void)state;
    expect(POST "transfer-encoding: Chunked\r\n\r\n" LAST_CHUNK, "h / [] ");
    expect(POST "Transfer-Encoding: gzip, chunked\r\n\r\n" LAST_CHUNK, "invalid");
    expect(POST "Transfer-Encoding: gzip\r\nTransfer-Encoding: chunked\r\n\r\n" LAST_CHUNK,
           "invalid");
    expect(POST "Transfer-Encoding:\r\nContent-Length: 1\r\n\r\nx", "invalid");
}

static void test_http_1_1_requires_exactly_one_host(void **state)
{
    (void)state;
    expect("GET / HTTP/1.1\r\n\r\n", "invalid");
    expect(GET "host: h\r\n\r\n", "invalid");
    expect("GET / HTTP/1.0\r\n\r\n", " / [] ");
    expect("GET / HTTP/1.0\r\nHost: a\r\nHost: b\r\n\r\n", "invalid");
}

static void test_an_absolute_target_is_served_and_overrides_the_host(void **state)
{
    (void)state;
    expect("GET http://host/healthz HTTP/1.1\r\nHost: h\r\n\r\n", "host /healthz [] ");
    expect("GET HTTPS://[::1]:80?a=/b HTTP/1.0\r\n\r\n", "[::1]:80 / [] ");
    expect("GET http://user@host/ HTTP/1.0\r\n\r\n", "invalid");
    expect("GET http:///healthz HTTP/1.0\r\n\r\n", "invalid");
    expect("GET ftp://host/ HTTP/1.0\r\n\r\n", "invalid");
}

static void test_a_target_may_contain_raw_non_ascii_bytes(void **state)
{
    (void)state;
    expect("GET /caf\xc3\xa9%\xff?\xc3\xa9=\x80 HTTP/1.0\r\n\r\n", " /caf\xc3\xa9%\xff [] ");
    expect("G\xc3\xa9T / HTTP/1.0\r\n\r\n", "invalid");
}

static void test_other_protocols_and_tunnels_are_rejected(void **state)
{
    (void)state;
    expect("GET / RTSP/1.0\r\n\r\n", "invalid");
    expect("GET /\r\n\r\n", "invalid");
    expect("\x16\3\1", "invalid"); /* TLS: without waiting for a line end */
    expect("CONNECT http://h/ HTTP/1.0\r\nContent-Length: 1\r\n\r\nx", "invalid");
}

static void test_headers_trailers_and_chunk_extensions_have_a_size_limit(void **state)
{
    const char *starts[] = {"GET /", GET "A: ", CHUNKED "1;a=", CHUNKED "0\r\nA: "};
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(starts); i++) {
        cleanup_free char *text = str_printf("%s%050000d", starts[i], 0);
        expect(text, "too big");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_parsing_stops_at_the_end_of_the_request),
        cmocka_unit_test(test_a_bare_line_feed_ends_a_line_only_in_the_head),
        cmocka_unit_test(test_a_line_feed_in_a_chunk_extension_is_rejected),
        cmocka_unit_test(test_chunk_data_must_be_followed_by_crlf),
        cmocka_unit_test(test_a_bare_carriage_return_after_a_chunk_size_is_rejected),
        cmocka_unit_test(test_a_malformed_chunk_size_is_rejected),
        cmocka_unit_test(test_a_bare_carriage_return_in_the_head_is_rejected),
        cmocka_unit_test(test_a_folded_header_is_rejected),
        cmocka_unit_test(test_chunks_are_rejected_in_http_1_0),
        cmocka_unit_test(test_chunked_is_the_only_transfer_coding),
        cmocka_unit_test(test_http_1_1_requires_exactly_one_host),
        cmocka_unit_test(test_an_absolute_target_is_served_and_overrides_the_host),
        cmocka_unit_test(test_a_target_may_contain_raw_non_ascii_bytes),
        cmocka_unit_test(test_other_protocols_and_tunnels_are_rejected),
        cmocka_unit_test(test_headers_trailers_and_chunk_extensions_have_a_size_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
