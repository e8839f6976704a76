/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image/registry_settings.h"

#include "base/base.h"
#include "base/container/registry_login.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "base/net/proxy.h"
#include "runtime/common/internal.h"
#include "runtime/common/registry.h"
#include "runtime/image/format/image_name.h"

#include <errno.h>
#include <jansson.h>
#include <strings.h>
#include <sys/mman.h>
#include <unistd.h>

enum {
    MIRRORS_MAX = 16,
    URL_MAX = 1024,
};

static bool is_named(const char *registry, const char *const *registries)
{
    for (size_t i = 0; registries && registries[i]; i++) {
        if (strcmp(registries[i], registry) == 0)
            return true;
    }
    return false;
}

/* Plain HTTP is for this machine and for whom somebody named; never for a registry with a CA. */
static bool is_plain(const struct runtime *rt, const struct registry_wish *wish,
                     const struct registry_access *access)
{
    const char *registry = wish->registry;
    if (access->plain_http || is_named(registry, wish->plain_http) ||
        is_named(registry, (const char *const *)rt->plain_http))
        return true;
    return image_registry_is_local(registry) && !access->ca;
}

/* Whoever calls may ask for plain HTTP, but not have a password sent over it that was given for
 * TLS: that is for whoever set how the registry is reached to say. */
static int check_password(const struct runtime *rt, const struct registry_wish *wish,
                          const struct registry_access *access, struct err *err)
{
    struct registry_wish without = *wish;
    without.plain_http = NULL;
    if (!access->password || !is_plain(rt, wish, access) || is_plain(rt, &without, access))
        return 0;
    return err_set(err, ERR_DENIED,
                   "refusing to send the credentials for %.80s over plain HTTP; run 'wherry image "
                   "registry set --plain-http %.80s' to allow it",
                   wish->registry, wish->registry);
}

/* The host that speaks for a registry: Docker Hub's has another name. */
static const char *host_of(const char *registry)
{
    return strcmp(registry, "docker.io") == 0 ? "registry-1.docker.io" : registry;
}

/* jansson refuses what is no UTF-8. */
static int set_text(json_t *object, const char *key, const char *text, struct err *err)
{
    if (text && *text && json_object_set_new(object, key, json_string(text)) < 0)
        return err_set(err, ERR_INVALID, "the registry's %s is not valid UTF-8", key);
    return 0;
}

/* The endpoint @url for repositories that begin with @prefix there. */
static int add_endpoint(json_t *endpoints, const char *url, const char *prefix,
                        const char *registry, const struct registry_access *access, bool mirror,
                        struct err *err)
{
    json_t *e = json_object();
    int rv = set_text(e, "url", url, err);
    if (rv == 0)
        rv = set_text(e, "prefix", prefix, err);
    if (rv == 0)
        rv = set_text(e, "registry", registry, err);
    if (rv == 0)
        rv = set_text(e, "username", access->username, err);
    if (rv == 0)
        rv = set_text(e, "password", access->password, err);
    if (rv == 0)
        rv = set_text(e, "ca", access->ca, err);
    json_object_set_new(e, "mirror", json_boolean(mirror));
    json_array_append_new(endpoints, e);
    return rv;
}

static int ask(const struct runtime *rt, const char *registry, struct registry_access *ret,
               struct err *err)
{
    if (!rt->on_registry)
        return 0;
    return rt->on_registry(rt->on_registry_arg, registry, ret, err);
}

/* A URL, taken apart. The caller frees them. */
struct base_url {
    char *origin; /* "https://mirror.example:5000" */
    char *host;   /* "mirror.example:5000" */
    char *path;   /* "proxy/hub", without slashes around it */
};

static void release_url(struct base_url *url)
{
    free(url->origin);
    free(url->host);
    free(url->path);
}

static int split_url(const char *url, struct base_url *ret, struct err *err)
{
    size_t scheme = strncasecmp(url, "https://", 8) == 0  ? 8
                    : strncasecmp(url, "http://", 7) == 0 ? 7
                                                          : 0;
    size_t host = strcspn(url + scheme, "/");
    size_t len = strlen(url);
    bool clean = true;
    for (const char *p = url; *p; p++)
        clean &= *p > ' ' && *p < 0x7f && !strchr("@?#\\", *p);
    if (scheme == 0 || host == 0 || len > URL_MAX || !clean)
        return err_set(
            err, ERR_INVALID,
            "invalid mirror '%.100s': expected a base URL such as https://mirror.example:5000",
            url);
    const char *path = url + scheme + host;
    path += strspn(path, "/");
    while (url + len > path && url[len - 1] == '/')
        len--;
    *ret = (struct base_url){
        .origin = str_printf("%.*s", (int)(scheme + host), url),
        .host = str_printf("%.*s", (int)host, url + scheme),
        .path = str_printf("%.*s", (int)(url + len - path), path),
    };
    return 0;
}

/* The specification has "/v2/" first, so the path of a mirror is the beginning of its repositories'
 * names: Harbor's and ECR's caches, "https://harbor.example/proxy". That is also what is meant by
 * "https://harbor.example/v2/proxy". Some servers have whole registries below a path: that is tried
 * next. */
static int add_paths(json_t *endpoints, const struct base_url *url,
                     const struct registry_access *access, struct err *err)
{
    bool whole = str_starts(url->path, "v2/") || strcmp(url->path, "v2") == 0;
    const char *path = whole ? url->path + 2 + (url->path[2] == '/') : url->path;
    cleanup_free char *prefix = *path ? str_printf("%s/", path) : str_copy("");
    int rv = add_endpoint(endpoints, url->origin, prefix, url->host, access, true, err);
    if (rv < 0 || whole || !*path)
        return rv;
    cleanup_free char *below = str_printf("%s/%s", url->origin, path);
    return add_endpoint(endpoints, below, "", url->host, access, true, err);
}

/* A mirror is another registry: it is reached as is known of it, without the first one's
 * credentials. */
static int add_mirror(const struct runtime *rt, json_t *endpoints, const char *text,
                      struct err *err)
{
    struct registry_access access = {0};
    struct base_url url;
    int rv = split_url(text, &url, err);
    if (rv < 0)
        return rv;
    rv = ask(rt, url.host, &access, err);
    if (rv == 0)
        rv = add_paths(endpoints, &url, &access, err);
    registry_access_release(&access);
    release_url(&url);
    return rv;
}

static int add_endpoints(const struct runtime *rt, const struct registry_wish *wish,
                         const struct registry_access *access, json_t *endpoints, struct err *err)
{
    cleanup_free char *url = str_printf("%s://%s", is_plain(rt, wish, access) ? "http" : "https",
                                        host_of(wish->registry));
    int rv = check_password(rt, wish, access, err);
    for (size_t i = 0; rv == 0 && wish->mirrors && access->mirrors && access->mirrors[i]; i++) {
        if (i == MIRRORS_MAX)
            return err_set(err, ERR_INVALID, "registry %.80s has too many mirrors (limit %d)",
                           wish->registry, MIRRORS_MAX);
        rv = add_mirror(rt, endpoints, access->mirrors[i], err);
    }
    return rv < 0 ? rv : add_endpoint(endpoints, url, "", wish->registry, access, false, err);
}

/* The proxies of this process' environment. What is on this machine is reached without. */
static json_t *make_proxy(const struct registry_wish *wish)
{
    struct proxy given;
    json_t *proxy = json_object();
    if (image_registry_is_local(wish->registry))
        return proxy;
    proxy_read(&given);
    set_text(proxy, "http", given.http, NULL);
    set_text(proxy, "https", given.https, NULL);
    set_text(proxy, "except", given.except, NULL);
    proxy_release(&given);
    return proxy;
}

static int add_push(json_t *root, const struct registry_wish *wish, struct err *err)
{
    json_t *push = json_object();
    json_t *mounts = json_object();
    int rv = set_text(push, "manifest", wish->manifest, err);
    for (size_t i = 0; rv == 0 && i < wish->mounts_n; i++)
        rv = set_text(mounts, wish->mounts[i].digest, wish->mounts[i].repository, err);
    json_object_set_new(push, "mounts", mounts);
    json_object_set_new(root, "push", push);
    return rv;
}

/* Put the text into a file without a name. */
static int store(const char *text, int *ret_fd, struct err *err)
{
    cleanup_close int fd = memfd_create("wherry-registry", MFD_CLOEXEC);
    if (fd < 0)
        return err_errno(err, errno, "create registry settings file");
    int rv = fd_write_all(fd, text, strlen(text));
    if (rv < 0)
        return err_errno(err, -rv, "write registry settings");
    *ret_fd = steal_fd(&fd);
    return 0;
}

int download_settings(const char *url, int *ret_fd, struct err *err)
{
    json_auto_t *root = json_pack("{sb so}", "download", true, "proxy",
                                  make_proxy(&(struct registry_wish){.registry = ""}));
    if (set_text(root, "url", url, err) < 0)
        return err->code;
    cleanup_free char *text = json_dumps(root, JSON_COMPACT);
    return store(text, ret_fd, err);
}

static _Thread_local const struct registry_login *own_logins;
static _Thread_local size_t own_logins_n;

void registry_use_logins(const struct registry_login *logins, size_t n)
{
    own_logins = logins;
    own_logins_n = n;
}

static void use_own_login(const char *registry, struct registry_access *access)
{
    for (size_t i = 0; i < own_logins_n; i++) {
        if (!str_equal(own_logins[i].registry, registry))
            continue;
        registry_access_release(
            &(struct registry_access){.username = access->username, .password = access->password});
        access->username = str_copy(own_logins[i].username);
        access->password = str_copy(own_logins[i].password);
    }
}

static void fingerprint(const json_t *endpoints, unsigned char ret[DIGEST_BYTES])
{
    cleanup_free char *text = json_dumps(endpoints, JSON_COMPACT);
    check(text);
    digest_of(text, strlen(text), ret);
    explicit_bzero(text, strlen(text));
}

int registry_settings(const struct runtime *rt, const struct registry_wish *wish, int *ret_fd,
                      struct err *err)
{
    struct registry_access asked = {0};
    json_t *root = json_object();
    json_t *endpoints = json_array();
    int rv = wish->access ? 0 : ask(rt, wish->registry, &asked, err);
    use_own_login(wish->registry, &asked);
    json_object_set_new(root, "proxy", make_proxy(wish));
    json_object_set_new(root, "stall_s", json_integer(rt->registry_stall_s));
    json_object_set_new(root, "endpoints", endpoints);
    if (rv == 0)
        rv = set_text(root, "platform", wish->platform, err);
    if (rv == 0 && wish->manifest)
        rv = add_push(root, wish, err);
    if (rv == 0)
        rv = add_endpoints(rt, wish, wish->access ? wish->access : &asked, endpoints, err);
    if (rv == 0)
        rv = set_text(root, "known_manifest", wish->known_manifest, err);
    if (rv == 0 && wish->ret_fingerprint)
        fingerprint(endpoints, wish->ret_fingerprint);
    registry_access_release(&asked);
    char *text = rv == 0 ? json_dumps(root, JSON_COMPACT) : NULL;
    json_decref(root);
    if (rv == 0)
        rv = store(text, ret_fd, err);
    if (text)
        explicit_bzero(text, strlen(text));
    free(text);
    return rv;
}

/* The name by which people know the registry at @host. */
static char *registry_at(const char *host, bool tls)
{
    size_t len = strlen(host);
    const char *usual = tls ? ":443" : ":80";
    size_t end = strlen(usual);
    if (len > end && strcmp(host + len - end, usual) == 0)
        len -= end;
    char *name = str_printf("%.*s", (int)len, host);
    if (strcmp(name, host_of("docker.io")) == 0) {
        free(name);
        name = str_copy("docker.io");
    }
    return name;
}

int registry_settings_more(const struct runtime *rt, const char *origin, int fd, struct err *err)
{
    struct registry_access access = {0};
    struct base_url url;
    int rv = split_url(origin, &url, err);
    if (rv < 0)
        return rv;
    bool tls = str_starts(url.origin, "https:");
    cleanup_free char *registry = registry_at(url.host, tls);
    struct registry_wish wish = {.registry = registry};
    json_t *endpoints = json_array();
    rv = ask(rt, registry, &access, err);
    if (rv == 0 && !tls && !is_plain(rt, &wish, &access)) {
        registry_access_release(&access); /* it is for TLS */
    }
    if (rv == 0)
        rv = add_endpoint(endpoints, url.origin, "", registry, &access, false, err);
    registry_access_release(&access);
    char *text = rv == 0 ? json_dumps(json_array_get(endpoints, 0), JSON_COMPACT) : NULL;
    json_decref(endpoints);
    release_url(&url);
    if (rv == 0 && (lseek(fd, 0, SEEK_SET) < 0 || fd_write_all(fd, text, strlen(text)) < 0))
        rv = err_set(err, ERR_IO, "cannot write registry settings");
    if (text)
        explicit_bzero(text, strlen(text));
    free(text);
    return rv;
}
