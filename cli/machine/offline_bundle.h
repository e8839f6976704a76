/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offline_bundle - unpack and deploy a bundle: one file with everything that machines without
 * internet access need. It is a tar archive of a folder:
 *
 *     format         "wherry bundle 1"
 *     SHA256SUMS     of all other files
 *     programs/      as binaries.h gathers them
 *     packages.tar   an apt repository with crun and the binaries' libraries; may be missing
 *     images/N.tar   from 0 on
 *     stack          the struct compose_project as it was read, with variables and secrets
 *     manifests      an empty file, if the stack was read from Kubernetes manifests
 *     project/       the files and folders that it mounts
 *     cluster.yaml   may be missing
 *
 * Whoever made it decides what runs as root on the machines.
 */
#ifndef WHERRY_CLI_MACHINE_OFFLINE_BUNDLE_H
#define WHERRY_CLI_MACHINE_OFFLINE_BUNDLE_H

struct cli;
struct err;

#define BUNDLE_FORMAT     "wherry bundle 1\n"
#define BUNDLE_SINCE_HELP "base of a delta bundle, if it is not in the same directory"

/* Unpack the bundle at @path into the folder @root, and check it. If it is a difference
 * (offline_bundle_delta.h), @since is its base, or NULL. */
int bundle_unpack(const char *path, const char *since, const char *root, struct err *err);

/* Load the images of an unpacked bundle, deploy its stack, and wait until that runs. */
int bundle_deploy(struct cli *cli, const char *root, struct err *err);

#endif
