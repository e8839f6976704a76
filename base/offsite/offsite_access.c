/* SPDX-License-Identifier: Apache-2.0 */
#include "base/offsite/offsite_access.h"

#include "base/base.h"

enum {
    S3_FIELD_MAX = 1024,
};

static bool is_set(const char *text)
{
    return text && text[strspn(text, " \t\r\n")];
}

/* Printable ASCII without spaces, quotes and backslashes. */
static bool is_token(const char *text)
{
    for (const char *c = text; *c; c++)
        if (*c <= ' ' || *c > '~' || *c == '"' || *c == '\\')
            return false;
    return strlen(text) <= S3_FIELD_MAX;
}

static int check_s3(const struct offsite_access *a, struct err *err)
{
    /* Without keys, restic would ask the cloud's metadata service for the machine's own. */
    if (!is_set(a->access_key_id) || !is_set(a->secret_access_key))
        return err_set(
            err, ERR_INVALID,
            "an S3 target requires keys; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
    if (!is_token(a->access_key_id) || !is_token(str_or_empty(a->region)) ||
        strpbrk(a->secret_access_key, "\r\n"))
        return err_set(err, ERR_INVALID,
                       "invalid S3 keys or region: look for a stray space, quote or line break");
    if (is_set(a->ca) && !strstr(a->ca, "-----BEGIN"))
        return err_set(err, ERR_INVALID, "the S3 server's CA is not a certificate in PEM format");
    return 0;
}

static int check_rest(const struct offsite_access *a, struct err *err)
{
    if (is_set(a->access_key_id) != is_set(a->secret_access_key))
        return err_set(err, ERR_INVALID,
                       "a REST server requires both a user and a password, or neither");
    if (strpbrk(str_or_empty(a->access_key_id), ":\r\n") ||
        strpbrk(str_or_empty(a->secret_access_key), "\r\n"))
        return err_set(err, ERR_INVALID,
                       "invalid user or password: look for a colon in the user, or a line break");
    return 0;
}

/* PEM says so in words. OpenSSH's format starts with "openssh-key-v1" and the cipher, "none". */
static bool has_passphrase(const char *key)
{
    return strstr(key, "ENCRYPTED") ||
           (strstr(key, "b3BlbnNzaC1rZXktdjE") && !strstr(key, "b3BlbnNzaC1rZXktdjEAAAAABG5vbmU"));
}

static int check_sftp(const struct offsite_access *a, struct err *err)
{
    if (!is_set(a->ssh_key))
        return err_set(err, ERR_INVALID, "an SFTP target requires an SSH key");
    if (!strstr(a->ssh_key, "-----BEGIN"))
        return err_set(err, ERR_INVALID,
                       "the SSH key is not a private key; use the file without '.pub'");
    if (has_passphrase(a->ssh_key))
        return err_set(err, ERR_INVALID,
                       "cannot use an SSH key that has a passphrase; create a key for backups with "
                       "ssh-keygen -N ''");
    if (!is_set(a->ssh_known_hosts))
        return err_set(err, ERR_INVALID, "an SFTP target requires the server's host key");
    return 0;
}

int offsite_access_check(const struct offsite_access *access, struct err *err)
{
    const char *const fields[] = {
        access->url,    access->recovery_key, access->access_key_id, access->secret_access_key,
        access->region, access->ca,           access->ssh_key,       access->ssh_known_hosts};
    cleanup_of(offsite_url) struct offsite_url url = {0};
    size_t bytes = 0;
    for (size_t i = 0; i < ARRAY_SIZE(fields); i++)
        bytes += strlen(str_or_empty(fields[i]));
    if (bytes > OFFSITE_ACCESS_MAX)
        return err_set(err, ERR_TOOBIG, "the target's keys and certificates are larger than %d KiB",
                       OFFSITE_ACCESS_MAX >> 10);
    int rv = offsite_url_parse(access->url, &url, err);
    if (rv < 0)
        return rv;
    if (!is_set(access->recovery_key))
        return err_set(err, ERR_INVALID, "the recovery key is empty");
    if (url.protocol == OFFSITE_S3)
        return check_s3(access, err);
    if (url.protocol == OFFSITE_REST)
        return check_rest(access, err);
    return url.protocol == OFFSITE_SFTP ? check_sftp(access, err) : 0;
}

static void put_escaped(struct buf *out, const char *text)
{
    for (const char *c = str_or_empty(text); *c; c++)
        buf_printf(out, "%%%02X", (unsigned char)*c);
}

/* Only restic 0.16.1 and later read the user and password from variables of their own. */
char *offsite_access_location(const struct offsite_access *access)
{
    struct buf location = BUF_INIT;
    const char *host = strstr(access->url, "://");
    if (!host || !str_starts(access->url, "rest:") || !is_set(access->access_key_id))
        return str_copy(access->url);
    host += strlen("://");
    buf_append(&location, access->url, (size_t)(host - access->url));
    put_escaped(&location, access->access_key_id);
    buf_putc(&location, ':');
    put_escaped(&location, access->secret_access_key);
    buf_printf(&location, "@%s", host);
    return buf_take(&location);
}

static void wipe(char *text)
{
    if (text)
        explicit_bzero(text, strlen(text));
}

void offsite_access_wipe(struct offsite_access *access)
{
    wipe(access->recovery_key);
    wipe(access->secret_access_key);
    wipe(access->ssh_key);
    record_release(&offsite_access_type, access);
}
