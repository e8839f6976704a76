/* SPDX-License-Identifier: Apache-2.0 */
/*
 * settings - what the runtime tells wherry-image about the registries to speak with.
 *
 * A JSON document at descriptor 3, so that credentials are in no argument, environment or file:
 *
 *     {"platform": "linux/arm64", "stall_s": 30, "known_manifest": TEXT,
 *      "proxy": {"http": URL, "https": URL, "except": "a,b"},
 *      "endpoints": [{"url": "https://mirror:5000", "prefix": "proxy/", "registry": "mirror:5000",
 *                     "username": ..., "password": ..., "ca": PEM, "mirror": true}, ...],
 *      "push": {"manifest": DIGEST, "mounts": {DIGEST: REPOSITORY}}}
 *
 * It is read before the process confines itself, with the system's certificates. A registry that
 * others redirect to is asked for later ("login", report.h): the runtime puts one more endpoint
 * there.
 */
#ifndef WHERRY_RUNTIME_IMAGE_HELPER_REGISTRY_SETTINGS_H
#define WHERRY_RUNTIME_IMAGE_HELPER_REGISTRY_SETTINGS_H

#include "runtime/image/format/image_name.h"

#include <stdbool.h>
#include <stddef.h>

struct buf;
struct err;

enum {
    SETTINGS_MAX = 8 << 20, /* bytes of the document */
    SETTINGS_ENDPOINTS_MAX = 33,
};

/* A place that has the registry's content: a mirror, or the registry itself. */
struct endpoint {
    char *url;      /* "https://registry-1.docker.io", without a slash at its end */
    char *prefix;   /* before the names of its repositories: "" or "proxy/" */
    char *registry; /* for people: "docker.io", "mirror.example" */
    char *username; /* NULL: none */
    char *password;
    char *ca;    /* PEM to trust: the system's certificates and its own */
    bool plain;  /* http */
    bool mirror; /* not the registry itself */
};

/* A blob that another repository of the registry has. */
struct settings_mount {
    char digest[IMAGE_DIGEST_SIZE];
    char *repository;
};

struct settings {
    struct endpoint endpoints[SETTINGS_ENDPOINTS_MAX]; /* in the order to try them */
    size_t endpoints_n;
    char *platform;    /* "OS/ARCHITECTURE[/VARIANT]", or NULL: this machine's */
    char *proxy_http;  /* NULL: none */
    char *proxy_https; /* likewise */
    char *proxy_except;
    char *known_manifest; /* the text of the manifest to pull; NULL: ask the registry for it */
    long stall_s;         /* so long without bytes is a stall */
    char push_manifest[IMAGE_DIGEST_SIZE]; /* "" when nothing is to be pushed */
    struct settings_mount *mounts;
    size_t mounts_n;
    int fd;          /* of the document */
    char *system_ca; /* the certificates that the system trusts */
};

/* Read the document at @fd and the system's certificates. It is empty afterwards. */
int registry_settings_read(int fd, struct settings *ret, struct err *err);

/* Put the certificates that the system trusts into the empty @out. */
void settings_system_ca(struct buf *out);

/* Read the endpoint that the runtime has put into the document since. Any thread, one at a time. */
int settings_read_endpoint(const struct settings *settings, struct endpoint *ret, struct err *err);

/* Free what @endpoint holds, overwriting secrets. */
void endpoint_release(struct endpoint *endpoint);

/* Free what @settings holds, overwriting secrets, and zero it. */
void registry_settings_release(struct settings *settings);

#endif
