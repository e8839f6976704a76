/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cri_import - the command "wherry-cri import".
 */
#ifndef WHERRY_RUNTIME_CRI_IMAGE_CRI_IMPORT_H
#define WHERRY_RUNTIME_CRI_IMAGE_CRI_IMPORT_H

struct err;

/* Ask the server on @socket_path to load each image archive in the NULL-terminated list @archives,
 * and print the images' names to stdout. Stops at the first failure. */
int cri_import_command(const char *socket_path, char *const *archives, struct err *err);

#endif
