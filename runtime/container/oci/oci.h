/* SPDX-License-Identifier: Apache-2.0 */
/*
 * oci - the OCI runtimes of this machine: crun, runc and others, by name.
 *
 * Each is behind struct oci_ops; those of oci.c work any runtime by runc's command line. Only "run"
 * and "exec" start a process. A container's end needs none: its control group is emptied by us and
 * the runtime's note of it is a folder below run_dir/oci.
 *
 * That a runtime is there does not say that it works: each is tried by running a container, once
 * for each boot and each version of it. The default when the runtime is opened, the others after
 * that, in a thread of their own, or when one is asked for. A container's runtime is noted in its
 * state folder when it is started, so that a command in it finds the one that made it, whatever the
 * default is by then.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_OCI_OCI_H
#define WHERRY_RUNTIME_CONTAINER_OCI_OCI_H

#include <stdbool.h>
#include <stddef.h>

struct buf;
struct err;
struct oci_runtime;
struct runtime;

/* What one can do. Command lines are NULL-terminated; free them with image_strings_free(). */
struct oci_ops {
    /* That creates and starts container @id of @bundle and returns. Unless @checkpoint is NULL, it
     * restores that directory (checkpoint.h) instead of executing the program. */
    char **(*run_argv)(const struct runtime *rt, const struct oci_runtime *oci, const char *id,
                       const char *bundle, const char *checkpoint);
    /* That runs @argv in container @id and waits for it. */
    char **(*exec_argv)(const struct runtime *rt, const struct oci_runtime *oci, const char *id,
                        const char *pid_file, const char *const *argv);
    /* That changes container @id's limits to those in the file @resources (runtime-spec,
     * config-linux.md, "resources"); what it does not name stays. */
    char **(*update_argv)(const struct runtime *rt, const struct oci_runtime *oci, const char *id,
                          const char *resources);
    /* Forget container @id, whose processes are gone. */
    void (*forget)(const struct runtime *rt, const struct oci_runtime *oci, const char *id);
};

enum oci_health {
    OCI_UNTRIED,
    OCI_WORKS,
    OCI_FAILS,
};

struct oci_runtime {
    char *name;   /* "crun", or what the configuration calls it */
    char *wanted; /* a program's name or path */
    const struct oci_ops *ops;
    enum oci_health health;
    char *path;       /* absolute; NULL until it was found */
    char *version;    /* "crun 1.8.1"; NULL until it works */
    const char *hide; /* mount it must not see: crun refuses hybrid cgroups; NULL: none */
    bool rro;         /* it and the kernel can mount something read-only with all below it */
    bool vm;          /* it is wherry-vm */
    char *reason;     /* why it does not work */
};

/* Return true if @oci, which works, gives each container a kernel of its own. */
bool oci_isolates(const struct oci_runtime *oci);

/* Those by runc's command line. */
extern const struct oci_ops oci_command_line;

/* List the runtimes known by themselves and @more (NULL-terminated "NAME=PATH", or NULL), choose
 * the default, @wanted or by trying, and try the others in a thread. ERR_UNAVAILABLE with what each
 * one said when there is none. */
int oci_open(struct runtime *rt, const char *wanted, const char *const *more, struct err *err);

/* Wait for the thread and free the list. */
void oci_close(struct runtime *rt);

/* The runtime called @name, NULL for the default, which also stands in for "nvidia" where that
 * is not configured (container_devices.h). ERR_NOTFOUND names those there are,
 * ERR_UNAVAILABLE says why it does not work here. Lives as long as @rt. */
int oci_find(struct runtime *rt, const char *name, const struct oci_runtime **ret_oci,
             struct err *err);

/* Note that container @id is made by @oci, and which one it was: the default where it is not
 * configured any more. */
int oci_note(const struct runtime *rt, const char *id, const struct oci_runtime *oci,
             struct err *err);
const struct oci_runtime *oci_of(const struct runtime *rt, const char *id);

/* oci_of(@rt, @id)'s command line for an exec. */
char **oci_exec_argv(const struct runtime *rt, const char *id, const char *pid_file,
                     const char *const *argv);

/* The same for the OCI process in the file @process. */
char **oci_exec_process_argv(const struct runtime *rt, const char *id, const char *pid_file,
                             const char *process);

/* Have oci_of(@rt, @id) change container @id's limits to @resources, the JSON for update_argv. */
int oci_update(const struct runtime *rt, const char *id, const char *resources, struct err *err);

/* Note that the next run of container @id has poststop hooks, which oci_forget() must have run. */
int oci_note_poststop(const struct runtime *rt, const char *id, struct err *err);

/* Have oci_of(@rt, @id) forget container @id, whose processes are gone. */
void oci_forget(const struct runtime *rt, const char *id);

/* Set @err to ERR_FAILED with the error the runtime wrote to its log @path, if any; else with
 * @fallback. */
int oci_log_error(const char *path, const char *fallback, struct err *err);

/* Name and version of the OCI runtime in use, "crun 1.8.1". Borrowed. */
const char *runtime_oci_version(const struct runtime *rt);

/* An OCI runtime of this machine. */
struct runtime_oci {
    char *name;    /* as a container's spec names it */
    char *path;    /* NULL when it is not installed, or was not tried yet */
    char *version; /* "crun 1.8.1"; NULL unless it works */
    char *reason;  /* why it does not work; NULL when it does, or was not tried yet */
    bool works;
    bool is_default;
};

/* All that are known by name. Free the list with runtime_oci_list_free(). Never waits for one that
 * is being tried. */
void runtime_oci_list(const struct runtime *rt, struct runtime_oci **ret_list, size_t *ret_n);
void runtime_oci_list_free(struct runtime_oci *list, size_t n);

/* True once each of them was tried. */
bool runtime_oci_all_tried(const struct runtime *rt);

/* oci_probe.c: find the program @oci->wanted, have it run a container and fill in the rest. False
 * with the reason in @oci->reason when that did not work. */
int oci_probe(const struct runtime *rt, struct oci_runtime *oci);

/* Remove what probes of a process that was killed left. Before the first oci_probe(). */
void oci_probe_sweep(const struct runtime *rt);

#endif
