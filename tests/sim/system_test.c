/* SPDX-License-Identifier: Apache-2.0 */
/* Random runs of a whole cluster (system/world.h), each from a seed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/fs/file.h"
#include "system/counts.h"
#include "system/known.h"
#include "system/shrink.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    SEEDS = 50,
    KINDS_MAX = 256,
};

static const char usage[] =
    "system_test                       the runs of the test suite\n"
    "system_test --seeds N [--from M]  N runs; exits with 1 if they find something new\n"
    "system_test --hunt SECONDS        runs until one finds something new, and then exits with 1\n"
    "system_test --seed N [KIND]       one run as commands, shrunk to what KIND needs\n"
    "system_test --verbose N [KIND]    the same with all output and logs\n"
    "system_test --replay N            one run as a script for real machines\n"
    "SIM_SYSTEM_SEEDS=N and SIM_SYSTEM_FROM=M choose the runs of the test suite.\n";

/* Plays it in a process of its own. */
static struct outcome run(const struct story *story, FILE *script, bool verbose)
{
    int status;
    if (!outcome)
        outcome =
            mmap(NULL, sizeof(*outcome), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    check(outcome != MAP_FAILED);
    *outcome = (struct outcome){0};
    fflush(NULL);
    const pid_t pid = fork();
    check(pid >= 0);
    if (pid == 0)
        play(story, script, verbose);
    check(waitpid(pid, &status, 0) == pid);
    struct outcome result = *outcome;
    if (status != 0) {
        result.findings[0] =
            (struct finding){.kind = "simulation-fails", .text = "the coordinator has crashed"};
        result.findings_n = 1;
    }
    return result;
}

static struct outcome run_seed(uint64_t seed)
{
    static struct story story;
    story_draw(seed, &story);
    return run(&story, NULL, false);
}

/* As run_seed(), but each of the first seeds runs only once. */
static struct outcome recall_seed(uint64_t seed)
{
    static struct outcome earlier[SEEDS + 1];
    if (seed > SEEDS)
        return run_seed(seed);
    if (earlier[seed].counts.operations == 0)
        earlier[seed] = run_seed(seed);
    return earlier[seed];
}

static const struct finding *find_kind(const struct outcome *result, const char *kind)
{
    for (size_t i = 0; i < result->findings_n; i++)
        if (fnmatch(kind, result->findings[i].kind, 0) == 0)
            return &result->findings[i];
    return NULL;
}

/* The first entry of the list that covers @finding, or NULL. */
static const struct known_violation *find_known(const struct finding *finding)
{
    for (size_t i = 0; known_violations[i].kind; i++)
        if (fnmatch(known_violations[i].kind, finding->kind, 0) == 0)
            return &known_violations[i];
    return NULL;
}

static void print_finding(const struct finding *finding)
{
    printf("%s: %.*s\n", finding->kind, (int)strcspn(finding->text, "\n"), finding->text);
}

/* --- one run ---------------------------------------------------------------------------------- */

static bool finds_the_same(const struct story *story, void *arg)
{
    const struct finding *wanted = arg;
    const struct outcome result = run(story, NULL, false);
    return find_kind(&result, wanted->kind);
}

/* Print the run of @seed, shrunk for @kind unless that is NULL. Returns how much it found. */
static size_t show(uint64_t seed, const char *kind, bool verbose)
{
    static struct story story;
    story_draw(seed, &story);
    struct outcome result = kind ? run(&story, NULL, false) : (struct outcome){0};
    const struct finding *found = kind ? find_kind(&result, kind) : NULL;
    if (found) {
        struct finding wanted = *found;
        story_shrink(&story, finds_the_same, &wanted);
    }
    result = run(&story, verbose ? stderr : stdout, verbose);
    for (const struct finding *f = result.findings; f < result.findings + result.findings_n; f++) {
        printf("after %.1f s, ", (double)f->at_ms / 1000);
        print_finding(f);
    }
    return result.findings_n;
}

/* --- many runs -------------------------------------------------------------------------------- */

struct tally {
    struct {
        struct finding first;
        uint64_t seed;
        int runs;
    } kinds[KINDS_MAX];
    size_t n;
    struct counts sum;
};

static void count(struct tally *tally, uint64_t seed, const struct finding *finding)
{
    size_t i = 0;
    while (i < tally->n && !str_equal(tally->kinds[i].first.kind, finding->kind))
        i++;
    if (i == tally->n) {
        check(tally->n++ < KINDS_MAX);
        tally->kinds[i].first = *finding;
        tally->kinds[i].seed = seed;
    }
    tally->kinds[i].runs++;
}

static double cpu_seconds(void)
{
    struct rusage u;
    getrusage(RUSAGE_CHILDREN, &u);
    return (double)(u.ru_utime.tv_sec + u.ru_stime.tv_sec) +
           (double)(u.ru_utime.tv_usec + u.ru_stime.tv_usec) / 1e6;
}

static void print_kinds(const struct tally *tally)
{
    for (size_t i = 0; i < tally->n; i++) {
        printf("%s in %d runs, first with seed %" PRIu64 ": ",
               find_known(&tally->kinds[i].first) ? "known" : "NEW", tally->kinds[i].runs,
               tally->kinds[i].seed);
        print_finding(&tally->kinds[i].first);
    }
}

static void run_seeds(uint64_t from, uint64_t n, struct tally *ret)
{
    const double before = cpu_seconds();
    *ret = (struct tally){0};
    for (uint64_t seed = from; seed < from + n; seed++) {
        const struct outcome result = recall_seed(seed);
        for (size_t i = 0; i < result.findings_n; i++) {
            count(ret, seed, &result.findings[i]);
            printf("seed %" PRIu64 ", ", seed);
            print_finding(&result.findings[i]);
        }
        counts_add(&ret->sum, &result.counts);
    }
    print_kinds(ret);
    printf("%" PRIu64 " runs, %" PRId64 " operations, %" PRId64 " commands and %" PRId64
           " simulated minutes in %.1f CPU seconds\n",
           n, ret->sum.operations, ret->sum.commands, ret->sum.simulated_ms / 60000,
           cpu_seconds() - before);
}

/* Returns true if a run finds something new within @seconds of CPU time. */
static bool hunt(uint64_t first, double seconds)
{
    uint64_t seed = first;
    for (; cpu_seconds() < seconds; seed++) {
        const struct outcome result = run_seed(seed);
        for (size_t i = 0; i < result.findings_n && cpu_seconds() < seconds; i++)
            if (!find_known(&result.findings[i])) {
                printf("%s with seed %" PRIu64 " after %.0f CPU seconds\n", result.findings[i].kind,
                       seed, cpu_seconds());
                return true;
            }
    }
    printf("nothing in %" PRIu64 " seeds\n", seed - first);
    return false;
}

/* --- tests ------------------------------------------------------------------------------------ */

static uint64_t number_from(const char *text, uint64_t otherwise)
{
    return text ? strtoull(text, NULL, 10) : otherwise;
}

static void random_runs_find_only_known_violations(void **state)
{
    static struct tally tally;
    (void)state;
    run_seeds(number_from(getenv("SIM_SYSTEM_FROM"), 1),
              number_from(getenv("SIM_SYSTEM_SEEDS"), SEEDS), &tally);
    for (size_t i = 0; i < tally.n; i++) {
        const char *kind = tally.kinds[i].first.kind;
        if (find_known(&tally.kinds[i].first))
            continue;
        show(tally.kinds[i].seed, kind, false);
        print_kinds(&tally); /* again, because only the end of a failed test's output is shown */
        fail_msg("again: system_test --verbose %" PRIu64 " %s", tally.kinds[i].seed, kind);
    }
    if (number_from(getenv("SIM_SYSTEM_SEEDS"), SEEDS) >= FLOOR_SEEDS)
        assert_true(counts_report(&tally.sum, false));
}

static void the_page_of_guarantees_has_each_permit_and_known_violation(void **state)
{
#define X(name, sentence) sentence,
    static const char *const sentences[] = {PERMITS(X)};
#undef X
    cleanup_buf struct buf page = BUF_INIT;
    size_t listed = 0;
    (void)state;
    assert_int_equal(file_read("docs/reference/guarantees.md", ROWS_MAX, &page, NULL), 0);
    for (size_t i = 0; i < ARRAY_SIZE(sentences); i++)
        if (!strstr(page.data, sentences[i]))
            fail_msg("the page lacks '%s'", sentences[i]);
    const char *known = strstr(page.data, "## Known violations");
    assert_non_null(known);
    for (size_t i = 0; known_violations[i].kind; i++)
        if (!strstr(known, str_or_empty(known_violations[i].sentence)))
            fail_msg("the page lacks '%s'", known_violations[i].sentence);
    for (; (known = strstr(known, "\n- ")); known++)
        listed++;
    assert_int_equal(listed, ARRAY_SIZE(known_violations) - 1);
}

static void a_seed_gives_the_same_run_every_time(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 5; seed++) {
        const uint64_t first = recall_seed(seed).trace;
        assert_int_equal(run_seed(seed).trace, first);
    }
    assert_int_not_equal(recall_seed(1).trace, recall_seed(2).trace);
}

/* Only a build for coverage has these (system/counters.ld). */
extern char coverage_counters[] __attribute__((weak)),
    coverage_counters_end[] __attribute__((weak));

static void share_counters(void)
{
    const size_t bytes = (uintptr_t)coverage_counters_end - (uintptr_t)coverage_counters;
    check(bytes == 0 || mmap(coverage_counters, bytes, PROT_READ | PROT_WRITE,
                             MAP_SHARED | MAP_ANONYMOUS | MAP_FIXED, -1, 0) != MAP_FAILED);
}

int main(int argc, char **argv)
{
    static struct tally tally;
    share_counters();
    libc_prepare();
    if (argc >= 3 && (str_equal(argv[1], "--seed") || str_equal(argv[1], "--verbose")))
        return show(number_from(argv[2], 0), argv[3], str_equal(argv[1], "--verbose")) > 0;
    if (argc == 3 && str_equal(argv[1], "--replay")) {
        static struct story story;
        story_draw(number_from(argv[2], 0), &story);
        story_fit_for_replay(&story);
        replay_script = stdout;
        return run(&story, NULL, false).counts.operations == 0;
    }
    if (argc == 3 && str_equal(argv[1], "--hunt"))
        return hunt(number_from(getenv("SIM_SYSTEM_FROM"), 1), (double)number_from(argv[2], 0));
    if (argc >= 3 && str_equal(argv[1], "--seeds")) {
        run_seeds(number_from(argc == 5 ? argv[4] : NULL, 1), number_from(argv[2], 0), &tally);
        counts_report(&tally.sum, true);
        for (size_t i = 0; i < tally.n; i++)
            if (!find_known(&tally.kinds[i].first))
                return 1;
        return 0;
    }
    if (argc > 1) {
        fputs(usage, stderr);
        return 2;
    }
    if (!machines_possible())
        return 0;
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(random_runs_find_only_known_violations),
        cmocka_unit_test(the_page_of_guarantees_has_each_permit_and_known_violation),
        cmocka_unit_test(a_seed_gives_the_same_run_every_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
