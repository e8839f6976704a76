/* SPDX-License-Identifier: Apache-2.0 */
/*
 * checkout_name - names for the working copies of a project that deploy files into a volume.
 */
#ifndef WHERRY_BASE_FS_CHECKOUT_NAME_H
#define WHERRY_BASE_FS_CHECKOUT_NAME_H

/* Stands for all checkouts, so its deploy may delete any deployed file. */
#define FILES_ANY_CHECKOUT "any"

#endif
