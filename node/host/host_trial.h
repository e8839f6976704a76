/* SPDX-License-Identifier: Apache-2.0 */
/*
 * host_trial - tests whether this machine can be a node. The test imports an image and runs a
 * container with a network, a volume and limits. Then it tries each optional program that is
 * installed.
 *
 * The function names call the test a "trial". It runs in a child process with mount and network
 * namespaces of its own, so a daemon on the same machine is not disturbed. Blocking; the calling
 * process must be root and have a single thread.
 */
#ifndef WHERRY_NODE_HOST_HOST_TRIAL_H
#define WHERRY_NODE_HOST_HOST_TRIAL_H

#include "node/host/hostcheck.h"

/* Run the test and add its results to @checks: "failed" if no container runs, and "warning" for an
 * optional program that fails or hangs. The test's files are on the file system of @data_dir, which
 * need not exist, and are removed afterwards. */
void host_trial(const char *data_dir, struct host_checks *checks);

/* Test only the network (nftables, VXLAN and routing, with one made-up peer), and add the result to
 * @checks. */
void host_trial_network(struct host_checks *checks);

#endif
