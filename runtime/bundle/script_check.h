/* SPDX-License-Identifier: Apache-2.0 */
/*
 * script_check - refuse to start a script whose "#!" line ends in a carriage return.
 *
 * The kernel treats that byte as part of the interpreter's name, so the user sees only "No such
 * file or directory" for a script that exists. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_BUNDLE_SCRIPT_CHECK_H
#define WHERRY_RUNTIME_BUNDLE_SCRIPT_CHECK_H

struct bundle;
struct err;

/* Return ERR_FAILED if the program of @bundle, in the root @root_fd or in one of its mounts, is
 * such a script and cannot run. In doubt, return 0. */
int script_check(const struct bundle *bundle, int root_fd, struct err *err);

#endif
