/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The inferred commands are shell scripts, since the dump command's words may contain variables.
 * They delete databases, and the dump has to be complete, so only known options are accepted.
 */
#include "store/offsite/dump_loader.h"

#include "base/base.h"

#include <ctype.h>

/* Words as a shell reads them, with their quotes. */
struct words {
    char **list;
    size_t list_n;
};

static void words_release(struct words *words)
{
    for (size_t i = 0; i < words->list_n; i++)
        free(words->list[i]);
    free(words->list);
}

/* --- splitting -------------------------------------------------------------------------------- */

/* The end of the word at @c. NULL for anything but a simple command's word. */
static const char *word_end(const char *c)
{
    bool quoted = false;
    for (; *c && (quoted || !isspace((unsigned char)*c)); c++) {
        if (*c == '\\')
            c = c[1] && c[1] != '\n' ? c + 1 : NULL;
        else if (*c == '\'' && !quoted)
            c = strchr(c + 1, '\'');
        else if (*c == '"')
            quoted = !quoted;
        else if (*c == '$' && c[1] == '(')
            c = c[2 + strcspn(c + 2, "()")] == ')' ? strchr(c, ')') : NULL;
        else if (*c == '`' || (!quoted && strchr("|&;<>()#", *c)))
            c = NULL;
        if (!c)
            return NULL;
    }
    return quoted ? NULL : c;
}

static bool split(const char *c, struct words *ret)
{
    for (bool ended = false; *c;) {
        if (isspace((unsigned char)*c) || str_starts(c, "\\\n")) {
            ended |= *c == '\n' && ret->list_n > 0;
            c += *c == '\\' ? 2 : 1;
            continue;
        }
        const char *end = word_end(c);
        if (!end || ended)
            return false;
        LIST_ADD(ret->list) = str_printf("%.*s", (int)(end - c), c);
        c = end;
    }
    return true;
}

static bool read_words(char *const *argv, size_t n, struct words *ret)
{
    const char *program = str_or_empty(argv[0]);
    if (n == 3 && str_equal(argv[1], "-c") && str_ends(program, "sh"))
        return split(str_or_empty(argv[2]), ret);
    for (size_t i = 0; i < n; i++) {
        struct buf word = BUF_INIT;
        if (!*str_or_empty(argv[i]) || strchr(argv[i], '\n'))
            return false;
        for (const char *c = argv[i]; *c; c++)
            buf_printf(&word, isalnum((unsigned char)*c) || strchr("-_=./:", *c) ? "%c" : "\\%c",
                       *c);
        LIST_ADD(ret->list) = buf_take(&word);
    }
    return true;
}

/* --- options ---------------------------------------------------------------------------------- */

enum meaning {
    IGNORED,
    LOGIN, /* the client takes it too */
    HOST,  /* likewise, if it is this container */
    DATABASE,
    FORMAT,
    CREATES, /* the dump creates its databases */
    CLEAN,
    IF_EXISTS,
    ARCHIVE,
    PASSED, /* the loader takes it too */
    MEANINGS,
};

struct dump_option {
    const char *name; /* NULL ends a table */
    char letter;
    enum {
        NO_VALUE,
        VALUE,
        ATTACHED, /* it may have one, but not in the next word */
    } value;
    enum meaning meaning;
};

static const struct dump_option postgres_options[] = {
    {"username", 'U', VALUE, LOGIN},
    {"host", 'h', VALUE, HOST},
    {"port", 'p', VALUE, LOGIN},
    {"no-password", 'w', NO_VALUE, LOGIN},
    {"dbname", 'd', VALUE, DATABASE},
    {"database", 'l', VALUE, IGNORED},
    {"format", 'F', VALUE, FORMAT},
    {"create", 'C', NO_VALUE, CREATES},
    {"clean", 'c', NO_VALUE, CLEAN},
    {"if-exists", 0, NO_VALUE, IF_EXISTS},
    {"no-owner", 'O', NO_VALUE, PASSED},
    {"no-privileges", 'x', NO_VALUE, IGNORED},
    {"no-acl", 0, NO_VALUE, IGNORED},
    {"encoding", 'E', VALUE, IGNORED},
    {"verbose", 'v', NO_VALUE, IGNORED},
    {"blobs", 'b', NO_VALUE, IGNORED},
    {"inserts", 0, NO_VALUE, IGNORED},
    {"column-inserts", 0, NO_VALUE, IGNORED},
    {"quote-all-identifiers", 0, NO_VALUE, IGNORED},
    {"serializable-deferrable", 0, NO_VALUE, IGNORED},
    {"lock-wait-timeout", 0, VALUE, IGNORED},
    {0},
};

static const struct dump_option mysql_options[] = {
    {"user", 'u', VALUE, LOGIN},
    {"password", 'p', ATTACHED, LOGIN},
    {"host", 'h', VALUE, HOST},
    {"port", 'P', VALUE, LOGIN},
    {"socket", 'S', VALUE, LOGIN},
    {"protocol", 0, VALUE, LOGIN},
    {"defaults-file", 0, ATTACHED, LOGIN},
    {"defaults-extra-file", 0, ATTACHED, LOGIN},
    {"default-character-set", 0, VALUE, LOGIN},
    {"max-allowed-packet", 0, VALUE, LOGIN},
    {"all-databases", 'A', NO_VALUE, CREATES},
    {"databases", 'B', NO_VALUE, CREATES},
    {"single-transaction", 0, NO_VALUE, IGNORED},
    {"quick", 'q', NO_VALUE, IGNORED},
    {"routines", 'R', NO_VALUE, IGNORED},
    {"events", 'E', NO_VALUE, IGNORED},
    {"triggers", 0, NO_VALUE, IGNORED},
    {"hex-blob", 0, NO_VALUE, IGNORED},
    {"opt", 0, NO_VALUE, IGNORED},
    {"lock-all-tables", 'x', NO_VALUE, IGNORED},
    {"lock-tables", 'l', ATTACHED, IGNORED},
    {"skip-lock-tables", 0, NO_VALUE, IGNORED},
    {"flush-privileges", 0, NO_VALUE, IGNORED},
    {"add-drop-table", 0, NO_VALUE, IGNORED},
    {"no-tablespaces", 'y', NO_VALUE, IGNORED},
    {"skip-dump-date", 0, NO_VALUE, IGNORED},
    {"skip-comments", 0, NO_VALUE, IGNORED},
    {"set-gtid-purged", 0, ATTACHED, IGNORED},
    {0},
};

static const struct dump_option mongo_options[] = {
    {"username", 'u', VALUE, LOGIN},
    {"password", 'p', VALUE, LOGIN},
    {"authenticationDatabase", 0, VALUE, LOGIN},
    {"host", 'h', VALUE, HOST},
    {"port", 0, VALUE, LOGIN},
    {"archive", 0, NO_VALUE, ARCHIVE},
    {"gzip", 0, NO_VALUE, PASSED},
    {"quiet", 0, NO_VALUE, IGNORED},
    {0},
};

/* What a call of a dump tool says. */
struct dump_call {
    struct buf exports; /* "export PGUSER=x; " */
    struct buf login;   /* " -U x" */
    struct buf passed;
    const char *directory; /* of the program, up to @program; borrowed as the following */
    const char *program;
    const char *values[MEANINGS]; /* NULL: not given */
    size_t arguments;
};

static void call_release(struct dump_call *call)
{
    buf_release(&call->exports);
    buf_release(&call->login);
    buf_release(&call->passed);
}

/* *@ret_value is what follows the option's name in @word, or NULL. */
static const struct dump_option *find_option(const struct dump_option *o, const char *word,
                                             const char **ret_value)
{
    for (; o->name; o++) {
        const bool has_name = str_starts(word, "--") && str_starts(word + 2, o->name);
        const char *rest = has_name ? word + 2 + strlen(o->name) : word;
        if (has_name && (*rest == '\0' || *rest == '='))
            *ret_value = *rest ? rest + 1 : NULL;
        else if (o->letter && word[1] == o->letter)
            *ret_value = word[2] ? word + 2 : NULL;
        else
            continue;
        return *ret_value && o->value == NO_VALUE ? NULL : o;
    }
    return NULL;
}

static bool is_this_container(const char *host)
{
    return str_equal(host, "localhost") || str_equal(host, "127.0.0.1") || *host == '/';
}

static bool read_options(char *const *words, size_t n, const struct dump_option *options,
                         struct dump_call *call)
{
    for (size_t i = 0; i < n; i++) {
        const char *word = words[i], *value = NULL;
        if (*word != '-') {
            call->values[DATABASE] = word;
            call->arguments++;
            if (word[strspn(word, "'\"\\")] == '-')
                return false;
            continue;
        }
        const struct dump_option *o = find_option(options, word, &value);
        const bool apart = o && o->value == VALUE && !value;
        if (!o || (apart && ++i == n))
            return false;
        call->values[o->meaning] = apart ? words[i] : str_or_empty(value);
        if (o->meaning == HOST && !is_this_container(call->values[HOST]))
            return false;
        if (o->meaning == LOGIN || o->meaning == HOST || o->meaning == PASSED)
            buf_printf(o->meaning == PASSED ? &call->passed : &call->login, " %s%s%s", word,
                       apart ? " " : "", apart ? words[i] : "");
    }
    return true;
}

/* Returns how many words come before the program. */
static size_t read_environment(const struct words *words, struct dump_call *call)
{
    static const char *const known[] = {"PGPASSWORD=", "PGUSER=", "PGDATABASE=", "MYSQL_PWD="};
    size_t i = 0;
    for (bool more = true; more && i < words->list_n; i += more) {
        more = str_equal(words->list[i], "exec") || str_equal(words->list[i], "env");
        for (size_t k = 0; k < ARRAY_SIZE(known) && !more; k++) {
            more = str_starts(words->list[i], known[k]);
            if (more)
                buf_printf(&call->exports, "export %s\n", words->list[i]);
        }
    }
    return i;
}

/* --- loaders ---------------------------------------------------------------------------------- */

/* The container's environment could name another server. */
#define POSTGRES_LOCAL "case ${PGHOST-} in /*) ;; *) unset PGHOST ;; esac; unset PGHOSTADDR\n"

/* The first start has created databases, and may have filled them. %s is a condition. */
#define POSTGRES_DROP                                                                              \
    "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE %s;\n"                           \
    "SELECT CASE WHEN datistemplate THEN format('ALTER DATABASE %%I IS_TEMPLATE false', datname) " \
    "END, "                                                                                        \
    "format('DROP DATABASE %%I', datname) FROM pg_database WHERE %s \\gexec\n"

/* A dump empties the search path, but extensions such as earthdistance need it to build an index.
 * The rows of tables stay as they are. */
#define POSTGRES_SEARCH                                                                            \
    "LC_ALL=C sed -e '/^COPY .* FROM stdin;$/,/^\\\\\\.$/b' "                                      \
    "-e \"s/^\\(SELECT pg_catalog.set_config('search_path', '\\)', false);\\$/\\1pg_catalog, "     \
    "public', false);/\""

/* It has also created roles. These lines come before the first \connect of pg_dumpall. */
#define POSTGRES_TOLERATE                                                                          \
    POSTGRES_SEARCH " -e '1,/^\\\\connect/{' -e '/^DROP ROLE /d' "                                 \
                    "-e '/^DROP DATABASE IF EXISTS /!s/^DROP DATABASE /&IF EXISTS /' "             \
                    "-e 's/^CREATE ROLE .*;$/DO $role$BEGIN & EXCEPTION WHEN duplicate_object "    \
                    "THEN END$role$;/' "                                                           \
                    "-e '}'"

/* The first start of MariaDB's image draws a password for its health check, without quotes or
 * backslashes. The dump has the previous one. */
#define MARIADB_HEALTHCHECK                                                                        \
    "p=$(sed -n 's/^password=//p' /var/lib/mysql/.my-healthcheck.cnf 2>/dev/null)\n"               \
    "for host in ${p:+127.0.0.1 ::1 localhost}; do "                                               \
    "printf \"ALTER USER IF EXISTS healthcheck@'%s' IDENTIFIED BY '%s';\\n\" $host \"$p\"; done"

static char *client_of(const struct dump_call *call, const char *name)
{
    return str_printf("%.*s%s%s", (int)(call->program - call->directory), call->directory, name,
                      str_or_empty(call->login.data));
}

static bool load_pg_dumpall(const struct dump_call *call, struct buf *load, struct buf *ready)
{
    static const char template1[] = "datname = 'template1'";
    static const char others[] = "datname NOT IN ('template0', 'template1')";
    cleanup_free char *psql = client_of(call, "psql -X -q -v ON_ERROR_STOP=1");
    if (call->values[DATABASE] || call->values[FORMAT] || call->values[CREATES])
        return false;
    buf_printf(ready, POSTGRES_LOCAL "%s -d template1 -c 'SELECT 1'", psql);
    buf_printf(load, POSTGRES_LOCAL "%s -d template1 <<'END' || exit\n" POSTGRES_DROP, psql, others,
               others);
    /* If sed fails, so does psql. */
    buf_printf(load,
               "CREATE DATABASE postgres TEMPLATE template0;\n\\connect postgres\n" POSTGRES_DROP
               "CREATE DATABASE template1 TEMPLATE template0 IS_TEMPLATE true;\n"
               "REVOKE TEMPORARY ON DATABASE template1 FROM PUBLIC;\n"
               "END\n{ %s || echo 'SELECT 1/0;'; } | %s -d postgres",
               template1, template1, POSTGRES_TOLERATE, psql);
    return true;
}

static bool load_pg_dump(const struct dump_call *call, struct buf *load, struct buf *ready)
{
    static const char named[] = "datname = :'name'";
    cleanup_free char *psql = client_of(call, "psql -X -q -v ON_ERROR_STOP=1");
    cleanup_free char *pg_restore = client_of(call, "pg_restore --exit-on-error");
    const char *format = call->values[FORMAT] ? call->values[FORMAT] : "p";
    const char *database = str_or_empty(call->values[DATABASE]);
    const bool plain = *format == 'p', creates = plain && call->values[CREATES];
    if (call->arguments > 1 || !*format || !strchr("pct", *format) || strpbrk(database, "=/") ||
        (plain && call->values[CLEAN] && !call->values[IF_EXISTS]))
        return false;
    buf_printf(ready, POSTGRES_LOCAL "%s -d template1 -c 'SELECT 1'", psql);
    buf_puts(load, POSTGRES_LOCAL);
    if (*database)
        buf_printf(load, "name=%s\n", database);
    else
        buf_printf(load, "name=${PGDATABASE:-$(%s -d template1 -Atc 'SELECT session_user')}\n",
                   psql);
    buf_printf(load, "%s -d template1 -v name=\"$name\" <<'END' || exit\n" POSTGRES_DROP "%sEND\n",
               psql, named, named,
               creates ? "" : "CREATE DATABASE :\"name\" TEMPLATE template0;\n");
    if (plain)
        buf_printf(load, "{ %s || echo 'SELECT 1/0;'; } | ", POSTGRES_SEARCH);
    buf_printf(load, "exec %s%s -d %s", plain ? psql : pg_restore,
               plain ? "" : str_or_empty(call->passed.data), creates ? "template1" : "\"$name\"");
    return true;
}

static bool load_mysql(const struct dump_call *call, struct buf *load, struct buf *ready)
{
    cleanup_free char *client =
        client_of(call, str_equal(call->program, "mysqldump") ? "mysql" : "mariadb");
    if (!call->values[CREATES] && call->arguments != 1)
        return false;
    buf_printf(ready, "unset MYSQL_HOST\n%s -e 'SELECT 1'", client);
    buf_puts(load, "unset MYSQL_HOST\n");
    if (call->values[CREATES] && call->arguments == 0) /* it has replaced the accounts */
        buf_printf(load, "{ cat && echo 'FLUSH PRIVILEGES;'\n%s; } | %s", MARIADB_HEALTHCHECK,
                   client);
    else if (call->values[CREATES])
        buf_printf(load, "exec %s", client);
    else
        buf_printf(load,
                   "name=%s\n%s -e \"CREATE DATABASE IF NOT EXISTS \\`$name\\`\" </dev/null && "
                   "exec %s \"$name\"",
                   call->values[DATABASE], client, client);
    return true;
}

static bool load_mongo(const struct dump_call *call, struct buf *load, struct buf *ready)
{
    cleanup_free char *client = client_of(call, "mongorestore");
    (void)ready;
    if (!call->values[ARCHIVE] || call->arguments > 0)
        return false;
    buf_printf(load, "exec %s --archive --drop --stopOnError%s", client,
               str_or_empty(call->passed.data));
    return true;
}

static const struct {
    const char *program;
    const struct dump_option *options;
    bool (*write)(const struct dump_call *call, struct buf *load, struct buf *ready);
} tools[] = {
    {"pg_dumpall", postgres_options, load_pg_dumpall}, {"pg_dump", postgres_options, load_pg_dump},
    {"mysqldump", mysql_options, load_mysql},          {"mariadb-dump", mysql_options, load_mysql},
    {"mongodump", mongo_options, load_mongo},
};

static void add_script(char ***argv, size_t *n, const struct dump_call *call,
                       const struct buf *script)
{
    if (script->len == 0)
        return;
    ARRAY_ADD(*argv, *n) = str_copy("/bin/sh");
    ARRAY_ADD(*argv, *n) = str_copy("-c");
    ARRAY_ADD(*argv, *n) = str_printf("%s%s", str_or_empty(call->exports.data), script->data);
}

static void infer(const struct backup_spec *backup, struct dump_loader *ret)
{
    __attribute__((cleanup(words_release))) struct words words = {0};
    __attribute__((cleanup(call_release))) struct dump_call call = {0};
    cleanup_buf struct buf load = BUF_INIT, ready = BUF_INIT;
    if (!read_words(backup->dump, backup->dump_n, &words))
        return;
    const size_t first = read_environment(&words, &call);
    if (first >= words.list_n)
        return;
    const char *slash = strrchr(words.list[first], '/');
    call.directory = words.list[first];
    call.program = slash ? slash + 1 : call.directory;
    for (size_t i = 0; i < ARRAY_SIZE(tools); i++)
        if (str_equal(call.program, tools[i].program) &&
            read_options(words.list + first + 1, words.list_n - first - 1, tools[i].options,
                         &call) &&
            tools[i].write(&call, &load, &ready)) {
            add_script(&ret->load, &ret->load_n, &call, &load);
            add_script(&ret->ready, &ret->ready_n, &call, &ready);
            ret->is_partial = tools[i].write == load_pg_dump || call.arguments > 0;
        }
}

bool dump_loader_of(const struct backup_spec *backup, struct dump_loader *ret)
{
    cleanup_of(dump_loader) struct dump_loader inferred = {0};
    if (backup->dump_n == 0)
        return false;
    infer(backup, &inferred);
    struct dump_loader loader = inferred; /* borrows */
    if (backup->restore_n > 0) {
        loader.load = backup->restore;
        loader.load_n = backup->restore_n;
        loader.is_given = true;
    }
    if (ret && loader.load_n > 0)
        record_copy(&dump_loader_type, &loader, ret);
    return loader.load_n > 0;
}
