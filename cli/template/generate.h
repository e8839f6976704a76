/* SPDX-License-Identifier: Apache-2.0 */
/*
 * generate - the random values that templates ask for. The caller frees each result. Any
 * thread.
 */
#ifndef WHERRY_CLI_TEMPLATE_GENERATE_H
#define WHERRY_CLI_TEMPLATE_GENERATE_H

#include <stddef.h>

enum {
    GENERATED_LENGTH_MAX = 1024, /* the largest length that a caller may ask for */
};

/* Return @len lower-case letters and digits. The first is a letter, so it also serves as a name. */
char *generate_word(size_t len);

/* Return @len hexadecimal digits. */
char *generate_hex(size_t len);

/* Return @bytes random bytes, encoded in base64. */
char *generate_base64(size_t bytes);

/* Return a UUID of version 4 (RFC 9562). */
char *generate_uuid(void);

/* Return a JSON Web Token (RFC 7519) that is signed with @key by HS256. If @claims is a JSON
 * object, the token contains those claims. By default the token is issued now and expires in a
 * hundred years. */
char *generate_token(const char *key, const char *claims);

#endif
