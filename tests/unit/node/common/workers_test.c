/* SPDX-License-Identifier: Apache-2.0 */
#include "node/common/job.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <dirent.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/resource.h>
#include <unistd.h>
#include <uv.h>

enum {
    WORKERS = 3,
    TRIES = 6000, /* of 10 ms */
};

struct lab {
    uv_loop_t loop;
    struct jobs *jobs;
    pthread_barrier_t together;
    int done;
    int nice;
    atomic_int begun;
    atomic_bool disorder;
    bool stopped;
};

static int count_threads(void)
{
    DIR *tasks = opendir("/proc/self/task");
    int n = 0;
    for (const struct dirent *entry; tasks && (entry = readdir(tasks));)
        n += entry->d_name[0] != '.';
    if (tasks)
        closedir(tasks);
    return n;
}

static void meet(void *arg)
{
    struct lab *lab = arg;
    if (pthread_barrier_wait(&lab->together) != 0) /* one of them */
        lab->nice = getpriority(PRIO_PROCESS, 0);
}

static void on_done(void *arg)
{
    ((struct lab *)arg)->done++;
}

static void on_stopped(void *arg)
{
    ((struct lab *)arg)->stopped = true;
}

static void begin_with(struct lab *lab, size_t workers)
{
    assert_int_equal(uv_loop_init(&lab->loop), 0);
    assert_int_equal(pthread_barrier_init(&lab->together, NULL, WORKERS), 0);
    lab->jobs = jobs_new(&lab->loop, workers);
}

static void begin(struct lab *lab)
{
    begin_with(lab, WORKERS);
}

/* Jobs that end only when all workers run at once. */
static void queue(struct lab *lab, int rounds)
{
    for (int i = 0; i < rounds * WORKERS; i++)
        jobs_run(lab->jobs, meet, on_done, lab);
}

static void end(struct lab *lab)
{
    jobs_stop(lab->jobs, on_stopped, lab);
    uv_run(&lab->loop, UV_RUN_DEFAULT);
    assert_true(lab->stopped);
    assert_int_equal(uv_loop_close(&lab->loop), 0);
    pthread_barrier_destroy(&lab->together);
}

static void test_workers_come_with_work_and_go_without(void **state)
{
    (void)state;
    struct lab lab = {0};
    int before = count_threads();
    begin(&lab);
    jobs_set_idle(lab.jobs, 1);
    assert_int_equal(count_threads(), before);
    for (int round = 1; round <= 20; round++) {
        queue(&lab, 1);
        while (lab.done < round * WORKERS)
            uv_run(&lab.loop, UV_RUN_ONCE);
        for (int i = 0; i < TRIES && count_threads() >= before + WORKERS; i++) {
            usleep(10000);
            uv_run(&lab.loop, UV_RUN_NOWAIT);
        }
        assert_true(count_threads() < before + WORKERS);
    }
    end(&lab);
}

struct turn {
    struct lab *lab;
    int number;
};

static void take_turn(void *arg)
{
    const struct turn *turn = arg;
    int place = turn->lab->begun++;
    usleep(100);
    if (place != turn->number || turn->lab->begun != place + 1)
        turn->lab->disorder = true;
}

static void on_turn(void *arg)
{
    const struct turn *turn = arg;
    assert_int_equal(turn->lab->done++, turn->number);
}

/* Also while the worker is told to end and the next one starts. */
static void test_one_worker_takes_jobs_one_after_the_other(void **state)
{
    (void)state;
    struct lab lab = {0};
    struct turn turns[600];
    begin_with(&lab, 1);
    jobs_set_idle(lab.jobs, 1);
    for (int i = 0; i < 600; i++) {
        turns[i] = (struct turn){&lab, i};
        jobs_run(lab.jobs, take_turn, on_turn, &turns[i]);
        for (int pause = 0; i % 3 == 2 && pause < i / 3 % 5; pause++) {
            usleep(1000);
            uv_run(&lab.loop, UV_RUN_NOWAIT);
        }
    }
    end(&lab);
    assert_int_equal(lab.done, 600);
    assert_false(lab.disorder);
}

static void test_jobs_wait_for_a_descriptor(void **state)
{
    (void)state;
    struct lab lab = {0};
    struct rlimit limit;
    begin(&lab);
    struct jobs *first = lab.jobs;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){0, limit.rlim_max}), 0);
    struct jobs *unused = jobs_new(&lab.loop, 1);
    lab.jobs = jobs_new(&lab.loop, WORKERS);
    queue(&lab, 1);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
    jobs_stop(first, on_stopped, &lab);
    jobs_stop(unused, on_stopped, &lab);
    end(&lab);
    assert_int_equal(lab.done, WORKERS);
}

static void test_a_stop_finishes_what_waits(void **state)
{
    (void)state;
    struct lab lab = {0};
    begin(&lab);
    queue(&lab, 5);
    end(&lab);
    assert_int_equal(lab.done, 5 * WORKERS);
}

static void test_workers_do_not_inherit_the_priority_of_the_loop(void **state)
{
    (void)state;
    struct lab lab = {0};
    int plain = getpriority(PRIO_PROCESS, 0);
    begin(&lab);
    bool raised = setpriority(PRIO_PROCESS, 0, plain - 1) == 0;
    queue(&lab, 1);
    end(&lab);
    if (!raised) {
        puts("skip workers_test: a priority cannot be raised here");
        skip();
    }
    assert_int_equal(lab.nice, plain);
}

static void test_jobs_that_hang_do_not_block_the_others(void **state)
{
    (void)state;
    struct lab lab = {0};
    begin_with(&lab, 1);
    jobs_set_patience(lab.jobs, 1);
    queue(&lab, 1); /* each hangs until the last has begun */
    for (int i = 0; i < TRIES && lab.done < WORKERS; i++) {
        usleep(10000);
        uv_run(&lab.loop, UV_RUN_NOWAIT);
    }
    assert_int_equal(lab.done, WORKERS);
    end(&lab);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_workers_come_with_work_and_go_without),
        cmocka_unit_test(test_one_worker_takes_jobs_one_after_the_other),
        cmocka_unit_test(test_jobs_that_hang_do_not_block_the_others),
        cmocka_unit_test(test_jobs_wait_for_a_descriptor),
        cmocka_unit_test(test_a_stop_finishes_what_waits),
        cmocka_unit_test(test_workers_do_not_inherit_the_priority_of_the_loop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
