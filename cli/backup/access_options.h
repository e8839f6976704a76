/* SPDX-License-Identifier: Apache-2.0 */
/*
 * access_options - read the options, files and environment variables that give access to a backup
 * target.
 *
 *     struct restore_options { const char *from; struct access_options access; };
 *     .options = (const struct arg_option[]){..., ACCESS_OPTIONS(struct restore_options), ARG_END}
 *
 * No secret is an option's value, because every user of the machine can read those.
 */
#ifndef WHERRY_CLI_BACKUP_ACCESS_OPTIONS_H
#define WHERRY_CLI_BACKUP_ACCESS_OPTIONS_H

#include "base/offsite/offsite_access.h"
#include "cli/common/args.h"

struct access_options {
    const char *key_file;
    const char *s3_key_id;
    const char *s3_secret_file;
    const char *s3_region;
    const char *s3_ca;
    const char *rest_ca;
    const char *sftp_key;
    const char *sftp_known_hosts;
};

/* Rows of an option table, for a struct @s with a member "struct access_options access". */
#define ACCESS_OPTIONS(s)                                                                          \
    ARG_OPTION(s, ARG_TEXT, access.key_file, 0, "key-file", "FILE",                                \
               "read the recovery key from FILE, or - for standard input"),                        \
        ARG_OPTION(s, ARG_TEXT, access.s3_key_id, 0, "s3-key-id", "ID",                            \
                   "S3 access key ID (env: AWS_ACCESS_KEY_ID)"),                                   \
        ARG_OPTION(s, ARG_TEXT, access.s3_secret_file, 0, "s3-secret-file", "FILE",                \
                   "read the S3 secret key from FILE (env: AWS_SECRET_ACCESS_KEY)"),               \
        ARG_OPTION(s, ARG_TEXT, access.s3_region, 0, "s3-region", "NAME",                          \
                   "S3 region (env: AWS_DEFAULT_REGION)"),                                         \
        ARG_OPTION(s, ARG_TEXT, access.s3_ca, 0, "s3-ca", "FILE",                                  \
                   "trust the certificates in FILE for S3"),                                       \
        ARG_OPTION(s, ARG_TEXT, access.rest_ca, 0, "rest-ca", "FILE",                              \
                   "trust the certificates in FILE for a REST server"),                            \
        ARG_OPTION(s, ARG_TEXT, access.sftp_key, 0, "ssh-key", "FILE",                             \
                   "private key for the SFTP server, without a passphrase"),                       \
        ARG_OPTION(s, ARG_TEXT, access.sftp_known_hosts, 0, "known-hosts", "FILE",                 \
                   "the SFTP server's host keys (default: trust those it shows first)")

/* The name of the first of these options that was given, such as "--key-file", or NULL. */
const char *access_options_given(const struct access_options *options);

/* ERR_INVALID for a bad @url, or an option of another protocol. Reads no file. */
int access_options_check(const struct access_options *options, const char *url, struct err *err);

/* Read at most @max bytes of certificates from @path into *@ret, which the caller frees. With @path
 * NULL, nothing is read. A file without a certificate is ERR_INVALID. Errors name @option. */
int access_options_read_ca(const char *option, const char *path, size_t max, char **ret,
                           struct err *err);

/* Fill @ret with @url and what the options say; what they leave out is "". The environment counts
 * only for an S3 or REST @url. With @url NULL, nothing is checked against a protocol. ERR_INVALID
 * for a bad URL, an unusable file, or an option of another protocol. The caller wipes @ret. */
int access_options_read(const struct access_options *options, const char *url,
                        struct offsite_access *ret, struct err *err);

/* As access_options_read(), to open an existing repository where no cluster knows it: the recovery
 * key and the credentials are required. For SFTP, ssh_known_hosts may still be "": the node then
 * gets them with offsite_ssh_scan() (base/offsite/offsite_ssh.h). */
int access_options_require(const struct access_options *options, const char *url,
                           struct offsite_access *ret, struct err *err);

#endif
