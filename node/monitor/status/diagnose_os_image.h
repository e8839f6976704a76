/* SPDX-License-Identifier: Apache-2.0 */
/*
 * diagnose_os_image - what `wherry status` says about a node's operating system image. Pure.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_OS_IMAGE_H
#define WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_OS_IMAGE_H

#include <stdint.h>

struct health_reply;
struct node;
struct service;
struct view;

/* Add a finding each if the image of @node is outdated at @now_ms, is on trial, or was fallen back
 * to after a failed update. */
void diagnose_os_image(const struct node *node, int64_t now_ms, struct health_reply *to);

/* Add at most one finding if a task of @service can write to a host path that its node's image
 * keeps only in memory. */
void diagnose_os_image_paths(const struct view *view, const struct service *service,
                             struct health_reply *to);

#endif
