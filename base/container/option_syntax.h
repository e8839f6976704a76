/* SPDX-License-Identifier: Apache-2.0 */
/*
 * option_syntax - check the syntax of a container's string options.
 *
 * The Compose reader uses these checks to report the line of an error, and the store uses them when
 * it applies a change from any client. So the rules may change only with a new feature level, the
 * version of behavior that all nodes have agreed on (store/level.h): a node that rejects a value
 * that its peers accept diverges from them.
 *
 * Pure functions; any thread.
 */
#ifndef WHERRY_BASE_CONTAINER_OPTION_SYNTAX_H
#define WHERRY_BASE_CONTAINER_OPTION_SYNTAX_H

#include <stdint.h>

/* The kinds of option values, each with examples or a description of its syntax. */
enum option_form {
    OPTION_CAPABILITY,   /* "NET_ADMIN", "ALL" (capabilities(7)) */
    OPTION_GROUP,        /* "audio", "1000" */
    OPTION_NAMESERVER,   /* "10.0.0.53" */
    OPTION_DOMAIN,       /* "corp.example"; a DNS search list may also have "." */
    OPTION_RESOLVER,     /* "ndots:2" (resolv.conf(5)) */
    OPTION_EXTRA_HOST,   /* "db.example 10.0.0.1", "node host-gateway" */
    OPTION_PATH,         /* absolute, without "." and ".." */
    OPTION_ACCESS,       /* device access: any of r, w and m, each at most once, or "" */
    OPTION_DEVICE_RULE,  /* "c 1:3 rwm", "b *:* r" (Linux, cgroup-v1/devices.rst) */
    OPTION_SYSCTL,       /* a namespaced sysctl, which each container can set */
    OPTION_SYSCTL_VALUE, /* one line */
    OPTION_ULIMIT,       /* "nofile" (setrlimit(2)) */
    OPTION_CPUSET,       /* "0-3,7" (cpuset(7), list format) */
    OPTION_TMPFS,        /* "noexec", "uid=1000" (tmpfs(5), mount(8)) */
    OPTION_PROPAGATION,  /* "rslave" (mount_namespaces(7)) */
    OPTION_PLATFORM,     /* "linux/arm64", "linux/arm/v7" */
    OPTION_RUNTIME,      /* "crun" */
    OPTION_PROFILE,      /* the name of an AppArmor profile */
    OPTION_ANNOTATION,   /* the key of an annotation */
    OPTION_FORMS,        /* the number of forms */
};

/* Return true if @text has the syntax of @form. */
bool option_ok(enum option_form form, const char *text);

/* Describe @form for an error message: "a capability of Linux, such as NET_ADMIN". */
const char *option_meant(enum option_form form);

enum {
    CAPABILITY_LAST = 40, /* the highest capability number in capability_names */
};

/* The names of the capabilities, such as "CAP_CHOWN", indexed by number (capabilities(7)). */
extern const char *const capability_names[CAPABILITY_LAST + 1];

/* The default capabilities, one bit for each number. They are the 14 that Docker grants. */
extern const uint64_t capability_default;

/* Return true if containers have the capability @name, such as "CHOWN", by default. */
bool option_capability_is_default(const char *name);

/* Return the setrlimit(2) resource number for a @name such as "nofile", or -1 if it is unknown. */
int ulimit_number(const char *name);

#endif
