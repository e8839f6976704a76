/* SPDX-License-Identifier: Apache-2.0 */
/*
 * kit - unpack the files that build Wherry's OS image (the "kit", from deploy/os),
 * and check for the tools that they need. The files are built into the binary.
 */
#ifndef WHERRY_CLI_OS_KIT_H
#define WHERRY_CLI_OS_KIT_H

#include "cli/machine/subprocess.h"

/* A program, and the Debian package that has it. */
struct kit_tool {
    const char *program, *package;
};

/* Check that all @tools are installed, after adding the sbin directories to PATH. @tools ends with
 * a zeroed entry. If a tool is missing, fails with ERR_NOTFOUND and a message with the apt command
 * that installs it. */
int kit_require(const struct kit_tool *tools, struct err *err);

/* Create the temporary directory @scratch, and unpack the files into its subdirectory "kit". The
 * caller releases @scratch. */
int kit_unpack(struct scratch *scratch, struct err *err);

#endif
