/* SPDX-License-Identifier: Apache-2.0 */
/*
 * submodule_url - where a submodule is fetched from.
 *
 * A repository names its submodules as its authors reach them, but a source has credentials for
 * only one server and one transport. The URLs are hostile. Pure; any thread.
 */
#ifndef WHERRY_CLI_GIT_SUBMODULE_URL_H
#define WHERRY_CLI_GIT_SUBMODULE_URL_H

/* Set the URLs to try for the submodule at @url of the source at @source, as new strings or NULL.
 * *@ret_direct is @url, unless the source cannot use its transport. *@ret_other is a different URL
 * for the same path: on the source's server it has the source's transport, user and port, and
 * elsewhere it is https. */
void submodule_url_choose(const char *source, const char *url, char **ret_direct, char **ret_other);

/* Return @url as a new string, without a password or token. */
char *submodule_url_shown(const char *url);

#endif
