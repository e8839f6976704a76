/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cli - what every command works with: the words and options it was given, the member it calls, and
 * how it prints.
 *
 * command_table.c lists the commands, and main.c calls cli_main(). A command is described by one
 * struct command, from which dispatch, the help texts and the shells' completion follow. Its run
 * function returns 0, or a code with *err, which ends the program with "wherry: MESSAGE" and that
 * code's exit status; a command whose result is no error and yet no success sets cli->exit_status.
 *
 * Results go to stdout, warnings and errors to stderr. One thread unless a function says otherwise.
 */
#ifndef WHERRY_CLI_COMMON_CLI_H
#define WHERRY_CLI_COMMON_CLI_H

#include "cli/common/args.h"
#include "cluster/api/api.h"

struct client;
struct cli;
struct err;
struct service_act_request;

/* The options of `wherry node` when it is the daemon. */
struct daemon_options {
    const char *name;
    const char *data_dir;
    const char *run_dir;
    const char *address;
    const char *advertise;
    struct arg_texts labels;
    struct arg_texts resources;
    struct arg_texts oci_runtimes;
    const char *seccomp_profile;
    struct arg_texts cdi_dirs;
    const char *http;
    struct arg_texts http_names;
    const char *http_cert;
    const char *http_key;
    const char *catalog;
    const char *docker_tls;
    const char *cgroup_parent;
    const char *swap;
    const char *log_format;
    bool witness;
    bool no_discovery;
    struct arg_texts plain_http;
    int64_t drain_ms;
    int64_t certificate_ms;             /* for tests: how long certificates last */
    struct arg_number snapshot_entries; /* for tests: between two snapshots */
};

/* Do the command's work. @options is its options' struct, read; @words are what follows the
 * command. */
typedef int (*command_run_cb)(struct cli *cli, const void *options, int words_n, char **words,
                              struct err *err);

struct command {
    const char *name;
    const char *usage;   /* after the name: "[-f FILE] [STACK]" */
    const char *summary; /* one line, for the list of commands; NULL hides the command */
    const char *details; /* paragraphs for its help, or NULL */
    const char *examples;
    const struct arg_option *options;
    size_t options_size; /* of the struct they fill */
    int words_min;
    int words_max;                            /* -1: any number */
    int own_words;                            /* > 0: what follows so many words, options too, is
                                                 for another program */
    bool json;                                /* knows --json and --format */
    bool quiet;                               /* knows -q */
    bool stale;                               /* knows --stale */
    bool filter;                              /* knows --filter: cli->filters (filter.h) */
    bool local;                               /* calls no member */
    bool bare_is_old;                         /* without a subcommand, it is an old spelling */
    bool linux_only;                          /* is refused on other systems */
    command_run_cb run;                       /* NULL: only subcommands */
    const struct command *const *subcommands; /* NULL-terminated, or NULL */
};

/* A line of 'wherry --help'. */
struct help_line {
    const char *commands; /* "ls, ps, logs" */
    const char *text;
};

/* A spelling that a release has had. It keeps working, but only its own help shows it. */
struct old_spelling {
    const char *words;     /* "check-host" */
    const char *successor; /* "machine check" */
    const struct command *command;
};

/* What main.c knows and the rest must not include. */
struct program {
    const char *version;
    const struct command *const *commands;    /* NULL-terminated */
    const struct help_line *help;             /* ends with an empty one */
    const struct old_spelling *old_spellings; /* likewise; may be NULL */
    int (*run_daemon)(const struct daemon_options *options, struct err *err);
    /* What a member whose daemon is stopped has; with @act make it the only voter first. */
    int (*recover)(const char *data_dir, bool act, struct recover_report *ret, struct err *err);
    /* Has this machine what a member needs? */
    void (*check_host)(const char *data_dir, struct host_checks *ret);
    /* Leave nothing of a daemon on this machine, but perhaps its volumes. */
    int (*uninstall)(const char *data_dir, const char *run_dir, const char *cgroup_parent,
                     bool keep_volumes, struct err *err);
    /* Wait until the machine shuts down, and release its copies of replicated volumes. */
    int (*release_copies)(const char *data_dir, const char *run_dir, const char *cgroup_parent,
                          struct err *err);
    struct bytes source; /* for deploy_request.source, when `wherry pasted` runs the command */
    struct stored_update *update; /* … or what it deploys instead of the files that are here */
    int64_t planned_index;        /* … and for deploy_request.planned_index */
    int review_fd;                /* … and where a plan writes its whole reply; 0: nowhere */
};

struct cli {
    const struct program *program;
    const struct command *command; /* that runs */
    const char *host;              /* -H; see target.h for what else says whom to call */
    const char *token;             /* --token */
    const char *context;           /* --context */
    bool help;
    bool version;
    bool json;
    const char *format; /* --format, which takes the place of the JSON; see format.h */
    bool quiet;
    bool stale;     /* read the called member's own copy, as it is */
    bool brief;     /* the call under way is cli_brief()'s */
    bool is_stored; /* its output goes into the state, so it must not quote logs */
    struct arg_texts filters;
    struct client *client; /* connected at the first call */
    int turns;             /* members of the context that could not serve */
    bool members_known;    /* what replies say of the members was compared with the context */
    int exit_status;
};

/* Find the command in @argv, read its options, run it. Returns the exit status. */
int cli_main(const struct program *program, int argc, char **argv);

/* --- commands (command.c, find_command.c and help.c) -------------------------------------------
 */

/* The command of that name ("list" is "ls", "remove" is "rm"), or NULL. */
const struct command *command_find(const struct command *const *commands, const char *name);

/* The words that lead to a command. A zeroed one stands for the program itself. */
struct command_path {
    const struct command *command;
    char words[64];     /* as they were typed: "node ls" */
    char successor[64]; /* what to type instead of an old spelling; otherwise empty */
};

/* Return the commands that may follow @path, or NULL if there are none. */
const struct command *const *command_path_next(const struct program *program,
                                               const struct command_path *path);

/* Extend @path by @word, which may be an old spelling. Returns false, and leaves @path as it is, if
 * there is no such command. */
bool command_path_enter(const struct program *program, struct command_path *path, const char *word);

/* Return ERR_INVALID with a suggestion for words[0], which cannot follow @path. The @n words are
 * that one and those after it. */
int command_unknown(const struct program *program, const struct command_path *path, int n,
                    char *const *words, struct err *err);

enum {
    COMMAND_TABLES = 6,
};

/* The tables of options that @command knows, its own first; NULL where it lacks some. */
void command_tables(const struct command *command, const struct arg_option *ret[COMMAND_TABLES]);

/* Append the help of @command, which is called @path ("node ls"). If that is an old spelling,
 * @successor is the new one; otherwise it is NULL or empty. */
void command_describe(const struct command *command, const char *path, const char *successor,
                      struct buf *out);

/* Append the overview of the program, which fits one screen. */
void program_describe(const struct program *program, struct buf *out);

/* Append a line for every command, global option and topic. */
void program_list_all(const struct program *program, struct buf *out);

/* Options that stand before or after every command. */
extern const struct arg_option global_options[];

/* --- calls (call.c) -------------------------------------------------------------------------- */

enum {
    CALL_MS = 40000, /* for an answer; members give up earlier and say why */
};

/* Call @verb of the member; @request and @ret_reply are of the verb's types (cluster/api/api.h). A
 * reply is released with record_release(). */
int cli_call(struct cli *cli, const char *verb, const void *request, void *ret_reply,
             struct err *err);

/* Call service.act, and drop its reply. */
int cli_act(struct cli *cli, const struct service_act_request *request, struct err *err);

/* As cli_call(), waiting at most @timeout_ms for the answer. */
int cli_call_within(struct cli *cli, const char *verb, const void *request, void *ret_reply,
                    int64_t timeout_ms, struct err *err);

/* As cli_call() for a list of which only what its tables show is needed: service_info.spec has no
 * more than cluster/api/api.h says. */
int cli_brief(struct cli *cli, const char *verb, const void *request, void *ret_reply,
              struct err *err);

/* Keep what --filter lets through of the list that @verb has answered with. On failure @reply is
 * released. */
int cli_filter(struct cli *cli, const char *verb, void *reply, struct err *err);

/* Connect another client as cli_call() would. client_close() it. Any thread. */
int cli_connect(const struct cli *cli, struct client **ret_client, struct err *err);

/* As cli_call_within() on @client. Any thread, with a client of its own. */
int cli_call_client(struct client *client, const char *verb, const void *request, void *ret_reply,
                    int64_t timeout_ms, struct err *err);

/* True for a failure that may be over soon: no connection, no leader, busy. */
bool cli_may_retry(int code);

/* One of @n named things failed with @err. Of several it is said, and 0 returned: the others have
 * their turn, and the exit status tells. A single one's code is returned. */
int cli_next(struct cli *cli, int n, struct err *err);

/* --- output (call.c) ------------------------------------------------------------------------- */

/* Print @n records as a JSON array, or as --format says. A format that does not fit them is said,
 * and sets the exit status. */
void cli_print_json(struct cli *cli, const struct record_type *type, const void *records, size_t n);

/* Print one record as a JSON array of one, or as --format says. */
void cli_print_json_one(struct cli *cli, const struct record_type *type, const void *record);

/* From now on, also append each warning to @lines. NULL ends that. */
void cli_collect_warnings(struct buf *lines);

/* Collect the line @text, a warning that was printed without cli_warn(). */
void cli_note_warning(const char *text);

/* A line "wherry: …" on stderr. Control characters in it are shown as '?'. */
void cli_warn(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

#endif
