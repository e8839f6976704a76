/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offline_bundle - unpack and deploy a bundle: one file with everything that machines without
 * internet access need. It is a tar archive of a folder:
 *
 *     format         "wherry bundle 1"
 *     SHA256SUMS     checksums of all other files
 *     programs/      Wherry's packages and archives (binaries.h)
 *     packages.tar   an apt repository with crun and the binaries' libraries; may be missing
 *     images/N.tar   the container images, numbered from 0
 *     stack          the struct compose_project as it was read, with variables and secrets
 *     manifests      an empty file, if the stack was read from Kubernetes manifests
 *     project/       the files and folders that the stack mounts
 *     cluster.yaml   the cluster's machines and settings; may be missing
 *
 * A bundle must come from a trusted source, because its contents run as root on the machines.
 */
#ifndef WHERRY_CLI_MACHINE_OFFLINE_BUNDLE_H
#define WHERRY_CLI_MACHINE_OFFLINE_BUNDLE_H

struct cli;
struct err;

#define BUNDLE_FORMAT     "wherry bundle 1\n"
#define BUNDLE_SINCE_HELP "base of a delta bundle, if it is not in the same directory"

/* Unpack the bundle at @path into the directory @root, and verify its checksums. For a delta bundle
 * (bundle_delta.h), @since is the path of its base bundle, or NULL to look for the base
 * beside @path. */
int offline_bundle_unpack(const char *path, const char *since, const char *root, struct err *err);

/* Load the images of the bundle that is unpacked in @root, deploy its stack, and wait until the
 * stack runs. */
int offline_bundle_deploy(struct cli *cli, const char *root, struct err *err);

#endif
