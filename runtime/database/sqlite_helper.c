/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/database/sqlite_helper.h"

#include "base/base.h"
#include "base/os/process.h"
#include "runtime/common/internal.h"
#include "runtime/database/database_scan.h"
#include "runtime/restic/restic_sandbox.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <sqlite3.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    HELPER_CORRUPT = 2, /* exit statuses */
    HELPER_UNSUPPORTED = 3,
    HEAP_MAX_BYTES = 256 << 20,
    MESSAGE_BYTES = 120,
    VERSION_OFFSET = 96, /* of the SQLite that last wrote the file */
    HELPER_MIN_MS = 10 * 60000,
    SLOWEST_BYTES_PER_MS = 500,
};

/* --- inside the sandbox ----------------------------------------------------------------------- */

[[noreturn]] static void leave(int status, const char *message)
{
    dprintf(STDERR_FILENO, "%.*s", MESSAGE_BYTES, message);
    _exit(status);
}

static bool is_from_newer_sqlite(void)
{
    uint32_t version;
    cleanup_close int fd = open(SQLITE_HELPER_FILE, O_RDONLY | O_CLOEXEC);
    return pread(fd, &version, sizeof(version), VERSION_OFFSET) == sizeof(version) &&
           ntohl(version) > (uint32_t)sqlite3_libversion_number();
}

[[noreturn]] static void leave_with_error(sqlite3 *db)
{
    const int code = sqlite3_errcode(db);
    const char *text = sqlite3_errmsg(db);
    if (code == SQLITE_ERROR || code == SQLITE_NOMEM ||
        (str_starts(text, "malformed database schema") && is_from_newer_sqlite()))
        leave(HELPER_UNSUPPORTED, text);
    leave(code == SQLITE_CORRUPT || code == SQLITE_NOTADB ? HELPER_CORRUPT : EXIT_FAILURE, text);
}

static int on_count(void *arg, int n, char **values, char **names)
{
    (void)names;
    *(bool *)arg = n > 0 && !str_equal(values[0], "0");
    return 0;
}

/* An application can replace the built-in collations, and SQLite then takes its indexes for
 * damaged. So complaints about such an index do not count. */
static bool is_in_own_order(sqlite3 *db, const char *verdict)
{
    const char *index = strstr(verdict, " index ");
    bool is_collated = false;
    if (!index || !(str_starts(verdict, "non-unique entry in") || strstr(verdict, "missing from")))
        return false;
    char *query = sqlite3_mprintf("SELECT count(*) FROM pragma_index_xinfo(%Q) "
                                  "WHERE upper(coll) IN ('NOCASE', 'RTRIM')",
                                  index + strlen(" index "));
    sqlite3_exec(db, query, on_count, &is_collated, NULL);
    sqlite3_free(query);
    return is_collated;
}

struct verdicts {
    sqlite3 *db;
    bool has_own_order;
};

static int on_verdict(void *arg, int n, char **values, char **names)
{
    struct verdicts *verdicts = arg;
    const char *text = n > 0 ? str_or_empty(values[0]) : "";
    (void)names;
    if (is_in_own_order(verdicts->db, text))
        verdicts->has_own_order = true;
    else if (!str_equal(text, "ok"))
        leave(HELPER_CORRUPT, strchr(text, '\n') ? strchr(text, '\n') + 1 : text);
    return 0;
}

/* The quick check does without most of an application's own functions. */
static int check_integrity(sqlite3 *db)
{
    struct verdicts verdicts = {.db = db};
    int rc = sqlite3_exec(db, "PRAGMA ignore_check_constraints = 1; PRAGMA integrity_check",
                          on_verdict, &verdicts, NULL);
    if (rc == SQLITE_ERROR || (rc == SQLITE_OK && verdicts.has_own_order))
        rc = sqlite3_exec(db, "PRAGMA quick_check(1)", on_verdict, &verdicts, NULL);
    if (rc == SQLITE_OK && verdicts.has_own_order)
        leave(HELPER_UNSUPPORTED, "an index is damaged, or needs the application's own collation");
    return rc;
}

/* The first read undoes a journal, and closing applies a WAL. Neither parses the schema, so both
 * work for any application's database. */
void sqlite_helper_main(const char *argument)
{
    sqlite3 *db;
    sqlite3_hard_heap_limit64(HEAP_MAX_BYTES);
    if (sqlite3_open_v2(SQLITE_HELPER_FILE, &db, SQLITE_OPEN_READWRITE, NULL) != SQLITE_OK ||
        sqlite3_exec(db, "PRAGMA schema_version", NULL, NULL, NULL) != SQLITE_OK ||
        (str_equal(argument, "check") && check_integrity(db) != SQLITE_OK) ||
        sqlite3_close(db) != SQLITE_OK)
        leave_with_error(db);
    if (access(SQLITE_HELPER_FILE "-wal", F_OK) == 0)
        leave(EXIT_FAILURE, "cannot apply its WAL");
    leave(EXIT_SUCCESS, "");
}

/* --- in the daemon ---------------------------------------------------------------------------- */

/* Returns the bytes that the files take, or an error. */
static int64_t hand_over(const char *dir, struct err *err)
{
    const uid_t id = SANDBOX_NOBODY;
    cleanup_close int dir_fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int64_t bytes = 0;
    for (size_t i = 0; i < SQLITE_FILES; i++) {
        struct stat st;
        cleanup_close int fd =
            database_file_open(dir_fd, SQLITE_HELPER_FILE, sqlite_suffixes[i], &st);
        if (fd < 0 && errno == ENOENT && i > 0)
            continue;
        if (fd < 0 || fchown(fd, id, id) < 0 || fchmod(fd, 0600) < 0)
            return err_errno(err, errno, "open the copy of the database");
        bytes += st.st_blocks * S_BLKSIZE;
    }
    return fchown(dir_fd, id, id) < 0 ? err_errno(err, errno, "change the owner of %s", dir)
                                      : bytes;
}

static pid_t start_helper(const struct runtime *rt, enum sqlite_task task, const char *dir,
                          int out_fd, struct err *err)
{
    cleanup_free char *program = str_printf("%s/wherry", rt->program_dir);
    cleanup_close int null_fd = open("/dev/null", O_RDWR | O_CLOEXEC);
    char name[] = SQLITE_HELPER, checks[] = "check", recovers[] = "recover";
    char *const argv[] = {name, task == SQLITE_TASK_CHECK ? checks : recovers, NULL};
    struct sandbox box;
    restic_sandbox_init(&box, "the SQLite check");
    box.host_name = "wherry";
    box.offline = true;
    sandbox_mount(&box, program, SQLITE_HELPER, SANDBOX_EXECUTE);
    sandbox_mount(&box, dir, "/tmp", SANDBOX_WRITE);
    const pid_t pid = restic_sandbox_start(&box, rt, argv, (int[]){null_fd, null_fd, out_fd},
                                           (struct sandbox_rights){.user = SANDBOX_NOBODY}, err);
    sandbox_release(&box);
    return pid;
}

int sqlite_helper_run(const struct runtime *rt, enum sqlite_task task, const char *dir,
                      const atomic_bool *cancel, struct err *err)
{
    const struct process helper = {.argv = (const char *[]){"SQLite", NULL}};
    const int64_t bytes = hand_over(dir, err);
    const struct process_limits limits = {
        .timeout_ms = HELPER_MIN_MS + bytes / SLOWEST_BYTES_PER_MS, .cancel = cancel};
    char said[MESSAGE_BYTES + 1] = "";
    int ends[2];
    if (bytes < 0)
        return err->code;
    if (pipe2(ends, O_CLOEXEC | O_NONBLOCK) < 0)
        return err_errno(err, errno, "create a pipe");
    cleanup_close int read_fd = ends[0];
    const pid_t pid = start_helper(rt, task, dir, ends[1], err);
    close(ends[1]);
    const int status = pid < 0 ? pid : process_wait(&helper, pid, &limits, err);
    if (status <= 0)
        return status;
    if (read(read_fd, said, MESSAGE_BYTES) <= 0)
        return err_set(err, ERR_FAILED, "SQLite exited with code %d", status);
    for (char *c = said; *c; c++)
        if (*c < ' ' || *c > '~')
            *c = ' ';
    return err_set(err,
                   status == HELPER_CORRUPT       ? ERR_CORRUPT
                   : status == HELPER_UNSUPPORTED ? ERR_UNSUPPORTED
                                                  : ERR_FAILED,
                   "%s", said);
}
