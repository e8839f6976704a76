/* SPDX-License-Identifier: Apache-2.0 */
/*
 * shown_warnings - keeps a deploy from repeating the warnings of the deploy before it.
 *
 * A hash of each warning is stored in the user's cache directory, for each project. A warning about
 * data, or about a dangerous change, must always be printed, so do not pass it to this module. The
 * state is global, because a process runs only one deploy.
 */
#ifndef WHERRY_CLI_SERVICE_SHOWN_WARNINGS_H
#define WHERRY_CLI_SERVICE_SHOWN_WARNINGS_H

/* Load the warnings of the last deploy of the project that the text @project identifies. */
void shown_warnings_begin(const char *project);

/* Return true if the warning @text is to be printed: the last deploy did not have it, or
 * shown_warnings_begin() has not been called. Line and column numbers, such as ":12:3", are ignored
 * in the comparison. */
bool shown_warnings_admit(const char *text);

/* If the deploy has @succeeded, remember its warnings. Print how many repeated warnings were
 * suppressed. */
void shown_warnings_end(bool succeeded);

#endif
