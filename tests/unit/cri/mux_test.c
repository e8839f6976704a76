/* SPDX-License-Identifier: Apache-2.0 */
/* SPDY and WebSocket framing: bytes in, events and bytes out. */
#include "base/base.h"
#include "runtime/cri/stream/mux.h"
#include "runtime/cri/stream/spdy_headers.h"

#include <arpa/inet.h>
#include <setjmp.h>
#include <stdarg.h>
#include <zlib.h>

#include <cmocka.h>

#define BYTES(text) text, sizeof(text) - 1

static struct mux *mux;
static struct buf events; /* "open 1 stdin  ;1:data;end 1;" */
static struct buf input;
static z_stream compressor;
static struct err err;

/* Pieces of one stream are joined, so that the text does not depend on how the input was cut. */
static void on_event(void *arg, const struct mux_event *e)
{
    static uint32_t last_stream;
    static size_t last_len;
    (void)arg;
    if (e->kind == MUX_DATA) {
        assert_true(e->len > 0);
        if (events.len > 0 && events.len == last_len && e->stream == last_stream)
            events.len--;
        else
            buf_printf(&events, "%u:", e->stream);
        buf_append(&events, e->data, e->len);
    } else if (e->kind == MUX_OPEN) {
        buf_printf(&events, "open %u %s %s %s", e->stream, e->headers->type, e->headers->port,
                   e->headers->request_id);
    } else if (e->kind == MUX_CLOSE) {
        buf_puts(&events, "close");
    } else {
        buf_printf(&events, "%s %u", e->kind == MUX_END ? "end" : "reset", e->stream);
    }
    buf_putc(&events, ';');
    last_stream = e->stream;
    last_len = e->kind == MUX_DATA ? events.len : 0;
}

static int tear_down(void **unused)
{
    (void)unused;
    if (mux)
        mux->ops->free(steal(&mux));
    deflateEnd(&compressor);
    buf_release(&events);
    buf_release(&input);
    return 0;
}

static void begin(struct mux *fresh)
{
    cleanup_buf struct buf dictionary = BUF_INIT;
    tear_down(NULL);
    mux = fresh;
    mux->on_event = on_event;
    spdy_headers_dictionary(&dictionary);
    assert_int_equal(deflateInit(&compressor, Z_BEST_COMPRESSION), Z_OK);
    deflateSetDictionary(&compressor, (Bytef *)dictionary.data, (uInt)dictionary.len);
}

/* Feed all input, @step bytes at a time. */
static int feed(size_t step)
{
    int rv = 0;
    for (size_t at = 0; at < input.len && rv == 0; at += step)
        rv = mux->ops->feed(mux, (unsigned char *)input.data + at,
                            input.len - at < step ? input.len - at : step, &err);
    buf_reset(&input);
    return rv;
}

static void expect_out(const char *bytes, size_t len)
{
    assert_int_equal(mux->out.len, len);
    if (len > 0)
        assert_memory_equal(mux->out.data, bytes, len);
    buf_reset(&mux->out);
}

/* --- SPDY ------------------------------------------------------------------------------------- */

static void put32(struct buf *to, size_t v)
{
    buf_append(to, &(uint32_t){htonl((uint32_t)v)}, 4);
}

static void frame(uint32_t first, unsigned flags, const void *payload, size_t len)
{
    put32(&input, first);
    put32(&input, flags << 24 | len);
    buf_append(&input, payload, len);
}

/* A SYN_STREAM (@type 1) or HEADERS (8) frame, with @plain as its uncompressed block. */
static void block_frame(unsigned type, uint32_t stream, unsigned flags, const void *plain,
                        size_t len)
{
    cleanup_buf struct buf payload = BUF_INIT;
    put32(&payload, stream);
    buf_append(&payload, "\0\0\0\0\0\0", type == 1 ? 6 : 0);
    compressor.next_in = (Bytef *)(uintptr_t)plain;
    compressor.avail_in = (uInt)len;
    compressor.next_out = (Bytef *)buf_reserve(&payload, 4096);
    compressor.avail_out = 4096;
    assert_int_equal(deflate(&compressor, Z_SYNC_FLUSH), Z_OK);
    frame(0x80030000 | type, flags, payload.data, payload.len + 4096 - compressor.avail_out);
}

/* @words are names and values in turn. */
static void headers_frame(unsigned type, uint32_t stream, unsigned flags, const char *const *words,
                          size_t n)
{
    cleanup_buf struct buf plain = BUF_INIT;
    put32(&plain, n / 2);
    for (size_t i = 0; i < n; i++) {
        put32(&plain, strlen(words[i]));
        buf_puts(&plain, words[i]);
    }
    block_frame(type, stream, flags, plain.data, plain.len);
}

#define HEADERS(type, stream, flags, ...)                                                          \
    headers_frame(type, stream, flags, (const char *[]){__VA_ARGS__},                              \
                  sizeof((const char *[]){__VA_ARGS__}) / sizeof(char *))

static void test_spdy_dictionary(void **unused)
{
    (void)unused;
    spdy_headers_dictionary(&input);
    assert_int_equal(input.len, 1423);
    assert_int_equal(adler32(1, (Bytef *)input.data, (uInt)input.len), 0xe3c6a7c2);
}

static void test_spdy_events_however_the_input_is_cut(void **unused)
{
    (void)unused;
    for (size_t step = 1; step < 300; step += step < 20 ? 1 : 90) {
        begin(mux_new_spdy());
        HEADERS(1, 1, 0, "streamtype", "error", "port", "80", "requestid", "7", "other", "x");
        HEADERS(8, 1, 1, "unused", "but part of the compressed stream");
        HEADERS(1, 3, 0, "streamType", "data", "unused", "but part of the compressed stream");
        frame(3, 0, BYTES("hello, "));
        frame(3, 0, BYTES(""));
        frame(0x80030009, 0, BYTES("\0\0\0\3\0\1\0\0")); /* WINDOW_UPDATE */
        frame(0x80030063, 0, BYTES(""));
        frame(3, 1, BYTES("world"));
        HEADERS(1, 9, 1, "streamtype", "stdin");
        frame(0x80030003, 0, BYTES("\0\0\0\x09\0\0\0\5"));
        frame(5, 1, BYTES(""));
        frame(0x80030007, 0, BYTES("\0\0\0\0\0\0\0\0"));
        frame(3, 0, BYTES("after GOAWAY"));
        assert_int_equal(feed(step), 0);
        assert_string_equal(events.data, "open 1 error 80 7;end 1;open 3 data  ;3:hello, world;"
                                         "end 3;open 9 stdin  ;end 9;reset 9;end 5;close;");
        expect_out(BYTES(""));
    }
}

static void test_spdy_passes_a_large_frame_on_before_its_end(void **unused)
{
    (void)unused;
    begin(mux_new_spdy());
    buf_append(&input, BYTES("\0\0\0\1\1\xff\xff\xffstart"));
    assert_int_equal(feed(100), 0);
    assert_string_equal(events.data, "1:start;");
}

static void test_spdy_output(void **unused)
{
    (void)unused;
    begin(mux_new_spdy());
    mux->ops->send(mux, 3, BYTES("hi"));
    mux->ops->send(mux, 3, BYTES(""));
    mux->ops->end(mux, 3);
    mux->ops->reset(mux, 5);
    expect_out(BYTES("\0\0\0\3\0\0\0\2hi"
                     "\0\0\0\3\1\0\0\0"
                     "\x80\3\0\3\0\0\0\x08\0\0\0\5\0\0\0\3"));

    struct spdy_headers *reader = spdy_headers_new();
    for (uint32_t stream = 1; stream < 2000; stream += 2) {
        struct mux_headers headers;
        mux->ops->accept(mux, stream);
        assert_memory_equal(mux->out.data, "\x80\3\0\2\0\0\0", 7);
        assert_int_equal(mux->out.data[7], mux->out.len - 8);
        assert_memory_equal(mux->out.data + 8, &(uint32_t){htonl(stream)}, 4);
        assert_int_equal(
            spdy_headers_read(reader, mux->out.data + 12, mux->out.len - 12, &headers, &err), 0);
        buf_reset(&mux->out);
    }
    spdy_headers_free(reader);
}

static void test_spdy_answers_only_the_clients_pings(void **unused)
{
    (void)unused;
    begin(mux_new_spdy());
    frame(0x80030006, 0, BYTES("\0\0\0\7"));
    frame(0x80030006, 0, BYTES("\0\0\0\2"));
    frame(0x80030006, 0, BYTES("\0\0\0\4"));
    assert_int_equal(feed(100), 0);
    expect_out(BYTES("\x80\3\0\6\0\0\0\4\0\0\0\7"));
    assert_int_equal(events.len, 0);
}

static void test_spdy_goes_away_once_the_client_has_read_all(void **unused)
{
    (void)unused;
    begin(mux_new_spdy());
    mux->ops->ping(mux);
    mux->ops->close(mux);
    assert_int_equal(mux->out.len, 24);
    cleanup_free char *pings = buf_take(&mux->out);
    buf_append(&input, pings, 12);
    HEADERS(1, 1, 0, "streamtype", "data");
    assert_int_equal(feed(100), 0);
    assert_int_equal(events.len, 0);
    expect_out(BYTES("\x80\3\0\3\0\0\0\x08\0\0\0\1\0\0\0\3"));
    buf_append(&input, pings + 12, 12);
    assert_int_equal(feed(100), 0);
    assert_string_equal(events.data, "close;");
    expect_out(BYTES("\x80\3\0\7\0\0\0\x08\0\0\0\1\0\0\0\0"));
}

/* The input is refused with @code and GOAWAY, and nothing is read after it. */
static void expect_spdy_error(int code)
{
    assert_int_equal(feed(4096), code);
    assert_int_equal(mux->out.len, 16);
    assert_memory_equal(mux->out.data, "\x80\3\0\7", 4);
    assert_int_equal(mux->out.data[15], 1);
    buf_reset(&events);
    frame(1, 0, BYTES("more"));
    assert_int_equal(feed(100), 0);
    assert_int_equal(events.len, 0);
    begin(mux_new_spdy());
}

static void test_spdy_refuses_invalid_frames(void **unused)
{
    (void)unused;
    begin(mux_new_spdy());
    frame(0, 0, BYTES("stream 0"));
    expect_spdy_error(ERR_INVALID);
    frame(0x80020006, 0, BYTES("\0\0\0\1"));
    expect_spdy_error(ERR_INVALID);
    frame(0x80030006, 0, BYTES("\0\0\1"));
    expect_spdy_error(ERR_INVALID);
    frame(0x80030002, 0, BYTES("\0\0\0\2"));
    expect_spdy_error(ERR_INVALID);
    HEADERS(1, 2, 0, "streamtype", "even");
    expect_spdy_error(ERR_INVALID);
    HEADERS(1, 3, 0, "streamtype", "first");
    HEADERS(1, 3, 0, "streamtype", "again");
    expect_spdy_error(ERR_INVALID);
    frame(0x80030001, 0, BYTES("\0\0\0\1\0\0\0\0\0\0not zlib"));
    expect_spdy_error(ERR_INVALID);
    block_frame(1, 1, 0, BYTES("\xff\xff\xff\xff"));
    expect_spdy_error(ERR_INVALID);
    block_frame(1, 1, 0, BYTES("\0\0\0\1\xff\xff\xff\xffport"));
    expect_spdy_error(ERR_INVALID);
    block_frame(1, 1, 0, BYTES("\0\0\0\0more"));
    expect_spdy_error(ERR_INVALID);
}

static void test_spdy_limits(void **unused)
{
    (void)unused;
    static char value[1 << 20];
    begin(mux_new_spdy());
    put32(&input, 0x80030001);
    put32(&input, SPDY_CONTROL_MAX + 1);
    expect_spdy_error(ERR_TOOBIG);
    memset(value, 'a', MUX_VALUE_MAX);
    HEADERS(1, 1, 0, "port", value);
    expect_spdy_error(ERR_TOOBIG);
    memset(value, 'a', SPDY_CONTROL_MAX - 13);
    HEADERS(1, 1, 0, "x", value);
    assert_int_equal(feed(4096), 0);
    HEADERS(1, 3, 0, "xx", value);
    expect_spdy_error(ERR_TOOBIG);
    memset(value, 'a', sizeof(value) - 1);
    HEADERS(1, 1, 0, "x", value);
    expect_spdy_error(ERR_TOOBIG);
}

/* --- WebSocket -------------------------------------------------------------------------------- */

static void masked(unsigned first, const char *payload, size_t len)
{
    static const char mask[] = "\x11\x22\x33\x44";
    buf_putc(&input, (char)first);
    buf_putc(&input, (char)(0x80 | (len < 126 ? len : 126)));
    buf_append(&input, &(uint16_t){htons((uint16_t)len)}, len < 126 ? 0 : 2);
    buf_puts(&input, mask);
    for (size_t i = 0; i < len; i++)
        buf_putc(&input, (char)(payload[i] ^ mask[i % 4]));
}

static void test_websocket_events_however_the_input_is_cut(void **unused)
{
    (void)unused;
    for (size_t step = 1; step < 100; step += step < 20 ? 1 : 40) {
        begin(mux_new_websocket(false, true));
        masked(0x02, BYTES(""));
        masked(0x00, BYTES("\0hel"));
        masked(0x89, BYTES("ping"));
        masked(0x80, BYTES("lo"));
        masked(0x82, BYTES(""));
        masked(0x8a, BYTES(""));
        masked(0x81, BYTES("\4{}"));
        masked(0x82, BYTES("\xff\0"));
        masked(0x88, BYTES("\x03\xe8"));
        masked(0x82, BYTES("\0after Close"));
        assert_int_equal(feed(step), 0);
        assert_string_equal(events.data, "0:hello;4:{};end 0;close;");
        expect_out(BYTES("\x8a\4ping\x88\2\x03\xe8"));
    }
}

static void test_websocket_long_message(void **unused)
{
    (void)unused;
    static char message[60001] = {2};
    memset(message + 1, 'x', sizeof(message) - 1);
    begin(mux_new_websocket(false, false));
    masked(0x82, message, sizeof(message));
    masked(0x82, BYTES("\xff\1")); /* only version 5 has an end */
    assert_int_equal(feed(1 << 16), 0);
    assert_int_equal(strspn(events.data + 2, "x"), sizeof(message) - 1);
    assert_true(str_starts(events.data, "2:") && str_ends(events.data, "x;255:\1;"));
}

static void test_websocket_base64(void **unused)
{
    (void)unused;
    for (size_t step = 1; step < 30; step++) {
        begin(mux_new_websocket(true, false));
        masked(0x01, BYTES("0aGVsb"));
        masked(0x80, BYTES("G8sIHdv\ncmxkIQ==\n"));
        masked(0x81, BYTES("4e30="));
        assert_int_equal(feed(step), 0);
        assert_string_equal(events.data, "0:hello, world!;4:{};");
    }
    mux->ops->send(mux, 1, BYTES("hi"));
    mux->ops->send(mux, 2, BYTES(""));
    expect_out(BYTES("\x81\0051aGk=\x81\0012"));
    masked(0x81, BYTES("0a*Gk"));
    assert_int_equal(feed(100), ERR_INVALID);
}

static void test_websocket_sends_nothing_after_close(void **unused)
{
    (void)unused;
    begin(mux_new_websocket(false, false));
    mux->ops->send(mux, 1, BYTES("hi"));
    mux->ops->ping(mux);
    mux->ops->close(mux);
    mux->ops->send(mux, 1, BYTES("late"));
    masked(0x89, BYTES(""));
    masked(0x88, BYTES(""));
    assert_int_equal(feed(100), 0);
    assert_string_equal(events.data, "close;");
    expect_out(BYTES("\x82\3\1hi\x89\0\x88\2\x03\xe8"));
}

static void expect_websocket_error(void)
{
    assert_int_equal(feed(100), ERR_INVALID);
    expect_out(BYTES("\x88\2\x03\xea"));
    begin(mux_new_websocket(false, true));
}

static void test_websocket_refuses_invalid_frames(void **unused)
{
    (void)unused;
    static const char long_ping[126];
    begin(mux_new_websocket(false, true));
    buf_append(&input, BYTES("\x82\2\0x")); /* not masked */
    expect_websocket_error();
    masked(0xc2, BYTES("\0compressed"));
    expect_websocket_error();
    masked(0x83, BYTES("\0unknown opcode"));
    expect_websocket_error();
    masked(0x80, BYTES("continues nothing"));
    expect_websocket_error();
    masked(0x02, BYTES("\0unfinished"));
    masked(0x82, BYTES("\0next"));
    expect_websocket_error();
    masked(0x09, BYTES("fragment"));
    expect_websocket_error();
    masked(0x89, long_ping, sizeof(long_ping));
    expect_websocket_error();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_spdy_dictionary),
        cmocka_unit_test(test_spdy_events_however_the_input_is_cut),
        cmocka_unit_test(test_spdy_passes_a_large_frame_on_before_its_end),
        cmocka_unit_test(test_spdy_output),
        cmocka_unit_test(test_spdy_answers_only_the_clients_pings),
        cmocka_unit_test(test_spdy_goes_away_once_the_client_has_read_all),
        cmocka_unit_test(test_spdy_refuses_invalid_frames),
        cmocka_unit_test(test_spdy_limits),
        cmocka_unit_test(test_websocket_events_however_the_input_is_cut),
        cmocka_unit_test(test_websocket_long_message),
        cmocka_unit_test(test_websocket_base64),
        cmocka_unit_test(test_websocket_sends_nothing_after_close),
        cmocka_unit_test(test_websocket_refuses_invalid_frames),
    };
    return cmocka_run_group_tests(tests, NULL, tear_down);
}
