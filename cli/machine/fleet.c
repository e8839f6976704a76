/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/machine/fleet.h"

#include "base/base.h"
#include "cli/text/secret_input.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>

enum {
    AT_ONCE = 8, /* a jump host's sshd begins to refuse at ten logins under way */
    TIMEOUT_MS = 120000,
};

int fleet_init(struct fleet *fleet, struct cli *cli, const struct fleet_options *options,
               struct err *err)
{
    *fleet = (struct fleet){.cli = cli, .options = *options};
    if (options->timeout_ms == 0)
        fleet->options.timeout_ms = TIMEOUT_MS;
    snprintf(fleet->seconds, sizeof(fleet->seconds), "%" PRId64,
             (fleet->options.timeout_ms + 999) / 1000);
    progress_init(&fleet->progress, cli->json ? stderr : stdout);
    /* ssh would only warn, and try other keys. It expands ~, % and $ itself. */
    if (options->identity && !strpbrk(options->identity, "~%$") &&
        access(options->identity, R_OK) < 0)
        return err_errno(err, errno, "read key %.150s", options->identity);
    return scratch_init(&fleet->scratch, err);
}

void fleet_release(struct fleet *fleet)
{
    for (size_t i = 0; i < fleet->n; i++) {
        struct machine *m = fleet->machines[i];
        free(m->host);
        free(m->name);
        free(m->control);
        secret_free(m->password);
        secret_free(m->unlock_key);
        free(m->address);
        machine_facts_cleanup(&m->facts);
        free(m->options);
        free(m->state);
        buf_release(&m->notes);
        free(m);
    }
    progress_end(&fleet->progress);
    scratch_release(&fleet->scratch);
}

struct machine *fleet_add(struct fleet *fleet, const char *host, const char *name)
{
    const char *user = strchr(host, '@') ? NULL : fleet->options.user;
    struct machine *m = mem_alloc(1, sizeof(*m));
    check(fleet->n < FLEET_MAX);
    m->fleet = fleet;
    m->host = user ? str_printf("%s@%s", user, host) : str_copy(host);
    m->name = str_copy(name);
    m->control = str_printf("%s/ssh.%zu", fleet->scratch.path, fleet->n);
    fleet->machines[fleet->n++] = m;
    return m;
}

static void show(struct fleet *fleet)
{
    char *lines[FLEET_MAX];
    size_t width = 0, n = fleet->n;
    for (size_t i = 0; i < n; i++)
        if (strlen(fleet->machines[i]->host) > width)
            width = strlen(fleet->machines[i]->host);
    for (size_t i = 0; i < n; i++) {
        const struct machine *m = fleet->machines[i];
        lines[i] = str_printf("%-*s  %s", (int)width, m->host, m->state ? m->state : "connecting");
    }
    if (n > 0)
        progress_show(&fleet->progress, lines, n);
    for (size_t i = 0; i < n; i++)
        free(lines[i]);
}

void machine_say(struct machine *m, const char *fmt, ...)
{
    static pthread_mutex_t screen = PTHREAD_MUTEX_INITIALIZER;
    struct buf text = BUF_INIT;
    va_list args;
    va_start(args, fmt);
    buf_vprintf(&text, fmt, args);
    va_end(args);
    pthread_mutex_lock(&screen);
    free(m->state);
    m->state = buf_take(&text);
    if (!m->fleet->silent)
        show(m->fleet);
    pthread_mutex_unlock(&screen);
}

bool machine_is_witness(const struct machine *m)
{
    return strstr(m->options ? m->options : m->facts.options, "--witness");
}

int machine_do(struct machine *m, machine_work_cb work, void *arg)
{
    struct err err = {0};
    if (m->err.code == 0 && !m->aside && work(m, arg, &err) < 0) {
        m->err = err;
        machine_say(m, "failed");
    }
    return m->err.code;
}

struct round {
    struct fleet *fleet;
    machine_work_cb work;
    void *arg;
    atomic_size_t next;
};

static void *run_round(void *arg)
{
    struct round *round = arg;
    for (size_t i; (i = round->next++) < round->fleet->n;)
        machine_do(round->fleet->machines[i], round->work, round->arg);
    return NULL;
}

void fleet_each(struct fleet *fleet, machine_work_cb work, void *arg)
{
    struct round round = {.fleet = fleet, .work = work, .arg = arg};
    pthread_t threads[AT_ONCE];
    size_t n = 0;
    while (n + 1 < AT_ONCE && n + 1 < fleet->n &&
           pthread_create(&threads[n], NULL, run_round, &round) == 0)
        n++;
    run_round(&round);
    while (n > 0)
        pthread_join(threads[--n], NULL);
}

const struct machine *fleet_failure(const struct fleet *fleet)
{
    for (size_t i = 0; i < fleet->n; i++)
        if (fleet->machines[i]->err.code)
            return fleet->machines[i];
    return NULL;
}

static void describe(const struct machine *m, struct machine_result *ret)
{
    cleanup_free char *notes = str_copy(m->notes.data);
    *ret = (struct machine_result){.host = str_copy(m->host),
                                   .name = str_copy(m->name),
                                   .state = str_copy(m->state),
                                   .error = str_copy(m->err.msg)};
    for (char *rest = notes; rest && *rest;) {
        LIST_ADD(ret->notes) = str_copy(strsep(&rest, "\n"));
    }
}

void fleet_report(struct fleet *fleet)
{
    const struct machine *failure = fleet_failure(fleet);
    fleet->silent = true;
    fflush(stdout);
    for (size_t i = 0; i < fleet->n; i++) {
        cleanup_of(machine_result) struct machine_result result;
        describe(fleet->machines[i], &result);
        for (size_t k = 0; k < result.notes_n; k++)
            cli_warn("%s: note: %s", result.host, result.notes[k]);
    }
    for (size_t i = 0; i < fleet->n; i++)
        if (fleet->machines[i]->err.code)
            cli_warn("%s: %s", fleet->machines[i]->host, fleet->machines[i]->err.msg);
    if (failure)
        fleet->cli->exit_status = err_exit_status(failure->err.code);
}

void fleet_print_json(const struct fleet *fleet)
{
    if (!fleet->cli->json)
        return;
    struct machine_result *results = mem_alloc(fleet->n + 1, sizeof(*results));
    for (size_t i = 0; i < fleet->n; i++)
        describe(fleet->machines[i], &results[i]);
    cli_print_json(fleet->cli, &machine_result_type, results, fleet->n);
    record_free_list(&machine_result_type, results, fleet->n);
}
