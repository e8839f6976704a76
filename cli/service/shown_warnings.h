/* SPDX-License-Identifier: Apache-2.0 */
/*
 * shown_warnings - keeps a deploy from repeating the warnings of the deploy before it.
 *
 * The user's cache has a hash of each warning, for each project. A warning about data, or about a
 * dangerous change, must not pass through here. There is one deploy in a process.
 */
#ifndef WHERRY_CLI_SERVICE_SHOWN_WARNINGS_H
#define WHERRY_CLI_SERVICE_SHOWN_WARNINGS_H

#include <stdbool.h>

/* Load the warnings of the last deploy of the project that the text @project identifies. */
void shown_warnings_begin(const char *project);

/* Return true if the warning @text is to be printed: it is new, or no deploy has begun. Its
 * positions in files, such as ":12:3", do not count. */
bool shown_warnings_admit(const char *text);

/* If the deploy has @succeeded, remember its warnings. Say how many were left out. */
void shown_warnings_end(bool succeeded);

#endif
