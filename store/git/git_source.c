/* SPDX-License-Identifier: Apache-2.0 */
#include "store/git/git_source.h"

#include "base/base.h"
#include "store/network/route.h"

#define LOWER_AND_DIGITS "abcdefghijklmnopqrstuvwxyz0123456789"
#define ALPHANUMERIC     LOWER_AND_DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZ"

enum {
    URL_MAX = 500,
    DOMAIN_MAX = 180, /* leaves room for a label in front */
    INTERVAL_MIN_MS = 1000,
    DAY_MS = 24 * 3600 * 1000,
    SIZE_MIN = 1 << 20,
    SIZE_MAX_GIB = 16,
};

static bool consists_of(const char *text, const char *allowed)
{
    return text[strspn(text, allowed)] == '\0';
}

static int refuse_url(struct err *err)
{
    return err_set(err, ERR_INVALID,
                   "invalid repository URL: expected https://HOST/PATH, ssh://USER@HOST/PATH or "
                   "USER@HOST:PATH");
}

/* Few characters are allowed, so that a URL is safe in git's config and on ssh's command line. */
int git_source_parse_url(const char *url, enum git_transport *ret_transport, char **ret_host,
                         struct err *err)
{
    url = str_or_empty(url);
    const char *scheme_end = strstr(url, "://");
    const char *authority = scheme_end ? scheme_end + strlen("://") : url;
    enum git_transport transport = str_starts(url, "https://")  ? GIT_HTTPS
                                   : str_starts(url, "http://") ? GIT_HTTP
                                                                : GIT_SSH;
    size_t len = strcspn(authority, scheme_end ? "/" : ":/");
    cleanup_free char *user_and_host = str_printf("%.*s", (int)len, authority);
    const char *at = strrchr(user_and_host, '@');
    const char *host = at ? at + 1 : user_and_host;
    if (at && (transport != GIT_SSH || memchr(user_and_host, ':', (size_t)(at - user_and_host))))
        return err_set(err, ERR_INVALID,
                       "the URL must not contain credentials: use --username and --token-stdin");
    if (strlen(url) > URL_MAX || !consists_of(url, ALPHANUMERIC "-._~:/@%+[]") ||
        (scheme_end && transport == GIT_SSH && !str_starts(url, "ssh://")) ||
        authority[len] != (scheme_end ? '/' : ':') || strchr("-:", authority[len + 1]) ||
        *authority == '-' || strchr("-:", *host) || strchr(user_and_host, '%'))
        return refuse_url(err);
    *ret_transport = transport;
    if (ret_host)
        *ret_host = str_copy(host);
    return 0;
}

bool git_ref_is_valid(const char *name, bool glob)
{
    for (const unsigned char *c = (const unsigned char *)name; *c; c++)
        if (*c <= ' ' || *c == 0x7f || strchr(glob ? "~^:\\" : "~^:\\*?[", *c))
            return false;
    return *name && *name != '-' && strlen(name) <= GIT_REF_MAX && !strstr(name, "..");
}

const char *git_ref_short(const char *ref)
{
    ref = str_or_empty(ref);
    return str_starts(ref, "refs/heads/")  ? ref + strlen("refs/heads/")
           : str_starts(ref, "refs/tags/") ? ref + strlen("refs/tags/")
                                           : ref;
}

int git_tag_compare(const char *a, const char *b)
{
    size_t same = 0;
    while (a[same] && a[same] == b[same])
        same++;
    if ((!a[same] && b[same] == '-') || (!b[same] && a[same] == '-'))
        return a[same] ? -1 : 1;
    return strverscmp(a, b);
}

char *git_source_project(const char *name)
{
    return str_printf("git:%s", name);
}

char *git_source_previews_name(const char *name)
{
    return str_printf("%s_previews", name);
}

/* --- settings --------------------------------------------------------------------------------- */

static int check_refs(const struct git_settings *s, struct err *err)
{
    if (*str_or_empty(s->branch) && *str_or_empty(s->tag))
        return err_set(err, ERR_INVALID, "--branch and --tag cannot be combined");
    if (*str_or_empty(s->branch) && !git_ref_is_valid(s->branch, false))
        return err_set(err, ERR_INVALID,
                       "invalid branch name '%.80s'; for a stack per branch, use --previews",
                       s->branch);
    if (*str_or_empty(s->tag) && !git_ref_is_valid(s->tag, true))
        return err_set(err, ERR_INVALID, "invalid tag pattern '%.80s'", s->tag);
    return 0;
}

static int check_paths(const struct git_settings *s, struct err *err)
{
    cleanup_free char *dir = str_printf("/%s/", str_or_empty(s->dir));
    if (dir[1] == '/' && dir[2])
        return err_set(err, ERR_INVALID, "--dir must be relative to the top of the repository");
    if (strstr(dir, "/../"))
        return err_set(err, ERR_INVALID, "--dir must not contain '..'");
    for (size_t i = 0; i < s->files_n + s->preview_files_n; i++) {
        const char *file =
            str_or_empty(i < s->files_n ? s->files[i] : s->preview_files[i - s->files_n]);
        if (!*file || *file == '/' || str_equal(file, "-"))
            return err_set(err, ERR_INVALID,
                           "invalid Compose file '%.80s': expected a path in the repository", file);
    }
    for (size_t i = 0; i < s->env_n + s->preview_env_n; i++) {
        const char *entry = str_or_empty(i < s->env_n ? s->env[i] : s->preview_env[i - s->env_n]);
        size_t len = strspn(entry, ALPHANUMERIC "_");
        if (len == 0 || entry[len] != '=')
            return err_set(err, ERR_INVALID, "invalid variable '%.40s': expected KEY=VALUE", entry);
    }
    return 0;
}

static int check_previews(const struct git_settings *s, struct err *err)
{
    const char *domain = str_or_empty(s->preview_domain);
    if (s->preview_limit < 0 || s->preview_limit > GIT_PREVIEWS_MAX)
        return err_set(err, ERR_INVALID, "--preview-limit must be between 1 and %d",
                       GIT_PREVIEWS_MAX);
    if (s->preview_ttl_ms < 0 || s->preview_ttl_ms > 3650LL * DAY_MS)
        return err_set(err, ERR_INVALID, "--preview-ttl must be at most 3650d");
    if (!*str_or_empty(s->previews))
        return 0;
    if (!git_ref_is_valid(s->previews, true))
        return err_set(err, ERR_INVALID, "invalid branch pattern '%.80s'", s->previews);
    if (!*domain)
        return err_set(err, ERR_INVALID,
                       "--previews requires --preview-domain, such as preview.example.com");
    if (strlen(domain) > DOMAIN_MAX || !consists_of(domain, LOWER_AND_DIGITS ".-") ||
        strchr(".-", *domain) || str_ends(domain, ".") || strstr(domain, ".."))
        return err_set(err, ERR_INVALID,
                       "invalid preview domain '%.80s': expected a name such as "
                       "preview.example.com",
                       domain);
    return 0;
}

static int check_site(const struct git_settings *s, struct err *err)
{
    if (s->port < 0 || s->port > UINT16_MAX)
        return err_set(err, ERR_INVALID, "--port must be between 1 and %d", UINT16_MAX);
    return *str_or_empty(s->domain) ? route_host_validate(s->domain, err) : 0;
}

int git_source_check_settings(const struct git_settings *s, struct err *err)
{
    cleanup_buf struct buf encoded = BUF_INIT;
    enum git_transport transport;
    if (git_source_parse_url(s->url, &transport, NULL, err) < 0 || check_refs(s, err) < 0 ||
        check_paths(s, err) < 0 || check_previews(s, err) < 0 || check_site(s, err) < 0)
        return ERR_INVALID;
    if (s->interval_ms != 0 && (s->interval_ms < INTERVAL_MIN_MS || s->interval_ms > DAY_MS))
        return err_set(err, ERR_INVALID, "--interval must be between 1s and 24h");
    if (s->max_bytes != 0 &&
        (s->max_bytes < SIZE_MIN || s->max_bytes > (int64_t)SIZE_MAX_GIB << 30))
        return err_set(err, ERR_INVALID, "--max-size must be between 1m and %dg", SIZE_MAX_GIB);
    if (*str_or_empty(s->ca) && !strstr(s->ca, "-----BEGIN"))
        return err_set(err, ERR_INVALID, "the CA is not a certificate in PEM format");
    record_encode(&git_settings_type, s, &encoded);
    if (encoded.len > GIT_SETTINGS_MAX)
        return err_set(err, ERR_TOOBIG, "the git source's settings are too large (limit %d KiB)",
                       GIT_SETTINGS_MAX >> 10);
    return 0;
}
