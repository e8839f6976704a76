/* SPDX-License-Identifier: Apache-2.0 */
/*
 * lego_dialect - builds the command line and the account files for versions 4 and 5 of the ACME
 * client lego. Pure.
 *
 * Version 5 moved all flags behind the command, renamed some, and changed the account's files:
 * https://go-acme.github.io/lego/migration/cli/. All paths are inside lego's sandbox.
 */
#ifndef WHERRY_NODE_NETWORK_ACME_LEGO_DIALECT_H
#define WHERRY_NODE_NETWORK_ACME_LEGO_DIALECT_H

struct acme_settings;

/* Passed to lego as the e-mail address. lego requires one, but for an existing account it uses the
 * address only as the name of a directory. */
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

/* Fill @ret with the command line that makes lego read the signing request /tmp/request.pem and
 * write the certificate to /lego/certificates/site.crt. The list ends with NULL, and borrows
 * strings from @settings. */
void lego_dialect_command(enum lego_dialect dialect, const struct acme_settings *settings,
                          const char *ret[LEGO_ARGS_MAX]);

/* Return the contents of account.json for the @account URL at the CA of @settings. The caller frees
 * the text. Returns NULL if a URL is not valid UTF-8. */
char *lego_dialect_account(enum lego_dialect dialect, const struct acme_settings *settings,
                           const char *account);

/* Return the path of the account's key, relative to the directory of account.json. */
const char *lego_dialect_key_file(enum lego_dialect dialect);

#endif
