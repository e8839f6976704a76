/* SPDX-License-Identifier: Apache-2.0 */
/*
 * shebang - refuse to start a script whose "#!" line ends in a carriage return.
 *
 * The kernel treats that byte as part of the interpreter's name, so the user sees only "No such
 * file or directory" for a script that exists. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_BUNDLE_SHEBANG_H
#define WHERRY_RUNTIME_BUNDLE_SHEBANG_H

struct bundle;
struct err;

/* Return ERR_FAILED if the program that @bundle runs is such a script and cannot run. The program
 * is looked up in the root directory @root_fd and in the container's mounts. Returns 0 if the check
 * is inconclusive. */
int shebang_check(const struct bundle *bundle, int root_fd, struct err *err);

#endif
