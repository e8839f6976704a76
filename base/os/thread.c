/* SPDX-License-Identifier: Apache-2.0 */
#include "base/os/thread.h"

#include <pthread.h>
#include <signal.h>

enum {
    STACK_BYTES = 1536 << 10, /* file_remove_tree() goes 4,096 folders deep */
};

bool thread_start(void *(*run)(void *arg), void *arg)
{
    pthread_t thread;
    pthread_attr_t attr;
    sigset_t all, old;
    pthread_attr_init(&attr);
    pthread_attr_setstacksize(&attr, STACK_BYTES);
    pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &old);
    bool started = pthread_create(&thread, &attr, run, arg) == 0;
    pthread_sigmask(SIG_SETMASK, &old, NULL);
    pthread_attr_destroy(&attr);
    return started;
}
