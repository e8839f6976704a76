/* SPDX-License-Identifier: Apache-2.0 */
/*
 * terminal_size - reads the resize stream of exec and attach: JSON objects, one after the other,
 * such as {"Width":80,"Height":24}. Pure.
 */
#ifndef WHERRY_RUNTIME_CRI_STREAM_TERMINAL_SIZE_H
#define WHERRY_RUNTIME_CRI_STREAM_TERMINAL_SIZE_H

#include <stddef.h>
#include <stdint.h>

/* The parser's state and the latest size. Zero it before the first call. */
struct terminal_size {
    uint16_t rows, columns;
    char text[128]; /* the text of a JSON object that is not complete yet */
    size_t len;
};

/* Parse the next @len bytes. Returns true if they completed an object that set size->rows and
 * size->columns. An object that is invalid or too long is skipped. */
bool terminal_size_feed(struct terminal_size *size, const unsigned char *data, size_t len);

#endif
