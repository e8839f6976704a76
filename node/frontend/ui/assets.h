/* SPDX-License-Identifier: Apache-2.0 */
/*
 * assets - the files of the web UI, which build.sh compiles into the binary.
 */
#ifndef WHERRY_NODE_FRONTEND_UI_ASSETS_H
#define WHERRY_NODE_FRONTEND_UI_ASSETS_H

#include <stddef.h>

struct asset {
    const char *path; /* "/page/main.js" */
    const char *type;
    const char *etag; /* with its quotes */
    bool gzipped;
    const unsigned char *data;
    size_t len;
};

/* The last entry has a NULL path. In a binary that was built without the web UI, it is the only
 * entry. */
extern const struct asset assets[];

#define ASSETS_MISSING                                                                             \
    "this wherry binary was built without the web UI: install Node.js 26, run 'sudo make deps', "  \
    "then rebuild it"

#endif
