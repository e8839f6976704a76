/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image_helper/registry/settings.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/image_helper/registry/auth.h"

#include <errno.h>
#include <jansson.h>
#include <unistd.h>

enum {
    STALL_DEFAULT_S = 30,
    CERTIFICATES_MAX = 4 << 20,
};

/* Where distributions keep the certificates they trust, as one file. */
static const char *const certificate_files[] = {
    "/etc/ssl/certs/ca-certificates.crt",                /* Debian, Ubuntu, Arch, Alpine, NixOS */
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", /* Fedora, RHEL */
    "/etc/pki/tls/certs/ca-bundle.crt",                  /* older ones of those */
    "/etc/ssl/ca-bundle.pem",                            /* openSUSE */
    "/etc/ssl/cert.pem",
};

void settings_system_ca(struct buf *out)
{
    for (size_t i = 0; i < ARRAY_SIZE(certificate_files) && out->len == 0; i++)
        file_read(certificate_files[i], CERTIFICATES_MAX, out, NULL);
}

static char *copy_text(json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text && *text ? str_copy(text) : NULL;
}

static int read_endpoint(json_t *object, const char *system, struct endpoint *e, struct err *err)
{
    cleanup_free char *own = copy_text(object, "ca");
    e->url = copy_text(object, "url");
    e->registry = copy_text(object, "registry");
    e->username = copy_text(object, "username");
    e->password = copy_text(object, "password");
    e->prefix = str_copy(str_or_empty(json_string_value(json_object_get(object, "prefix"))));
    e->ca = str_printf("%s\n%s", system, str_or_empty(own));
    e->mirror = json_is_true(json_object_get(object, "mirror"));
    if (!e->url || !e->registry)
        return err_set(err, ERR_INVALID, "the settings do not specify a registry");
    e->plain = str_starts(e->url, "http://");
    if (!e->plain && !str_starts(e->url, "https://"))
        return err_set(err, ERR_INVALID, "invalid URL '%.100s': expected https:// or http://",
                       e->url);
    return 0;
}

static int read_push(json_t *push, struct settings *s, struct err *err)
{
    const char *manifest = str_or_empty(json_string_value(json_object_get(push, "manifest")));
    json_t *mounts = json_object_get(push, "mounts");
    const char *digest;
    json_t *repository;
    if (!image_digest_valid(manifest))
        return err_set(err, ERR_INVALID, "the settings do not specify a manifest to push");
    str_fill(s->push_manifest, sizeof(s->push_manifest), manifest);
    s->mounts = mem_alloc(json_object_size(mounts) + 1, sizeof(*s->mounts));
    json_object_foreach (mounts, digest, repository) {
        struct settings_mount *m = &s->mounts[s->mounts_n++];
        str_fill(m->digest, sizeof(m->digest), digest);
        m->repository = str_copy(str_or_empty(json_string_value(repository)));
    }
    return 0;
}

static int take(json_t *root, struct settings *s, struct err *err)
{
    struct buf system = BUF_INIT;
    json_t *proxy = json_object_get(root, "proxy");
    json_t *endpoints = json_object_get(root, "endpoints");
    settings_system_ca(&system);
    s->system_ca = buf_take(&system);
    s->platform = copy_text(root, "platform");
    s->known_manifest = copy_text(root, "known_manifest");
    s->proxy_http = copy_text(proxy, "http");
    s->proxy_https = copy_text(proxy, "https");
    s->proxy_except = copy_text(proxy, "except");
    s->stall_s = (long)json_integer_value(json_object_get(root, "stall_s"));
    if (s->stall_s <= 0)
        s->stall_s = STALL_DEFAULT_S;
    size_t n = json_array_size(endpoints);
    if (n == 0 || n > SETTINGS_ENDPOINTS_MAX)
        return err_set(err, ERR_INVALID, "the settings must list 1 to %d registries",
                       SETTINGS_ENDPOINTS_MAX);
    json_t *push = json_object_get(root, "push");
    int pushed = push ? read_push(push, s, err) : 0;
    if (pushed < 0)
        return pushed;
    for (size_t i = 0; i < n; i++) {
        int rv = read_endpoint(json_array_get(endpoints, i), s->system_ca,
                               &s->endpoints[s->endpoints_n++], err);
        if (rv < 0)
            return rv;
    }
    return 0;
}

static int read_all(int fd, struct buf *out, struct err *err)
{
    for (;;) {
        ssize_t n = pread(fd, buf_reserve(out, 65536), 65536, (off_t)out->len);
        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0)
            return err_errno(err, errno, "read settings");
        if (n == 0)
            return 0;
        out->len += (size_t)n;
        out->data[out->len] = '\0';
        if (out->len > SETTINGS_MAX)
            return err_set(err, ERR_TOOBIG, "the settings are too large (limit %d bytes)",
                           SETTINGS_MAX);
    }
}

/* Read the document at @fd, and leave it empty. */
static int read_json(int fd, json_t **ret_root, struct err *err)
{
    cleanup_buf struct buf text = BUF_INIT;
    int rv = read_all(fd, &text, err);
    if (rv == 0 && ftruncate(fd, 0) < 0)
        rv = err_errno(err, errno, "truncate the settings file");
    if (rv == 0) {
        *ret_root = json_loadb(str_or_empty(text.data), text.len, 0, NULL);
        rv = *ret_root ? 0 : err_set(err, ERR_INVALID, "the settings are not valid JSON");
    }
    if (text.data)
        explicit_bzero(text.data, text.len);
    return rv;
}

int registry_settings_read(int fd, struct settings *ret, struct err *err)
{
    struct settings s = {.fd = fd};
    json_t *root;
    int rv = read_json(fd, &root, err);
    if (rv < 0)
        return rv;
    rv = take(root, &s, err);
    json_decref(root);
    if (rv < 0)
        registry_settings_release(&s);
    else
        *ret = s;
    return rv;
}

int settings_read_endpoint(const struct settings *settings, struct endpoint *ret, struct err *err)
{
    struct endpoint e = {0};
    json_t *root;
    int rv = read_json(settings->fd, &root, err);
    if (rv < 0)
        return rv;
    rv = read_endpoint(root, settings->system_ca, &e, err);
    json_decref(root);
    if (rv < 0)
        endpoint_release(&e);
    else
        *ret = e;
    return rv;
}

void endpoint_release(struct endpoint *e)
{
    free(e->url);
    free(e->prefix);
    free(e->registry);
    free(e->username);
    auth_wipe(e->password);
    free(e->ca);
    *e = (struct endpoint){0};
}

void registry_settings_release(struct settings *s)
{
    for (size_t i = 0; i < s->endpoints_n; i++)
        endpoint_release(&s->endpoints[i]);
    for (size_t i = 0; i < s->mounts_n; i++)
        free(s->mounts[i].repository);
    free(s->mounts);
    free(s->platform);
    free(s->known_manifest);
    auth_wipe(s->proxy_http);
    auth_wipe(s->proxy_https);
    free(s->proxy_except);
    free(s->system_ca);
    *s = (struct settings){0};
}
