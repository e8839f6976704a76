/* SPDX-License-Identifier: Apache-2.0 */
/*
 * local_mounts_internal - the types and steps shared by the files that implement local_mounts.h.
 *
 * A source is a local path that services mount, and its fate is how it gets into their containers.
 * The called node is the node that this client is connected to. The steps run in this order:
 *
 *     local_mounts_claim()              absolute paths that no node has become sources too
 *     local_mounts_find()               list the sources, and decide the fate of each
 *     local_mounts_follow_services()    mark the sources whose services need other nodes
 *     local_mounts_keep_live()          avoid copies of paths that another service writes to
 *     local_mounts_scan()               read the files to upload
 *     local_mounts_warn_of_placement()  warn of services that cannot run on the called node
 *     local_mounts_compare()            find out what each upload would change
 *     local_mounts_rewrite()            after the upload, rewrite the project's mounts
 */
#ifndef WHERRY_CLI_MOUNTS_LOCAL_MOUNTS_INTERNAL_H
#define WHERRY_CLI_MOUNTS_LOCAL_MOUNTS_INTERNAL_H

#include "cli/common/files_scan.h"
#include "cli/compose/compose_source.h"
#include "cli/mounts/local_mounts.h"

enum source_kind {
    SOURCE_MISSING,
    SOURCE_FILE,
    SOURCE_FOLDER,
    SOURCE_SPECIAL, /* a socket, a device, a pipe */
};

enum source_fate {
    FATE_TRAVELS, /* uploaded; every node that runs the service gets a copy */
    FATE_VOLUME,  /* stored in a volume of its own */
    FATE_PART,    /* stored in the volume of another source, a directory that contains it */
    FATE_MACHINE, /* bind-mounted from the same path on the container's node */
};

/* A path that one or more services mount. */
struct source {
    /* The path as the Compose reader gives it: "./html", "../common", "~/music". For absolute
     * names, see local_mounts_claim(). */
    char *name;
    char *path; /* absolute */
    char *real; /* @path with symbolic links resolved, as far as it exists */
    enum source_kind kind;
    bool writable;        /* at least one service mounts it writable */
    bool replicated;      /* a service that mounts it has several replicas */
    bool elsewhere;       /* a service that mounts it must be free to run on other nodes */
    const char *unsuited; /* a service that mounts it but cannot run on the called node, or NULL */
    bool is_data;         /* a file that a program writes: empty, acme.json or SQLite */
    bool is_wal;          /* an SQLite database in WAL mode */
    enum source_fate fate;
    /* The source whose volume contains this source. It is the source itself for FATE_VOLUME, and
     * NULL if there is no volume. */
    struct source *root;
    const char *part;                 /* its path inside that volume, or inside its uploaded copy */
    char *volume;                     /* the name of its volume, if it gets one */
    const struct files_volume *known; /* the volume named @volume, if it already exists */
    /* the local path itself serves as the volume; nothing is uploaded */
    bool in_place;
    /* For FATE_MACHINE, the node on which another service writes to the path, or NULL. */
    const char *live_node;
    struct files_scan scan; /* its files; the digest is empty if there is nothing to upload */
    int64_t sent_bytes;     /* the bytes that were uploaded, or would be in a dry run */
    int64_t updated;        /* the number of files that the upload changes in its volume */
    bool changed;           /* the services that mount it must be updated */
};

struct local_mounts {
    struct cli *cli;
    struct compose_project *project;
    struct local_mounts_options options;
    bool dry_run;
    char *folder; /* the directory of the Compose file */
    char *host;   /* the name of this machine */
    /* identifies this working copy of the project; NULL if the cluster is too old */
    char *checkout;
    struct files_look_reply look; /* what the cluster has: the stack's volumes and mounts */
    struct source *sources;       /* sorted by path */
    size_t n;
    struct buf questions; /* the changes that the user must confirm, one per line */
    struct buf warnings;  /* one per line */
};

/* local_mounts_absolute.c: find bind mounts of absolute paths that no node has, and turn them into
 * MOUNT_FILES, so that they become sources. A source whose name stays absolute is a directory on a
 * node, and is never looked for on this machine. */
void local_mounts_claim(struct local_mounts *b);

/* Return true if local_mounts_claim() might change @mount. */
bool local_mounts_may_claim(const struct mount_spec *mount);

/* local_mounts_classify.c: fill b->sources and decide the fate of each source, using the project,
 * the local disk and b->look. */
int local_mounts_find(struct local_mounts *b, struct err *err);

/* Return the source called @name, or NULL. */
struct source *local_mounts_source(const struct local_mounts *b, const char *name);

/* Return the cluster's existing volume for the source @name, or NULL. @file is true if the source
 * is a file, and false if it is a directory. */
const struct files_volume *local_mounts_known(const struct local_mounts *b, const char *name,
                                              bool file);

/* Return the mount that the currently deployed @service has at @target, or NULL. */
const struct mount_spec *local_mounts_deployed(const struct local_mounts *b, const char *service,
                                               const char *target);

/* Return true if the absolute @path looks like the name of a file ("app.conf", "Caddyfile") rather
 * than of a directory. */
bool local_mounts_is_like_file(const char *path);

/* Return the path of @inner relative to the directory @outer. Returns NULL if @inner is not inside
 * @outer, or if a symbolic link leads out of @outer. */
const char *local_mounts_inside(const struct source *inner, const struct source *outer);

/* Free what @b holds. */
void local_mounts_release(struct local_mounts *b);

/* Return @path with symbolic links resolved, as far as the path exists. The caller frees it. */
char *local_mounts_resolve(const char *path);

/* local_mounts_placement.c: return an array with one spec for each service of @project, for the API
 * call files.look. Each spec has only what the service requires of its node. The specs borrow from
 * @project; the caller frees only the array. */
struct spec *local_mounts_requirements(const struct compose_project *project);

/* Set `elsewhere` in the sources of each service that only other nodes can run, so that these
 * sources are uploaded instead of being used in place. */
void local_mounts_follow_services(struct local_mounts *b);

/* Add a warning to b->warnings for the directories of services that cannot run on the called node.
 * Call it after local_mounts_scan(). */
void local_mounts_warn_of_placement(struct local_mounts *b);

/* local_mounts_shared_writes.c: if another service writes to a read-only source, mount the source
 * directly, since a copy would go stale. Adds a warning where that is not possible. */
void local_mounts_keep_live(struct local_mounts *b);

/* Return true if the directory @s contains only empty files and files such as .gitkeep or README.
 */
bool local_mounts_is_placeholder(const struct source *s);

/* local_mounts_scan.c: read the files of the sources that must be uploaded. A source that is too
 * large to copy to every node may become a volume. */
int local_mounts_scan(struct local_mounts *b, struct err *err);

/* local_mounts_compare.c: ask the nodes which files uploading @s would change or destroy, and add
 * what the user must confirm to b->questions. */
int local_mounts_compare(struct local_mounts *b, struct source *s, struct err *err);

/* local_mounts_rewrite.c: rewrite each MOUNT_FILES mount of the project according to the fate of
 * its source, and add the sources' volumes to the project. */
int local_mounts_rewrite(struct local_mounts *b, struct err *err);

/* Return the directory on this machine that serves as the volume of @s, which has in_place set. The
 * caller frees it. */
char *local_mounts_place(const struct source *s);

/* Return true if the volume of @root is a user's own directory on some node, rather than storage
 * that Wherry manages. */
bool local_mounts_is_folder(const struct source *root);

/* Return true if a move has taken the volume of @s out of the user's directory, which is stale. */
bool local_mounts_has_moved(const struct source *s);

#endif
