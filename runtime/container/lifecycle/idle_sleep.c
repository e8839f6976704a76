/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/lifecycle/idle_sleep.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/time/clock.h"
#include "runtime/bundle/container_record.h"
#include "runtime/common/internal.h"
#include "runtime/container/container.h"
#include "runtime/container/exec/exec.h"
#include "runtime/container/lifecycle/freeze.h"
#include "runtime/container/lifecycle/thaw_order.h"
#include "runtime/net/packet_hold.h"
#include "runtime/shim/protocol.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define FILE_USED   "used"   /* in the state folder: the boot time of the last idle_sleep_use() */
#define FILE_WANTED "wanted" /* likewise; empty */
#define FILE_NOTE   "asleep" /* in the durable folder: "RUN PROTOCOL PORT PROTOCOL PORT…\n" */

enum {
    TEXT_MAX = 4096,
    USE_MIN_MS = 1000, /* from idle_sleep_use() until the command is there to be seen */
    WAIT_SPARE_MS = 30000,
    WAIT_STEP_US = 10000,
    SETTLE_US = 100000,
};

static char *state_file(const struct runtime *rt, const char *id, const char *name)
{
    cleanup_free char *dir = container_state_dir(rt, id);
    return str_printf("%s/%s", dir, name);
}

/* Returns a descriptor for unlock(), or -1 if the container has no state folder. */
static int lock(const struct runtime *rt, const char *id)
{
    cleanup_free char *dir = container_state_dir(rt, id);
    const int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    while (fd >= 0 && flock(fd, LOCK_EX) < 0 && errno == EINTR)
        ;
    return fd;
}

/* Not by closing alone: a child that was forked meanwhile has the descriptor too. */
static void unlock(const int *fd)
{
    if (*fd < 0)
        return;
    flock(*fd, LOCK_UN);
    close(*fd);
}
#define cleanup_unlock __attribute__((cleanup(unlock)))

static void announce(const struct runtime *rt, const char *id)
{
    cleanup_free char *path = str_printf("%s/%s", rt->exits_dir, id);
    cleanup_close int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
}

static int check_unused(struct runtime *rt, const char *id, int64_t idle_ms, struct err *err)
{
    cleanup_free char *group = container_group(rt, id);
    cleanup_free char *path = state_file(rt, id, FILE_USED);
    cleanup_buf struct buf used = BUF_INIT;
    if (freeze_is_on(rt, group))
        return err_set(err, ERR_BUSY, "container %s is paused", id);
    if (exec_sweep(rt, id) > 0)
        return err_set(err, ERR_BUSY, "a command is running in container %s", id);
    if (file_read(path, TEXT_MAX, &used, NULL) == 0 &&
        clock_boot_ms() - strtoll(str_or_empty(used.data), NULL, 10) <
            (idle_ms > USE_MIN_MS ? idle_ms : USE_MIN_MS))
        return err_set(err, ERR_BUSY, "container %s was just used, so it stays awake", id);
    return 0;
}

/* --- frozen ----------------------------------------------------------------------------------- */

bool idle_sleep_is_noted(const struct runtime *rt, const char *id)
{
    cleanup_free char *path = state_file(rt, id, SHIM_FILE_ASLEEP);
    return file_exists(path);
}

int idle_sleep_freeze(struct runtime *rt, const char *id, int64_t idle_ms, struct err *err)
{
    cleanup_unlock const int locked = lock(rt, id);
    cleanup_free char *group = container_group(rt, id);
    cleanup_free char *path = state_file(rt, id, SHIM_FILE_ASLEEP);
    cleanup_free char *recipe = freeze_thaw_recipe(rt, group);
    int rv = check_unused(rt, id, idle_ms, err);
    if (rv == 0)
        rv = file_write_fast(path, recipe, strlen(recipe), 0600, err);
    if (rv == 0 && (rv = freeze_group(rt, group, err)) < 0)
        unlink(path);
    return rv;
}

static void thaw(struct runtime *rt, const char *id)
{
    cleanup_free char *path = state_file(rt, id, SHIM_FILE_ASLEEP);
    if (!file_exists(path))
        return;
    cleanup_free char *group = container_group(rt, id);
    thaw_order_workers_first(rt, group);
    unlink(path);
    announce(rt, id);
}

void idle_sleep_wake(struct runtime *rt, const char *id)
{
    cleanup_unlock const int locked = lock(rt, id);
    thaw(rt, id);
}

void idle_sleep_wake_for_signal(struct runtime *rt, const char *id)
{
    cleanup_free char *path = str_printf("%s/%s", rt->exits_dir, id);
    struct stat st;
    idle_sleep_wake(rt, id);
    /* After an exit the file is not empty. */
    if (stat(path, &st) == 0 && st.st_size == 0 && time(NULL) - st.st_mtime <= 1)
        usleep(SETTLE_US);
}

int idle_sleep_freeze_for_pause(struct runtime *rt, const char *id, struct err *err)
{
    cleanup_unlock const int locked = lock(rt, id);
    cleanup_free char *group = container_group(rt, id);
    cleanup_free char *path = state_file(rt, id, SHIM_FILE_ASLEEP);
    if (unlink(path) == 0)
        announce(rt, id);
    return freeze_group(rt, group, err);
}

/* --- stopped ---------------------------------------------------------------------------------- */

int idle_sleep_note_stop(struct runtime *rt, const char *id, int64_t run,
                         const struct held_ports *ports, int64_t idle_ms, struct err *err)
{
    cleanup_unlock const int locked = lock(rt, id);
    cleanup_free char *path = container_file_path(rt, id, FILE_NOTE);
    cleanup_buf struct buf text = BUF_INIT;
    buf_printf(&text, "%lld", (long long)run);
    for (size_t i = 0; i < ports->n; i++)
        buf_printf(&text, " %u %u", ports->list[i].protocol, ports->list[i].port);
    buf_putc(&text, '\n');
    const int rv = check_unused(rt, id, idle_ms, err);
    return rv < 0 ? rv : file_write(path, text.data, text.len, 0600, err);
}

bool idle_sleep_has_stop_note(const struct runtime *rt, const char *id, int64_t run,
                              struct held_ports *ret_ports)
{
    cleanup_free char *path = container_file_path(rt, id, FILE_NOTE);
    cleanup_buf struct buf text = BUF_INIT;
    struct held_ports ports = {0};
    char *rest;
    if (file_read(path, TEXT_MAX, &text, NULL) < 0 || text.len == 0 ||
        strtoll(text.data, &rest, 10) != run)
        return false;
    while (*rest == ' ' && ports.n < HELD_PORTS_MAX) {
        ports.list[ports.n].protocol = (uint8_t)strtoul(rest, &rest, 10);
        ports.list[ports.n++].port = (uint16_t)strtoul(rest, &rest, 10);
    }
    if (ret_ports)
        *ret_ports = ports;
    return true;
}

bool idle_sleep_is_wanted(const struct runtime *rt, const char *id)
{
    cleanup_free char *path = state_file(rt, id, FILE_WANTED);
    return file_exists(path);
}

void idle_sleep_drop_stop_note(const struct runtime *rt, const char *id)
{
    cleanup_unlock const int locked = lock(rt, id);
    cleanup_free char *note = container_file_path(rt, id, FILE_NOTE);
    cleanup_free char *wanted = state_file(rt, id, FILE_WANTED);
    unlink(note);
    unlink(wanted);
}

/* --- either ----------------------------------------------------------------------------------- */

static void note_use(struct runtime *rt, const char *id, const char *note)
{
    cleanup_free char *dir = container_state_dir(rt, id);
    if (file_exists(note))
        file_mkdirs(dir, 0700, NULL); /* it has not run since the reboot */
    cleanup_unlock const int locked = lock(rt, id);
    cleanup_free char *used = state_file(rt, id, FILE_USED);
    cleanup_free char *wanted = state_file(rt, id, FILE_WANTED);
    cleanup_free char *now = str_printf("%lld\n", (long long)clock_boot_ms());
    file_write_fast(used, now, strlen(now), 0600, NULL);
    thaw(rt, id);
    if (file_exists(note) && file_write_fast(wanted, "", 0, 0600, NULL) == 0)
        announce(rt, id);
}

int idle_sleep_use(struct runtime *rt, const char *id, struct err *err)
{
    if (!container_record_id_ok(id))
        return err_set(err, ERR_INVALID, "invalid container ID '%s'", str_or_empty(id));
    cleanup_free char *note = container_file_path(rt, id, FILE_NOTE);
    const int64_t deadline = clock_boot_ms() + SLEEP_START_MAX_MS + WAIT_SPARE_MS;
    note_use(rt, id, note);
    while (file_exists(note)) {
        if (clock_boot_ms() > deadline)
            return err_set(err, ERR_TIMEOUT, "container %s did not wake up; see 'wherry why'", id);
        usleep(WAIT_STEP_US);
    }
    return 0;
}
