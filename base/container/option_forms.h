/* SPDX-License-Identifier: Apache-2.0 */
/*
 * option_forms - check the syntax of a container's string options.
 *
 * The Compose reader uses these checks to report the line of an error, and the store uses them when
 * it applies a change from any client. So a result may change only with a new feature level
 * (store/level.h): a node that rejects a value that its peers accept diverges from them.
 *
 * Pure functions; any thread.
 */
#ifndef WHERRY_BASE_CONTAINER_OPTION_FORMS_H
#define WHERRY_BASE_CONTAINER_OPTION_FORMS_H

#include <stdbool.h>
#include <stdint.h>

/* The forms of the texts. */
enum option_form {
    OPTION_CAPABILITY,   /* "NET_ADMIN", "ALL" (capabilities(7)) */
    OPTION_GROUP,        /* "audio", "1000" */
    OPTION_NAMESERVER,   /* "10.0.0.53" */
    OPTION_DOMAIN,       /* "corp.example"; of a search list "." too */
    OPTION_RESOLVER,     /* "ndots:2" (resolv.conf(5)) */
    OPTION_EXTRA_HOST,   /* "db.example 10.0.0.1", "node host-gateway" */
    OPTION_PATH,         /* absolute, without "." and ".." */
    OPTION_ACCESS,       /* "", or of "rwm" each once */
    OPTION_DEVICE_RULE,  /* "c 1:3 rwm", "b *:* r" (Linux, cgroup-v1/devices.rst) */
    OPTION_SYSCTL,       /* a namespaced sysctl, which each container can set */
    OPTION_SYSCTL_VALUE, /* one line */
    OPTION_ULIMIT,       /* "nofile" (setrlimit(2)) */
    OPTION_CPUSET,       /* "0-3,7" (cpuset(7), list format) */
    OPTION_TMPFS,        /* "noexec", "uid=1000" (tmpfs(5), mount(8)) */
    OPTION_PROPAGATION,  /* "rslave" (mount_namespaces(7)) */
    OPTION_PLATFORM,     /* "linux/arm64", "linux/arm/v7" */
    OPTION_RUNTIME,      /* "crun" */
    OPTION_PROFILE,      /* AppArmor's */
    OPTION_ANNOTATION,   /* a key */
    OPTION_FORMS,
};

/* True when @text has that form. */
bool option_ok(enum option_form form, const char *text);

/* Describe @form for an error message: "a capability of Linux, such as NET_ADMIN". */
const char *option_meant(enum option_form form);

enum {
    CAPABILITY_LAST = 40, /* that has a name here */
};

/* "CAP_CHOWN" and the others by number (capabilities(7)). */
extern const char *const capability_names[CAPABILITY_LAST + 1];

/* The default capabilities, one bit for each number. They are the 14 that Docker grants. */
extern const uint64_t capability_default;

/* True for a capability that a container has unless it is dropped: "CHOWN". */
bool option_capability_is_default(const char *name);

/* The setrlimit(2) resource number for a @name such as "nofile", or -1 if it is unknown. */
int ulimit_number(const char *name);

#endif
