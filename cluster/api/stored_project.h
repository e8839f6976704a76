/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stored_project - the files and variables that a deploy from the command line has read. They are
 * stored for 'wherry checkout', and so that the web UI can deploy the project again with an edit.
 *
 * The command line collects this record (cli/compose/compose_inputs.h) and sends it with
 * the deploy. The node keeps the record encrypted (node/security/trust/project_encryption.h), and
 * gives it only to those who may read its secrets, and to the confined process that applies an edit
 * (cli/service/stored_update.h). Mounted files and build contexts are not stored: an edit keeps the
 * deployed mounts and images.
 */
#ifndef WHERRY_CLUSTER_API_STORED_PROJECT_H
#define WHERRY_CLUSTER_API_STORED_PROJECT_H

#include "store/model.h"

enum stored_kind {
    STORED_NAMED,    /* a Compose file named on the command line; these are merged in order */
    STORED_INCLUDED, /* a Compose file that "include" or "extends" refers to */
    STORED_PRIVATE,  /* an env file, a secret, a config or the like: only its name is shown */
} WORDS(stored_kind);

struct stored_file {
    char *path; /* absolute, on the machine that deployed it */
    enum stored_kind kind;
    struct bytes data FIELD(.secret = true);
} RECORD(stored_file);

struct stored_project {
    bool too_large; /* the project exceeded STORED_PROJECT_MAX, so all other fields are empty */
    struct stored_file *files; /* the first is the main Compose file */
    size_t files_n;
    struct pair *variables FIELD(.secret = true); /* the variables that were used and set */
    size_t variables_n;
    char **secret_names; /* the variables that came from a sops file, and must stay secrets */
    size_t secret_names_n;
    char **profiles; /* @profiles, @services and @no_deps are as in struct compose_options */
    size_t profiles_n;
    char **services;
    size_t services_n;
    bool no_deps;
    char *home;   /* $HOME, for paths that begin with "~" */
    char *digest; /* the digest of the parsed project */
    /* Instead of all that: the encoded struct pasted_source of a deploy from the web UI. */
    struct bytes pasted FIELD(.secret = true);
} RECORD(stored_project);

/* Return the length of the directory part of the main Compose file's path, including the final
 * slash. @project must have files. */
size_t stored_project_directory_len(const struct stored_project *project);

/* Return the name to show for @file: its path relative to the main Compose file's directory, or its
 * absolute path if it is outside that directory. The string is borrowed from @file. */
const char *stored_file_name(const struct stored_project *project, const struct stored_file *file);

/* Decode the @len untrusted bytes at @data into @ret. Returns ERR_CORRUPT if they are invalid, or
 * ERR_TOOBIG if the record has too_large set. On success @ret has either pasted files or a main
 * Compose file, and all paths are absolute. */
int stored_project_decode(const void *data, size_t len, struct stored_project *ret,
                          struct err *err);

#endif
