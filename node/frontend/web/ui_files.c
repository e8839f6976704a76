/* SPDX-License-Identifier: Apache-2.0 */
/* The files of the web UI, and the exchange of a link's ticket for its token. */
#include "base/base.h"
#include "node/common/daemon.h"
#include "node/frontend/http/http.h"
#include "node/frontend/ui/assets.h"
#include "node/frontend/ui/daemon_state_for_ui.h"
#include "node/frontend/ui/login_links.h"
#include "node/frontend/web/web.h"

/* With trusted types required and none allowed, no script can turn text into markup. */
#define POLICY                                                                                     \
    "default-src 'none'; script-src 'self'; connect-src 'self'; img-src 'self'; base-uri 'none'; " \
    "form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; "             \
    "trusted-types 'none'; style-src 'self'"

static void refuse(struct http_request *r, int code, const char *text)
{
    struct err err;
    err_set(&err, code, "%s", text);
    web_refuse(r, &err);
}

static void send_asset(struct http_request *r, const struct asset *asset)
{
    struct buf body = BUF_INIT;
    bool known = strstr(str_or_empty(http_header(r, "If-None-Match")), asset->etag);
    /* xterm makes style elements, which is why the shell is a document of its own. */
    bool shell = str_equal(asset->path, "/shell");
    http_add_header(r, "Content-Security-Policy", shell ? POLICY " 'unsafe-inline'" : POLICY);
    http_add_header(r, "Cross-Origin-Opener-Policy", "same-origin");
    http_add_header(r, "Referrer-Policy", "no-referrer");
    http_add_header(r, "Cache-Control", "no-cache");
    http_add_header(r, "ETag", asset->etag);
    /* Every browser takes gzip, and a proxy that does not ask for it passes it on. */
    if (asset->gzipped)
        http_add_header(r, "Content-Encoding", "gzip");
    if (!known)
        buf_append(&body, asset->data, asset->len);
    http_answer(r, known ? 304 : 200, asset->type, &body);
}

static void log_in(struct daemon *d, struct http_request *r)
{
    struct buf body = BUF_INIT;
    cleanup_free char *token = login_links_take(d->page->links, http_token(r), clock_boot_ms());
    if (!token) {
        refuse(r, ERR_DENIED,
               "this link has expired or was already used: run 'wherry ui' to get a new one");
        return;
    }
    buf_puts(&body, "{\"token\": ");
    buf_put_json(&body, token);
    buf_puts(&body, "}\n");
    http_answer(r, 200, "application/json", &body);
}

static void tell_identity(struct http_request *r, const char *identity)
{
    struct buf body = BUF_INIT;
    buf_puts(&body, "{\"identity\": ");
    buf_put_json(&body, str_or_empty(identity));
    buf_puts(&body, "}\n");
    http_answer(r, 200, "application/json", &body);
}

bool web_ui_files(struct daemon *d, struct http_request *r, const char *identity)
{
    const char *path = http_path(r), *method = http_method(r);
    bool get = str_equal(method, "GET") || str_equal(method, "HEAD");
    const struct asset *asset = assets;
    while (asset->path && !str_equal(asset->path, path))
        asset++;
    if (get && asset->path)
        send_asset(r, asset);
    else if (get && str_equal(path, "/"))
        refuse(r, ERR_NOTFOUND, ASSETS_MISSING);
    else if (str_equal(method, "POST") && str_equal(path, "/page/login"))
        log_in(d, r);
    else if (str_equal(method, "POST") && str_equal(path, "/page/identity"))
        tell_identity(r, identity);
    else
        return false;
    return true;
}
