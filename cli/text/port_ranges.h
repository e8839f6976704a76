/* SPDX-License-Identifier: Apache-2.0 */
/*
 * port_ranges - published ports as people read them: "8080->80/tcp, 32000-32200->32000-32200/tcp".
 * Pure.
 */
#ifndef WHERRY_CLI_TEXT_PORT_RANGES_H
#define WHERRY_CLI_TEXT_PORT_RANGES_H

#include <stddef.h>

struct buf;

/* Append the @n @ports, which have the form "8080->80/tcp", to @out. Consecutive ports are merged
 * into a range. An entry in any other form is appended unchanged. */
void port_ranges(char *const *ports, size_t n, struct buf *out);

#endif
