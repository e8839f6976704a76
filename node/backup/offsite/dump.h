/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dump - run a service's dump command in a container, and write its output to a file. Any thread.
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

/* Everything is borrowed. */
struct dump {
    struct runtime *rt;
    const char *container;
    const struct secret_mask *mask; /* of that container */
    char *const *command;
    size_t command_n;
    const char *path;      /* of the file, which is replaced */
    int64_t reserve_bytes; /* as for volume_capture_room() */
    int64_t max_bytes;     /* 0: no limit */
    int64_t deadline_ms;   /* for all of it */
    int64_t silence_ms;    /* without output */
    const atomic_bool *cancel;
    _Atomic int64_t *bytes; /* counts the output */
};

/* The NULL-terminated arguments that run @command. A shell's script ("sh", "-c", SCRIPT) fails as
 * soon as any of its commands does, also in a pipe. Free only the array. Pure. */
const char **dump_arguments(char *const *command, size_t n);

/* Run it. It succeeds only if the command exits with 0 and has written something. Errors other than
 * ERR_CANCELED have REASON_DUMP_FAILED, and the masked end of the command's stderr. Blocks. */
int dump_run(const struct dump *dump, struct err *err);

#endif
