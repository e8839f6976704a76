/* SPDX-License-Identifier: Apache-2.0 */
/* Translates buildah's output so that it refers to the Dockerfile that the user wrote. */
#include "runtime/builder/build_internal.h"

#include "base/base.h"
#include "base/time/clock.h"

#include <stdarg.h>

enum {
    PROGRESS_MS = 2000,
};

void build_say(struct build *b, const char *fmt, ...)
{
    cleanup_buf struct buf line = BUF_INIT;
    va_list args;
    va_start(args, fmt);
    buf_vprintf(&line, fmt, args);
    va_end(args);
    b->host->on_line(b->host->arg, str_or_empty(line.data));
}

bool build_on_progress(void *arg, const char *text)
{
    struct build *b = arg;
    int64_t now_ms = clock_boot_ms();
    if (*text && now_ms - b->told_ms > PROGRESS_MS) {
        if (b->told_ms)
            build_say(b, "  %s", text);
        b->told_ms = now_ms;
    }
    return b->host->is_wanted(b->host->arg);
}

/* buildah begins step @n of @of in @stage. ONBUILD steps of the base image follow FROM, so ours are
 * counted from the end. */
static void begin_step(struct build *b, size_t stage, size_t n, size_t of)
{
    cleanup_buf struct buf flags = BUF_INIT;
    size_t first = 0, count = 0, number = 0, total = 0;
    for (size_t i = 0; i < b->steps_n; i++) {
        first += b->steps[i].stage < stage;
        count += b->steps[i].stage == stage;
    }
    if (count == 0 || n > of)
        return;
    b->last_step_seen |= first + count == b->steps_n && n == of && of >= count;
    size_t at = n > 1 && of - n < count ? first + count - 1 - (of - n) : first;
    const struct instruction *step = b->steps[at].shown;
    bool same = step == b->current;
    b->current = step;
    if (!step || same)
        return;
    for (size_t i = 0; i < b->steps_n; i++) {
        total += b->steps[i].shown != NULL;
        number += b->steps[i].shown && i <= at;
    }
    for (size_t i = 0; i < step->flags_n; i++)
        buf_printf(&flags, "%s ", step->flags[i]);
    build_say(b, "[%zu/%zu] %s %.200s%.200s", number, total, step->keyword,
              str_or_empty(flags.data), step->rest);
}

/* "STEP 2/5: RUN make", or in one of several stages "[1/2] STEP 2/5: RUN make". */
static bool hear_step(struct build *b, const char *line)
{
    size_t stage = 1, n, of;
    char colon;
    if (sscanf(line, "[%6zu/%*6u] STEP %6zu/%6zu%c", &stage, &n, &of, &colon) != 4 &&
        sscanf(line, "STEP %6zu/%6zu%c", &n, &of, &colon) != 3)
        return false;
    if (colon == ':')
        begin_step(b, stage, n, of);
    return colon == ':';
}

/* Keep what follows the quoted step, which is our version of it. */
static void hear_complaint(struct build *b, const char *text)
{
    const char *status = strstr(text, "while running runtime: exit status ");
    const char *missing = strstr(text, "copier: stat: ");
    const char *cause = str_starts(text, "building at STEP \"") ? strstr(text, "\": ") : NULL;
    if (str_starts(text, "committing container for step {"))
        cause = strstr(text, "}: copying");
    if (status)
        text = status + strlen("while running runtime: ");
    else if (missing)
        text = missing + strlen("copier: stat: ");
    else if (cause)
        text = cause + strlen("\": ");
    bool of_context = missing && b->current && b->current->flags_n == 0;
    snprintf(b->complaint, sizeof(b->complaint), "%.400s%s", text,
             of_context ? " in the build context, or excluded by .dockerignore" : "");
}

static bool is_id(const char *text)
{
    size_t len = strspn(text, "0123456789abcdef");
    return len >= 11 && !text[len];
}

void build_hear(struct build *b, char *line)
{
    if (hear_step(b, line))
        return;
    if (str_starts(line, "--> Using cache ")) {
        if (b->current)
            build_say(b, "  cached");
        return;
    }
    /* A step's last line may lack its newline: buildah's words then follow on the same line. */
    char *complaint = strstr(line, "Error: building at STEP ");
    char *commit = strstr(line, "COMMIT localhost/wherry");
    char *layer = strstr(line, "--> ");
    if (complaint || str_starts(line, "Error: "))
        hear_complaint(b, (complaint ? complaint : line) + strlen("Error: "));
    if (commit && commit - line > 2 && commit[-2] == ']' && strchr(line, '['))
        commit = strrchr(line, '[');
    char *end = complaint ? complaint : commit;
    if (!end && layer && is_id(layer + strlen("--> ")))
        end = layer;
    if (end)
        *end = '\0';
    if (*line && b->current)
        build_say(b, "  %.4000s", line);
    if (end && !complaint)
        b->current = NULL;
}

int build_blame(const struct build *b, struct err *err)
{
    const struct instruction *step = b->current;
    if (!step)
        return err->code;
    return err_wrap(err, "%s:%lld: %s %.40s%s", b->file.name, (long long)step->line, step->keyword,
                    step->rest, strlen(step->rest) > 40 ? "..." : "");
}
