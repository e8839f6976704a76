/* SPDX-License-Identifier: Apache-2.0 */
#include "node/common/http_client.h"

#include "base/base.h"
#include "base/log.h"
#include "cluster/pki/seal.h"
#include "node/common/child.h"
#include "node/common/daemon.h"

#include <strings.h>

enum {
    TIMEOUT_MS = 30000,
    GRACE_MS = 20000, /* for the child to start, and to report its own time-out */
};

static void put_text(struct buf *out, const char *key, const char *text)
{
    if (!text)
        return;
    buf_printf(out, ",\"%s\":", key);
    buf_put_json(out, text);
}

static void put_list(struct buf *out, const char *key, const char *const *list)
{
    buf_printf(out, ",\"%s\":[", key);
    for (size_t i = 0; list && list[i]; i++) {
        buf_puts(out, i ? "," : "");
        buf_put_json(out, list[i]);
    }
    buf_putc(out, ']');
}

static void describe(const struct http_client_request *q, int64_t timeout_ms, struct buf *out)
{
    buf_printf(out, "{\"timeout_ms\":%" PRId64 ",\"mail_plain\":%s", timeout_ms,
               q->mail_plain ? "true" : "false");
    buf_puts(out, q->only_ca ? ",\"only_ca\":true" : "");
    buf_puts(out, q->any_certificate ? ",\"any_certificate\":true" : "");
    put_text(out, "url", q->url);
    put_text(out, "method", q->method);
    put_text(out, "body", q->body);
    put_text(out, "username", q->username);
    put_text(out, "password", q->password);
    put_text(out, "ca", q->ca);
    put_text(out, "address", q->address);
    put_text(out, "mail_from", q->mail_from);
    put_list(out, "mail_to", q->mail_to);
    put_list(out, "headers", q->headers);
    buf_putc(out, '}');
}

static int read_error(const char *line, struct err *err)
{
    char *text;
    int code = err_from_wire(strtol(line, &text, 10));
    int len = 0;
    text += *text == ' ';
    while (text[len] >= ' ' && text[len] < 0x7f)
        len++;
    return err_set(err, code < 0 ? code : ERR_FAILED, "%.*s", len, text);
}

static int read_answer(const struct buf *out, struct http_client_response *ret, struct err *err)
{
    if (str_starts(out->data, "error "))
        return read_error(out->data + strlen("error "), err);
    if (!str_starts(out->data, "answer "))
        return err_set(
            err, ERR_UNKNOWN,
            "wherry-image exited without a result; check that it is the same version as wherry");
    char *at;
    long status = strtol(out->data + strlen("answer "), &at, 10);
    size_t headers_len = strtoul(at, &at, 10);
    size_t body_len = strtoul(at, &at, 10);
    size_t left = out->len - (size_t)(at - out->data);
    if (headers_len >= left || body_len >= left - headers_len)
        return err_set(err, ERR_UNKNOWN,
                       "wherry-image, the helper program that sends the request, returned an "
                       "incomplete result");
    *ret = (struct http_client_response){.status = (int)status};
    buf_append(&ret->headers, at + 1, headers_len);
    buf_append(&ret->body, at + 1 + headers_len, body_len);
    for (size_t i = 0; i < headers_len; i++)
        if (ret->headers.data[i] == '\r' || ret->headers.data[i] == '\n')
            ret->headers.data[i] = '\0';
    return 0;
}

int http_client_send(const struct http_client_request *request,
                     struct http_client_response *ret_answer, struct err *err)
{
    cleanup_free char *programs = daemon_program_dir();
    cleanup_free char *program = str_printf("%s/wherry-image", programs);
    cleanup_secret struct buf input = BUF_INIT;
    cleanup_buf struct buf out = BUF_INIT;
    cleanup_buf struct buf errors = BUF_INIT;
    const char *const argv[] = {program, "request", "-", "1048576", NULL};
    int64_t timeout_ms = request->timeout_ms ? request->timeout_ms : TIMEOUT_MS;
    describe(request, timeout_ms, &input);
    int rv =
        child_run(argv, input.data, timeout_ms + GRACE_MS, request->cancel, &out, &errors, err);
    if (rv >= 0 && out.len == 0 && errors.len > 0)
        log_warn("request", "wherry-image exited with status %d: %.*s", rv,
                 (int)strcspn(errors.data, "\n"), errors.data);
    if (rv == ERR_TIMEOUT)
        return err_set(err, ERR_UNKNOWN, "no response within %" PRId64 " s", timeout_ms / 1000);
    return rv < 0 ? rv : read_answer(&out, ret_answer, err);
}

const char *http_client_header(const struct http_client_response *answer, const char *name)
{
    size_t len = strlen(name);
    for (size_t at = 0; at < answer->headers.len; at += strlen(answer->headers.data + at) + 1) {
        const char *line = answer->headers.data + at;
        if (strncasecmp(line, name, len) == 0 && line[len] == ':')
            return line + len + 1 + strspn(line + len + 1, " \t");
    }
    return NULL;
}

void http_client_answer_release(struct http_client_response *answer)
{
    buf_release(&answer->body);
    buf_release(&answer->headers);
    answer->status = 0;
}
