/* SPDX-License-Identifier: Apache-2.0 */
/* stacks - the Compose files of the simulated users. */
#ifndef WHERRY_TESTS_SIM_SYSTEM_STACKS_H
#define WHERRY_TESTS_SIM_SYSTEM_STACKS_H

#include "base/base.h"

#include <stdint.h>

enum {
    STACKS = 3,
    TENANT = STACKS - 1, /* the stack that a limited token deploys */
    REPLICAS_MAX = 3,
};

enum service_role {
    DB,
    MIGRATE,
    APP,
    WORKER,
    HEIR, /* in some releases, it has the storage of DB instead */
    JOB,
    SIDECAR,
    SERVICES
};

enum storage_kind {
    NO_STORAGE,
    NAMED,
    HOST_PATH,
    ANONYMOUS,
    PINNED, /* anonymous, with 'failover: never' */
    SHARED, /* on a file server */
    PER_REPLICA,
    PROJECT, /* a directory beside the file */
    STORAGE_KINDS,
};

enum defect {
    WORKS,
    CRASHES,
    HANGS
};

/* The features that matter most. The table in stacks.c has many more. */
enum feature {
    HEALTH_CHECK,
    PUBLISHES,
    DEAF,
    AUTOSCALES,
    DUMPS,
    START_FIRST,
    WRITES_LAYER,
    SINGLE,
    GLOBAL
};

#define RENAMED      "-new"
#define IMAGE_VOLUME "working_dir:" /* the feature that comes with a VOLUME in the image */

#define FEATURE(feature) (UINT64_C(1) << (feature))

struct service_file {
    bool present;
    int release;       /* of the file in which it last got a new image */
    bool names_volume; /* with "name:" */
    bool renamed;      /* its name in the file ends with RENAMED */
    enum storage_kind storage;
    enum defect defect;
    int copies; /* of a named volume; 0: the file does not say */
    int replicas;
    int starts_ms;
    int needs;         /* an enum service_role, or -1 */
    uint64_t features; /* a set of FEATURE() */
};

/* One version of a stack's Compose file. */
struct stack_file {
    int stack;
    int release;
    bool is_pushed;  /* git deploys it, with variables of its own */
    bool is_partial; /* only the service @selected is deployed, with those that it needs */
    int selected;
    bool is_network_open; /* its second network is not internal */
    int guess; /* if not 0, the file has nothing but a try at what the tenant must not get */
    struct service_file services[SERVICES];
    bool backs_up; /* it has backup-before-deploy */
};

extern const char *const stack_names[STACKS];
extern const char *const service_names[SERVICES];

/* Where a container has each kind of storage. */
extern const char *const storage_targets[STORAGE_KINDS];

/* How many features there are, and how many values of stack_file.guess. */
extern const int features_n, guesses_n;

/* True if each replica has its own storage of @kind. */
bool storage_is_per_slot(enum storage_kind kind);

/* The chance in percent that @role of @file gets @feature; 0 if it cannot have it. */
int feature_percent(const struct stack_file *file, int role, int feature);

/* True if @service has a feature that begins with @text. */
bool service_file_has(const struct service_file *service, const char *text);

/* The port that @service of @stack publishes, if it does. */
int stack_port(int stack, int service);

/* Append the text of @file to @out. */
void stack_write(const struct stack_file *file, struct buf *out);

/* Return "STACK.SERVICE", which stays valid. */
const char *role_title(int stack, int role);

/* Return the role after which the storage of @role is named. */
int data_role(int role);

/* Split "STACK.SERVICE". Returns false if it is none of ours. */
bool service_parse(const char *name, int *ret_stack, int *ret_service);

/* What the placeholders of a text stand for. */
struct placeholders {
    int stack;    /* <stack> */
    int service;  /* <name> and <data>, and with the stack <service>, <volume> and <port> */
    int node;     /* <node> */
    int number;   /* <n>; <tasks> and <mib> are quotas that grow with it */
    bool is_open; /* the opposite of <internal> */
};

/* Append @text to @out, with its placeholders filled in. */
void placeholders_fill(const char *text, const struct placeholders *values, struct buf *out);

/* Return @text with its placeholders filled in. The caller frees it. */
char *placeholders_text(const char *text, const struct placeholders *values);

#endif
