/* SPDX-License-Identifier: Apache-2.0 */
/* What open_resolved() takes, on a system without Linux's headers. */
#ifndef WHERRY_DEPLOY_MACOS_OPENAT2_H
#define WHERRY_DEPLOY_MACOS_OPENAT2_H

struct open_how {
    unsigned flags, resolve;
};

enum {
    RESOLVE_NO_MAGICLINKS = 0,
    RESOLVE_NO_SYMLINKS = 1,
    RESOLVE_BENEATH = 2,
    RESOLVE_IN_ROOT = 4,
};

#endif
