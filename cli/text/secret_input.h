/* SPDX-License-Identifier: Apache-2.0 */
/*
 * secret_input - tokens and passwords from standard input, where no list of processes shows them.
 */
#ifndef WHERRY_CLI_TEXT_SECRET_INPUT_H
#define WHERRY_CLI_TEXT_SECRET_INPUT_H

#include <stddef.h>

struct err;

/* Read a line of at most @max bytes from standard input. A terminal shows "@prompt: " and no echo,
 * and its line is taken as it was typed. Any other input is read by text_file_read_line(). It fails
 * if there is no line, or a longer one. The caller wipes and frees *@ret. */
int secret_read(const char *prompt, size_t max, char **ret, struct err *err);

/* A line of standard input, shown as it is typed, after "@prompt: "; ERR_INVALID when standard
 * input is no terminal. The caller frees *@ret. */
int line_ask(const char *prompt, size_t max, char **ret, struct err *err);

/* A token: secret_read() that says where tokens come from. */
int token_read(char **ret, struct err *err);

/* Overwrite @text and free it. NULL is fine. */
void secret_free(char *text);

#endif
