/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The runs in staged/, each with a few seeds. LONG=10 gives them ten times as many, and
 * SIM_STAGED_SEED=N only that one.
 *
 *     staged_test [PATTERN]           the runs whose names match
 *     staged_test --verbose NAME SEED one run, with its whole transcript
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "staged/stage.h"

#include <sys/wait.h>
#include <unistd.h>

enum {
    RUNS_MAX = 1024,
    SEEDS = 2,
    TAIL_BYTES = 3000, /* of the transcript of a run that fails */
};

static struct staged {
    const char *name;
    void (*run)(void);
} runs[RUNS_MAX];
static size_t runs_n;

void stage_add(const char *name, void (*run)(void))
{
    check(runs_n < RUNS_MAX);
    runs[runs_n++] = (struct staged){name, run};
}

/* Prints the end of the transcript if the run fails, and all of it if @verbose. */
static bool passes(const struct staged *staged, uint64_t seed, bool verbose)
{
    FILE *file = tmpfile();
    int status;
    check(file);
    fflush(NULL);
    const pid_t pid = fork();
    check(pid >= 0);
    if (pid == 0)
        stage_play(staged->run, seed, fileno(file));
    check(waitpid(pid, &status, 0) == pid);
    if (verbose || fseek(file, -TAIL_BYTES, SEEK_END) < 0)
        rewind(file);
    for (int c; (verbose || status != 0) && (c = getc(file)) != EOF;)
        putchar(c);
    fclose(file);
    return status == 0;
}

static void play_with_seeds(void **state)
{
    const struct staged *staged = *state;
    const char *factor = getenv("LONG"), *only = getenv("SIM_STAGED_SEED");
    const long first = only ? strtol(only, NULL, 10) : 1;
    const long last = only ? first : SEEDS * (factor ? strtol(factor, NULL, 10) : 1);
    for (long seed = first; seed <= last; seed++)
        if (!passes(staged, (uint64_t)seed, false))
            fail_msg("again: staged_test --verbose %s %ld", staged->name, seed);
}

int main(int argc, char **argv)
{
    static struct CMUnitTest tests[RUNS_MAX];
    libc_prepare();
    for (size_t i = 0; i < runs_n; i++) {
        if (argc == 4 && str_equal(argv[2], runs[i].name))
            return !passes(&runs[i], strtoull(argv[3], NULL, 10), true);
        tests[i] = (struct CMUnitTest){
            .name = runs[i].name, .test_func = play_with_seeds, .initial_state = &runs[i]};
    }
    if (argc > 2) {
        fprintf(stderr, "there is no such run\n");
        return 2;
    }
    if (!machines_possible())
        return 0;
    if (argc == 2)
        cmocka_set_test_filter(argv[1]);
    return _cmocka_run_group_tests("staged", tests, runs_n, NULL, NULL);
}
