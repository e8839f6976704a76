/* SPDX-License-Identifier: Apache-2.0 */
/*
 * embedded_build_files - unpack the files of deploy/os, which are built into the binary, and check
 * for the tools that they need.
 */
#ifndef WHERRY_CLI_OS_EMBEDDED_BUILD_FILES_H
#define WHERRY_CLI_OS_EMBEDDED_BUILD_FILES_H

#include "cli/machine/subprocess.h"

/* A program, and the Debian package that has it. */
struct kit_tool {
    const char *program, *package;
};

/* ERR_NOTFOUND with the apt command if any of @tools, which ends with an empty one, is missing. It
 * adds the sbin directories to PATH. */
int kit_require(const struct kit_tool *tools, struct err *err);

/* Create @scratch, which the caller releases, and unpack the files into its directory "kit". */
int kit_unpack(struct scratch *scratch, struct err *err);

#endif
