/* SPDX-License-Identifier: Apache-2.0 */
/* Choose and send a container's stop signal, and record when the container is to be killed. */
#include "base/base.h"
#include "base/container/container_signal.h"
#include "base/fs/file.h"
#include "base/time/clock.h"
#include "runtime/bundle/container_record.h"
#include "runtime/common/internal.h"
#include "runtime/container/container.h"
#include "runtime/container/lifecycle/state.h"
#include "runtime/image/image.h"

#include <signal.h>
#include <sys/syscall.h>

#define NOTE   STATE_FILE_STOPPING
#define CHOSEN "stop-signal" /* "RUN UNTIL_BOOT_MS SIGNAL\n" */

enum {
    STATUS_MAX = 65536,
    CHOSEN_MS = 5 * 60000, /* the stop may have failed; but pre_stop hooks come first */
};

int container_choose_stop_signal(struct runtime *rt, const char *id, int number, struct err *err)
{
    struct container_state state;
    int rv = container_state(rt, id, &state, err);
    if (rv < 0)
        return rv;
    cleanup_free char *dir = container_state_dir(rt, id);
    cleanup_free char *path = str_printf("%s/" CHOSEN, dir);
    cleanup_free char *text = str_printf("%lld %lld %d\n", (long long)state.run,
                                         (long long)clock_boot_ms() + CHOSEN_MS, number);
    return file_write_fast(path, text, strlen(text), 0600, err);
}

/* 0: none was chosen. */
static int chosen_signal(struct runtime *rt, const char *id)
{
    cleanup_free char *dir = container_state_dir(rt, id);
    cleanup_free char *path = str_printf("%s/" CHOSEN, dir);
    cleanup_buf struct buf text = BUF_INIT;
    struct container_state state;
    long long run, until_ms;
    int number;
    bool valid = file_read(path, 64, &text, NULL) == 0 &&
                 sscanf(str_or_empty(text.data), "%lld %lld %d", &run, &until_ms, &number) == 3 &&
                 clock_boot_ms() < until_ms && container_state(rt, id, &state, NULL) == 0 &&
                 state.run == run;
    return valid ? number : 0;
}

int container_stop_signal(struct runtime *rt, const char *id, int *ret_signal, struct err *err)
{
    cleanup_record struct container_record record = {0};
    int rv = container_record_load(rt, id, &record, err);
    if (rv < 0 && rv != ERR_CORRUPT) /* what runs can be stopped without */
        return rv;
    struct container_state state;
    int number = chosen_signal(rt, id);
    if (number == 0 && container_state(rt, id, &state, NULL) == 0 && state.step != 0)
        number = SIGTERM; /* the record is about another program */
    if (number == 0 && *str_or_empty(record.spec.stop_signal))
        number = container_signal_number(record.spec.stop_signal);
    struct image image = {0};
    if (number == 0 && rv == 0 && image_find(rt, record.image_digest, &image, NULL) == 0) {
        number = image.stop_signal && *image.stop_signal
                     ? container_signal_number(image.stop_signal)
                     : 0;
        image_release(&image);
    }
    *ret_signal = number ? number : SIGTERM;
    return 0;
}

/* Whether the set of signals called @key in a status file has @number. */
static bool has_signal(const char *status, const char *key, int number)
{
    const char *set = strstr(status, key);
    return set && strtoull(set + strlen(key), NULL, 16) >> (number - 1) & 1;
}

/* In a call that waits for signals: for its time they are neither handled nor blocked. */
static bool waits_for_signals(pid_t pid)
{
    cleanup_free char *path = str_printf("/proc/%d/syscall", (int)pid);
    cleanup_buf struct buf text = BUF_INIT;
    return file_read(path, 256, &text, NULL) == 0 && atoi(text.data) == SYS_rt_sigtimedwait;
}

/* The first process of a process namespace, the innermost of its numbers is 1, gets no signal that
 * it has not asked for (pid_namespaces(7)). */
static bool is_unheard(pid_t pid, int number)
{
    cleanup_free char *path = str_printf("/proc/%d/status", (int)pid);
    cleanup_buf struct buf text = BUF_INIT;
    if (pid <= 0 || waits_for_signals(pid) || file_read(path, STATUS_MAX, &text, NULL) < 0)
        return false;
    const char *numbers = strstr(text.data, "\nNSpid:");
    const char *end = numbers ? strchr(numbers + 1, '\n') : NULL;
    bool first = end && end[-1] == '1' && end[-2] == '\t';
    return first && !has_signal(text.data, "\nSigCgt:", number) &&
           !has_signal(text.data, "\nSigBlk:", number);
}

int container_stop(struct runtime *rt, const char *id, int64_t due_ms, struct container_stop *ret,
                   struct err *err)
{
    struct container_state state;
    struct container_stop stop = {0};
    int number, rv = container_state(rt, id, &state, err);
    if (rv < 0 || (rv = container_stop_signal(rt, id, &number, err)) < 0)
        return rv;
    stop.unheard = number != SIGKILL && is_unheard(state.pid, number);
    const char *name = sigabbrev_np(number);
    if (name)
        snprintf(stop.signal, sizeof(stop.signal), "SIG%s", name);
    else
        snprintf(stop.signal, sizeof(stop.signal), "signal %d", number);
    if ((rv = container_signal(rt, id, 0, err)) < 0)
        return rv;
    cleanup_free char *dir = container_state_dir(rt, id);
    cleanup_free char *path = str_printf("%s/" NOTE, dir);
    cleanup_free char *text = str_printf("%lld %lld\n", (long long)state.run, (long long)due_ms);
    *ret = stop;
    return file_write_fast(path, text, strlen(text), 0600, err);
}

int64_t container_stop_due(const char *dir, int64_t run)
{
    cleanup_free char *path = str_printf("%s/" NOTE, dir);
    cleanup_buf struct buf text = BUF_INIT;
    long long noted, due;
    bool there = file_read(path, 64, &text, NULL) == 0 &&
                 sscanf(text.data, "%lld %lld", &noted, &due) == 2 && noted == run;
    return there ? due : 0;
}
