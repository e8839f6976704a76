/* SPDX-License-Identifier: Apache-2.0 */
/*
 * host_self_test - do once what a node does: import an image, and run a container with a network, a
 * volume and limits. Then use each optional program that is installed.
 *
 * It all happens in a child with mount and network namespaces of its own, so a daemon on the same
 * machine is not disturbed. Blocking; needs root and a single thread.
 */
#ifndef WHERRY_NODE_HOST_HOST_SELF_TEST_H
#define WHERRY_NODE_HOST_HOST_SELF_TEST_H

#include "node/host/hostcheck.h"

/* Add the results to @checks: "failed" if no container runs, and "warning" for an optional program
 * that fails or hangs.
 * The files of the trial are on the file system of @data_dir, which need not exist, and are removed
 * afterwards. */
void host_trial(const char *data_dir, struct host_checks *checks);

/* Try only the network: nftables, VXLAN and routing, with one peer that is not there. */
void host_trial_network(struct host_checks *checks);

#endif
