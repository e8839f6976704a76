/* SPDX-License-Identifier: Apache-2.0 */
/*
 * node_os_image - what a node reports about the operating system image that it was booted from
 * (docs/operate/os-image.md). The report is part of the node's row, and empty on any other system.
 */
#ifndef WHERRY_STORE_NODE_NODE_OS_IMAGE_H
#define WHERRY_STORE_NODE_NODE_OS_IMAGE_H

#include "base/record/record.h"

enum {
    OS_IMAGE_VERSION_MAX = 63, /* characters */
};

struct node_os_image {
    char *version;       /* names the build; "": the node does not run the image */
    int64_t built_ms;    /* when the image's packages were downloaded; 0: unknown */
    bool on_trial;       /* after an update: the node may still fall back to the old image */
    char *failed_update; /* the last version that failed, so that the node fell back; "": none */
} RECORD(node_os_image);

#endif
