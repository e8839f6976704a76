/* SPDX-License-Identifier: Apache-2.0 */
/*
 * submodule_url - choose the URLs from which a git submodule is fetched.
 *
 * A repository lists its submodules with the URLs that its authors use. But a git source (a
 * repository that the cluster deploys) has credentials for only one server and one transport. The
 * URLs are untrusted input. Pure functions; any thread.
 */
#ifndef WHERRY_CLI_GIT_SUBMODULE_URL_H
#define WHERRY_CLI_GIT_SUBMODULE_URL_H

/* Choose up to two URLs to try for a submodule. @url is the submodule's URL, and @source is the URL
 * of the git source. Each result is a new string or NULL. *@ret_direct is a copy of @url, or NULL
 * if the git source cannot use that transport. *@ret_other is an alternative URL for the same path.
 * If the submodule is on the git source's server, the alternative uses the source's transport, user
 * and port. Otherwise it uses https. */
void submodule_url_choose(const char *source, const char *url, char **ret_direct, char **ret_other);

/* Return @url as a new string, without a password or token. */
char *submodule_url_shown(const char *url);

#endif
