/* SPDX-License-Identifier: Apache-2.0 */
/*
 * mask_passwords - recognizes passwords in the settings of a service by the names and URLs around
 * them. It keeps them off screens, but is no access control. Pure functions; any thread.
 */
#ifndef WHERRY_NODE_PLAN_MASK_PASSWORDS_H
#define WHERRY_NODE_PLAN_MASK_PASSWORDS_H

#include "store/spec/spec.h"

#define PASSWORD_MASK "••••"

/* Return true if @value, which may be NULL, has "scheme://user:password@host". */
bool has_url_password(const char *value);

/* Return true if the variable @name holds a credential when it has @value. */
bool variable_is_credential(const char *name, const char *value);

/* Return @text, a setting of @spec, with PASSWORD_MASK instead of its passwords, as a new string.
 * With @is_pair, it is one NAME=VALUE. Otherwise it is made of words, like a command. */
char *mask_passwords(const struct spec *spec, const char *text, bool is_pair);

#endif
