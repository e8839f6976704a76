/* SPDX-License-Identifier: Apache-2.0 */
/* The URL of a target. Its parts reach restic and ssh, so each has only the characters it needs. */
#include "base/offsite/offsite_access.h"

#include "base/base.h"

#include <arpa/inet.h>

#define ALNUM     "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
#define S3_FORM   "s3:https://HOST/BUCKET"
#define REST_FORM "rest:https://HOST/PATH"
#define SFTP_FORM "sftp:USER@HOST:PATH"

static bool is_word(const char *text, const char *allowed)
{
    return *text && *text != '-' && !text[strspn(text, allowed)];
}

static int invalid(struct err *err, const char *problem)
{
    return err_set(err, ERR_INVALID, "invalid backup target: %s", problem);
}

static bool has_dots(const char *path)
{
    cleanup_free char *closed = str_printf("/%s/", path);
    return strstr(closed, "/../") || strstr(closed, "/./");
}

/* "HOST", "HOST:PORT" or "[IPv6]:PORT". */
static int parse_host(char *text, struct offsite_url *url, struct err *err)
{
    struct in6_addr address;
    char *end = *text == '[' ? strchr(text, ']') : NULL;
    char *port = strchr(end ? end : text, ':');
    if (port)
        *port++ = '\0';
    if (end && !end[1]) {
        *end = '\0';
        text++;
    }
    if (end ? inet_pton(AF_INET6, text, &address) != 1 : !is_word(text, ALNUM ".-_"))
        return invalid(err, "its host must be a name or an IP address");
    url->host = str_copy(text);
    if (!port)
        return 0;
    url->port = is_word(port, "0123456789") && strlen(port) <= 5 ? strtol(port, NULL, 10) : 0;
    return url->port > 0 && url->port <= UINT16_MAX
               ? 0
               : invalid(err, "its port must be from 1 to 65535");
}

static int parse_s3(char *text, struct offsite_url *url, struct err *err)
{
    url->protocol = OFFSITE_S3;
    url->plain_http = str_starts(text, "http://");
    if (strchr(text, '@'))
        return invalid(
            err, "keys do not belong in the URL; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
    if (str_starts(text, "//"))
        return invalid(err, "name the server too, as in " S3_FORM
                            "; for Amazon, HOST is s3.REGION.amazonaws.com");
    if (url->plain_http || str_starts(text, "https://"))
        text = strchr(text, '/') + 2;
    else if (str_starts(text, "http")) /* restic would read it as a URL */
        return invalid(err, "write " S3_FORM);
    char *host = strsep(&text, "/");
    if (!text || !*text || *text == '/')
        return invalid(err, "it has no bucket; write " S3_FORM);
    if (!is_word(text, ALNUM "._-/") || has_dots(text) || strstr(text, "//"))
        return invalid(err, "a bucket and prefix may contain only letters, digits, '.', '_', '-' "
                            "and single slashes");
    url->path = str_copy(text);
    return parse_host(host, url, err);
}

static int parse_rest(char *text, struct offsite_url *url, struct err *err)
{
    url->protocol = OFFSITE_REST;
    url->plain_http = str_starts(text, "http://");
    if (strchr(text, '@'))
        return invalid(err, "a password does not belong in the URL; set RESTIC_REST_USERNAME and "
                            "RESTIC_REST_PASSWORD");
    if (!url->plain_http && !str_starts(text, "https://"))
        return invalid(err, "write " REST_FORM);
    text = strchr(text, '/') + 2;
    if (strstr(text, "//") || has_dots(text))
        return invalid(err, "its path must not contain '//', '.' or '..'");
    char *host = strsep(&text, "/");
    if (*str_or_empty(text) && !is_word(text, ALNUM "._-/"))
        return invalid(err, "its path may contain only letters, digits, '.', '_', '-' and slashes");
    url->path = str_copy(str_or_empty(text));
    return parse_host(host, url, err);
}

static int parse_sftp(char *text, struct offsite_url *url, struct err *err)
{
    bool is_url = str_starts(text, "//");
    url->protocol = OFFSITE_SFTP;
    text += is_url ? 2 : 0;
    const char *at = strchr(text, '@');
    if (at && strchr(text, ':') && strchr(text, ':') < at)
        return invalid(err, "a password does not belong in the URL; write " SFTP_FORM
                            " and use an SSH key");
    char *user = strsep(&text, is_url ? "/" : ":");
    char *host = strrchr(user, '@');
    if (!host || !text || !*text)
        return invalid(err, "write " SFTP_FORM ", or sftp://USER@HOST:PORT//PATH");
    *host++ = '\0';
    if (!is_word(user, ALNUM "._-+@"))
        return invalid(err, "its user name must not start with '-' or contain special characters");
    if (*text == '~')
        return invalid(err, "leave out '~/': a relative path starts in the user's home directory");
    if (is_url && strpbrk(text, "%?#"))
        return invalid(err, "the path of an sftp:// URL must not contain '%', '?' or '#'");
    url->user = str_copy(user);
    url->path = str_copy(text);
    return parse_host(host, url, err);
}

static int parse_directory(const char *text, struct offsite_url *url, struct err *err)
{
    if (str_starts(text, "//"))
        return invalid(err, "mount the share on every node, and give the path of its mount point");
    if (!text[1] || has_dots(text))
        return invalid(err, "a directory must not be '/' or have '.' or '..' in its path");
    url->protocol = OFFSITE_DIRECTORY;
    url->path = str_copy(text);
    return 0;
}

static int parse(char *text, struct offsite_url *url, struct err *err)
{
    for (const char *c = text; *c; c++)
        if ((unsigned char)*c < ' ' || *c == '\x7f')
            return invalid(err, "it contains a control character");
    if (str_starts(text, "s3:"))
        return parse_s3(text + strlen("s3:"), url, err);
    if (str_starts(text, "rest:"))
        return parse_rest(text + strlen("rest:"), url, err);
    if (str_starts(text, "sftp:"))
        return parse_sftp(text + strlen("sftp:"), url, err);
    if (*text == '/')
        return parse_directory(text, url, err);
    if (str_starts(text, "http://") || str_starts(text, "https://"))
        return invalid(err, "for an S3 server, write " S3_FORM);
    if (str_starts(text, "ssh:") || (strchr(text, '@') && !strstr(text, "://")))
        return invalid(err, "for an SSH server, write " SFTP_FORM);
    if (*text && !strchr(text, ':'))
        return invalid(err,
                       "a directory needs its absolute path on the nodes, such as /mnt/backup");
    return invalid(err, "write " S3_FORM ", " REST_FORM ", " SFTP_FORM
                        " or the absolute path of a directory");
}

int offsite_url_parse(const char *text, struct offsite_url *ret, struct err *err)
{
    cleanup_of(offsite_url) struct offsite_url url = {0};
    if (strlen(str_or_empty(text)) > OFFSITE_URL_MAX)
        return invalid(err, "it is too long");
    cleanup_free char *copy = str_copy(str_or_empty(text));
    int rv = parse(copy, &url, err);
    if (rv < 0)
        return rv;
    *ret = url;
    url = (struct offsite_url){0};
    return 0;
}
