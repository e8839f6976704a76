/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A program reads the file "rows" in its mount when it starts or somebody else has changed it,
 * and appends numbered rows to it. Like a bind mount, it keeps the directory that it started with.
 */
#include "coordinator.h"

#include "base/fs/file.h"
#include "data.h"
#include "runtime/container/container.h"

#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    WRITE_MS = 2000,
    CRASH_MS = 200,
    TREE_NAME_BYTES = 24,
    HOARD_BYTES = 2 << 20,
    HOARD_MS = 24000, /* for so long it adds as much at each write */
};

bool programs_have_trees;
void (*programs_on_start)(struct box *box);
void (*programs_on_change)(void);

static bool loaded[STACKS][SERVICES], broken[STACKS][SERVICES];
static off_t sizes[BOXES]; /* of the rows, as each program has left them */

static void unmount(struct box *b)
{
    if (*b->mount.source && !b->fresh)
        close(b->mount.fd);
    b->serves = b->fresh = b->asleep = b->paused = false;
    b->next_ms = NEVER;
}

static void end(struct box *b, int exit_code)
{
    cleanup_free char *name = str_printf(RUN_DIR "/exits/%s", b->id);
    cleanup_free char *path = machine_path(b->machine, name);
    guarantees_on_exit(b, exit_code);
    unmount(b);
    b->status = CONTAINER_EXITED;
    b->exit_code = exit_code;
    b->steps_done = exit_code == 0 ? MAX(b->steps_done, b->step) : b->steps_done;
    b->finished_ms = world->now_ms;
    file_write_fast(path, "\n", 1, 0600, NULL);
    world->processes[b->machine].poked = true;
}

void program_write(const struct box *box, const char *path)
{
    program_write_text(box, path, box->id);
}

void program_write_text(const struct box *box, const char *path, const char *text)
{
    cleanup_free char *in_layer = str_printf(DATA_DIR "/containers/%s/upper%s", box->id, path);
    cleanup_free char *file = machine_path(box->machine, in_layer);
    cleanup_free char *directory = str_printf("%.*s", (int)(strrchr(file, '/') - file), file);
    check(file_mkdirs(directory, 0755, NULL) == 0);
    check(file_write_fast(file, text, strlen(text), 0644, NULL) == 0);
}

static void set_time(const struct box *b, int fd)
{
    const int64_t wall_ms = EPOCH_MS + world->now_ms + world->machines[b->machine].skew_ms;
    const struct timespec written = {wall_ms / 1000, wall_ms % 1000 * 1000000};
    check(futimens(fd, (struct timespec[]){written, written}) == 0);
}

static void hoard(struct box *b)
{
    static char zeros[HOARD_BYTES];
    cleanup_free char *layer = str_printf(DATA_DIR "/containers/%s/upper", b->id);
    cleanup_free char *directory = machine_path(b->machine, layer);
    cleanup_free char *path = str_printf("%s/hoard-%lld", directory, (long long)world->now_ms);
    file_mkdirs(directory, 0755, NULL);
    file_write_fast(path, zeros, sizeof(zeros), 0644, NULL);
    /* A node measures its disks only when free space and CPU time have changed. */
    world->machines[b->machine].hoarded_bytes += sizeof(zeros);
    b->cpu_ms++;
}

/* The tree has a file "last", whose size never changes, and one that is named as "last" says. */
static void write_tree(const struct box *b, const char *row)
{
    char name[TREE_NAME_BYTES] = {0}, former[TREE_NAME_BYTES] = {0};
    snprintf(name, sizeof(name), "%08ld", strtol(strrchr(row, ' '), NULL, 10));
    mkdirat(b->mount.fd, "tree", 0755);
    cleanup_close int tree = openat(b->mount.fd, "tree", O_PATH | O_DIRECTORY | O_CLOEXEC);
    cleanup_close int last = openat(tree, "last", O_RDWR | O_CREAT | O_CLOEXEC, 0644);
    if (pread(last, former, sizeof(former) - 1, 0) <= 0 || renameat(tree, former, tree, name) < 0)
        close(openat(tree, name, O_WRONLY | O_CREAT | O_CLOEXEC, 0644));
    check(pwrite(last, name, strlen(name), 0) > 0);
    set_time(b, last);
}

/* Returns the number of the row with which the tree was written, or -1 if it is not whole. */
static int64_t read_tree(const struct box *b)
{
    cleanup_free char *pattern = str_printf("/proc/self/fd/%d/tree/*", b->mount.fd);
    cleanup_buf struct buf last = BUF_INIT;
    glob_t files = {0};
    glob(pattern, 0, NULL, &files);
    const bool is_whole = files.gl_pathc == 2 &&
                          file_read(files.gl_pathv[1], ROWS_MAX, &last, NULL) == 0 &&
                          last.len > 0 && str_ends(files.gl_pathv[0], last.data);
    globfree(&files);
    return is_whole ? strtoll(last.data, NULL, 10) : -1;
}

bool program_edit_notes(const struct box *b, const char *line)
{
    cleanup_close int fd = openat(b->mount.fd, NOTES, O_WRONLY | O_APPEND | O_CLOEXEC);
    if (fd < 0)
        return false;
    check(write(fd, line, strlen(line)) > 0);
    set_time(b, fd);
    return true;
}

static void read_own_rows(const struct box *b, bool at_start)
{
    cleanup_free char *file = str_printf("/proc/self/fd/%d/rows", b->mount.fd);
    cleanup_buf struct buf rows = BUF_INIT;
    file_read(file, ROWS_MAX, &rows, NULL);
    /* Nothing is written to the copy of a node that is cut off, or that is being removed. Its rows
     * are judged once it takes writes again. */
    const bool is_frozen = mirror_below(b) && !mirror_takes_writes(mirror_below(b));
    sizes[b - world->boxes] = is_frozen ? -1 : (off_t)rows.len;
    if (!is_frozen)
        data_on_read(b, str_or_empty(rows.data), at_start);
}

static void notice_changed_rows(const struct box *b)
{
    struct stat st = {0};
    fstatat(b->mount.fd, "rows", &st, 0);
    if (st.st_size != sizes[b - world->boxes])
        read_own_rows(b, false);
}

void programs_read(void)
{
    for (const struct box *b = world->boxes; b < world->boxes + world->boxes_n; b++)
        if (*b->id && b->serves && !b->paused && *b->mount.source)
            notice_changed_rows(b);
}

static bool is_broken(const struct box *b)
{
    int stack, service;
    return service_parse(b->does.service, &stack, &service) && broken[stack][service] &&
           !b->does.runs_once;
}

static void begin(struct box *b)
{
    b->does.fails |= is_broken(b);
    b->fresh = false;
    if (programs_on_start)
        programs_on_start(b);
    b->next_ms =
        world->now_ms + (b->does.fails && !b->does.runs_once ? CRASH_MS : b->does.starts_ms);
    guarantees_on_start(b);
    if (!*b->mount.source)
        return;
    cleanup_free char *path = machine_path(b->machine, b->mount.source);
    b->mount.fd = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
    read_own_rows(b, true);
    if (programs_have_trees && !mirror_below(b))
        data_on_read_tree(b, read_tree(b));
}

static void write_row(const struct box *b)
{
    struct copy *copy = mirror_below(b);
    if (copy ? !mirror_takes_writes(copy) : world->machines[b->machine].disk_full)
        return;
    cleanup_close int fd =
        openat(b->mount.fd, "rows", O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0644);
    notice_changed_rows(b);
    if (fd < 0)
        return;
    /* The daemon watches an empty directory for its first file. */
    world->processes[b->machine].poked |= lseek(fd, 0, SEEK_END) == 0;
    const char *row = data_next_row(b);
    check(write(fd, row, strlen(row)) > 0);
    sizes[b - world->boxes] += (off_t)strlen(row);
    set_time(b, fd);
    if (programs_have_trees && !copy) /* the model of DRBD sends only the rows */
        write_tree(b, row);
    data_on_write(b, copy && mirror_send(copy));
}

static void set_busy(struct box *b)
{
    int stack, service;
    box_cpu_ms(b);
    b->busy =
        b->serves && service_parse(b->does.service, &stack, &service) && loaded[stack][service];
}

/* A migration refuses a schema that is newer than it knows. */
static bool cannot_migrate(const struct box *b)
{
    int stack, service;
    return b->does.migrates && service_parse(b->does.service, &stack, &service) &&
           guarantees_schema(stack) > b->does.release;
}

static void act(struct box *b)
{
    if (b->does.fails || b->does.runs_once) {
        end(b, b->does.fails ? b->does.exit_code : cannot_migrate(b));
        return;
    }
    b->serves = !b->does.never_ready;
    set_busy(b);
    b->next_ms = b->serves && *b->mount.source ? world->now_ms + WRITE_MS : NEVER;
    if (b->next_ms != NEVER && !b->asleep && !b->paused)
        write_row(b);
    if (b->does.hoards && world->now_ms - b->started_ms < HOARD_MS) {
        hoard(b);
        b->next_ms = world->now_ms + WRITE_MS;
    }
}

/* Returns when it next does something. */
static int64_t step_box(struct box *b)
{
    if (b->fresh)
        begin(b);
    if (b->was_copied && !b->paused && b->signal != SIGKILL)
        violation("two-writers-memory",
                  "%s goes on although its memory has run in another container", b->does.service);
    const bool fenced = b->deadline_ms && b->deadline_ms <= world->now_ms;
    if (b->signal == SIGTERM && !fenced && b->serves && *b->mount.source && !b->was_copied)
        write_row(b); /* as a database does when it shuts down */
    if (fenced || b->signal == SIGKILL)
        end(b, 128 + SIGKILL);
    else if (b->signal == SIGTERM && !b->does.ignores_signals)
        end(b, b->does.runs_once ? 128 + SIGTERM : 0);
    else if (b->next_ms <= world->now_ms)
        act(b);
    b->signal = 0;
    return b->deadline_ms && b->status == CONTAINER_RUNNING ? MIN(b->next_ms, b->deadline_ms)
                                                            : b->next_ms;
}

int64_t programs_step(void)
{
    static int64_t next_ms;
    if (!world->boxes_changed && next_ms > world->now_ms)
        return next_ms;
    world->boxes_changed = false;
    next_ms = NEVER;
    for (struct box *b = world->boxes; b < world->boxes + world->boxes_n; b++) {
        const int64_t due_ms = *b->id && b->status == CONTAINER_RUNNING ? step_box(b) : NEVER;
        next_ms = MIN(next_ms, due_ms);
    }
    if (programs_on_change)
        programs_on_change();
    return next_ms;
}

/* Returns false if no daemon listens there (sleepers.c). */
static bool send_request(const struct box *b, const char *kind)
{
    cleanup_free char *name = str_printf("%s.%s", b->netns, kind);
    cleanup_free char *path = machine_path(b->machine, name);
    cleanup_close int fd = open(path, O_WRONLY | O_NONBLOCK | O_CLOEXEC);
    world->processes[b->machine].poked = true;
    return fd >= 0 && write(fd, "", 1) == 1;
}

void program_visit(struct box *box)
{
    send_request(box, "hold");
    if (!send_request(box, "watch"))
        box->asleep = false; /* its shim does that */
}

int programs_visit(void)
{
    int sleepers = 0, stack, service;
    for (struct box *b = world->boxes; b < world->boxes + world->boxes_n; b++) {
        if (!*b->id || !b->does.port)
            continue;
        sleepers += b->asleep || (b->asleep_run && b->status != CONTAINER_RUNNING);
        if ((b->asleep || b->asleep_run) && service_parse(b->does.service, &stack, &service))
            replay("visit %d %d", b->machine + 1, stack_port(stack, service));
        program_visit(b);
    }
    return sleepers;
}

void programs_load(int stack, int service, bool busy)
{
    loaded[stack][service] = busy;
    for (struct box *b = world->boxes; b < world->boxes + world->boxes_n; b++)
        set_busy(b);
}

void programs_break(int stack, int service, bool crashes)
{
    broken[stack][service] = crashes;
    for (struct box *b = world->boxes; b < world->boxes + world->boxes_n; b++)
        if (*b->id && b->serves && !b->asleep && !b->paused && is_broken(b)) {
            b->serves = false;
            end(b, 1);
        }
}

void programs_on_power_cut(int machine)
{
    for (struct box *b = world->boxes; b < world->boxes + world->boxes_n; b++) {
        if (!*b->id || b->machine != machine)
            continue;
        b->deadline_ms = b->steps_done = 0;
        if (b->status != CONTAINER_RUNNING)
            continue;
        unmount(b);
        b->status = CONTAINER_SHIM_LOST;
        b->rebooted = true;
        b->lost_run = b->run;
    }
}
