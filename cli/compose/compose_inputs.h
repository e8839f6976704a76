/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_inputs - record the files and variables that the Compose reader used, so that
 * the cluster can store them and the project can be read again later.
 *
 *     struct compose_inputs inputs = {0};
 *     compose_load(&(struct compose_options){..., .inputs = &inputs}, &project, &errors);
 *     compose_inputs_encode(&inputs, &project, &bytes);
 *     compose_inputs_release(&inputs);
 *
 * The .env file itself is not recorded, but the variables used from it are. Build secrets are not
 * recorded, because the cluster never stores them.
 */
#ifndef WHERRY_CLI_COMPOSE_COMPOSE_INPUTS_H
#define WHERRY_CLI_COMPOSE_COMPOSE_INPUTS_H

#include "cli/compose/compose.h"
#include "cluster/api/stored_project.h"

struct compose_inputs {
    struct stored_project stored;
    size_t bytes; /* the total size of the recorded files and variables */
    bool replay;  /* the project is being read from a recording, so build secrets are missing */
};

/* Record the file at @path with its @data. Does nothing if @inputs is NULL, or if the file is
 * already recorded. */
void compose_inputs_add_file(struct compose_inputs *inputs, enum stored_kind kind, const char *path,
                             const struct buf *data);

/* Record the variable @name with its @value. Set @secret if the value came from an encrypted file.
 * Does nothing if @inputs is NULL, or if the variable is already recorded. */
void compose_inputs_add_variable(struct compose_inputs *inputs, const char *name, const char *value,
                                 bool secret);

/* Record $HOME, and the profiles and services that @options select. @inputs may be NULL. */
void compose_inputs_add_options(struct compose_inputs *inputs,
                                const struct compose_options *options);

/* Return the recorded file at the absolute, normalized @path, or NULL. */
const struct stored_file *compose_inputs_find_file(const struct stored_project *stored,
                                                   const char *path);

/* Return the recorded value of the variable @name, or NULL. */
const char *compose_inputs_find_variable(const struct stored_project *stored, const char *name);

/* Return a hex digest of @project as the reader returned it, leaving out its builds. The caller
 * frees the string. */
char *compose_inputs_digest(const struct compose_project *project);

/* Encode the recording @inputs and append it to @out, for use as deploy_request.stored. @project is
 * the project that was read from these inputs. */
void compose_inputs_encode(struct compose_inputs *inputs, const struct compose_project *project,
                           struct buf *out);

/* Free the recording. */
void compose_inputs_release(struct compose_inputs *inputs);

#endif
