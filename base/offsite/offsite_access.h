/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_access - where an off-site backup target is, and the secrets that open it.
 *
 * The recovery key is the password of a restic repository, so plain restic can read the backups.
 * Pure functions; any thread.
 */
#ifndef WHERRY_BASE_OFFSITE_OFFSITE_ACCESS_H
#define WHERRY_BASE_OFFSITE_OFFSITE_ACCESS_H

#include "base/record/record.h"

struct err;

enum {
    OFFSITE_URL_MAX = 1024,
    OFFSITE_ACCESS_MAX = 64 << 10, /* all fields together */
};

struct offsite_access {
    /* The repository's URL in restic's syntax, without secrets: "s3:https://HOST/BUCKET[/PREFIX]",
     * "rest:https://HOST[/PATH]", "sftp:USER@HOST:PATH", "sftp://USER@HOST[:PORT]//PATH" or
     * "/PATH". */
    char *url;
    char *recovery_key FIELD(.secret = true);
    /* The next two fields are the S3 credentials, or the user and password of a REST server. */
    char *access_key_id;
    char *secret_access_key FIELD(.secret = true);
    char *region;
    char *ca;                            /* PEM of certificates to trust for HTTPS */
    char *ssh_key FIELD(.secret = true); /* SFTP: a private key without a passphrase */
    char *ssh_known_hosts;               /* SFTP: the server's public host keys */
} RECORD(offsite_access);

enum offsite_protocol {
    OFFSITE_S3,
    OFFSITE_SFTP,
    OFFSITE_DIRECTORY,
    OFFSITE_REST,
} WORDS(offsite_protocol);

/* The parts of a URL. */
struct offsite_url {
    enum offsite_protocol protocol;
    char *user;
    char *host;
    int64_t port; /* 0 means the protocol's default port */
    char *path;   /* for S3, the bucket and prefix */
    bool plain_http;
} RECORD(offsite_url);

/* Split the URL @text into *@ret, which the caller frees with record_release(). Fails with
 * ERR_INVALID, whose message gives the expected form and never repeats a password. */
int offsite_url_parse(const char *text, struct offsite_url *ret, struct err *err);

/* Fail with ERR_INVALID or ERR_TOOBIG unless @access has a valid URL, a recovery key and the
 * credentials that its protocol needs. */
int offsite_access_check(const struct offsite_access *access, struct err *err);

/* Return the URL of @access, which must be valid, in the form to pass to restic. The URL of a REST
 * server includes the password. The caller wipes and frees the result. */
char *offsite_access_location(const struct offsite_access *access);

/* Overwrite the secrets with zeros, and release the record. */
void offsite_access_wipe(struct offsite_access *access);
#define cleanup_access __attribute__((cleanup(offsite_access_wipe)))

#endif
