/* SPDX-License-Identifier: Apache-2.0 */
/* container_signal - parse the names of signals that can be sent to a container. Pure functions;
 * any thread. */
#ifndef WHERRY_BASE_CONTAINER_CONTAINER_SIGNAL_H
#define WHERRY_BASE_CONTAINER_CONTAINER_SIGNAL_H

/* Return the number of the signal @name, such as "HUP", "sighup", "1", "RTMIN+3" or "RTMAX-3".
 * Returns 0 if there is no such signal. */
int container_signal_number(const char *name);

/* Return @name in a form that nodes of release 0.8.0 also accept: the signal's number if they would
 * reject the name, otherwise the name itself. The caller frees the result. Returns NULL if @name is
 * NULL. */
char *container_signal_text(const char *name);

#endif
