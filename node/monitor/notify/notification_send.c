/* SPDX-License-Identifier: Apache-2.0 */
/* The request that each kind of notifier takes. */
#include "node/monitor/notify/notification.h"

#include "base/base.h"
#include "node/common/http_client.h"
#include "node/monitor/status/diagnose.h"

#include <ctype.h>
#include <jansson.h>
#include <time.h>

enum {
    HEADERS_MAX = 5,
    MAIL_LINE = 72,
    ANSWER_SHOWN = 120,
};

struct form {
    const struct notice *notice;
    const struct notify_address *address;
    struct http_client_request request;
    struct buf url, body;
    char *headers[HEADERS_MAX + 1];
    size_t headers_n;
};

static void add_header(struct form *f, const char *start, const char *rest)
{
    check(f->headers_n < HEADERS_MAX);
    f->headers[f->headers_n++] = str_printf("%s%s", start, rest);
}

/* Have the URL's path end with @end, whether or not the user wrote that. */
static void end_path(struct form *f, const char *end)
{
    const char *url = f->address->url;
    size_t n = strcspn(url, "?");
    buf_reset(&f->url);
    buf_append(&f->url, url, url[n - 1] == '/' ? n - 1 : n);
    buf_printf(&f->url, "%s%s", str_ends(f->url.data, end) ? "" : end, url + n);
}

static void put_string(struct form *f, const char *before, const char *text, const char *after)
{
    buf_puts(&f->body, before);
    buf_put_json(&f->body, text);
    buf_puts(&f->body, after);
}

static void form_ntfy(struct form *f, bool broken)
{
    /* By way of JSON, which fixes bad UTF-8: ntfy would take that for an attachment. */
    cleanup_buf struct buf quoted = BUF_INIT;
    buf_put_json(&quoted, f->notice->text);
    json_t *text = json_loads(quoted.data, JSON_DECODE_ANY, NULL);
    buf_puts(&f->body, str_or_empty(json_string_value(text)));
    json_decref(text);
    add_header(f, "Title: ", f->notice->title);
    add_header(f, "Priority: ", broken ? "high" : "default");
    add_header(f, "Tags: ",
               broken                  ? "rotating_light"
               : f->notice->problems_n ? "warning"
                                       : "white_check_mark");
}

static void form_slack(struct form *f, const char *all)
{
    cleanup_buf struct buf text = BUF_INIT;
    for (const char *c = all; *c; c++)
        if (strchr("&<>", *c))
            buf_puts(&text, *c == '&' ? "&amp;" : *c == '<' ? "&lt;" : "&gt;");
        else
            buf_putc(&text, *c);
    put_string(f, "{\"mrkdwn\": false, \"text\": ", text.data, "}");
}

/* In a code block nothing is Markdown. */
static void form_discord(struct form *f)
{
    cleanup_free char *text = str_copy(f->notice->text);
    for (char *c = text; (c = strchr(c, '`'));)
        *c = '\'';
    cleanup_free char *all = str_printf("%s\n```\n%s\n```", f->notice->title, text);
    if (!strstr(f->url.data, "wait=")) /* or Discord reports success for a message that it drops */
        buf_puts(&f->url, strchr(f->url.data, '?') ? "&wait=true" : "?wait=true");
    put_string(f, "{\"allowed_mentions\": {\"parse\": []}, \"content\": ", all, "}");
}

static void form_matrix(struct form *f, const char *all)
{
    cleanup_buf struct buf path = BUF_INIT;
    buf_puts(&path, "/_matrix/client/v3/rooms/");
    for (const unsigned char *c = (const unsigned char *)f->address->to[0]; *c; c++)
        buf_printf(&path, isalnum(*c) || *c == '.' ? "%c" : "%%%02X", *c);
    buf_printf(&path, "/send/m.room.message/%s", f->notice->id);
    end_path(f, path.data);
    f->request.method = "PUT";
    put_string(f, "{\"msgtype\": \"m.text\", \"m.mentions\": {}, \"body\": ", all, "}");
}

/* Telegram makes mentions and links of plain text, but not in a "pre" entity. Entities count UTF-16
 * code units. */
static int64_t utf16_length(const char *text)
{
    cleanup_buf struct buf quoted = BUF_INIT;
    int64_t units = 0;
    buf_put_json(&quoted, text); /* which replaces invalid UTF-8 */
    json_t *sent = json_loads(quoted.data, JSON_DECODE_ANY, NULL);
    for (const unsigned char *c = (const unsigned char *)str_or_empty(json_string_value(sent)); *c;
         c++)
        units += ((*c & 0xc0) != 0x80) + (*c >= 0xf0);
    json_decref(sent);
    return units;
}

static void form_telegram(struct form *f, const char *all)
{
    const int64_t length = utf16_length(f->notice->text);
    end_path(f, "/sendMessage");
    put_string(f, "{\"chat_id\": ", f->address->to[0],
               ", \"link_preview_options\": {\"is_disabled\": true}");
    buf_printf(&f->body,
               ", \"entities\": [{\"type\": \"pre\", \"offset\": %" PRId64 ", \"length\": %" PRId64
               "}]",
               utf16_length(all) - length, length);
    put_string(f, ", \"text\": ", all, "}");
}

/* RFC 2045, section 6.7. */
static void put_quoted_printable(const char *text, struct buf *out)
{
    size_t line = out->len;
    for (const unsigned char *c = (const unsigned char *)text; *c; c++) {
        if (*c == '\n' || out->len - line >= MAIL_LINE) {
            buf_puts(out, *c == '\n' ? "\r\n" : "=\r\n");
            line = out->len;
        }
        if (*c != '\n')
            buf_printf(out, isprint(*c) && *c != '=' ? "%c" : "=%02X", *c);
    }
    buf_puts(out, "\r\n");
}

/* RFC 5322. */
static void form_mail(struct form *f, const char **to)
{
    const struct notify_address *a = f->address;
    const char *user = str_or_empty(a->username);
    const char *from = *str_or_empty(a->from) ? a->from : strchr(user, '@') ? user : a->to[0];
    char date[40];
    struct tm tm;
    time_t now = f->notice->at_ms / 1000;
    strftime(date, sizeof(date), "%a, %d %b %Y %H:%M:%S +0000", gmtime_r(&now, &tm));
    buf_printf(&f->body, "From: Wherry <%s>\r\nTo:", from);
    for (size_t i = 0; i < a->to_n; i++) {
        to[i] = a->to[i];
        buf_printf(&f->body, " %s%s\r\n", to[i], i + 1 < a->to_n ? "," : "");
    }
    buf_printf(&f->body,
               "Subject: %s\r\nDate: %s\r\nMessage-ID: <%s%s>\r\n"
               "Auto-Submitted: auto-generated\r\nMIME-Version: 1.0\r\n"
               "Content-Type: text/plain; charset=utf-8\r\n"
               "Content-Transfer-Encoding: quoted-printable\r\n\r\n",
               f->notice->title, date, f->notice->id, strrchr(from, '@'));
    put_quoted_printable(f->notice->text, &f->body);
    f->request.timeout_ms = NOTICE_MAIL_TIMEOUT_MS;
    f->request.mail_from = from;
    f->request.mail_to = to;
    f->request.mail_plain = !*user && !strchr(a->url, '@'); /* a password needs TLS */
}

static void fill(struct form *f, enum notifier_kind kind, const char **to)
{
    const struct notice *n = f->notice;
    const struct notify_address *a = f->address;
    bool broken = str_equal(n->level, FINDING_BROKEN);
    cleanup_free char *all = str_printf("%s\n\n%s", n->title, n->text);
    buf_puts(&f->url, a->url);
    add_header(f, "Content-Type: ", kind == NOTIFIER_NTFY ? "text/plain" : "application/json");
    if (*str_or_empty(a->username)) {
        f->request.username = a->username;
        f->request.password = str_or_empty(a->secret);
    } else if (*str_or_empty(a->secret)) {
        add_header(f, kind == NOTIFIER_GOTIFY ? "X-Gotify-Key: " : "Authorization: Bearer ",
                   a->secret);
    }
    switch (kind) {
    case NOTIFIER_WEBHOOK:
        record_json(&notice_type, n, -1, &f->body);
        break;
    case NOTIFIER_NTFY:
        form_ntfy(f, broken);
        break;
    case NOTIFIER_GOTIFY:
        end_path(f, "/message");
        put_string(f, "{\"title\": ", n->title, broken ? ", \"priority\": 8" : ", \"priority\": 5");
        put_string(f, ", \"message\": ", n->text, "}");
        break;
    case NOTIFIER_SLACK:
        form_slack(f, all);
        break;
    case NOTIFIER_DISCORD:
        form_discord(f);
        break;
    case NOTIFIER_MATRIX:
        form_matrix(f, all);
        break;
    case NOTIFIER_TELEGRAM:
        form_telegram(f, all);
        break;
    case NOTIFIER_MAIL:
        form_mail(f, to);
        break;
    }
}

/* Retry-After is in seconds, or a date (RFC 9110, section 10.2.3). */
static int64_t retry_after_ms(const struct http_client_response *answer)
{
    const char *text = str_or_empty(http_client_header(answer, "Retry-After"));
    struct tm date = {0};
    double seconds = strptime(text, "%a, %d %b %Y %H:%M:%S GMT", &date)
                         ? difftime(timegm(&date), time(NULL))
                         : strtod(text, NULL);
    if (seconds * 1000 > NOTICE_RETRY_AFTER_MAX_MS)
        return NOTICE_RETRY_AFTER_MAX_MS;
    return seconds > 0 ? (int64_t)(seconds * 1000) : 0;
}

static int judge_mail(const struct http_client_response *answer,
                      struct notification_outcome *outcome, struct err *err)
{
    outcome->partial = answer->body.len > 0;
    if (!outcome->partial)
        return 0;
    return err_set(err, ERR_FAILED, "the mail was sent, but the server refused recipients: %.200s",
                   answer->body.data);
}

static int judge_answer(const struct http_client_response *answer,
                        struct notification_outcome *outcome, struct err *err)
{
    char words[ANSWER_SHOWN] = "";
    if (answer->status / 100 == 2)
        return 0;
    if (answer->status == 429 || answer->status == 503)
        outcome->retry_after_ms = retry_after_ms(answer);
    if (answer->body.len > 0 && answer->body.data[0] != '<') /* a page says nothing in a line */
        str_fill(words, sizeof(words), answer->body.data);
    for (char *c = words; *c; c++)
        if (!isprint((unsigned char)*c))
            *c = ' ';
    /* A gateway that gave up waiting has passed the request on. */
    return err_set(err, answer->status == 504 ? ERR_UNKNOWN : ERR_FAILED,
                   "the server returned HTTP status %d%s%s", answer->status, *words ? ": " : "",
                   words);
}

int notification_send(const struct notice *notice, enum notifier_kind kind,
                      const struct notify_address *address, const atomic_bool *retry_until,
                      struct notification_outcome *outcome, struct err *err)
{
    cleanup_outgoing struct http_client_response answer = {0};
    cleanup_free const char **to = mem_alloc(address->to_n + 1, sizeof(*to));
    struct form f = {.notice = notice,
                     .address = address,
                     .request = {.ca = address->ca, .timeout_ms = NOTICE_TIMEOUT_MS}};
    fill(&f, kind, to);
    if (retry_until) {
        f.request.timeout_ms = NOTICE_MAIL_RETRY_TIMEOUT_MS;
        f.request.cancel = retry_until;
    }
    f.request.url = f.url.data;
    f.request.body = f.body.data;
    f.request.headers = (const char *const *)f.headers;
    int rv = http_client_send(&f.request, &answer, err);
    if (rv == ERR_TOOBIG) /* the answer was */
        rv = err->code = ERR_UNKNOWN;
    for (size_t i = 0; i < f.headers_n; i++)
        free(f.headers[i]);
    buf_release(&f.url);
    buf_release(&f.body);
    if (rv < 0)
        return rv;
    return kind == NOTIFIER_MAIL ? judge_mail(&answer, outcome, err)
                                 : judge_answer(&answer, outcome, err);
}
