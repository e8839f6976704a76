/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/usage/usage_block.h"

#include "base/base.h"

#include <sys/param.h>

enum {
    MANTISSA_BITS = 10,
    VALUE_BYTES = 2,
    COLUMNS_MAX = 7,
    VALUE_MAX_BITS = 56, /* so that the sums of a query cannot overflow */
};

/* --- values ----------------------------------------------------------------------------------- */

/* The first value of a step is its weight: the number of samples, or of timed requests for a site.
 * An average is stored as its product with that weight. The order is part of the format. */
struct column {
    size_t offset; /* in struct usage_point */
    bool is_total;
};

#define AVERAGE(field)                                                                             \
    {                                                                                              \
        offsetof(struct usage_point, field), false                                                 \
    }
#define TOTAL(field)                                                                               \
    {                                                                                              \
        offsetof(struct usage_point, field), true                                                  \
    }

static const struct layout {
    size_t n; /* including the weight */
    struct column columns[COLUMNS_MAX];
} layouts[] = {
    [USAGE_NODE] = {7,
                    {{0},
                     AVERAGE(cpu_micro),
                     AVERAGE(memory_bytes),
                     AVERAGE(rx_bytes),
                     AVERAGE(tx_bytes),
                     AVERAGE(disk_bytes),
                     AVERAGE(load_milli)}},
    [USAGE_SERVICE] = {6,
                       {{0},
                        AVERAGE(cpu_micro),
                        AVERAGE(memory_bytes),
                        AVERAGE(rx_bytes),
                        AVERAGE(tx_bytes),
                        TOTAL(restarts)}},
    [USAGE_SITE] = {4, {{0}, AVERAGE(latency_us), TOTAL(requests), TOTAL(errors)}},
};

static int64_t get_value(const struct usage_series *series, int64_t step, size_t column)
{
    const unsigned char *at =
        series->values.data + ((size_t)step * layouts[series->kind].n + column) * VALUE_BYTES;
    const int code = at[0] | at[1] << 8;
    const int shift = MIN(MAX((code >> MANTISSA_BITS) - 1, 0), VALUE_MAX_BITS - MANTISSA_BITS - 1);
    return (int64_t)((code - (shift << MANTISSA_BITS)) & ((2 << MANTISSA_BITS) - 1)) << shift;
}

static void add_value(struct usage_series *series, int64_t step, size_t column, int64_t more)
{
    const int64_t most = INT64_C(1) << (VALUE_MAX_BITS - 1);
    if (more <= 0)
        return;
    const int64_t value = MIN(get_value(series, step, column) + MIN(more, most), most);
    const int shift = MAX(63 - __builtin_clzll((uint64_t)value) - MANTISSA_BITS, 0);
    /* A mantissa that is rounded up to the next power of two carries into the exponent. */
    const int64_t code =
        ((int64_t)shift << MANTISSA_BITS) + ((value + ((INT64_C(1) << shift) >> 1)) >> shift);
    unsigned char *at =
        series->values.data + ((size_t)step * layouts[series->kind].n + column) * VALUE_BYTES;
    at[0] = (unsigned char)code;
    at[1] = (unsigned char)(code >> 8);
}

/* Part @i of @n nearly equal ones, which add up to @total. */
static int64_t part_of(int64_t total, int64_t i, int64_t n)
{
    return total / n + (i < total % n);
}

/* --- series ----------------------------------------------------------------------------------- */

static int compare_series(const struct usage_series *a, const struct usage_series *b)
{
    return (int)a->kind - (int)b->kind
               ?: strcmp(str_or_empty(a->name), str_or_empty(b->name))
               ?: strcmp(str_or_empty(a->service), str_or_empty(b->service));
}

static size_t size_of_values(const struct usage_block *block, enum usage_kind kind)
{
    return (size_t)block->steps * layouts[kind].n * VALUE_BYTES;
}

/* Returns NULL if it is new and there is no room. */
static struct usage_series *find_or_add_series(struct usage_block *block,
                                               const struct usage_series *key)
{
    size_t low = 0, high = block->series_n;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        const int order = compare_series(&block->series[middle], key);
        if (order == 0)
            return &block->series[middle];
        if (order < 0)
            low = middle + 1;
        else
            high = middle;
    }
    if (block->series_n >= USAGE_SERIES_MAX && key->kind != USAGE_NODE)
        return NULL;
    const size_t size = size_of_values(block, key->kind);
    LIST_ADD(block->series) = (struct usage_series){0};
    memmove(block->series + low + 1, block->series + low,
            (block->series_n - 1 - low) * sizeof(*block->series));
    block->series[low] = (struct usage_series){
        key->kind, str_copy(key->name), str_copy(key->service), {mem_alloc(size, 1), size}};
    return &block->series[low];
}

/* --- blocks ----------------------------------------------------------------------------------- */

struct usage_block usage_block_new(int64_t start_ms, int64_t step_ms, int64_t steps)
{
    check(step_ms % USAGE_SAMPLE_MS == 0 && steps > 0 && steps <= USAGE_STEPS_MAX);
    return (struct usage_block){
        .format = USAGE_FORMAT, .start_ms = start_ms, .step_ms = step_ms, .steps = steps};
}

int64_t usage_block_end_ms(const struct usage_block *block)
{
    return block->start_ms + block->steps * block->step_ms;
}

int usage_block_decode(const void *data, size_t len, struct usage_block *ret, struct err *err)
{
    cleanup_of(usage_block) struct usage_block b = {0};
    if (record_decode(&usage_block_type, data, len, false, &b, err) < 0)
        return err->code;
    if (b.format > USAGE_FORMAT)
        return err_set(err, ERR_UNSUPPORTED, "a newer version has written it");
    bool is_valid = b.format == USAGE_FORMAT && b.start_ms >= 0 && b.start_ms < INT64_MAX / 2 &&
                    b.step_ms > 0 && b.step_ms <= USAGE_DAY_MS &&
                    b.step_ms % USAGE_SAMPLE_MS == 0 && b.steps > 0 && b.steps <= USAGE_STEPS_MAX;
    for (size_t i = 0; i < b.series_n && is_valid; i++)
        is_valid = (size_t)b.series[i].kind < ARRAY_SIZE(layouts) &&
                   b.series[i].values.len == size_of_values(&b, b.series[i].kind) &&
                   (i == 0 || compare_series(&b.series[i - 1], &b.series[i]) < 0);
    if (!is_valid)
        return err_set(err, ERR_INVALID, "it is damaged");
    *ret = b;
    b = (struct usage_block){0};
    return 0;
}

static int64_t field_of(const struct usage_point *point, const struct column *column)
{
    return *(const int64_t *)(const void *)((const char *)point + column->offset);
}

void usage_block_add_sample(struct usage_block *block, const struct usage_series *key,
                            int64_t after_ms, const struct usage_point *point, int64_t timed)
{
    const struct layout *layout = &layouts[key->kind];
    const int64_t last = point->at_ms / USAGE_SAMPLE_MS;
    const int64_t first = MIN(after_ms / USAGE_SAMPLE_MS + 1, last), n = last - first + 1;
    const int64_t base = block->start_ms / USAGE_SAMPLE_MS;
    const int64_t begin = MAX(first, base), end = MIN(last + 1, base + block->steps);
    struct usage_series *series = begin < end ? find_or_add_series(block, key) : NULL;
    for (int64_t at = begin; series && at < end; at++) {
        const int64_t step = at - base;
        const int64_t weight = key->kind == USAGE_SITE ? part_of(timed, last - at, n)
                                                       : get_value(series, step, 0) == 0;
        add_value(series, step, 0, weight);
        for (size_t i = 1; i < layout->n; i++) {
            const int64_t value = field_of(point, &layout->columns[i]);
            add_value(series, step, i,
                      layout->columns[i].is_total ? part_of(value, last - at, n) : value * weight);
        }
    }
}

/* Return the index of the newest mark of the name that has the most. */
static size_t find_spare_mark(const struct usage_block *block)
{
    size_t spare = 0, most = 0;
    for (size_t i = 0; i < block->marks_n; i++) {
        size_t n = 0;
        for (size_t k = 0; k < block->marks_n; k++)
            n += block->marks[k].at_ms <= block->marks[i].at_ms &&
                 str_equal(block->marks[k].name, block->marks[i].name);
        if (n > most) {
            most = n;
            spare = i;
        }
    }
    return spare;
}

void usage_block_add_mark(struct usage_block *block, const struct usage_mark *mark)
{
    size_t of_name = 0;
    if (mark->at_ms < block->start_ms || mark->at_ms >= usage_block_end_ms(block))
        return;
    for (size_t i = 0; i < block->marks_n; i++) {
        const struct usage_mark *known = &block->marks[i];
        if (!str_equal(known->name, mark->name))
            continue;
        if (known->at_ms == mark->at_ms && known->kind == mark->kind)
            return;
        of_name++;
    }
    if (block->marks_n < USAGE_MARKS_MAX) {
        record_copy(&usage_mark_type, mark, &LIST_ADD(block->marks));
    } else if (of_name == 0) {
        struct usage_mark *spare = &block->marks[find_spare_mark(block)];
        record_release(&usage_mark_type, spare);
        record_copy(&usage_mark_type, mark, spare);
    }
}

static bool is_step_empty(const struct usage_series *series, int64_t step)
{
    for (size_t i = 0; i < layouts[series->kind].n; i++)
        if (get_value(series, step, i) != 0)
            return false;
    return true;
}

/* Sums are rounded once for each step of @block, and not at each addition. */
struct sums {
    int64_t values[USAGE_STEPS_MAX][COLUMNS_MAX];
    bool has_any;
};

/* A long step is divided among as many short ones as it has samples, so that averages stay. */
static void sum_step(const struct usage_block *block, const struct usage_block *other,
                     const struct usage_series *series, int64_t step, struct sums *sums)
{
    const int64_t at_ms = other->start_ms + step * other->step_ms;
    int64_t n = MAX(other->step_ms / block->step_ms, 1);
    if (series->kind != USAGE_SITE)
        n = MAX(MIN(n, get_value(series, step, 0) * USAGE_SAMPLE_MS / block->step_ms), 1);
    for (int64_t i = 0; i < n; i++) {
        const int64_t to_ms = at_ms + i * block->step_ms - block->start_ms;
        const int64_t to = to_ms / block->step_ms;
        if (to_ms < 0 || to >= block->steps)
            continue;
        sums->has_any = true;
        const int64_t weight = get_value(series, step, 0), own = part_of(weight, i, n);
        sums->values[to][0] += own;
        for (size_t k = 1; k < layouts[series->kind].n; k++) {
            const int64_t value = get_value(series, step, k);
            sums->values[to][k] += n == 1 || layouts[series->kind].columns[k].is_total
                                       ? part_of(value, i, n)
                                       : value / MAX(weight, 1) * own;
        }
    }
}

void usage_block_add(struct usage_block *block, const struct usage_block *other,
                     const struct usage_choice *choice)
{
    const int64_t since_ms = choice->since_ms, until_ms = choice->until_ms ?: INT64_MAX;
    cleanup_free struct sums *sums = mem_alloc(1, sizeof(*sums));
    for (size_t i = 0; i < other->series_n; i++) {
        const struct usage_series *from = &other->series[i];
        if (choice->wants && !choice->wants(choice->arg, str_or_empty(from->service)))
            continue;
        for (int64_t step = 0; step < other->steps; step++) {
            const int64_t at_ms = other->start_ms + step * other->step_ms;
            if (at_ms >= since_ms && at_ms < until_ms && !is_step_empty(from, step))
                sum_step(block, other, from, step, sums);
        }
        if (!sums->has_any)
            continue;
        struct usage_series *to = find_or_add_series(block, from);
        for (int64_t step = 0; to && step < block->steps; step++)
            for (size_t k = 0; k < layouts[to->kind].n; k++)
                add_value(to, step, k, sums->values[step][k]);
        memset(sums, 0, sizeof(*sums));
    }
    for (size_t i = 0; i < other->marks_n; i++) {
        const struct usage_mark *mark = &other->marks[i];
        if (mark->at_ms >= since_ms && mark->at_ms < until_ms &&
            (!choice->wants || choice->wants(choice->arg, str_or_empty(mark->name))))
            usage_block_add_mark(block, mark);
    }
}

bool usage_block_point(const struct usage_block *block, const struct usage_series *series,
                       int64_t step, int64_t now_ms, struct usage_point *ret)
{
    const struct layout *layout = &layouts[series->kind];
    const int64_t at_ms = block->start_ms + step * block->step_ms;
    int64_t weight = get_value(series, step, 0);
    if (is_step_empty(series, step))
        return false;
    /* Samples of several nodes at the same time add up. Those of one after the other, as when a
     * task moves, are averaged. */
    if (series->kind != USAGE_SITE)
        weight =
            MIN(weight, MIN(block->step_ms, now_ms - at_ms + USAGE_SAMPLE_MS) / USAGE_SAMPLE_MS);
    *ret = (struct usage_point){.at_ms = at_ms};
    for (size_t i = 1; i < layout->n; i++)
        *(int64_t *)(void *)((char *)ret + layout->columns[i].offset) =
            get_value(series, step, i) / (layout->columns[i].is_total ? 1 : MAX(weight, 1));
    return true;
}
