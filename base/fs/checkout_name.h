/* SPDX-License-Identifier: Apache-2.0 */
/*
 * checkout_name - names for the working copies of a project that deploy files into a volume.
 */
#ifndef WHERRY_BASE_FS_CHECKOUT_NAME_H
#define WHERRY_BASE_FS_CHECKOUT_NAME_H

/* A deploy sends this in place of the name of its working copy when it mirrors a directory. It may
 * then also delete the files that other working copies have deployed. */
#define FILES_ANY_CHECKOUT "any"

#endif
