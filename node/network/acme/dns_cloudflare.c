/* SPDX-License-Identifier: Apache-2.0 */
/* Cloudflare's API, version 4: https://developers.cloudflare.com/api/resources/dns/ */
#include "node/network/acme/dns_provider.h"

#include "base/base.h"
#include "node/network/acme/acme.h"
#include "node/network/acme/dns_credentials.h"

#define API_URL "https://api.cloudflare.com/client/v4"

enum {
    TTL_S = 60,
    NAME_SERVERS_MAX = 8,
    RECORD_EXISTS = 81057,
    IDENTICAL_RECORD_EXISTS = 81058,
};

static const char *token_of(const struct site_secrets *secrets)
{
    const char *token = dns_credentials_get(secrets, "CF_DNS_API_TOKEN");
    return token ? token : dns_credentials_get(secrets, "CLOUDFLARE_DNS_API_TOKEN");
}

static int check_credentials(const struct site_secrets *secrets, struct err *err)
{
    const char *url = dns_credentials_get(secrets, "CLOUDFLARE_BASE_URL");
    if (!token_of(secrets))
        return err_set(err, ERR_INVALID,
                       "the DNS provider cloudflare requires --dns-credentials with "
                       "CF_DNS_API_TOKEN, an API token with the "
                       "permissions Zone:Read and DNS:Edit");
    if (url && !str_starts(url, "https://"))
        return err_set(err, ERR_INVALID, "CLOUDFLARE_BASE_URL must be an https URL");
    return 0;
}

/* Returns the "result" of a request that succeeded, which the caller frees; else NULL. */
static json_t *call(const struct order *o, const char *method, const char *path, const char *body,
                    struct err *err)
{
    const struct site_secrets *secrets = &o->keys.secrets;
    const char *base = dns_credentials_get(secrets, "CLOUDFLARE_BASE_URL");
    const bool has_slash = base && str_ends(base, "/");
    cleanup_free char *url = str_printf("%s%s", base ? base : API_URL, has_slash ? path + 1 : path);
    cleanup_secret struct buf bearer = BUF_INIT;
    cleanup_outgoing struct http_client_response answer = {0};
    buf_printf(&bearer, "Authorization: Bearer %s", str_or_empty(token_of(secrets)));
    const char *const headers[] = {bearer.data, "Content-Type: application/json", NULL};
    struct http_client_request request = {.url = url,
                                          .method = method,
                                          .headers = headers,
                                          .body = body,
                                          .ca = base ? o->keys.issuer.acme.ca : NULL,
                                          .cancel = &o->cancel};
    if (http_client_send(&request, &answer, err) < 0)
        return NULL;
    json_auto_t *json = json_loadb(str_or_empty(answer.body.data), answer.body.len, 0, NULL);
    json_t *result = json_object_get(json, "result");
    json_t *error = json_array_get(json_object_get(json, "errors"), 0);
    const json_int_t code = json_integer_value(json_object_get(error, "code"));
    if (code == RECORD_EXISTS || code == IDENTICAL_RECORD_EXISTS)
        return json_object();
    if (result && json_is_true(json_object_get(json, "success")))
        return json_incref(result);
    cleanup_free char *message = str_copy(acme_text(error, "message"));
    dns_credentials_hide(secrets, message);
    err_set(err, ERR_FAILED, "status %d: %.100s%s", answer.status,
            *message ? message : "invalid response",
            answer.status == 400 || answer.status == 401 || answer.status == 403
                ? "; check that the token is valid, with Zone:Read and DNS:Edit"
                : "");
    return NULL;
}

/* It becomes part of a URL. */
static const char *id_of(const json_t *object)
{
    const char *id = acme_text(object, "id");
    return *id && !id[strspn(id, "0123456789abcdef")] ? id : NULL;
}

/* The active zone with the longest end of @name, which the caller frees; NULL after a failure. */
static json_t *find_zone(const struct order *o, const char *name, struct err *err)
{
    for (const char *end = name; strchr(end, '.'); end = strchr(end, '.') + 1) {
        cleanup_free char *path = str_printf("/zones?name=%s&status=active", end);
        if (*end == '_')
            continue;
        json_auto_t *zones = call(o, "GET", path, NULL, err);
        if (!zones)
            return NULL;
        if (id_of(json_array_get(zones, 0)))
            return json_incref(json_array_get(zones, 0));
    }
    err_set(err, ERR_FAILED, "the API token cannot access any active DNS zone for %.100s", name);
    return NULL;
}

static int add_record(const struct order *o, const char *name, struct lookup *servers,
                      struct err *err)
{
    json_auto_t *zone = find_zone(o, name, err);
    if (!zone)
        return err->code;
    cleanup_free char *path = str_printf("/zones/%s/dns_records", id_of(zone));
    cleanup_free char *content = str_printf("\"%s\"", o->row.txt);
    json_auto_t *record =
        json_pack("{ss ss ss si}", "type", "TXT", "name", name, "content", content, "ttl", TTL_S);
    cleanup_free char *body = json_dumps(record, JSON_COMPACT);
    json_auto_t *created = call(o, "POST", path, body, err);
    if (!created)
        return err->code;
    for (size_t i = 0; i < NAME_SERVERS_MAX; i++) {
        const char *server =
            json_string_value(json_array_get(json_object_get(zone, "name_servers"), i));
        if (server)
            dns_lookup_addresses(o->keys.issuer.acme.resolver, server, servers);
    }
    return 0;
}

static int remove_record(const struct order *o, const char *name, struct err *err)
{
    json_auto_t *zone = find_zone(o, name, err);
    if (!zone)
        return err->code;
    cleanup_free char *list =
        str_printf("/zones/%s/dns_records?type=TXT&name=%s", id_of(zone), name);
    json_auto_t *records = call(o, "GET", list, NULL, err);
    for (size_t i = 0; i < json_array_size(records); i++) {
        const json_t *record = json_array_get(records, i);
        if (!id_of(record) || !strstr(acme_text(record, "content"), o->row.txt))
            continue;
        cleanup_free char *path =
            str_printf("/zones/%s/dns_records/%s", id_of(zone), id_of(record));
        json_auto_t *deleted = call(o, "DELETE", path, NULL, err);
        if (!deleted)
            return err->code;
    }
    return records ? 0 : err->code;
}

const struct dns_provider dns_cloudflare = {"cloudflare", check_credentials, add_record,
                                            remove_record};
