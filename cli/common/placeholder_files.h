/* SPDX-License-Identifier: Apache-2.0 */
/*
 * placeholder_files - detect files in a checkout that do not hold their real content: Git
 * LFS pointers, and files that sops has encrypted.
 */
#ifndef WHERRY_CLI_COMMON_PLACEHOLDER_FILES_H
#define WHERRY_CLI_COMMON_PLACEHOLDER_FILES_H

struct compose_project;
struct files_scan;

/* If @scan contains a Git LFS pointer file, add a finding (a problem that the deploy reports) of
 * severity DEPLOY_DANGEROUS to @project and return its message, which the caller shows. Otherwise
 * return NULL. @what names the scanned path in the message, such as "./www". */
const char *placeholder_files_report_lfs(struct compose_project *project,
                                         const struct files_scan *scan, const char *what);

/* Return the path in @scan of a file that sops has encrypted, or NULL. If the scan has several
 * files, only the first 200 with an ending such as .env, .yaml or .json are checked. */
const char *placeholder_files_find_encrypted(const struct files_scan *scan);

#endif
