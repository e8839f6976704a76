/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_reader - what the files of the Compose reader share.
 *
 * A mapping of the file is read by a table of its valid keys: compose_section() calls the reading
 * function of each key that is there, in the file's order, and refuses the rest. Reading functions
 * report what is wrong and go on, so that one run shows all mistakes; nothing they fill is used
 * when an error was reported. What needs more than one key is settled afterwards.
 */
#ifndef WHERRY_CLI_COMPOSE_COMPOSE_READER_H
#define WHERRY_CLI_COMPOSE_COMPOSE_READER_H

#include "base/container/option_syntax.h"
#include "cli/compose/compose.h"
#include "cli/compose/yaml/yaml.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct buf;
struct compose_file;
struct compose_tree;
struct err;

enum {
    COMPOSE_TEXT_MAX = 256 * 1024,     /* bytes of one text after variables */
    COMPOSE_TEXTS_MAX = 16 << 20,      /* bytes of all of them */
    COMPOSE_ENVIRONMENT_MAX = 4096,    /* variables of a service */
    COMPOSE_ENV_FILE_MAX = 65536,      /* of a file, of which not all need be used */
    COMPOSE_WORDS_MAX = 4096,          /* of a command */
    COMPOSE_PORTS_MAX = 20000,         /* of a service */
    COMPOSE_MOUNTS_MAX = 256,          /* of a service */
    COMPOSE_NETWORKS_MAX = 64,         /* of a service */
    COMPOSE_CONTENTS_MAX = 256,        /* configs and secrets of a service together */
    COMPOSE_REPLICAS_MAX = 10000,      /* of a service */
    COMPOSE_PUBLISHED_MAX = 2 * 65536, /* protocols times ports */
};

/* --- variables (compose_variables.c) ------------------------------------------------------- */

/* Names to values; a NULL value is a variable that is taken away. */
struct compose_env {
    struct pair *pairs;
    size_t n;
    size_t room;
    bool *secret; /* for each pair: its value comes from an encrypted file; NULL: none does */
};

/* Where the variables of a text come from. */
struct compose_scope {
    const char *(*get)(void *data, const char *name);
    void (*on_unset)(void *data, const char *name); /* an empty text stands in for it */
    /* In an env file instead: the value of @key, which starts in @line, has such a variable. */
    void (*on_unset_in_line)(void *data, const char *key, int line);
    void *data;
    /* True if the value of @name comes from an encrypted file. NULL: none does. */
    bool (*is_secret)(void *data, const char *name);
    void (*on_secret)(void *data, const char *name); /* such a value was put into the text */
};

/* True if the value of @name in @scope comes from an encrypted file. */
static inline bool compose_scope_is_secret(const struct compose_scope *scope, const char *name)
{
    return scope->is_secret && scope->is_secret(scope->data, name);
}

/* Append @text with its variables replaced to @out: $NAME, ${NAME}, ${NAME:-word}, ${NAME-word},
 * ${NAME:?word}, ${NAME?word}, ${NAME:+word}, ${NAME+word}, words nested; "$$" is a dollar sign, as
 * is one that no name follows. Past COMPOSE_TEXT_MAX bytes ERR_TOOBIG, on wrong syntax or a
 * required variable ERR_INVALID. */
int compose_interpolate(const char *text, const struct compose_scope *scope, struct buf *out,
                        struct err *err);

/* Append NAME=VALUE; both are copied. */
void compose_env_add(struct compose_env *env, const char *name, const char *value);

/* The same for a value that is @secret or not. */
void compose_env_put(struct compose_env *env, const char *name, const char *value, bool secret);

/* Append all of @from to @env. */
void compose_env_add_all(struct compose_env *env, const struct compose_env *from);

/* True if the value at index @i is secret, and if the last value of @name is. */
bool compose_env_is_secret_at(const struct compose_env *env, size_t i);
bool compose_env_is_secret(const struct compose_env *env, const char *name);

/* Mark the values from index @first on as secret. */
void compose_env_mark_secret(struct compose_env *env, size_t first);

/* The last value of @name, or NULL. */
const char *compose_env_get(const struct compose_env *env, const char *name);

/* Free what @env owns. */
void compose_env_release(struct compose_env *env);

/* Sort by name and keep the last of each; variables taken away stay, with NULL. */
void compose_env_settle(struct compose_env *env);

/* Refuse (ERR_INVALID) a variable that is no UTF-8, or so long that Linux starts no program with
 * it. */
int compose_env_check(const char *name, const char *value, struct err *err);

/* Add the lines of an env file to @env: NAME=VALUE, "export " before it, comments, '...' as it is,
 * "..." with \n \r \t \\ \" and over several lines, variables replaced but in '...' from @scope and
 * the lines before. NAME alone takes its value from @scope. At most COMPOSE_ENV_FILE_MAX variables,
 * with COMPOSE_TEXTS_MAX bytes in their values. On failure *@ret_line is the line. */
int compose_env_parse(const char *text, const struct compose_scope *scope, struct compose_env *env,
                      int *ret_line, struct err *err);

/* The same for `format: raw`: a value is the rest of its line, as it stands. Cuts @text up. */
void compose_env_parse_raw(char *text, const struct compose_scope *scope, struct compose_env *env);

/* --- values (compose_values.c) ------------------------------------------------------------- */

/* "1m30s", "500ms", "1.5h" in milliseconds, at most 100 years; more than 0 is at least 1. */
bool compose_duration(const char *text, int64_t *ret_ms);

/* "64M", "1gb", "0.5g", "1024" in bytes, units of 1024. */
bool compose_size(const char *text, int64_t *ret_bytes);

/* "0.5" in thousandths; rounded up. */
bool compose_milli(const char *text, int64_t *ret_milli);

/* A decimal number in @min..@max. */
bool compose_number(const char *text, int64_t min, int64_t max, int64_t *ret);

/* Split as a shell does: blanks, '...', "...", backslash. Appends to @words. */
int compose_split(const char *text, char ***words, size_t *n, struct err *err);

/* Append @owned to a list of strings. */
void compose_strings_add(char ***list, size_t *n, char *owned);

/* --- the reader ---------------------------------------------------------------------------- */

/* A name that must be declared at the top level, and where it was used. */
struct compose_use {
    size_t service;
    char *name;
    const struct yaml *at;
};

struct compose_uses {
    struct compose_use *items;
    size_t n;
};

/* What is known of a service while the file is read. The nodes are NULL when the key is absent. */
struct compose_draft {
    struct compose_service *service;
    size_t index;
    const struct yaml *key; /* its name */
    const struct yaml *image, *restart, *restart_policy, *scale, *replicas, *max_per_node;
    const struct yaml *networks, *network_mode, *container_name, *parallelism;
    const struct yaml *pid_of, *ipc_of; /* values that name a service (compose_pid_ipc.h) */
    const struct yaml *probe;
    const struct yaml *build;
    bool build_always; /* pull_policy: build */

    const struct yaml *node; /* its mapping */
    const struct yaml *job;  /* the first key that only jobs have */
    const struct yaml *cpu_period, *cpu_quota;
    int64_t cpu_period_us, cpu_quota_us;
    const struct yaml **depends_at; /* of each spec.depends_on */
    int64_t scale_n;
    int64_t replicas_n;
    struct restart_policy policy;                      /* of deploy.restart_policy */
    struct resources plain_limits, plain_reservations; /* mem_limit, cpus and their like */
    const struct yaml *plain_at;
    struct compose_env env_files; /* of env_file */
    struct compose_env environment;
    struct compose_env label_files; /* of label_file */
    struct compose_env labels;
    bool health_disabled;
    char *container_alias;
    char *network_container; /* of network_mode: container:NAME */
    bool network_bridge;     /* network_mode: bridge */
    char *network_name;      /* of network_mode: NETWORK */
};

/* Why a network or volume cannot be created. That is an error only if a service uses it. */
struct compose_refusal {
    const struct yaml *at;
    char *path; /* of the key: "networks.lan.driver" */
    char *text; /* NULL: it can be created */
};

/* What the top level says of a network, by the name that the file's services have for it. */
struct compose_network {
    char *key;
    bool external;
    const struct yaml *gateway_at, *options_at;
    struct compose_refusal refusal;
    bool ipv6_ignored; /* a macvlan network with enable_ipv6 */
    struct deploy_network network;
};

struct compose_volume {
    char *key;
    bool external;
    bool per_replica; /* compose_stateful.h */
    struct compose_refusal refusal;
    char *source;                /* the relative path that it binds (compose_source.h), or NULL */
    struct deploy_volume volume; /* its name is that of the row */
};

/* … of a config or secret. */
struct compose_content {
    char *key;
    const struct yaml *at;
    bool external;
    char *base; /* what it is called in the cluster */
    char *file; /* one of these three */
    char *variable;
    char *text;
    const struct yaml *source_at;
    struct content content; /* kind, labels and generate */
    bool keep;              /* x-wherry.keep */
    bool keep_encrypted;    /* x-wherry.decrypt is false */
    bool decrypt_json;      /* x-wherry.decrypt is json */
    bool decrypt_binary;    /* x-wherry.decrypt is binary */
    bool used;
};

struct reader {
    const struct compose_options *options;
    const char *file; /* the first, as the user named it */
    char *directory;
    const struct compose_tree *tree; /* that is read in place of a file, or NULL */
    struct compose_file **files;     /* others, see compose_files.h */
    size_t files_n;
    struct yaml_document merged; /* nodes that several files make */
    size_t merge_work;           /* of COMPOSE_MERGE_WORK_MAX */
    struct compose_errors *errs;
    struct compose_project project;
    struct compose_draft *drafts; /* of each service */
    size_t drafts_n;
    struct compose_env dotenv;
    char *path; /* "services.web.ports", for messages */
    size_t path_len;
    size_t text_left; /* of COMPOSE_TEXTS_MAX */
    char **unset;     /* variables already warned of */
    size_t unset_n;
    bool former;     /* leave COMPOSE_PROJECT_NAME alone, as release 0.8.0 did */
    bool unrecorded; /* variables that are read now stay out of options->inputs */
    bool name_used;  /* that variable was asked for */
    bool *published; /* COMPOSE_PUBLISHED_MAX of them, by protocol and port: some service has it */
    size_t ports_n, port_work; /* of all services so far */
                               /* Of the top level. */
    const struct yaml *services, *networks, *volumes, *configs, *secrets;
    struct compose_uses network_uses, volume_uses, config_uses, secret_uses;
    struct compose_network *network_defs;
    size_t network_defs_n;
    struct compose_volume *volume_defs;
    size_t volume_defs_n;
    struct compose_content *content_defs;
    size_t content_defs_n;
};

/* Report an error or a warning at @at, after the path of what is being read. @at NULL: the file. */
void compose_error(struct reader *r, const struct yaml *at, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
void compose_warn(struct reader *r, const struct yaml *at, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* As compose_error() for an entry that exceeds a limit. Only the first error with this @fmt is
 * reported, because each further entry of the list would repeat it. */
void compose_limit_error(struct reader *r, const struct yaml *at, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* As compose_error for a place in another file, without the path. */
void compose_error_at(struct compose_errors *errs, const char *file, int line, int column,
                      const char *fmt, ...) __attribute__((format(printf, 5, 6)));

/* The same for a warning about a whole line. */
void compose_warn_at(struct compose_errors *errs, const char *file, int line, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));

/* Go down into @name, or (compose_leave) back to what compose_enter returned. */
size_t compose_enter(struct reader *r, const char *name);
void compose_leave(struct reader *r, size_t before);

/* Begin at the top, of another file perhaps; compose_resume() goes back to what was returned. */
struct compose_trail {
    char *path;
    size_t len;
};
struct compose_trail compose_suspend(struct reader *r);
void compose_resume(struct reader *r, struct compose_trail before);

/* Variables as this project sees them. */
struct compose_scope compose_scope(struct reader *r);

/* Where a text stands: that file's variables are its own. */
struct compose_place {
    struct reader *reader;
    const struct yaml *at; /* NULL: the first file */
};

/* Variables as they are seen at @place, which must last as long. */
struct compose_scope compose_scope_at(struct compose_place *place);

/* Note that the project depends on the variable or optional file @name (store/spec/stack_inputs.h).
 */
void compose_note_input(struct reader *r, const char *name, bool has_value);

/* What @node is, for messages: "a list", "a mapping", "text", "nothing". */
const char *compose_kind(const struct yaml *node);

/* The text of a scalar with variables replaced, or NULL after reporting. The caller frees. A
 * variable from an encrypted file is an error, because viewers can read what the file becomes. */
char *compose_text(struct reader *r, const struct yaml *node);

/* The same for a text that can be kept secret, which it must be if *@ret_secret. With a NULL
 * @ret_secret this is compose_text(). */
char *compose_secret_text(struct reader *r, const struct yaml *node, bool *ret_secret);

/* Report that variable @name is from an encrypted file, and cannot be used at @at. */
void compose_refuse_secret(struct reader *r, const struct yaml *at, const char *name);

/* Read a scalar of that form into *@ret; false after reporting, *@ret untouched. */
bool compose_read_bool(struct reader *r, const struct yaml *node, bool *ret);
bool compose_read_number(struct reader *r, const struct yaml *node, int64_t min, int64_t max,
                         int64_t *ret);
bool compose_read_duration(struct reader *r, const struct yaml *node, int64_t *ret_ms);
bool compose_read_size(struct reader *r, const struct yaml *node, int64_t *ret_bytes);
bool compose_read_milli(struct reader *r, const struct yaml *node, int64_t *ret_milli);

/* Replace *@ret by the text of @node. */
void compose_read_text(struct reader *r, const struct yaml *node, char **ret);

/* The index of @node's text among @names (NULL-terminated), or -1 after reporting. */
int compose_read_choice(struct reader *r, const struct yaml *node, const char *const *names);

/* True when @node is a list, or a mapping; else reports what is meant and returns false. */
bool compose_is_list(struct reader *r, const struct yaml *node, const char *meant);
bool compose_is_map(struct reader *r, const struct yaml *node, const char *meant);

/* Report @name unless Compose allows it: letters, digits, '.', '_' and '-'. */
void compose_check_name(struct reader *r, const struct yaml *at, const char *name);

typedef void (*compose_read_cb)(struct reader *r, const struct yaml *value, void *object);

enum compose_key_state {
    KEY_READ,    /* honoured */
    KEY_NOTED,   /* asks for nothing that differs: accepted */
    KEY_LATER,   /* valid, but not honoured now */
    KEY_IGNORED, /* valid, without meaning here: a warning with its advice, unless it is false */
    KEY_REFUSED, /* valid, but not for us: advice says why and what to do */
};

/* What a value becomes that goes into a member as it is. */
enum compose_value {
    VALUE_BOOL,     /* bool */
    VALUE_NUMBER,   /* int64_t from min to max */
    VALUE_SIZE,     /* int64_t: bytes */
    VALUE_DURATION, /* int64_t: milliseconds */
    VALUE_MODE,     /* int64_t: permission bits */
    VALUE_TEXT,     /* char * */
    VALUE_FORM,     /* char *, of form */
    VALUE_FORMS,    /* char **, each of form, at most max; with single one text will do */
    VALUE_CHOICE,   /* an enum, by its names */
    VALUE_SECTION,  /* a struct that keys fill */
};

struct compose_key {
    const char *name;
    enum compose_key_state state;
    const char *advice;   /* KEY_LATER: what to do instead, or NULL; KEY_REFUSED: all of it */
    compose_read_cb read; /* KEY_READ; NULL: the members below say where the value goes */
    enum compose_value value;
    size_t offset;       /* in the object … */
    bool of_spec;        /* … or in the spec of the service, when the object is its draft */
    size_t count_offset; /* VALUE_FORMS: of the list's length */
    int64_t min, max;
    int64_t zero; /* numbers and durations: what 0 in a file is, where a spec means "not given" */
    enum option_form form;
    bool single;
    const char *const *names;
    const struct compose_key *keys;
    size_t keys_n;
};

/* {"delay", IN(struct update_policy, delay_ms, VALUE_DURATION)}, {"tty", IN_SPEC(options.tty,
 * VALUE_BOOL)}, {"dns", IN_SPEC_LIST(options.dns), .form = …, .max = …}. */
#define IN(type, member, kind) .value = (kind), .offset = offsetof(type, member)
#define IN_SPEC(member, kind)  IN(struct spec, member, kind), .of_spec = true
#define IN_SPEC_LIST(member)                                                                       \
    IN_SPEC(member, VALUE_FORMS), .count_offset = offsetof(struct spec, member##_n)

/* VALUE_SECTION: by which keys; and one that fills the same object. */
#define KEYS(table)    .keys = (table), .keys_n = ARRAY_SIZE(table)
#define SECTION(table) .value = VALUE_SECTION, KEYS(table)

/* Read @value as @key says into @object. */
void compose_read_value(struct reader *r, const struct compose_key *key, const struct yaml *value,
                        void *object);

/* Read mapping @node by @keys (@n of them) into @object. Nothing (null) is an empty mapping.
 * Keys that start with "x-" and are not in @keys are accepted; below x-wherry nothing is known
 * then. */
void compose_section(struct reader *r, const struct yaml *node, const struct compose_key *keys,
                     size_t n, void *object);

/* Report that @name, written at @at, is none of the @n keys. */
void compose_unknown(struct reader *r, const struct yaml *at, const char *name,
                     const struct compose_key *keys, size_t n);

/* True when @name is a key directly under a service, its deploy, or its x-wherry. */
bool compose_is_service_key(const char *name);
bool compose_is_deploy_key(const char *name);
bool compose_is_wherry_key(const char *name);

/* True when one of the @n keys is called @name. */
bool compose_has_key(const struct compose_key *keys, size_t n, const char *name);

/* Note that the service of @draft uses @name. */
void compose_use(struct compose_uses *uses, const struct compose_draft *draft, const char *name,
                 const struct yaml *at);

/* --- the parts of a file; @object of a reading function is the struct compose_draft -------- */

/* compose_service.c: the service of @draft from its mapping. */
void compose_read_service(struct reader *r, const struct yaml *node, struct compose_draft *draft);
/* The value of its key @name alone. */
void compose_read_service_key(struct reader *r, const char *name, const struct yaml *value,
                              struct compose_draft *draft);

/* compose_command.c */
void compose_read_command(struct reader *r, const struct yaml *value, void *object);
void compose_read_entrypoint(struct reader *r, const struct yaml *value, void *object);

/* compose_environment.c */
void compose_read_environment(struct reader *r, const struct yaml *value, void *object);
void compose_read_env_file(struct reader *r, const struct yaml *value, void *object);
void compose_read_labels(struct reader *r, const struct yaml *value, void *object);
void compose_read_label_file(struct reader *r, const struct yaml *value, void *object);
/* Put environment and labels into the spec. */
void compose_settle_environment(struct reader *r, struct compose_draft *draft);

/* compose_links_and_names.c */
void compose_read_links(struct reader *r, const struct yaml *value, void *object);
void compose_read_external_links(struct reader *r, const struct yaml *value, void *object);

/* What the cluster calls the service @name of the file, as a new string. */
char *compose_cluster_name(const struct reader *r, const char *name);

/* The last step: services whose names the cluster does not take ("My.App") get others ("my-app").
 */
void compose_settle_names(struct reader *r);

/* compose_ports.c */
void compose_read_ports(struct reader *r, const struct yaml *value, void *object);

/* compose_volumes.c */
void compose_read_mounts(struct reader *r, const struct yaml *value, void *object);
void compose_read_volumes(struct reader *r, const struct yaml *value); /* of the top level */

/* compose_volumes_from.c: when all services are read */
void compose_settle_volumes_from(struct reader *r);

/* compose_networks.c */
void compose_read_attachments(struct reader *r, const struct yaml *value, void *object);
/* "none", "host", "bridge", a network, "service:NAME" or "container:NAME" (Compose, services,
 * network_mode); whose network it is, is looked up when all services are read (compose_check.c). */
void compose_read_network_mode(struct reader *r, const struct yaml *value, void *object);
/* Services that are on the machines' own link alone are in the default network, too. */
void compose_settle_lans(struct reader *r);
/* Services in a subnet that has no room for their own addresses go by those of their tasks. */
void compose_settle_subnets(struct reader *r);
void compose_read_networks(struct reader *r, const struct yaml *value); /* of the top level */
/* Attach to "default" what names no network, and add the container's name as an alias. */
void compose_settle_networks(struct reader *r, struct compose_draft *draft);

/* Note the first reason, the @owned text, why what is being read cannot be created. */
void compose_refuse_if_used(struct reader *r, struct compose_refusal *refusal,
                            const struct yaml *at, char *owned);

/* compose_resources.c: what services use gets the names it has in the cluster, and the project the
 * list of it; contents are read. */
void compose_settle_resources(struct reader *r);
void compose_resources_release(struct reader *r);

/* compose_contents.c */
void compose_read_configs(struct reader *r, const struct yaml *value, void *object);
void compose_read_secrets(struct reader *r, const struct yaml *value, void *object);
void compose_read_contents(struct reader *r, const struct yaml *value,
                           enum content_kind kind); /* of the top level */
/* Give the configs and secrets of all services the names they have in the cluster, and read those
 * that come with the file. */
void compose_settle_contents(struct reader *r);

/* compose_config_secret_directory.c: give services each file of a config or secret that is a
 * directory as one of its own. Call it before compose_settle_contents(). */
void compose_expand_directories(struct reader *r);

/* The name of the part @part of the config or secret @base: "app_certs.key.pem". A hash stands in
 * for a part that gives no valid name. The caller frees. */
char *compose_content_part_name(const char *base, const char *part);

/* Add labels of the top level, sorted, to a list. */
void compose_read_label_pairs(struct reader *r, const struct yaml *value, struct pair **list,
                              size_t *n);

/* compose_deploy.c */
void compose_read_deploy(struct reader *r, const struct yaml *value, void *object);
void compose_read_restart(struct reader *r, const struct yaml *value, void *object);
void compose_read_scale(struct reader *r, const struct yaml *value, void *object);
void compose_read_mem_limit(struct reader *r, const struct yaml *value, void *object);
void compose_read_mem_reservation(struct reader *r, const struct yaml *value, void *object);
void compose_read_cpus(struct reader *r, const struct yaml *value, void *object);
void compose_read_pids_limit(struct reader *r, const struct yaml *value, void *object);
/* Settle replicas, resources and the restart policy. */
void compose_settle_deploy(struct reader *r, struct compose_draft *draft);

/* compose_profiles.c: true when the service of @service is in an active profile or in none */
bool compose_profile_is_active(struct reader *r, const struct yaml *service);

/* compose_select_services.c: for each of r->services, whether options->services asks for it; NULL
 * when that is empty. The caller frees. */
bool *compose_select_services(struct reader *r);

/* compose_rollout.c: deploy.update_config and deploy.rollback_config */
void compose_settle_rollout(struct compose_draft *draft);
void compose_read_update(struct reader *r, const struct yaml *value, void *object);
void compose_read_rollback(struct reader *r, const struct yaml *value, void *object);

/* compose_job.c: keys of jobs under x-wherry. */
void compose_read_schedule(struct reader *r, const struct yaml *value, void *object);
void compose_read_time_zone(struct reader *r, const struct yaml *value, void *object);
void compose_read_concurrency(struct reader *r, const struct yaml *value, void *object);
void compose_read_catch_up(struct reader *r, const struct yaml *value, void *object);
void compose_read_history(struct reader *r, const struct yaml *value, void *object);
void compose_read_job_deadline(struct reader *r, const struct yaml *value, void *object);
void compose_read_job_parallelism(struct reader *r, const struct yaml *value, void *object);

/* Refuse keys of jobs where there is none. */
void compose_settle_job(struct reader *r, struct compose_draft *draft);

/* compose_generic.c: a list of generic resources, into @spec */
void compose_read_generic(struct reader *r, const struct yaml *value, struct spec *spec);

/* compose_auto_update.c: x-wherry.update, a mapping or a boolean */
void compose_read_auto_update(struct reader *r, const struct yaml *value, void *object);

/* compose_health.c: refuse a probe beside a healthcheck. */
void compose_settle_health(struct reader *r, struct compose_draft *draft);

/* Mount the Docker socket if x-wherry.docker is set and the service does not mount it itself. */
void compose_settle_docker(struct spec *spec);

/* compose_wherry.c: x-wherry of a service */
void compose_read_wherry(struct reader *r, const struct yaml *value, void *object);

/* compose_health.c */
void compose_read_health(struct reader *r, const struct yaml *value, void *object);
void compose_read_depends(struct reader *r, const struct yaml *value, void *object);
/* Have @draft wait for the start of @service, unless it depends on it already. */
void compose_imply_dependency(struct reader *r, struct compose_draft *draft, const struct yaml *at,
                              const char *service);

/* compose_check.c: what holds between services: references, cycles, full names. */
void compose_check(struct reader *r);

#endif
