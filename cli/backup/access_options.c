/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/backup/access_options.h"

#include "base/base.h"
#include "base/text/text_file.h"
#include "cli/text/secret_input.h"

enum {
    KNOWN_HOSTS_MAX = OFFSITE_ACCESS_MAX / 2,
};

/* Read the file that @option names, which must contain @marker unless that is NULL. */
static int read_lines(const char *option, const char *path, size_t max, const char *marker,
                      const char *expected, char **ret, struct err *err)
{
    char *text = NULL;
    int rv = 0;
    if (!path)
        return 0;
    if (text_file_read_trimmed(path, max, &text, err) < 0)
        return err_wrap(err, "%s", option);
    if (!*text)
        rv = err_set(err, ERR_INVALID, "%s: %s is empty", option, path);
    else if (marker && !strstr(text, marker))
        rv = err_set(err, ERR_INVALID, "%s: %s does not contain %s", option, path, expected);
    else
        *ret = steal(&text);
    secret_free(text);
    return rv;
}

static int read_line(const char *option, const char *path, char **ret, struct err *err)
{
    if (read_lines(option, path, OFFSITE_ACCESS_MAX, NULL, NULL, ret, err) < 0)
        return err->code;
    if (path && strchr(text_trim(*ret), '\n'))
        return err_set(err, ERR_INVALID, "%s: %s must contain only the key, on one line", option,
                       path);
    return 0;
}

int access_options_read_ca(const char *option, const char *path, size_t max, char **ret,
                           struct err *err)
{
    return read_lines(option, path, max, "BEGIN CERTIFICATE", "a certificate in PEM format", ret,
                      err);
}

static const char *first_of_s3(const struct access_options *o)
{
    if (o->s3_key_id)
        return "--s3-key-id";
    if (o->s3_secret_file)
        return "--s3-secret-file";
    if (o->s3_region)
        return "--s3-region";
    return o->s3_ca ? "--s3-ca" : NULL;
}

static const char *first_of_sftp(const struct access_options *o)
{
    if (o->sftp_key)
        return "--ssh-key";
    return o->sftp_known_hosts ? "--known-hosts" : NULL;
}

const char *access_options_given(const struct access_options *options)
{
    if (options->key_file)
        return "--key-file";
    if (options->rest_ca)
        return "--rest-ca";
    return first_of_s3(options) ? first_of_s3(options) : first_of_sftp(options);
}

static const char *variable(const char *name)
{
    const char *value = getenv(name);
    return value && *value ? value : NULL;
}

static int read_environment(struct offsite_access *access, struct err *err)
{
    if (!access->secret_access_key && variable("AWS_SECRET_ACCESS_KEY")) {
        if (variable("AWS_SESSION_TOKEN"))
            return err_set(err, ERR_INVALID,
                           "cannot use temporary credentials (AWS_SESSION_TOKEN is set), because "
                           "they expire: use "
                           "a permanent access key");
        access->secret_access_key = str_copy(variable("AWS_SECRET_ACCESS_KEY"));
    }
    if (!access->access_key_id)
        access->access_key_id = str_copy(variable("AWS_ACCESS_KEY_ID"));
    if (!access->region)
        access->region = str_copy(variable("AWS_DEFAULT_REGION"));
    if (!access->region)
        access->region = str_copy(variable("AWS_REGION"));
    return 0;
}

static int read_rest_login(struct offsite_access *access, struct err *err)
{
    access->access_key_id = str_copy(variable("RESTIC_REST_USERNAME"));
    access->secret_access_key = str_copy(variable("RESTIC_REST_PASSWORD"));
    if (!access->access_key_id != !access->secret_access_key)
        return err_set(err, ERR_INVALID,
                       "the REST server's credentials are incomplete: set both "
                       "RESTIC_REST_USERNAME and RESTIC_REST_PASSWORD");
    return 0;
}

static int find_protocol(const char *url, enum offsite_protocol *ret, struct err *err)
{
    struct offsite_url parts;
    if (offsite_url_parse(url, &parts, err) < 0)
        return err->code;
    *ret = parts.protocol;
    record_release(&offsite_url_type, &parts);
    return 0;
}

int access_options_check(const struct access_options *options, const char *url, struct err *err)
{
    enum offsite_protocol protocol = OFFSITE_DIRECTORY;
    if (find_protocol(url, &protocol, err) < 0)
        return err->code;
    if (protocol != OFFSITE_S3 && first_of_s3(options))
        return err_set(err, ERR_INVALID, "%s applies only to S3 targets", first_of_s3(options));
    if (protocol != OFFSITE_REST && options->rest_ca)
        return err_set(err, ERR_INVALID, "--rest-ca applies only to REST servers");
    if (protocol != OFFSITE_SFTP && first_of_sftp(options))
        return err_set(err, ERR_INVALID, "%s applies only to SFTP targets", first_of_sftp(options));
    return 0;
}

static int read_files(const struct access_options *o, struct offsite_access *access,
                      struct err *err)
{
    const char *paths[] = {o->key_file, o->s3_secret_file, o->s3_ca,
                           o->rest_ca,  o->sftp_key,       o->sftp_known_hosts};
    int from_stdin = 0;
    for (size_t i = 0; i < ARRAY_SIZE(paths); i++)
        from_stdin += str_equal(paths[i], "-");
    if (from_stdin > 1)
        return err_set(err, ERR_INVALID, "only one option can read from standard input");
    if (read_line("--key-file", o->key_file, &access->recovery_key, err) < 0 ||
        read_line("--s3-secret-file", o->s3_secret_file, &access->secret_access_key, err) < 0 ||
        access_options_read_ca("--s3-ca", o->s3_ca, OFFSITE_ACCESS_MAX, &access->ca, err) < 0 ||
        access_options_read_ca("--rest-ca", o->rest_ca, OFFSITE_ACCESS_MAX, &access->ca, err) < 0 ||
        read_lines("--ssh-key", o->sftp_key, OFFSITE_ACCESS_MAX, "PRIVATE KEY", "a private key",
                   &access->ssh_key, err) < 0 ||
        read_lines("--known-hosts", o->sftp_known_hosts, KNOWN_HOSTS_MAX, NULL, NULL,
                   &access->ssh_known_hosts, err) < 0)
        return err->code;
    return 0;
}

int access_options_read(const struct access_options *options, const char *url,
                        struct offsite_access *ret, struct err *err)
{
    if (url && access_options_check(options, url, err) < 0)
        return err->code;
    cleanup_access struct offsite_access access = {.url = str_copy(url),
                                                   .access_key_id = str_copy(options->s3_key_id),
                                                   .region = str_copy(options->s3_region)};
    if (read_files(options, &access, err) < 0 ||
        (url && str_starts(url, "rest:") && read_rest_login(&access, err) < 0) ||
        (url && str_starts(url, "s3:") && read_environment(&access, err) < 0))
        return err->code;
    char **fields[] = {
        &access.url, &access.recovery_key,      &access.access_key_id, &access.region,
        &access.ca,  &access.secret_access_key, &access.ssh_key,       &access.ssh_known_hosts};
    for (size_t i = 0; i < ARRAY_SIZE(fields); i++)
        if (!*fields[i])
            *fields[i] = str_copy("");
    *ret = access;
    access = (struct offsite_access){0};
    return 0;
}

int access_options_require(const struct access_options *options, const char *url,
                           struct offsite_access *ret, struct err *err)
{
    cleanup_access struct offsite_access access = {0};
    enum offsite_protocol protocol = OFFSITE_DIRECTORY;
    if (find_protocol(url, &protocol, err) < 0)
        return err->code;
    if (!options->key_file)
        return err_set(err, ERR_INVALID,
                       "--key-file is required: the file with the recovery key from 'wherry backup "
                       "target set'");
    if (access_options_read(options, url, &access, err) < 0)
        return err->code;
    if (protocol == OFFSITE_S3 &&
        (!*str_or_empty(access.access_key_id) || !*str_or_empty(access.secret_access_key)))
        return err_set(err, ERR_INVALID,
                       "S3 requires an access key: set AWS_ACCESS_KEY_ID and "
                       "AWS_SECRET_ACCESS_KEY, or use --s3-key-id and --s3-secret-file");
    if (protocol == OFFSITE_SFTP && !*str_or_empty(access.ssh_key))
        return err_set(err, ERR_INVALID,
                       "SFTP requires --ssh-key FILE, a private key that the server accepts");
    *ret = access;
    access = (struct offsite_access){0};
    return 0;
}
