/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_standalone - the verbs about containers that belong to no stack, and about the volumes of a
 * machine; part of api.h.
 *
 * Such a container is called by its name ("web") or its id ("c-web"); requests begin with a node
 * and a container as those of api_container.h do. They work on a machine that is no member of a
 * cluster too. Those about volumes begin with a node alone.
 */
#ifndef WHERRY_CLUSTER_API_API_STANDALONE_H
#define WHERRY_CLUSTER_API_API_STANDALONE_H

#include "store/spec/docker_run.h"

/* The image is to be on the machine already: ERR_NOTFOUND says that it is not. Of the spec counts
 * what makes a container; with networks it becomes one of the cluster (store/spec/docker_run.h). */
struct container_create_request {
    char *node;
    char *container; /* its name: at most 30 of a-z, 0-9 and -; "": one is made up */
    struct spec spec;
    char *restart; /* "no", "on-failure", "always", "unless-stopped" */
    int64_t retries_max;
    bool auto_remove;
    bool held; /* … not before its end was looked at, or a minute has passed */
} RECORD(container_create_request);

struct container_create_reply {
    char *id;
    char *name;
} RECORD(container_create_reply);

struct container_stop_request {
    char *node;
    char *container;
    bool has_grace;
    int64_t grace_ms;
    bool restart; /* start it again */
} RECORD(container_stop_request);

struct container_remove_request {
    char *node;
    char *container;
    bool force; /* also when it runs */
} RECORD(container_remove_request);

/* Those that do not run and are not to. */
struct container_idle_reply {
    char **ids;
    size_t ids_n;
} RECORD(container_idle_reply);

struct volume_request {
    char *node;
    char *volume;
    /* To be made: as struct volume has them (store/model.h). Those of a type take a cluster. */
    struct pair *options;
    size_t options_n;
    struct pair *labels;
    size_t labels_n;
    bool row_only; /* only in the state: the first task that mounts it gives it a home */
} RECORD(volume_request);

struct volume_remove_request {
    char *node;
    char *volume;
    bool force;    /* also when services of the cluster have their data in it */
    bool row_only; /* only from the state, for one that has no folder; @node is its home */
    bool only_old; /* refuse unless it is data that was replaced or left behind */
} RECORD(volume_remove_request);

struct volume_prune_request {
    char *node;
    bool all; /* named ones too */
    bool dry_run;
} RECORD(volume_prune_request);

/* Pack all of a volume into an archive, or unpack one: jobs, as those of containers
 * (api_container.h), whose requests begin so. */
struct volume_copy_request {
    char *node;
    char *container; /* "" */
    char *volume;
    char *snapshot; /* to pack: of this one, or "" as it is now */
    char *upload;   /* to unpack: the archive, which is deleted */
    char *digest;   /* … and what it must have: "sha256:…", as packing said */
    bool replace;   /* … and what is in the volume goes */
} RECORD(volume_copy_request);

/* volume.files: list a directory of a volume as it is now. In names and paths, \xNN stands for a
 * byte that is not printable UTF-8 (runtime/volume/volume_files.h). */
struct volume_files_request {
    char *node;
    char *volume;
    char *path; /* "": the top */
} RECORD(volume_files_request);

struct volume_file_info {
    char *name;
    char *type; /* "file", "dir", "symlink", ... */
    int64_t size_bytes;
    int64_t modified_ms;
} RECORD(volume_file_info);

struct volume_files_reply {
    struct volume_file_info *files;
    size_t files_n;
    bool cut; /* the directory has more entries than these */
} RECORD(volume_files_reply);

/* volume.read: read a piece of a regular file. The node keeps nothing between two pieces. */
struct volume_read_request {
    char *node;
    char *volume;
    char *path;
    int64_t offset;
    char *stamp; /* from the reply for offset 0; every other offset requires it */
} RECORD(volume_read_request);

struct volume_read_reply {
    struct bytes data;  /* empty at the end of the file */
    int64_t size_bytes; /* of the whole file */
    char *stamp;
    bool changed; /* the file has been written to since its first piece */
} RECORD(volume_read_reply);

/* A volume's home is elsewhere from now on: its content was brought there. */
struct volume_home_request {
    char *volume;
    char *from; /* a member's name; "": it had none */
    char *to;   /* … ; "": the one that is called */
} RECORD(volume_home_request);

/* Make a stale copy of a replicated volume the primary. */
struct volume_promote_request {
    char *node;
    char *volume;
    bool accept_loss; /* false: only say how old it is */
} RECORD(volume_promote_request);

struct volume_promote_reply {
    int64_t written_ms; /* it has the data of that time; 0: it is an ordinary directory */
    bool done;
} RECORD(volume_promote_reply);

/* Of a replicated volume. */
struct copies_info {
    char *state; /* store/replication/replication_text.h; "": it has one copy */
    char *second_node;
    int64_t behind_ms;      /* when the second copy was last current; 0: it is, or never was */
    int64_t percent;        /* of a resync under way */
    int64_t reserved_bytes; /* on each of the two nodes */
    char *error;
    bool moving;         /* a user's move is under way, of it or of the volumes that go with it */
    bool held;           /* the last one was given up, as @error says */
    bool failed;         /* the primary copy cannot be used */
    bool mounting;       /* its node has yet to mount it */
    int64_t verified_ms; /* when the copies were last compared; 0: never */
} RECORD(copies_info);

/* Values of volume_info.status. */
#define VOLUME_NOT_MOUNTED "not mounted" /* of a replicated volume */
#define VOLUME_AVAILABLE   "available"
#define VOLUME_MISSING     "missing"     /* it has held data, which is not there now */
#define VOLUME_NODE_DOWN   "node down"   /* its home is down, or does not answer */
#define VOLUME_NODE_GONE   "node gone"   /* its home is no longer in the cluster */
#define VOLUME_NOT_CREATED "not created" /* no task has mounted it yet */

/* Of data that was replaced or left behind. It is empty for any other volume. */
struct old_data_info {
    char *reason; /* for people */
    char *volume; /* into which it can be restored; "": its service was removed */
    int64_t since_ms;
    char *entry; /* the only path of that volume that it has; "": it has all */
} RECORD(old_data_info);

struct volume_info {
    char *name;
    char *node;
    char *path;
    int64_t size_bytes;
    bool size_cut;                           /* there is more: the count was given up */
    int64_t limit_bytes;                     /* the most it may take; 0: no limit */
    bool anonymous;                          /* made for one container, and going with it */
    char *stack FIELD(.scope = SCOPE_STACK); /* whose it is, "": none's that the cluster knows */
    bool home;                               /* the stack's services have it here */
    char **users;                            /* containers of this machine: names, or ids */
    size_t users_n;
    char **services FIELD(.scope = SCOPE_STACK); /* of the cluster that mount it */
    size_t services_n;
    int64_t created_ms;
    char *slot; /* whose slot volume it is, "app.db.1"; "": none's */
    char *status;
    struct copies_info copies;
    struct old_data_info old;
} RECORD(volume_info);

struct volume_list_reply {
    struct volume_info *volumes;
    size_t volumes_n;
} RECORD(volume_list_reply);

/* A snapshot of a volume: what was in it at one moment. */
struct snapshot_request {
    char *node;
    char *volume; /* to list: "" for all */
    char *name;   /* to create: "" is given one by the time */
    bool running; /* to create: its containers are not frozen meanwhile */
} RECORD(snapshot_request);

struct snapshot_info {
    char *volume;
    char *name;
    char *node;
    int64_t created_ms;
    int64_t frozen_ms; /* of one that was just made: how long containers stood still for it */
} RECORD(snapshot_info);

struct snapshot_list_reply {
    struct snapshot_info *snapshots;
    size_t snapshots_n;
} RECORD(snapshot_list_reply);

#endif
