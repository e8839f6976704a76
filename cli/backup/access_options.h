/* SPDX-License-Identifier: Apache-2.0 */
/*
 * access_options - read the options, files and environment variables that give access to a backup
 * target.
 *
 *     struct restore_options { const char *from; struct access_options access; };
 *     .options = (const struct arg_option[]){..., ACCESS_OPTIONS(struct restore_options), ARG_END}
 *
 * Secrets are never passed as option values, because every user of the machine can read a command
 * line.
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

/* Return the name of the first of these options that was given, such as "--key-file", or NULL. */
const char *access_options_given(const struct access_options *options);

/* Fail with ERR_INVALID if @url is invalid, or if an option does not apply to its protocol. Reads
 * no file. */
int access_options_check(const struct access_options *options, const char *url, struct err *err);

/* Read at most @max bytes of certificates from @path into *@ret, which the caller frees. If @path
 * is NULL, nothing is read. Fails with ERR_INVALID if the file has no certificate. Errors name
 * @option. */
int access_options_read_ca(const char *option, const char *path, size_t max, char **ret,
                           struct err *err);

/* Fill @ret from @url and @options. Fields that are not given become "". Environment variables are
 * read only for an S3 or REST @url. If @url is NULL, the options are not checked against a
 * protocol. Fails with ERR_INVALID for a bad URL, an unusable file, or an option of another
 * protocol. The caller wipes @ret. */
int access_options_read(const struct access_options *options, const char *url,
                        struct offsite_access *ret, struct err *err);

/* Like access_options_read(), but require the recovery key and the credentials. Use this to open an
 * existing repository when no cluster has its settings. For SFTP, ssh_known_hosts may still be "":
 * the node then fetches the host keys with offsite_ssh_scan() (base/offsite/offsite_ssh.h). */
int access_options_require(const struct access_options *options, const char *url,
                           struct offsite_access *ret, struct err *err);

#endif
