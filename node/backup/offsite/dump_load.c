/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/offsite/dump_load.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/task/health/port_check.h"
#include "node/task/secret_mask.h"
#include "runtime/container/container.h"
#include "runtime/container/exec/attach.h"
#include "runtime/container/exec/exec.h"
#include "runtime/container/inspect/processes.h"
#include "runtime/container/lifecycle/idle_sleep.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    DEPTH_MAX = 2,
    POLL_MS = 250,
    START_MAX_MS = 10 * 60 * 1000,
    DOWN_MAX_MS = 20000,
    READY_MAX_MS = 30000,
    STEADY_MS = 3000,        /* if no command tells whether the server accepts connections */
    STEADY_LOCAL_MS = 10000, /* if no port tells that it is the real one */
};

/* --- data directories ------------------------------------------------------------------------- */

static bool is_database(const char *dir)
{
    static const char *const files[] = {"PG_VERSION", "ibdata1", "WiredTiger"};
    for (size_t i = 0; i < ARRAY_SIZE(files); i++) {
        cleanup_free char *path = str_printf("%s/%s", dir, files[i]);
        if (file_exists(path))
            return true;
    }
    return false;
}

static size_t find_in(const char *top, const char *relative, int depth, char **path)
{
    cleanup_free char *dir = str_printf("%s/%s", top, relative);
    struct stat st;
    size_t found = 0;
    if (lstat(dir, &st) < 0 || !S_ISDIR(st.st_mode))
        return 0;
    if (is_database(dir)) {
        free(*path);
        *path = str_copy(relative);
        return 1;
    }
    DIR *list = depth < DEPTH_MAX ? opendir(dir) : NULL;
    if (!list)
        return 0;
    for (struct dirent *e; (e = readdir(list));) {
        if (str_equal(e->d_name, ".") || str_equal(e->d_name, "..") ||
            (e->d_type != DT_DIR && e->d_type != DT_UNKNOWN))
            continue;
        cleanup_free char *below = str_printf("%s/%s", relative, e->d_name);
        found += find_in(top, below, depth + 1, path);
    }
    closedir(list);
    return found;
}

size_t dump_load_find_databases(const char *dir, char **ret_path)
{
    *ret_path = NULL;
    return find_in(dir, ".", 0, ret_path);
}

/* --- waiting for the real server -------------------------------------------------------------- */

static const char **terminated(char *const *list, size_t n)
{
    const char **argv = mem_alloc(n + 1, sizeof(*argv));
    for (size_t i = 0; i < n; i++)
        argv[i] = str_or_empty(list[i]);
    return argv;
}

static bool runs_entrypoint(const struct dump_load *load)
{
    struct container_process *processes;
    size_t n;
    struct err ignored;
    bool found = false;
    if (container_processes(load->rt, load->container, &processes, &n, &ignored) < 0)
        return true;
    for (size_t i = 0; i < n; i++) {
        const char *command = processes[i].command;
        const size_t program = strcspn(command, " "); /* an init has it as an argument, too */
        found |= program >= 2 && str_starts(command + program - 2, "sh") &&
                 strstr(command, "entrypoint");
    }
    container_processes_free(processes, n);
    return found;
}

/* How long the server has to have looked as it does now. -1: it is not there yet, for *@why. */
static int64_t probe(const struct dump_load *load, struct buf *why)
{
    const struct dump_loader *loader = load->loader;
    struct err err = {0};
    int code = 0;
    buf_reset(why);
    idle_sleep_use(load->rt, load->container, &(struct err){0}); /* it must not fall asleep */
    if (!load->data_dir) {
        const enum dump_load_task task = atomic_load(load->task);
        buf_puts(why, "it has not become healthy");
        return task == LOADER_HEALTHY ? 0 : task == LOADER_RUNNING ? STEADY_MS : -1;
    }
    if (!is_database(load->data_dir)) {
        buf_puts(why, "it has created no database in this volume");
        return -1;
    }
    const bool listens = load->netns && port_check_is_reachable(load->netns);
    if (!listens && runs_entrypoint(load)) {
        buf_puts(why, "its entrypoint has not finished");
        return -1;
    }
    if (loader->ready_n == 0)
        return listens ? STEADY_MS : STEADY_LOCAL_MS;
    cleanup_free const char **argv = terminated(loader->ready, loader->ready_n);
    if (secret_mask_exec(load->mask, load->rt, load->container, argv, false, READY_MAX_MS, why,
                         &code, &err) == 0 &&
        code == 0)
        return listens ? 0 : STEADY_LOCAL_MS;
    buf_puts(why, err.msg);
    return -1;
}

static int wait_for_server(const struct dump_load *load, struct err *err)
{
    cleanup_buf struct buf why = BUF_INIT;
    const int64_t end_ms = clock_boot_ms() + START_MAX_MS;
    int64_t since_ms = 0, down_ms = 0;
    for (; clock_boot_ms() < end_ms; poll(NULL, 0, POLL_MS)) {
        struct container_state state;
        if (atomic_load(load->cancel))
            return err_set(err, ERR_CANCELED, "canceled");
        if (container_state(load->rt, load->container, &state, err) < 0)
            return err->code;
        const bool is_unhealthy = !load->data_dir && atomic_load(load->task) == LOADER_UNHEALTHY;
        down_ms += state.status == CONTAINER_RUNNING && !is_unhealthy ? 0 : POLL_MS;
        if (down_ms > DOWN_MAX_MS)
            return err_set(err, ERR_FAILED, "%s (see its logs)",
                           load->data_dir
                               ? "the database does not start on an empty directory"
                               : "the service exits or is unhealthy on the restored files");
        const int64_t steady_ms = state.status == CONTAINER_RUNNING ? probe(load, &why) : -1;
        if (steady_ms < 0)
            since_ms = 0;
        else if (since_ms == 0)
            since_ms = clock_boot_ms();
        if (steady_ms >= 0 && clock_boot_ms() - since_ms >= steady_ms)
            return 0;
    }
    const char *text = str_or_empty(why.data);
    return err_set(err, ERR_TIMEOUT, "the %s is not ready after %d minutes: %.*s",
                   load->data_dir ? "database" : "service", START_MAX_MS / 60000,
                   (int)strcspn(text, "\n"), text);
}

/* --- the command ------------------------------------------------------------------------------ */

bool dump_load_is_error(const char *line)
{
    const char *text = strstr(line, "ERROR:  ");
    if (!text || strstr(text, "current user cannot be dropped"))
        return false;
    text += strlen("ERROR:  ");
    if (str_starts(text, "database \""))
        return !str_ends(text, " already exists") && !str_ends(text, " does not exist");
    return !str_starts(text, "role \"") || !str_ends(text, " already exists");
}

struct feed {
    int shim, dump;
    uint64_t size, taken;
    bool may_send, closed;
    int exit_code; /* -1: it runs */
    struct shim_frames frames;
    struct secret_line line, error; /* of its standard error: the last, and the first error */
};

static void note_line(struct feed *f)
{
    if (f->error.len == 0 && dump_load_is_error(f->line.text))
        f->error = f->line;
}

static void take_output(struct feed *f, struct shim_message *m)
{
    const unsigned char *piece;
    size_t len;
    attach_send(f->shim, &(struct shim_message){.kind = SHIM_ACK, .offset = m->offset + m->len});
    for (int stream; (stream = shim_frames_next(&f->frames, &m->data, &m->len, &piece, &len)) > 0;)
        while (stream == STDERR_FILENO && secret_line_take(&f->line, &piece, &len))
            note_line(f);
}

static int receive(struct feed *f, struct err *err)
{
    unsigned char packet[SHIM_MESSAGE_MAX + 1];
    struct shim_message m;
    int rv = 0;
    while (f->exit_code < 0 && (rv = attach_receive(f->shim, packet, &m)) > 0) {
        if (m.kind == SHIM_OUTPUT)
            take_output(f, &m);
        if (m.kind == SHIM_TAKEN)
            f->taken = m.offset;
        if (m.kind == SHIM_EXITED)
            f->exit_code = m.code;
        f->may_send |= m.kind == SHIM_WELCOME || m.kind == SHIM_TAKEN;
    }
    return rv < 0 ? err_set(err, ERR_FAILED, "the restore command was killed") : 0;
}

static int send_more(struct feed *f, struct err *err)
{
    unsigned char data[SHIM_DATA_MAX];
    if (!f->may_send || f->closed)
        return 0;
    if (f->taken >= f->size) {
        f->closed = attach_send(f->shim, &(struct shim_message){.kind = SHIM_CLOSE_INPUT}) == 0;
        return 0;
    }
    const ssize_t n = pread(f->dump, data, sizeof(data), (off_t)f->taken);
    if (n <= 0)
        return err_errno(err, n < 0 ? errno : EIO, "read the dump");
    const struct shim_message m = {
        .kind = SHIM_INPUT, .offset = f->taken, .data = data, .len = (size_t)n};
    f->may_send = attach_send(f->shim, &m) != 0;
    return 0;
}

static int judge(const struct dump_load *load, struct feed *f, struct err *err)
{
    note_line(f);
    cleanup_free char *said = secret_mask_line(load->mask, f->error.len > 0 ? &f->error : &f->line);
    if (f->exit_code != 0)
        return err_set(err, ERR_FAILED, "the restore command exited with code %d%s%.159s",
                       f->exit_code, *said ? ": " : "", said);
    if (f->error.len > 0)
        return err_set(err, ERR_FAILED, "the restore command reported an error: %.159s", said);
    if (f->taken < f->size)
        return err_set(err, ERR_FAILED, "the restore command did not read the whole dump");
    return 0;
}

static int feed(const struct dump_load *load, struct feed *f, struct err *err)
{
    while (f->exit_code < 0) {
        if (atomic_load(load->cancel))
            return err_set(err, ERR_CANCELED, "canceled");
        if (send_more(f, err) < 0)
            return err->code;
        poll(&(struct pollfd){.fd = f->shim, .events = POLLIN}, 1, POLL_MS);
        if (receive(f, err) < 0)
            return err->code;
        atomic_store(load->percent, (int64_t)(f->taken * 99 / (f->size + 1)));
    }
    return judge(load, f, err);
}

int dump_load_run(const struct dump_load *load, struct err *err)
{
    cleanup_free const char **argv = terminated(load->loader->load, load->loader->load_n);
    cleanup_close int dump = open(load->dump, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    cleanup_close int shim = -1;
    unsigned char drawn[EXEC_NAME_LEN / 2];
    char name[EXEC_NAME_LEN + 1];
    struct stat st;
    if (dump < 0 || fstat(dump, &st) < 0)
        return err_errno(err, errno, "open the dump");
    if (!S_ISREG(st.st_mode))
        return err_set(err, ERR_CORRUPT, "the dump is not a file, so it cannot be loaded");
    random_bytes(drawn, sizeof(drawn));
    hex_encode(drawn, sizeof(drawn), name);
    if (wait_for_server(load, err) < 0 ||
        exec_start(load->rt, load->container, name,
                   &(struct exec_spec){.argv = argv, .stdin_open = true}, err) < 0 ||
        exec_attach(load->rt, load->container, name, 0, &shim, err) < 0)
        return err->code;
    struct feed f = {.shim = shim, .dump = dump, .size = (uint64_t)st.st_size, .exit_code = -1};
    const int rv = feed(load, &f, err);
    attach_send(shim, &(struct shim_message){.kind = SHIM_END});
    return rv;
}
