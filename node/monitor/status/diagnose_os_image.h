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

/* Add a finding to @to for each of these cases: the OS image of @node is outdated at @now_ms; the
 * node has booted a new image on trial, and has not yet decided to keep it; an update has failed,
 * and the node has returned to its previous image. */
void diagnose_os_image(const struct node *node, int64_t now_ms, struct health_reply *to);

/* Add at most one finding to @to if a task of @service can write to a host path that the node's OS
 * image keeps only in memory, so that the data is lost at a reboot. */
void diagnose_os_image_paths(const struct view *view, const struct service *service,
                             struct health_reply *to);

#endif
