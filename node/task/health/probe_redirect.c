/* SPDX-License-Identifier: Apache-2.0 */
/* Where an HTTP redirect leads. */
#include "node/task/health/probe.h"

#include "base/base.h"

#include <ctype.h>

char *probe_http_location(const char *head, size_t len)
{
    static const char name[] = "location:";
    const char *end = head + len;
    for (const char *line = head, *next; (next = memchr(line, '\n', (size_t)(end - line)));
         line = next + 1) {
        if (next - line <= 1) /* the body follows */
            return NULL;
        if ((size_t)(next - line) < strlen(name) || strncasecmp(line, name, strlen(name)) != 0)
            continue;
        const char *value = line + strlen(name);
        while (value < next && isspace((unsigned char)*value))
            value++;
        while (next > value && isspace((unsigned char)next[-1]))
            next--;
        return next > value ? str_printf("%.*s", (int)(next - value), value) : NULL;
    }
    return NULL;
}

/* Append @text up to its fragment, with what cannot be in a request line escaped. */
static void put_escaped(struct buf *out, const char *text)
{
    for (const unsigned char *c = (const unsigned char *)text; *c && *c != '#'; c++)
        if (*c <= ' ' || *c > '~')
            buf_printf(out, "%%%02X", *c);
        else
            buf_putc(out, (char)*c);
}

/* @target, which starts with '/', without "." and ".." in its path. The caller frees it. */
static char *without_dots(const char *target)
{
    struct buf out = BUF_INIT;
    while (*target == '/') {
        const size_t len = 1 + strcspn(target + 1, "/?");
        const size_t dots = len <= 3 && strspn(target + 1, ".") == len - 1 ? len - 1 : 0;
        if (dots == 0)
            buf_append(&out, target, len);
        if (dots == 2 && out.len > 0) {
            out.len = (size_t)(strrchr(out.data, '/') - out.data);
            out.data[out.len] = '\0';
        }
        target += len;
        if (dots > 0 && *target != '/')
            buf_putc(&out, '/');
    }
    buf_puts(&out, target);
    return buf_take(&out);
}

/* Read the "HOST[:PORT]" at *@at, and skip it. False if it is not @address with a valid port. */
static bool read_authority(const char **at, const char *address, int64_t *port)
{
    const char *end = *at + strcspn(*at, "/?#");
    if (!str_starts(*at, address))
        return false;
    const char *rest = *at + strlen(address);
    if (rest < end) {
        const size_t digits = strspn(rest + 1, "0123456789");
        if (*rest != ':' || rest + 1 + digits != end || digits > strlen("65535"))
            return false;
        *port = digits > 0 ? strtoll(rest + 1, NULL, 10) : *port;
    }
    *at = end;
    return *port >= 1 && *port <= UINT16_MAX;
}

bool probe_follow(struct probe *probe, const char *location)
{
    const char *base = *str_or_empty(probe->path) ? probe->path : "/";
    const size_t scheme = strcspn(location, ":/?#");
    bool https = probe->https;
    int64_t port = probe->port;
    if (location[scheme] == ':') {
        https = strncasecmp(location, "https://", strlen("https://")) == 0;
        if (!https && strncasecmp(location, "http://", strlen("http://")) != 0)
            return false;
        location += scheme + 1;
    }
    if (str_starts(location, "//")) {
        location += strlen("//");
        port = https ? 443 : 80;
        base = "/";
        if (!read_authority(&location, probe->address, &port))
            return false;
    }
    /* How much of the present target the reference keeps. */
    size_t kept = *location == '/' ? 0 : strcspn(base, *location == '#' ? "" : "?");
    while (kept > 0 && !strchr("?#", *location) && base[kept - 1] != '/')
        kept--;
    cleanup_buf struct buf target = BUF_INIT;
    buf_append(&target, base, kept);
    put_escaped(&target, location);
    free(probe->path);
    probe->path = without_dots(target.data);
    probe->https = https;
    probe->port = port;
    return true;
}
