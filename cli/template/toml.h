/* SPDX-License-Identifier: Apache-2.0 */
/*
 * toml - read TOML with Python's standard library, in a child process. Blocking.
 *
 * Debian packages TOML libraries for C++, but none for C. The daemon is the same binary as the
 * client, so with a C++ library every node would load libstdc++ for a command that runs once on a
 * laptop.
 */
#ifndef WHERRY_CLI_TEMPLATE_TOML_H
#define WHERRY_CLI_TEMPLATE_TOML_H

#include <jansson.h>

struct err;

/* Parse @text into *@ret, which the caller frees with json_decref(). Dates become strings. Returns
 * ERR_INVALID with the line number of a syntax error, or ERR_UNSUPPORTED if there is no suitable
 * python3 on PATH. */
int toml_parse(const char *text, json_t **ret, struct err *err);

#endif
