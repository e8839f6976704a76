/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cri - the state of wherry-cri, which serves Kubernetes' Container Runtime Interface (CRI v1).
 *
 * main.c fills in struct cri before the first call is served. After that the struct itself does not
 * change, and each module that it points to does its own locking.
 *
 * The "core" is Wherry's own container runtime (runtime/container), on which wherry-cri is built.
 */
#ifndef WHERRY_RUNTIME_CRI_COMMON_CRI_H
#define WHERRY_RUNTIME_CRI_COMMON_CRI_H

#include <stddef.h>

struct cadvisor_labels;
struct cri_history;
struct cri_pods;
struct cri_streams;
struct runtime;

/* The command-line options. A quoted path or address is the default. Strings are never NULL unless
 * noted; lists are NULL-terminated. */
struct cri_options {
    const char *socket;          /* "/run/wherry-cri/cri.sock" */
    const char *data_dir;        /* "/var/lib/wherry-cri"; shared with the core */
    const char *run_dir;         /* "/run/wherry-cri"; shared with the core */
    const char *cgroup_parent;   /* "/wherry-cri": for pods that name no parent */
    const char *cgroup_driver;   /* "auto", "systemd" or "cgroupfs": what the kubelet is told */
    const char *cadvisor_socket; /* "off", or where to serve stats/cadvisor_labels.h */
    const char *program_dir;     /* where wherry-shim and wherry-image are */
    const char *cni_conf_dir;    /* "/etc/cni/net.d" */
    char **cni_bin_dirs;         /* "/opt/cni/bin", "/usr/lib/cni" */
    /* where network namespaces are mounted; NULL means RUN_DIR/netns */
    const char *netns_dir;
    const char *apparmor_profile; /* the default for containers; NULL: the built-in one */
    const char *stream_address;   /* "127.0.0.1:0": the server for exec, attach and port-forward */
    const char *oci_runtime;      /* the default OCI runtime; NULL: the first that works */
    char **runtime_classes;       /* "NAME=PATH" of further OCI runtimes */
    char **insecure_registries;   /* "HOST:PORT" of registries without TLS */
    char **registry_mirrors;      /* "REGISTRY=MIRROR" */
    char **imports;               /* image archives to load at the start */
    const char *registry_certs_dir; /* holds HOST/ca.crt */
};

struct cri {
    struct cri_options options;
    struct runtime *rt;
    struct cri_pods *pods;          /* the pod sandboxes and containers (pod/) */
    struct cri_streams *streams;    /* the server for exec, attach and port-forward (stream/) */
    struct cadvisor_labels *labels; /* tells cAdvisor about containers (stats/); may be NULL */
    struct cri_history *history;    /* cached readings for statistics (stats/) */
};

#endif
