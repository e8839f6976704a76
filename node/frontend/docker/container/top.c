/* SPDX-License-Identifier: Apache-2.0 */
/* `docker top`. Docker runs ps with the client's arguments; we support only -o. */
#include "node/frontend/docker/common/docker_event.h"
#include "node/frontend/docker/container/container_internal.h"

enum column_kind {
    COLUMN_USER,
    COLUMN_UID,
    COLUMN_PID,
    COLUMN_PARENT,
    COLUMN_CPU,
    COLUMN_STARTED,
    COLUMN_TTY,
    COLUMN_TIME,
    COLUMN_COMMAND,
    COLUMN_PROGRAM,
    COLUMN_STATE,
    COLUMN_RSS,
    COLUMN_THREADS,
    COLUMN_AGE,
    COLUMN_ELAPSED,
};

enum {
    COLUMNS_DEFAULT = 8,
    COLUMNS_MAX = 32,
    DAY_MS = 86400000,
    PROGRAM_MAX = 15, /* as the kernel keeps it */
};

/* By their names in ps(1). The first are those of `ps -ef`. */
static const struct top_column {
    const char *name, *title;
    enum column_kind kind;
} columns[] = {
    {"euser", "UID", COLUMN_USER},
    {"pid", "PID", COLUMN_PID},
    {"ppid", "PPID", COLUMN_PARENT},
    {"c", "C", COLUMN_CPU},
    {"stime", "STIME", COLUMN_STARTED},
    {"tname", "TTY", COLUMN_TTY},
    {"time", "TIME", COLUMN_TIME},
    {"cmd", "CMD", COLUMN_COMMAND},
    {"user", "USER", COLUMN_USER},
    {"uid", "UID", COLUMN_UID},
    {"pcpu", "%CPU", COLUMN_CPU},
    {"%cpu", "%CPU", COLUMN_CPU},
    {"tty", "TT", COLUMN_TTY},
    {"args", "COMMAND", COLUMN_COMMAND},
    {"command", "COMMAND", COLUMN_COMMAND},
    {"comm", "COMMAND", COLUMN_PROGRAM},
    {"stat", "STAT", COLUMN_STATE},
    {"state", "S", COLUMN_STATE},
    {"rss", "RSS", COLUMN_RSS},
    {"nlwp", "NLWP", COLUMN_THREADS},
    {"etimes", "ELAPSED", COLUMN_AGE},
    {"etime", "ELAPSED", COLUMN_ELAPSED},
};

struct layout {
    const struct top_column *columns[COLUMNS_MAX];
    size_t n;
};

static json_t *program_of(const char *command)
{
    cleanup_free char *path = str_printf("%.*s", (int)strcspn(command, " "), command);
    cleanup_free char *name = str_printf("%.*s", PROGRAM_MAX, basename(path));
    return docker_json_text(name);
}

/* "[[DD-]hh:]mm:ss" */
static json_t *elapsed(int64_t age_ms)
{
    const int seconds = (int)(MAX(age_ms, 0) % DAY_MS / 1000), hours = seconds / 3600;
    cleanup_buf struct buf text = BUF_INIT;
    if (age_ms >= DAY_MS)
        buf_printf(&text, "%" PRId64 "-", age_ms / DAY_MS);
    if (age_ms >= DAY_MS || hours > 0)
        buf_printf(&text, "%02d:", hours);
    buf_printf(&text, "%02d:%02d", seconds / 60 % 60, seconds % 60);
    return json_string(text.data);
}

static json_t *cell(enum column_kind kind, const struct container_process_info *p)
{
    char started[40];
    int64_t age_ms = clock_wall_ms() - p->started_ms;
    int seconds = (int)(p->cpu_ms / 1000);
    switch (kind) {
    case COLUMN_USER:
        return docker_json_text(p->user);
    case COLUMN_UID:
        return json_sprintf("%" PRId64, p->uid);
    case COLUMN_PID:
        return json_sprintf("%" PRId64, p->pid);
    case COLUMN_PARENT:
        return json_sprintf("%" PRId64, p->parent_pid);
    case COLUMN_CPU:
        return json_sprintf("%" PRId64, age_ms > 0 ? p->cpu_ms * 100 / age_ms : 0);
    case COLUMN_STARTED:
        clock_format(p->started_ms, started, sizeof(started));
        return json_stringn(started + (age_ms < DAY_MS ? strlen("2026-01-02T") : strlen("2026-")),
                            strlen("03:04"));
    case COLUMN_TTY:
        return json_string("?");
    case COLUMN_TIME:
        return json_sprintf("%02d:%02d:%02d", seconds / 3600, seconds / 60 % 60, seconds % 60);
    case COLUMN_COMMAND:
        return docker_json_text(p->command);
    case COLUMN_PROGRAM:
        return program_of(str_or_empty(p->command));
    case COLUMN_STATE:
        return docker_json_text(p->state);
    case COLUMN_RSS:
        return json_sprintf("%" PRId64, p->rss_bytes / 1024);
    case COLUMN_THREADS:
        return json_sprintf("%" PRId64, p->threads);
    case COLUMN_AGE:
        return json_sprintf("%" PRId64, age_ms / 1000);
    case COLUMN_ELAPSED:
        return elapsed(age_ms);
    }
    return NULL;
}

static void on_processes(struct docker_request *q, const struct err *err, const void *reply,
                         void *arg)
{
    const struct container_top_reply *r = reply;
    const struct layout *layout = arg;
    if (err && err->code == ERR_NOTFOUND)
        return docker_request_refuse(q, 409, "container %s is not running", q->container->id);
    if (err)
        return docker_request_fail(q, err);
    json_t *titles = json_array(), *rows = json_array();
    for (size_t k = 0; k < layout->n; k++)
        json_array_append_new(titles, json_string(layout->columns[k]->title));
    for (size_t i = 0; i < r->processes_n; i++) {
        json_t *row = json_array();
        for (size_t k = 0; k < layout->n; k++)
            json_array_append_new(row, cell(layout->columns[k]->kind, &r->processes[i]));
        json_array_append_new(rows, row);
    }
    json_auto_t *actor = docker_event_actor(q);
    docker_event(q, "container", "top", q->container->task.stack, actor);
    docker_request_answer(q, 200, json_pack("{so so}", "Titles", titles, "Processes", rows));
}

/* @names is "pid,comm". */
static int add_columns(struct layout *layout, char *names, struct err *err)
{
    while (names) {
        const char *name = strsep(&names, ",");
        size_t i = 0;
        while (i < ARRAY_SIZE(columns) && !str_equal(columns[i].name, name))
            i++;
        if (i == ARRAY_SIZE(columns) || layout->n == COLUMNS_MAX)
            return err_set(err, ERR_UNSUPPORTED,
                           "unsupported column '%.30s': use pid, ppid, user, uid, pcpu, rss, stat, "
                           "nlwp, stime, etime, etimes, time, comm or args",
                           name);
        layout->columns[layout->n++] = &columns[i];
    }
    return 0;
}

/* Columns follow an "o", in the same word or the next: "-eo pid,comm", "axo pid", "-opid". */
static int read_layout(const char *arguments, struct layout *layout, struct err *err)
{
    cleanup_free char *copy = str_copy(arguments);
    char *rest;
    for (char *word = strtok_r(copy, " ", &rest); word; word = strtok_r(NULL, " ", &rest)) {
        char *flag = str_starts(word, "--") ? NULL : strchr(word, 'o');
        if (flag && add_columns(layout, flag[1] ? flag + 1 : strtok_r(NULL, " ", &rest), err) < 0)
            return err->code;
    }
    if (layout->n == 0)
        for (; layout->n < COLUMNS_DEFAULT; layout->n++)
            layout->columns[layout->n] = &columns[layout->n];
    return 0;
}

void docker_top(struct docker_request *q)
{
    struct container_request request = {q->container->node, q->container->local};
    struct layout *layout = docker_request_state(q, sizeof(*layout), NULL);
    struct err err;
    if (read_layout(docker_request_query(q, "ps_args"), layout, &err) < 0)
        docker_request_refuse(q, 501, "%s", err.msg);
    else
        docker_request_call(q, "container.top", &request, on_processes, layout);
}
