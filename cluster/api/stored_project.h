/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stored_project - all that the Compose reader read for a deploy from the command line, so that the
 * web UI can read it again with a change.
 *
 * The command line collects it (cli/compose/compose_inputs.h) and sends it with the deploy. The
 * node keeps it encrypted (node/security/trust/project_encryption.h), and gives all of it only to
 * the confined process of an update (cli/service/web_ui_edit.h). Mounted files and build contexts
 * are not in it: an update keeps those that are deployed.
 */
#ifndef WHERRY_CLUSTER_API_STORED_PROJECT_H
#define WHERRY_CLUSTER_API_STORED_PROJECT_H

#include "store/model.h"

enum stored_kind {
    STORED_NAMED,    /* a Compose file of the command line; they are merged in their order */
    STORED_INCLUDED, /* one that include or extends names */
    STORED_PRIVATE,  /* an env file, a secret, a config or the like: only its name is shown */
} WORDS(stored_kind);

struct stored_file {
    char *path; /* absolute, on the machine that deployed it */
    enum stored_kind kind;
    struct bytes data FIELD(.secret = true);
} RECORD(stored_file);

struct stored_project {
    bool too_large;            /* for STORED_PROJECT_MAX: all else is empty */
    struct stored_file *files; /* the first is the main Compose file */
    size_t files_n;
    struct pair *variables FIELD(.secret = true); /* that were used, and had a value */
    size_t variables_n;
    char **secret_names; /* those of them that came from a sops file, and must stay secrets */
    size_t secret_names_n;
    char **profiles; /* these two as in struct compose_options */
    size_t profiles_n;
    char **services;
    size_t services_n;
    char *home;   /* $HOME, for paths that begin with "~" */
    char *digest; /* of what the reader made of it all */
} RECORD(stored_project);

/* The length of the main file's directory in its path, with the slash. @project must have files. */
size_t stored_project_directory_len(const struct stored_project *project);

/* How users know @file of @project: its path from that directory, or the whole. Borrowed. */
const char *stored_file_name(const struct stored_project *project, const struct stored_file *file);

/* Decode @len bytes, which any deployer may have sent. ERR_CORRUPT; ERR_TOOBIG if it says that it
 * was too large. On success it has a main file, and all paths are absolute. */
int stored_project_decode(const void *data, size_t len, struct stored_project *ret,
                          struct err *err);

#endif
