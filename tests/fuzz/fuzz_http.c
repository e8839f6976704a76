/* SPDX-License-Identifier: Apache-2.0 */
/* Pipelined HTTP requests. Splitting the input must not change what is parsed. */
#include "node/frontend/http/http_internal.h"

#include "base/base.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void describe(const struct http_request *r, struct buf *out)
{
    size_t strings = 0;
    for (size_t i = 0; i < r->headers.len; i++)
        strings += r->headers.data[i] == '\0';
    check(strings % 2 == 0);
    check(http_path(r)[0] == '/' || str_equal(http_path(r), "*"));
    check(http_header(r, "Host") || r->parser.http_minor == 0);
    /* Our idea of where the body ends is llhttp's. */
    check(!r->whole || r->data_left == 0);
    check(!r->whole || http_header(r, "Transfer-Encoding") || r->body.len == r->content_length);

    buf_printf(out, "%s %s %d %d %d\n", http_method(r), http_path(r), r->whole, r->keep_alive,
               http_wants_upgrade(r, "tcp"));
    const char *name, *value;
    for (size_t i = 0; (name = http_query_at(r, i, &value)); i++)
        buf_printf(out, "%s=%s\n", name, value);
    if (r->headers.len > 0)
        buf_append(out, r->headers.data, r->headers.len);
    if (r->body.len > 0)
        buf_append(out, r->body.data, r->body.len);
}

static void parse_all(const char *data, size_t size, size_t step, struct buf *out)
{
    int rv = 0;
    for (size_t at = 0; rv == 0 && at < size;) {
        struct http_request *r = mem_alloc(1, sizeof(*r));
        http_parse_init(r);
        while (rv == 0 && at < size && !r->whole) {
            size_t used = 0;
            rv = http_parse(r, data + at, size - at < step ? size - at : step, &used);
            check(rv < 0 || used > 0);
            at += used;
        }
        if (rv == 0 && r->has_head)
            describe(r, out);
        buf_printf(out, "%d %zu\n", rv, rv == 0 ? at : 0);
        http_request_free(r);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0)
        return 0;
    cleanup_buf struct buf unsplit = BUF_INIT;
    parse_all((const char *)data, size, size, &unsplit);
    const size_t steps[] = {1, size % 29 + 2};
    for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
        cleanup_buf struct buf split = BUF_INIT;
        parse_all((const char *)data, size, steps[i], &split);
        check(split.len == unsplit.len && memcmp(split.data, unsplit.data, split.len) == 0);
    }
    return 0;
}
