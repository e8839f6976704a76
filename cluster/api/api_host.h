/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_host - what a machine has of what a member needs. Included by api.h.
 */
#ifndef WHERRY_CLUSTER_API_API_HOST_H
#define WHERRY_CLUSTER_API_API_HOST_H

#include "base/record/record.h"

struct host_check {
    char *what;   /* "control groups" */
    char *result; /* "ok", "warning", "failed" */
    char *text;   /* what there is, or what is missing and what to do */
    char *reason; /* base/reason.h */
} RECORD(host_check);

struct host_checks {
    struct host_check *checks;
    size_t checks_n;
} RECORD(host_checks);

#endif
