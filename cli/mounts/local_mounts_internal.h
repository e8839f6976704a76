/* SPDX-License-Identifier: Apache-2.0 */
/*
 * local_mounts_internal - the types and steps shared by the files that implement local_mounts.h.
 *
 * A source is a local path that services mount, and its fate is how it gets into their containers.
 * The main steps are local_mounts_find(), local_mounts_scan(), local_mounts_compare() and
 * local_mounts_rewrite(), in this order.
 */
#ifndef WHERRY_CLI_MOUNTS_LOCAL_MOUNTS_INTERNAL_H
#define WHERRY_CLI_MOUNTS_LOCAL_MOUNTS_INTERNAL_H

#include "cli/common/files_scan.h"
#include "cli/compose/compose_mount_paths.h"
#include "cli/mounts/local_mounts.h"

enum source_kind {
    SOURCE_MISSING,
    SOURCE_FILE,
    SOURCE_FOLDER,
    SOURCE_SPECIAL, /* a socket, a device, a pipe */
};

enum source_fate {
    FATE_TRAVELS, /* every node that runs a task gets a copy */
    FATE_VOLUME,
    FATE_PART,    /* of the volume of a folder around it */
    FATE_MACHINE, /* the same path on the task's node */
};

/* A path that one or more services mount. */
struct source {
    char *name; /* as the reader has it: "./html", "../common", "~/music"; or see
                   local_mounts_claim() */
    char *path; /* absolute */
    char *real; /* with links resolved, as far as it exists */
    enum source_kind kind;
    bool writable;        /* by at least one service */
    bool replicated;      /* a service that mounts it has several tasks */
    bool elsewhere;       /* a service that mounts it cannot be tied to the called node */
    const char *unsuited; /* a service of it that needs what the called node lacks, or NULL */
    bool is_data;         /* a file that is evidently a program's own */
    bool is_wal;          /* an SQLite database in WAL mode */
    enum source_fate fate;
    struct source *root;              /* whose volume it is in, perhaps itself; or NULL */
    const char *part;                 /* its path in that volume, or in its own set */
    char *volume;                     /* the name that a volume of it has */
    const struct files_volume *known; /* that volume, if the cluster has it */
    bool in_place;                    /* it is the volume, on this very machine */
    const char *live_node;  /* FATE_MACHINE: another service writes to it there; or NULL */
    struct files_scan scan; /* without a digest if there is nothing to send */
    int64_t sent_bytes;
    int64_t updated; /* files that change in its volume */
    bool changed;    /* the services that mount it must be updated */
};

struct local_mounts {
    struct cli *cli;
    struct compose_project *project;
    struct local_mounts_options options;
    bool dry_run;
    char *folder;   /* of the Compose file */
    char *host;     /* the name of this machine */
    char *checkout; /* as in struct volume; NULL: the cluster is too old */
    struct files_look_reply look;
    struct source *sources; /* sorted by path */
    size_t n;
    struct buf questions; /* lines: what the user has to agree to */
    struct buf warnings;  /* lines */
};

/* local_mounts_absolute.c: turn bind mounts of paths that no node has into MOUNT_FILES. A source
 * whose name stays absolute is a directory on a node, and is never looked for on this machine. */
void local_mounts_claim(struct local_mounts *b);

/* True for a mount that local_mounts_claim() looks at. */
bool local_mounts_may_claim(const struct mount_spec *mount);

/* local_mounts_sources.c: fill b->sources with their fates, from the project, the disk and b->look.
 */
int local_mounts_find(struct local_mounts *b, struct err *err);

/* The source of that name, or NULL. */
struct source *local_mounts_source(const struct local_mounts *b, const char *name);

/* The volume that the cluster has for the folder or @file of that name, or NULL. */
const struct files_volume *local_mounts_known(const struct local_mounts *b, const char *name,
                                              bool file);

/* What @service mounts at @target as it is deployed now, or NULL. */
const struct mount_spec *local_mounts_deployed(const struct local_mounts *b, const char *service,
                                               const char *target);

/* True when the absolute @path is named like a file rather than a folder. */
bool local_mounts_is_like_file(const char *path);

/* Return the path of @inner relative to the directory @outer. Returns NULL if it is not in there,
 * or if a link leads out. */
const char *local_mounts_inside(const struct source *inner, const struct source *outer);

/* Free what @b holds. */
void local_mounts_release(struct local_mounts *b);

/* @path with links resolved, as far as it exists. The caller frees it. */
char *local_mounts_resolve(const char *path);

/* local_mounts_placement.c: what each service of @project requires of its node, for files.look. The
 * specs borrow from @project; the caller frees only the array. */
struct spec *local_mounts_requirements(const struct compose_project *project);

/* Do not tie the sources of a service to the called node if only other nodes can run it. */
void local_mounts_follow_services(struct local_mounts *b);

/* After local_mounts_scan(): say what became of the directories of such services. */
void local_mounts_warn_of_placement(struct local_mounts *b);

/* local_mounts_shared_writes.c: have read-only sources that another service writes to mounted live
 * instead of copied, or warn where that cannot be done. */
void local_mounts_keep_live(struct local_mounts *b);

/* True when a directory has nothing but empty files, and files such as .gitkeep or README. */
bool local_mounts_is_placeholder(const struct source *s);

/* local_mounts_scan.c: read the sources that have something to send. One that is too large to
 * travel may become a volume. */
int local_mounts_scan(struct local_mounts *b, struct err *err);

/* local_mounts_compare.c: ask the nodes what @s would change and cost; fills b->questions. */
int local_mounts_compare(struct local_mounts *b, struct source *s, struct err *err);

/* local_mounts_rewrite.c: turn the project's MOUNT_FILES into what their sources became, and add
 * the volumes. */
int local_mounts_rewrite(struct local_mounts *b, struct err *err);

/* Return the directory on this machine that serves as the volume of @s, which has in_place set. The
 * caller frees it. */
char *local_mounts_place(const struct source *s);

/* True when the volume of @root is a user's folder, on whichever node. */
bool local_mounts_is_folder(const struct source *root);

#endif
