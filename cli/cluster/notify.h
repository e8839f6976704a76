/* SPDX-License-Identifier: Apache-2.0 */
/*
 * notify - the part of 'wherry cluster notify' that other commands use.
 */
#ifndef WHERRY_CLI_CLUSTER_NOTIFY_H
#define WHERRY_CLI_CLUSTER_NOTIFY_H

#include "cluster/api/api.h"

/* Guess the kind of notifier from @url. The default is a webhook. */
enum notifier_kind notify_guess_kind(const char *url);

#endif
