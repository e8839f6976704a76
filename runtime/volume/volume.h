/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume - named local volumes: folders of this machine that outlive containers.
 *
 * DATA_DIR/volumes/NAME. What a volume is called is its folder's name, and who uses it is what the
 * containers' records say. storage_identity.h knows whether it has held data. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_VOLUME_VOLUME_H
#define WHERRY_RUNTIME_VOLUME_VOLUME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct err;
struct runtime;

/* Make volume @name ([a-zA-Z0-9_.-], at most 128 bytes) if it is missing, durably, and write its
 * absolute folder to *@ret_path, which the caller frees. */
int volume_ensure(struct runtime *rt, const char *name, char **ret_path, struct err *err);

/* The folder of volume @name, whether it exists or not. The caller frees it. */
char *volume_folder(const struct runtime *rt, const char *name);

/* Can volumes be limited here? ERR_UNSUPPORTED says why not. */
int volume_can_limit(struct runtime *rt, struct err *err);

/* Limit volume @name, which is there, to @bytes on disk with all that is in it; 0: no limit.
 * ERR_UNSUPPORTED: its file system has no project quotas. */
int volume_limit(struct runtime *rt, const char *name, int64_t bytes, struct err *err);

/* How a volume is mounted, as Docker's driver "local" has it (mount(8)): file system type, device,
 * options with commas. */
struct volume_mount {
    const char *type;    /* "nfs", "cifs", "tmpfs", "none" for a bind, … */
    const char *device;  /* may be "" of a tmpfs */
    const char *options; /* may be "" */
};

/* Mount the volume at @path, its folder, if nothing is mounted there yet. The names of servers in
 * "addr=" are resolved. Blocks for as long as the server takes. ERR_DENIED, ERR_IO and the like say
 * what the kernel said. */
int volume_mount(const char *path, const struct volume_mount *mount, struct err *err);

/* Unmount volume @name if it was last mounted in another way than @mount, which has no type for a
 * plain volume. Containers that have the old mount keep it. Call it before volume_mount(). */
int volume_unmount_outdated(struct runtime *rt, const char *name, const struct volume_mount *mount,
                            struct err *err);

/* Check a folder @subpath of the volume at @path, made if it is missing; no link of it leads
 * outside. Its absolute path to *@ret_path. */
int volume_subpath(const char *path, const char *subpath, char **ret_path, struct err *err);

/* Delete volume @name with its content. A missing one is fine. Whoever has it mounted keeps seeing
 * what is left of it. */
int volume_remove(struct runtime *rt, const char *name, struct err *err);

/* Call this before the content of volume @name is copied. It finishes a first fill that a power cut
 * interrupted, and fails if the volume has lost its data (storage_identity.h). */
int volume_check_whole(struct runtime *rt, const char *name, struct err *err);

/* Open the directory of volume @name after that check, and return the descriptor. Fails with
 * ERR_NOTFOUND if this node has no such volume. */
int volume_open(struct runtime *rt, const char *name, struct err *err);

/* True when something is mounted on the folder @path. */
bool volume_is_mounted(const char *path);

/* True for a name that a volume may have. */
bool volume_name_ok(const char *name);

struct volume_state {
    char *name;
    char *path;
    char **users; /* ids of the containers that mount it, or a folder in it; running or not */
    size_t users_n;
    int64_t created_ms;  /* of the folder; 0: the file system does not say */
    int64_t size_bytes;  /* on disk, volume_measure() */
    bool size_cut;       /* there is more: the count was given up */
    int64_t limit_bytes; /* 0: none */
};

/* All volumes by name, or only @name (NULL: all; a missing one is an empty list), with who uses
 * them. A container whose record cannot be read fails it with ERR_CORRUPT unless @tolerant: who
 * deletes by this list must know all users. Free with volume_list_free(). */
int volume_list(struct runtime *rt, const char *name, bool tolerant, struct volume_state **ret,
                size_t *ret_n, struct err *err);
void volume_list_free(struct volume_state *volumes, size_t n);

/* Fill limit_bytes and size_bytes: hard links once or more, nothing of other file systems mounted
 * in it. At most
 * *@entries files and folders are looked at, which is counted down. */
void volume_measure(struct volume_state *volume, int64_t *entries);

#endif
