/* SPDX-License-Identifier: Apache-2.0 */
/*
 * any_checkout_name - the special name for "any checkout of the project".
 *
 * A deploy that copies project files into a volume names the checkout (working copy) that they come
 * from, so that it does not delete files that were deployed from other checkouts.
 */
#ifndef WHERRY_BASE_FS_ANY_CHECKOUT_NAME_H
#define WHERRY_BASE_FS_ANY_CHECKOUT_NAME_H

/* A deploy that mirrors a directory sends this instead of its checkout's name. The deploy may then
 * also delete files that came from other checkouts. */
#define FILES_ANY_CHECKOUT "any"

#endif
