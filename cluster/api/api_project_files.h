/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_project_files - the API methods that upload the files beside a Compose file into the cluster;
 * part of api.h.
 *
 *     files.look       what did earlier deploys make of the stack's mounts?
 *                      files_look_request -> files_look_reply
 *     files.path       does a node lack this absolute path?
 *                      files_path_request -> files_path_reply
 *     files.offer      which blobs of this file set (base/fs/fileset.h) does the node lack?
 *                      files_request -> files_offer_reply
 *     files.upload     those blobs, end to end, in pieces as with image.upload
 *                      upload_request -> upload_reply
 *     files.put        verify them and list the set
 *                      files_request -> empty
 *     files.fetch      have another node get it too
 *                      files_request -> empty
 *     files.compare    what would the set change in a volume, and did a program write there?
 *                      files_compare_request -> files_compare_reply
 */
#ifndef WHERRY_CLUSTER_API_API_PROJECT_FILES_H
#define WHERRY_CLUSTER_API_API_PROJECT_FILES_H

#include "store/model.h"

enum {
    FILES_KEEPERS = 3,    /* this many nodes keep every set, whether they run its tasks or not */
    FILES_NAMED_MAX = 10, /* paths in a reply; the rest is counted */
    FILES_PARTS_MAX = 1024,
    FILES_CHECKOUT_LEVEL =
        10,                /* from this feature level on, nodes know checkouts and follow links */
    FILES_CALL_MS = 60000, /* for a call about a small set */
    FILES_BYTES_PER_MS = 500, /* the slowest link or disk that a call waits for */
};

struct files_look_request {
    char *stack;
    char *folder; /* the directory of the Compose file on the caller's machine */
    /* with @inode and @born_ms, tells if the node sees the same @folder */
    int64_t device;
    int64_t inode;
    int64_t born_ms;    /* when @folder was created */
    bool sends;         /* files will follow, which a witness does not take */
    struct spec *specs; /* to find suitable nodes for */
    size_t specs_n;
} RECORD(files_look_request);

struct files_volume {
    char *name;
    char *home;   /* the node that has its data; "": none yet */
    char *folder; /* the user's directory on @home that is its content, if any */
    char *files;  /* the digest of the file set that the last deploy sent for it */
} RECORD(files_volume);

struct files_service {
    char *name; /* without the name of its stack */
    struct mount_spec *mounts;
    size_t mounts_n;
} RECORD(files_service);

/* A directory or file that a service of any stack mounts. */
struct files_use {
    char *service; /* "stack.service" */
    char *node;    /* that has @path; "": the service has a copy, or a volume that was filled */
    char *host;    /* without @node: the machine that has @path, and that deployed it */
    char *path;    /* absolute */
    char *project; /* of a copy: the directory of its Compose file on @host */
    bool writes;   /* false: it has a read-only copy */
} RECORD(files_use);

/* The nodes that have what a spec requires, other than host paths, whether they are up or not. */
struct files_suitable {
    char **nodes;
    size_t nodes_n;
} RECORD(files_suitable);

struct files_look_reply {
    char *node;     /* the node that answers */
    bool here;      /* the caller is on its machine, and both see the same folder */
    char **members; /* nodes that are up, except witnesses; the FILES_KEEPERS come first */
    size_t members_n;
    int64_t members_all;          /* with those that are down */
    struct files_volume *volumes; /* of the stack */
    size_t volumes_n;
    struct files_service *services;
    size_t services_n;
    int64_t level; /* the cluster's feature level; 0: below 10 */
    struct files_use *uses;
    size_t uses_n;
    struct files_suitable *suitable; /* for each spec of the request; none from an older node */
    size_t suitable_n;
} RECORD(files_look_reply);

struct files_path_request {
    char *node;
    char *path;
} RECORD(files_path_request);

struct files_path_reply {
    bool missing;
} RECORD(files_path_reply);

struct files_blob {
    char *digest;
    int64_t size;
} RECORD(files_blob);

struct files_request {
    char *node;               /* the node that files.fetch asks to get the set */
    char *digest;             /* of the file set */
    int64_t bytes;            /* of the set: says how long to wait for another node */
    struct files_blob *blobs; /* offer: all of the set; put: those in the upload */
    size_t blobs_n;
    char *upload; /* for files.put: the upload made with files.upload */
} RECORD(files_request);

struct files_offer_reply {
    bool listed; /* the node has the whole set */
    struct files_blob *missing;
    size_t missing_n;
} RECORD(files_offer_reply);

/* With @volume, compare that volume with the new file set. With @source, look for copies of the old
 * set that a container has written to. */
struct files_compare_request {
    char *node;
    char *stack;
    char *volume;
    char *source;
    char *digest;      /* of the new file set */
    int64_t bytes;     /* its size, which sets how long to wait for another node */
    struct bytes list; /* of the set; without it the node fetches the set */
    char **parts;      /* paths in the volume that services mount */
    size_t parts_n;
    char *checkout; /* identifies the working copy that sends the set */
} RECORD(files_compare_request);

struct files_paths {
    int64_t count;
    char **first; /* at most FILES_NAMED_MAX */
    size_t first_n;
} RECORD(files_paths);

struct files_compare_reply {
    struct files_paths written;
    struct files_paths deleted;
    struct files_paths conflicts;
    struct files_paths kept; /* the set lacks them, but its checkout never sent them */
    char **parts;            /* in which something changes */
    size_t parts_n;
} RECORD(files_compare_reply);

#endif
