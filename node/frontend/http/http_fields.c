/* SPDX-License-Identifier: Apache-2.0 */
/* Accessors for the fields of a request. */
#include "node/frontend/http/http_internal.h"

#include "base/base.h"

const char *http_path(const struct http_request *r)
{
    return r->path;
}

const char *http_query(const struct http_request *r, const char *name)
{
    for (size_t i = 0; i < r->query_n; i++)
        if (strcmp(r->query[i].name, name) == 0)
            return r->query[i].value;
    return NULL;
}

const char *http_query_at(const struct http_request *r, size_t i, const char **ret_value)
{
    if (i >= r->query_n)
        return NULL;
    *ret_value = r->query[i].value;
    return r->query[i].name;
}

const char *http_body(const struct http_request *r, size_t *ret_len)
{
    *ret_len = r->body.len;
    return r->body.len ? r->body.data : "";
}

const char *http_method(const struct http_request *r)
{
    return llhttp_method_name((llhttp_method_t)r->parser.method);
}

const char *http_header(const struct http_request *r, const char *name)
{
    for (size_t at = 0; at < r->headers.len;) {
        const char *found = r->headers.data + at, *value = found + strlen(found) + 1;
        if (strcasecmp(found, name) == 0)
            return value;
        at += strlen(found) + strlen(value) + 2;
    }
    return NULL;
}

size_t http_header_count(const struct http_request *r, const char *name)
{
    size_t n = 0;
    for (size_t at = 0; at < r->headers.len;) {
        const char *found = r->headers.data + at, *value = found + strlen(found) + 1;
        n += strcasecmp(found, name) == 0;
        at += strlen(found) + strlen(value) + 2;
    }
    return n;
}

const char *http_token(const struct http_request *r)
{
    static const char bearer[] = "Bearer ";
    const char *shown = str_or_empty(http_header(r, "Authorization"));
    return strncasecmp(shown, bearer, strlen(bearer)) == 0 ? shown + strlen(bearer) : "";
}

const char *http_key(const struct http_request *r)
{
    return str_or_empty(http_header(r, "Idempotency-Key"));
}

bool http_is_browser(const struct http_request *r)
{
    return http_header(r, "Sec-Fetch-Site") || http_header(r, "Origin") ||
           http_header(r, "Referer");
}

bool http_wants_upgrade(const struct http_request *r, const char *protocol)
{
    return r->parser.upgrade && r->whole &&
           strcasecmp(str_or_empty(http_header(r, "Upgrade")), protocol) == 0;
}

const char *http_source(const struct http_request *r)
{
    return r->proxied ? str_or_empty(http_header(r, "X-Real-IP")) : r->source;
}

bool http_is_local(const struct http_request *r)
{
    return r->local;
}

int http_local_socket(const struct http_request *r)
{
    return r->local && r->connection ? r->connection->fd : -1;
}

const struct ssl_st *http_tls(const struct http_request *r)
{
    return r->connection ? r->connection->tls : NULL;
}
