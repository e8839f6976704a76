/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image_helper/request.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/image_helper/common/confine.h"
#include "runtime/image_helper/download.h"
#include "runtime/image_helper/mail.h"
#include "runtime/image_helper/registry/settings.h"

#include <curl/curl.h>
#include <jansson.h>
#include <unistd.h>

enum {
    HEADERS_MAX = 64 << 10,
};

struct sink {
    struct buf data;
    size_t max;
};

struct request {
    json_t *json;
    CURL *curl;
    bool mail;
    struct buf ca;
    struct curl_slist *lines; /* headers, or recipients */
    struct curl_slist *connect_to;
    const char *unsent; /* of the mail */
    struct mail_dialog dialog;
    struct sink headers;
    struct sink body;
    char error[CURL_ERROR_SIZE];
};

static const char *text_of(const struct request *r, const char *key)
{
    return json_string_value(json_object_get(r->json, key));
}

static size_t on_received(char *data, size_t size, size_t n, void *arg)
{
    struct sink *sink = arg;
    if (size * n > sink->max - sink->data.len)
        return 0;
    buf_append(&sink->data, data, size * n);
    return size * n;
}

static size_t on_mail_wanted(char *out, size_t size, size_t n, void *arg)
{
    struct request *r = arg;
    size_t len = strnlen(r->unsent, size * n);
    memcpy(out, r->unsent, len);
    r->unsent += len;
    return len;
}

static int take_lines(struct request *r, struct err *err)
{
    json_t *list = json_object_get(r->json, r->mail ? "mail_to" : "headers");
    bool broken = strpbrk(str_or_empty(text_of(r, "mail_from")), "\r\n");
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *line = str_or_empty(json_string_value(json_array_get(list, i)));
        broken = broken || strpbrk(line, "\r\n");
        r->lines = curl_slist_append(r->lines, line);
    }
    return broken ? err_set(err, ERR_INVALID, "a header or email address contains a line break")
                  : 0;
}

static void set_mail(struct request *r)
{
    bool plain = json_is_true(json_object_get(r->json, "mail_plain"));
    r->unsent = str_or_empty(text_of(r, "body"));
    curl_easy_setopt(r->curl, CURLOPT_PROTOCOLS_STR, "smtp,smtps");
    mail_configure(r->curl, str_or_empty(text_of(r, "url")), plain, *str_or_empty(text_of(r, "ca")),
                   &r->dialog);
    curl_easy_setopt(r->curl, CURLOPT_MAIL_FROM, text_of(r, "mail_from"));
    curl_easy_setopt(r->curl, CURLOPT_MAIL_RCPT, r->lines);
    curl_easy_setopt(r->curl, CURLOPT_UPLOAD, 1L);
    curl_easy_setopt(r->curl, CURLOPT_READFUNCTION, on_mail_wanted);
    curl_easy_setopt(r->curl, CURLOPT_READDATA, r);
}

static void set_http(struct request *r)
{
    curl_easy_setopt(r->curl, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(r->curl, CURLOPT_USERAGENT, "wherry");
    curl_easy_setopt(r->curl, CURLOPT_HTTPHEADER, r->lines);
    curl_easy_setopt(r->curl, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
    if (json_is_true(json_object_get(r->json, "any_certificate"))) {
        curl_easy_setopt(r->curl, CURLOPT_SSL_VERIFYPEER, 0L);
        curl_easy_setopt(r->curl, CURLOPT_SSL_VERIFYHOST, 0L);
    }
    if (text_of(r, "body"))
        curl_easy_setopt(r->curl, CURLOPT_POSTFIELDS, text_of(r, "body"));
    if (str_equal(text_of(r, "method"), "HEAD"))
        curl_easy_setopt(r->curl, CURLOPT_NOBODY, 1L);
    else
        curl_easy_setopt(r->curl, CURLOPT_CUSTOMREQUEST, text_of(r, "method"));
}

static void set_connection(struct request *r)
{
    CURL *c = r->curl;
    const char *address = text_of(r, "address");
    struct curl_blob ca = {.data = r->ca.data, .len = r->ca.len, .flags = CURL_BLOB_NOCOPY};
    long timeout_ms = (long)json_integer_value(json_object_get(r->json, "timeout_ms"));
    curl_easy_setopt(c, CURLOPT_URL, text_of(r, "url"));
    curl_easy_setopt(c, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(c, CURLOPT_TIMEOUT_MS, timeout_ms);
    curl_easy_setopt(c, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
    curl_easy_setopt(c, CURLOPT_CAINFO, NULL);
    curl_easy_setopt(c, CURLOPT_CAPATH, NULL);
    curl_easy_setopt(c, CURLOPT_CAINFO_BLOB, &ca);
    curl_easy_setopt(c, CURLOPT_USERNAME, text_of(r, "username"));
    curl_easy_setopt(c, CURLOPT_PASSWORD, text_of(r, "password"));
    curl_easy_setopt(c, CURLOPT_ERRORBUFFER, r->error);
    curl_easy_setopt(c, CURLOPT_WRITEFUNCTION, on_received);
    curl_easy_setopt(c, CURLOPT_WRITEDATA, &r->body);
    curl_easy_setopt(c, CURLOPT_HEADERFUNCTION, on_received);
    curl_easy_setopt(c, CURLOPT_HEADERDATA, &r->headers);
    if (address) {
        cleanup_free char *to = str_printf(strchr(address, ':') ? "::[%s]:" : "::%s:", address);
        r->connect_to = curl_slist_append(NULL, to);
        curl_easy_setopt(c, CURLOPT_CONNECT_TO, r->connect_to);
        curl_easy_setopt(c, CURLOPT_PROXY, "");
    }
}

static int explain(const struct request *r, CURLcode code, long status, struct err *err)
{
    long sent = 0;
    if (code == CURLE_WRITE_ERROR)
        return err_set(err, ERR_TOOBIG, "the server's response is too large");
    curl_easy_getinfo(r->curl, CURLINFO_REQUEST_SIZE, &sent);
    bool perhaps = r->mail ? *r->unsent == '\0' && status < 400 : sent > 0;
    const char *why = *r->error ? r->error : curl_easy_strerror(code);
    if (r->mail && !perhaps)
        return mail_explain(&r->dialog, code, why, err);
    return err_set(err, perhaps ? ERR_UNKNOWN : ERR_UNAVAILABLE, "%s", why);
}

static int perform(struct request *r, struct err *err)
{
    cleanup_buf struct buf out = BUF_INIT;
    long status = 0;
    r->curl = curl_easy_init();
    if (!r->curl)
        return err_set(err, ERR_INTERNAL, "cannot initialize libcurl");
    set_connection(r);
    if (r->mail)
        set_mail(r);
    else
        set_http(r);
    CURLcode code = curl_easy_perform(r->curl);
    if (r->mail && mail_fall_back(r->curl, &r->dialog, code))
        code = curl_easy_perform(r->curl);
    curl_easy_getinfo(r->curl, CURLINFO_RESPONSE_CODE, &status);
    if (code != CURLE_OK)
        return explain(r, code, status, err);
    if (r->mail) {
        buf_reset(&r->body.data);
        buf_puts(&r->body.data, r->dialog.refused);
    }
    buf_printf(&out, "answer %ld %zu %zu\n", status, r->headers.data.len, r->body.data.len);
    buf_append(&out, str_or_empty(r->headers.data.data), r->headers.data.len);
    buf_append(&out, str_or_empty(r->body.data.data), r->body.data.len);
    int rv = fd_write_all(STDOUT_FILENO, out.data, out.len);
    return rv < 0 ? err_errno(err, -rv, "forward the response") : 0;
}

int request_run(int fd, int64_t max_bytes, struct err *err)
{
    struct request r = {.headers.max = HEADERS_MAX, .body.max = (size_t)max_bytes};
    r.json = lseek(fd, 0, SEEK_SET) == 0 ? json_loadfd(fd, 0, NULL) : NULL;
    if (!r.json)
        return err_set(err, ERR_INVALID, "the request is not valid JSON");
    if (json_is_true(json_object_get(r.json, "download"))) {
        json_auto_t *request = r.json;
        return download_run(request, fd + 1, max_bytes, err);
    }
    r.mail = json_array_size(json_object_get(r.json, "mail_to")) > 0;
    if (!json_is_true(json_object_get(r.json, "only_ca")))
        settings_system_ca(&r.ca);
    buf_printf(&r.ca, "\n%s", str_or_empty(text_of(&r, "ca")));
    int rv = take_lines(&r, err);
    if (rv == 0)
        rv = confine_enter(&(struct confine){.network = true}, err);
    if (rv == 0)
        rv = perform(&r, err);
    curl_easy_cleanup(r.curl);
    curl_slist_free_all(r.lines);
    curl_slist_free_all(r.connect_to);
    buf_release(&r.ca);
    buf_release(&r.headers.data);
    buf_release(&r.body.data);
    json_decref(r.json);
    return rv;
}
