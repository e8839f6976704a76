/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image_helper/download.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/image_helper/common/confine.h"
#include "runtime/image_helper/common/report.h"
#include "runtime/image_helper/registry/settings.h"

#include <curl/curl.h>
#include <errno.h>

enum {
    REDIRECTS_MAX = 10,
    STALL_S = 60,
};

struct download {
    CURL *curl;
    int fd;
    int64_t bytes, max_bytes;
    int failure; /* the errno of a write */
    char error[CURL_ERROR_SIZE];
};

static size_t on_data(char *data, size_t size, size_t n, void *arg)
{
    struct download *d = arg;
    curl_off_t total = 0;
    d->bytes += (int64_t)(size * n);
    d->failure = d->bytes > d->max_bytes ? ENOSPC : -fd_write_all(d->fd, data, size * n);
    curl_easy_getinfo(d->curl, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &total);
    report_progress(d->bytes, total > d->bytes ? total : d->bytes);
    return d->failure ? 0 : size * n;
}

static const char *text_of(const json_t *object, const char *key)
{
    return str_or_empty(json_string_value(json_object_get(object, key)));
}

static void configure(struct download *d, const json_t *request, const struct buf *system_ca)
{
    CURL *c = d->curl;
    const json_t *proxy = json_object_get(request, "proxy");
    const char *url = text_of(request, "url");
    const bool tls = strncasecmp(url, "https:", strlen("https:")) == 0;
    struct curl_blob ca = {system_ca->data, system_ca->len, CURL_BLOB_NOCOPY};
    curl_easy_setopt(c, CURLOPT_URL, url);
    curl_easy_setopt(c, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(c, CURLOPT_REDIR_PROTOCOLS_STR, tls ? "https" : "http,https");
    curl_easy_setopt(c, CURLOPT_FOLLOWLOCATION, 1L);
    curl_easy_setopt(c, CURLOPT_MAXREDIRS, (long)REDIRECTS_MAX);
    curl_easy_setopt(c, CURLOPT_FAILONERROR, 1L);
    curl_easy_setopt(c, CURLOPT_USERAGENT, "wherry");
    curl_easy_setopt(c, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(c, CURLOPT_CONNECTTIMEOUT, (long)STALL_S);
    curl_easy_setopt(c, CURLOPT_LOW_SPEED_LIMIT, 1L);
    curl_easy_setopt(c, CURLOPT_LOW_SPEED_TIME, (long)STALL_S);
    curl_easy_setopt(c, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
    curl_easy_setopt(c, CURLOPT_CAINFO, NULL);
    curl_easy_setopt(c, CURLOPT_CAPATH, NULL);
    curl_easy_setopt(c, CURLOPT_CAINFO_BLOB, &ca);
    curl_easy_setopt(c, CURLOPT_PROXY, text_of(proxy, tls ? "https" : "http"));
    curl_easy_setopt(c, CURLOPT_NOPROXY, text_of(proxy, "except"));
    curl_easy_setopt(c, CURLOPT_ERRORBUFFER, d->error);
    curl_easy_setopt(c, CURLOPT_WRITEFUNCTION, on_data);
    curl_easy_setopt(c, CURLOPT_WRITEDATA, d);
}

static int perform(struct download *d, const json_t *request, const struct buf *system_ca,
                   struct err *err)
{
    long status = 0;
    d->curl = curl_easy_init();
    if (!d->curl)
        return err_set(err, ERR_INTERNAL, "cannot initialize libcurl");
    configure(d, request, system_ca);
    CURLcode code = curl_easy_perform(d->curl);
    curl_easy_getinfo(d->curl, CURLINFO_RESPONSE_CODE, &status);
    curl_easy_cleanup(d->curl);
    if (d->failure)
        return err_errno(err, d->failure, "save the archive");
    if (code == CURLE_HTTP_RETURNED_ERROR)
        return err_set(err, status == 404 ? ERR_NOTFOUND : ERR_FAILED,
                       "the server answered with status %ld", status);
    if (code == CURLE_OK)
        return 0;
    const bool invalid = code == CURLE_UNSUPPORTED_PROTOCOL || code == CURLE_URL_MALFORMAT;
    return err_set(err, invalid ? ERR_INVALID : ERR_UNAVAILABLE, "%s",
                   *d->error ? d->error : curl_easy_strerror(code));
}

int download_run(const json_t *request, int out_fd, int64_t max_bytes, struct err *err)
{
    const struct confine confine = {.network = true, .max_file_bytes = max_bytes, .keep_fds = 1};
    struct download d = {.fd = out_fd, .max_bytes = max_bytes};
    cleanup_buf struct buf system_ca = BUF_INIT;
    settings_system_ca(&system_ca);
    return confine_enter(&confine, err) < 0 ? err->code : perform(&d, request, &system_ca, err);
}
