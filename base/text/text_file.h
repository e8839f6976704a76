/* SPDX-License-Identifier: Apache-2.0 */
/*
 * text_file - read a small text that a user saved or piped in, such as settings, a key or a token.
 *
 * The text may be UTF-8 or UTF-16, with any line endings (text_decode.h). The path "-" is standard
 * input. Each reader fails with ERR_TOOBIG for more than @max bytes, and with ERR_INVALID for a NUL
 * byte. No message quotes the text. Blocking; any thread.
 */
#ifndef WHERRY_BASE_TEXT_TEXT_FILE_H
#define WHERRY_BASE_TEXT_TEXT_FILE_H

#include <stddef.h>

struct buf;
struct err;

/* Append the text at @path to @out as plain UTF-8. @out->data is not NULL afterwards. */
int text_file_read(const char *path, size_t max, struct buf *out, struct err *err);

/* Read keys or certificates into *@ret, which the caller frees. Each line is trimmed and ends with
 * a line feed, and empty lines are left out, so the result may be empty. */
int text_file_read_trimmed(const char *path, size_t max, char **ret, struct err *err);

/* Read a token or a password into *@ret, which the caller frees. It is the first line that is not
 * blank, trimmed, or "" if all are blank. Nothing after that line is read, so the next call on
 * standard input gets the next line. Fails with ERR_INVALID if the input is completely empty. */
int text_file_read_line(const char *path, size_t max, char **ret, struct err *err);

/* Read the unchanged bytes at @path into the empty @out, for content that may be binary or that its
 * parser decodes. NUL bytes are allowed. After ERR_TOOBIG, @out holds the beginning of the file. */
int text_file_read_bytes(const char *path, size_t max, struct buf *out, struct err *err);

/* Remove trailing blanks and carriage returns from @line, and return a pointer past its leading
 * blanks and byte order marks. Concatenated files can have a byte order mark on any line. */
char *text_trim(char *line);

/* Cut a comment off @line. A comment begins with a '#' that follows a blank and is not between
 * quotes. */
void text_cut_comment(char *line);

#endif
