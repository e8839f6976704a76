/* SPDX-License-Identifier: Apache-2.0 */
/*
 * lego_versions - the arguments and account files of lego 4 and of lego 5. Pure.
 *
 * Version 5 moved all flags behind the command, renamed some, and changed the account's files:
 * https://go-acme.github.io/lego/migration/cli/. All paths are inside lego's sandbox.
 */
#ifndef WHERRY_NODE_NETWORK_ACME_LEGO_VERSIONS_H
#define WHERRY_NODE_NETWORK_ACME_LEGO_VERSIONS_H

struct acme_settings;

/* lego requires an address, but with an existing account it only names a directory. */
#define LEGO_ACCOUNT "wherry"

enum {
    LEGO_ARGS_MAX = 24,
};

enum lego_dialect {
    LEGO_4,
    LEGO_5,
};

/* Return the dialect of a lego whose --version prints @text. Debian's build of version 4 calls
 * itself "dev", so anything without a number counts as 4. */
enum lego_dialect lego_dialect_of(const char *text);

/* Fill @ret with the command that answers /tmp/request.pem with /lego/certificates/site.crt. It
 * ends with NULL, and borrows from @settings. */
void lego_dialect_command(enum lego_dialect dialect, const struct acme_settings *settings,
                          const char *ret[LEGO_ARGS_MAX]);

/* Return account.json for the @account URL at the CA of @settings. The caller frees it. It is NULL
 * if a URL is not valid UTF-8. */
char *lego_dialect_account(enum lego_dialect dialect, const struct acme_settings *settings,
                           const char *account);

/* Return the path of the account's key, relative to the directory of account.json. */
const char *lego_dialect_key_file(enum lego_dialect dialect);

#endif
