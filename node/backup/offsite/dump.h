/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dump - run a service's dump command in a container, and write its output to a file. Any
 * thread.
 */
#ifndef WHERRY_NODE_BACKUP_OFFSITE_DUMP_H
#define WHERRY_NODE_BACKUP_OFFSITE_DUMP_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

struct err;
struct runtime;
struct secret_mask;

enum {
    DUMP_DEADLINE_MS = 6 * 3600 * 1000,
    DUMP_SILENCE_MS = 30 * 60 * 1000,
};

/* The parameters of one dump. All pointers are borrowed. */
struct dump {
    struct runtime *rt;
    const char *container;
    const struct secret_mask *mask; /* hides the container's secrets in error messages */
    char *const *command;
    size_t command_n;
    const char *path;      /* the output file, which is overwritten */
    int64_t reserve_bytes; /* disk space that must stay free (volume_capture_room()) */
    int64_t max_bytes;     /* the largest allowed output; 0: no limit */
    int64_t deadline_ms;   /* the time limit for the whole dump */
    int64_t silence_ms;    /* how long the command may go without writing output */
    const atomic_bool *cancel;
    _Atomic int64_t *bytes; /* receives the number of bytes written so far */
};

/* Return the NULL-terminated arguments that run @command. A shell script ("sh", "-c", SCRIPT) is
 * wrapped so that it fails as soon as any of its commands fails, even inside a pipe. The caller
 * frees the array, but not the strings. Pure. */
const char **dump_arguments(char *const *command, size_t n);

/* Run the dump command, and block until it ends. Succeeds only if the command exits with 0 and has
 * written some output. Errors other than ERR_CANCELED have REASON_DUMP_FAILED, and their message
 * ends with the last part of the command's stderr, with secrets hidden. */
int dump_run(const struct dump *dump, struct err *err);

#endif
