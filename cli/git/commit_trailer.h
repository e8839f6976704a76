/* SPDX-License-Identifier: Apache-2.0 */
/* commit_trailer - the line by which a commit says that its dangerous findings are meant. Pure. */
#ifndef WHERRY_CLI_GIT_COMMIT_TRAILER_H
#define WHERRY_CLI_GIT_COMMIT_TRAILER_H

#define COMMIT_TRAILER "Wherry-Accept: dangerous"

/* Return true if a line of the commit's @message after the subject is COMMIT_TRAILER, in any case.
 * It need not be in the last paragraph, since a squash merge joins several messages. */
bool commit_trailer_accepts(const char *message);

#endif
