/* SPDX-License-Identifier: Apache-2.0 */
/*
 * import - the command "wherry-cri import".
 */
#ifndef WHERRY_RUNTIME_CRI_IMAGE_IMPORT_H
#define WHERRY_RUNTIME_CRI_IMAGE_IMPORT_H

struct err;

/* Have the server on @socket_path load the NULL-terminated @archives, and print the images' names.
 * It stops at the first failure. */
int cri_import_command(const char *socket_path, char *const *archives, struct err *err);

#endif
