/* SPDX-License-Identifier: Apache-2.0 */
/*
 * notify - what other commands need of 'wherry notify'.
 */
#ifndef WHERRY_CLI_CLUSTER_NOTIFY_H
#define WHERRY_CLI_CLUSTER_NOTIFY_H

#include "cluster/api/api.h"

/* The kind of notifier that @url looks like; a webhook if it looks like none. */
enum notifier_kind notify_guess_kind(const char *url);

#endif
