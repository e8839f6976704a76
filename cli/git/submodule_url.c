/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/git/submodule_url.h"

#include "base/base.h"

/* The parts point into the URL. See "GIT URLS" in git-clone(1). */
struct url {
    const char *scheme; /* "https", "http", "ssh" or "git" */
    const char *user;   /* where the user begins, or else the host */
    const char *host;
    size_t host_len; /* without the port */
    const char *path;
};

static bool parse(const char *text, struct url *ret)
{
    static const char *const schemes[][2] = {{"https://", "https"}, {"http://", "http"},
                                             {"ssh://", "ssh"},     {"git+ssh://", "ssh"},
                                             {"ssh+git://", "ssh"}, {"git://", "git"}};
    const bool like_scp = !strstr(text, "://");
    *ret = (struct url){.scheme = like_scp ? "ssh" : NULL, .user = text};
    for (size_t i = 0; i < ARRAY_SIZE(schemes); i++)
        if (str_starts(text, schemes[i][0]))
            *ret = (struct url){.scheme = schemes[i][1], .user = text + strlen(schemes[i][0])};
    const char *at = memrchr(ret->user, '@', strcspn(ret->user, like_scp ? ":/" : "/"));
    ret->host = at ? at + 1 : ret->user;
    ret->host_len = strcspn(ret->host, *ret->host == '[' ? "]/" : ":/");
    ret->host_len += ret->host[ret->host_len] == ']';
    const char *end = ret->host + ret->host_len;
    end += like_scp ? 0 : strcspn(end, "/");
    ret->path = end + (*end != '\0');
    return ret->scheme && ret->host_len > 0 && *end == (like_scp ? ':' : '/') && *ret->path != ':';
}

void submodule_url_choose(const char *source, const char *url, char **ret_direct, char **ret_other)
{
    struct url ours, theirs;
    *ret_direct = *ret_other = NULL;
    if (!parse(source, &ours) || !parse(url, &theirs))
        return;
    if (str_equal(theirs.scheme, "https") || str_equal(theirs.scheme, ours.scheme))
        *ret_direct = str_copy(url);
    const char *path = theirs.path + strspn(theirs.path, "/");
    if (ours.host_len == theirs.host_len && strncasecmp(ours.host, theirs.host, ours.host_len) == 0)
        *ret_other = str_printf("%.*s%s", (int)(ours.path - source), source, path);
    else if (!str_equal(theirs.scheme, "https"))
        *ret_other = str_printf("https://%.*s/%s", (int)theirs.host_len, theirs.host, path);
    if (*ret_other && str_equal(*ret_other, url))
        free(steal(ret_other));
}

char *submodule_url_shown(const char *url)
{
    struct url parts;
    if (!parse(url, &parts) || str_equal(parts.scheme, "ssh"))
        return str_copy(url);
    return str_printf("%.*s%s", (int)(parts.user - url), url, parts.host);
}
