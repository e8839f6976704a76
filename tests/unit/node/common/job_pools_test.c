/* SPDX-License-Identifier: Apache-2.0 */
/* Tenants share the threads of a pool. Jobs run on real threads. */
#include "tests/unit/node/controllers.h"

#include "base/base.h"

#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct daemon d;
static sem_t let_go;
static int hung_done, quick_done;
static const struct tenant greedy = {"greedy"}, second = {"second"}, third = {"third"};

static void hang(void *arg)
{
    (void)arg;
    sem_wait(&let_go);
}

static void pass(void *arg)
{
    (void)arg;
}

static void count(void *arg)
{
    ++*(int *)arg;
}

static void on_stopped(struct daemon *daemon)
{
    (void)daemon;
}

static size_t threads_of(const struct tenant *tenant)
{
    return fair_share_held(&d.pools.shares[POOL_PULLS], tenant);
}

static void jobs_that_hang_leave_threads_to_others_and_all_end_at_the_stop(void **state)
{
    (void)state;
    assert_int_equal(uv_loop_init(&d.loop) | sem_init(&let_go, 0, 0), 0);
    for (int i = 0; i < 10; i++)
        daemon_job_for(&d, i < 5 ? &greedy : &second, POOL_PULLS, hang, count, &hung_done);
    assert_int_equal(threads_of(&greedy), 2);
    assert_int_equal(threads_of(&second), 1);
    for (int i = 0; i < 3; i++)
        daemon_job_for(&d, &third, POOL_PULLS, pass, count, &quick_done);
    while (quick_done < 3)
        uv_run(&d.loop, UV_RUN_ONCE);
    assert_int_equal(hung_done, 0);
    job_pools_stop(&d, on_stopped);
    for (int i = 0; i < 10; i++)
        sem_post(&let_go);
    assert_int_equal(end_controllers(&d), 0);
    assert_int_equal(hung_done, 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(jobs_that_hang_leave_threads_to_others_and_all_end_at_the_stop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
