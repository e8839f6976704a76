/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/netcheck.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "runtime/net/netprobe.h"

#include <poll.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/socket.h>

enum {
    NUMBERS = 1 << 16,
    PING_GAP_US = 5000,
    SILENCE_US = 3000000, /* until the first answer */
    SMALLEST = 68,        /* every link carries that (RFC 791) */
    SIZES = 16,           /* tried at once */
    SIZE_COPIES = 6,      /* so that a lossy link does not look like a narrow one */
    SIZE_GAP_US = 1000,
    WINDOW_MIN = 16, /* packets on their way */
    WINDOW_MAX = 8192,
    QUEUE_US = 20000, /* of delay that we may add to a link that is in use */
    LOAD_US = 2000000,
    LOAD_RTTS = 10,
    LOAD_MAX_US = 6000000,
    INTERVAL_US = 20000, /* the shortest over which a rate counts */
    RECEIVE_BYTES = 8 << 20,
};

struct run {
    const struct netcheck_options *options;
    struct netprobe *probe;
    int64_t end_us;
    uint32_t next;            /* counts the pings; its low half is their number */
    int64_t sent_us[NUMBERS]; /* by number; 0: answered */
    struct netcheck result;
};

struct echo {
    uint32_t count; /* what run.next was */
    int64_t rtt_us;
};

static int64_t now_us(void)
{
    return clock_mono_ns() / 1000;
}

static bool is_over(const struct run *run)
{
    return now_us() >= run->end_us || (run->options->stop && atomic_load(run->options->stop));
}

/* One that cannot be sent is lost. */
static void send_ping(struct run *run, unsigned size)
{
    uint16_t number = (uint16_t)run->next++;
    run->sent_us[number] = now_us();
    netprobe_send(run->probe, run->options->peer, run->options->peer_is_old,
                  run->options->plain ? NETPROBE_PLAIN : NETPROBE_TUNNEL, number, size);
}

/* Waits for the answer to a ping from count @first on. False at @until_us. */
static bool receive(struct run *run, uint32_t first, int64_t until_us, struct echo *ret)
{
    for (;;) {
        struct netprobe_answer answer;
        while (netprobe_receive(run->probe, &answer)) {
            uint32_t age = (uint16_t)(run->next - answer.number);
            if (answer.peer != run->options->peer || age == 0 || age > run->next - first ||
                run->sent_us[answer.number] == 0)
                continue;
            *ret = (struct echo){.count = run->next - age,
                                 .rtt_us = now_us() - run->sent_us[answer.number]};
            run->sent_us[answer.number] = 0;
            return true;
        }
        int64_t left_us = MIN(until_us - now_us(), 100000);
        if (left_us <= 0 || is_over(run))
            return false;
        struct pollfd readable = {.fd = netprobe_fd(run->probe), .events = POLLIN};
        ppoll(&readable, 1, &(struct timespec){.tv_nsec = (long)left_us * 1000}, NULL);
    }
}

/* After so long without an answer, the rest is lost. */
static int64_t quiet_us(int64_t rtt_us)
{
    return 2 * rtt_us + 300000;
}

/* --- round trip and loss ---------------------------------------------------------------------- */

static int compare_times(const void *a, const void *b)
{
    const int64_t *x = a, *y = b;
    return (*x > *y) - (*x < *y);
}

static void measure_round_trip(struct run *run)
{
    int64_t rtts_us[NETCHECK_PINGS], begin_us = now_us(), longest_us = 0;
    uint32_t first = run->next;
    unsigned n = 0;
    struct echo echo;
    for (int i = 1; i <= NETCHECK_PINGS; i++) {
        send_ping(run, 0);
        while (receive(run, first, begin_us + (int64_t)i * PING_GAP_US, &echo)) {
            rtts_us[n++] = echo.rtt_us;
            longest_us = MAX(longest_us, echo.rtt_us);
        }
    }
    while (n < NETCHECK_PINGS &&
           receive(run, first, now_us() + (n ? quiet_us(longest_us) : SILENCE_US), &echo)) {
        rtts_us[n++] = echo.rtt_us;
        longest_us = MAX(longest_us, echo.rtt_us);
    }
    run->result.sent = NETCHECK_PINGS;
    run->result.answered = n;
    if (n == 0)
        return;
    qsort(rtts_us, n, sizeof(*rtts_us), compare_times);
    run->result.rtt_us = rtts_us[n / 2];
    run->result.rtt_max_us = rtts_us[(n - 1) * 99 / 100];
}

/* --- MTU -------------------------------------------------------------------------------------- */

/* Tries the @n ascending @sizes. Returns how many of them are small enough. */
static unsigned try_sizes(struct run *run, const unsigned *sizes, unsigned n)
{
    uint32_t first = run->next;
    unsigned fitting = 0;
    struct echo echo;
    for (unsigned i = 0; i < n * SIZE_COPIES && fitting < n; i++) {
        send_ping(run, sizes[i % n]);
        while (receive(run, first, now_us() + SIZE_GAP_US, &echo))
            fitting = MAX(fitting, (echo.count - first) % n + 1);
    }
    while (fitting < n && receive(run, first, now_us() + quiet_us(run->result.rtt_us), &echo))
        fitting = MAX(fitting, (echo.count - first) % n + 1);
    return fitting;
}

static void measure_mtu(struct run *run)
{
    unsigned fits = SMALLEST, most = run->options->mtu;
    if (most > fits && try_sizes(run, &most, 1))
        fits = most;
    while (fits < most && !is_over(run)) {
        unsigned sizes[SIZES], n = MIN(SIZES, most - fits);
        for (unsigned i = 0; i < n; i++)
            sizes[i] = fits + (most - fits) * (i + 1) / n;
        unsigned fitting = try_sizes(run, sizes, n);
        if (fitting > 0)
            fits = sizes[fitting - 1];
        if (fitting < n)
            most = sizes[fitting] - 1;
    }
    run->result.mtu = fits;
}

/* --- throughput ------------------------------------------------------------------------------- */

/* Finds the best rate over consecutive intervals. */
struct meter {
    int64_t interval_us;
    int64_t begin_us; /* 0: nothing has come yet */
    int64_t bits;
    int64_t best;
};

static void meter_add(struct meter *meter, unsigned bytes, bool last)
{
    int64_t now = now_us(), elapsed_us = now - meter->begin_us;
    if (meter->begin_us == 0) {
        meter->begin_us = now;
        return;
    }
    meter->bits += 8 * (int64_t)bytes;
    if (elapsed_us < meter->interval_us && !(last && meter->best == 0 && elapsed_us > 0))
        return;
    meter->best = MAX(meter->best, meter->bits * 1000000 / elapsed_us);
    meter->begin_us = now;
    meter->bits = 0;
}

/* The window doubles with each round trip, as TCP's does, but shrinks as soon as packets queue up
 * and not only when they are lost. So the check does not starve the cluster's own connections. */
static void measure_throughput(struct run *run)
{
    const unsigned size = run->result.mtu;
    const int64_t rtt_us = run->result.rtt_us, packets = run->options->bytes / size;
    const int64_t until_us = now_us() + MIN(LOAD_US + LOAD_RTTS * rtt_us, LOAD_MAX_US);
    const uint32_t first = run->next;
    uint32_t settled = first, window = WINDOW_MIN; /* those before were answered, or are lost */
    struct meter meter = {.interval_us = MAX(2 * rtt_us, INTERVAL_US)};
    struct echo echo;
    while (now_us() < until_us && !is_over(run)) {
        while (run->next - settled < window && run->next - first < packets)
            send_ping(run, size);
        if (settled == run->next)
            break;
        if (!receive(run, first, now_us() + quiet_us(rtt_us), &echo)) {
            settled = run->next;
            window = WINDOW_MIN;
            continue;
        }
        settled = MAX(settled, echo.count + 1);
        if (echo.rtt_us > rtt_us + rtt_us / 4 + QUEUE_US) {
            window -= window > WINDOW_MIN;
            meter.interval_us = MAX(meter.interval_us, 2 * echo.rtt_us);
        } else {
            window += window < WINDOW_MAX;
        }
        meter_add(&meter, size, false);
    }
    meter_add(&meter, 0, true);
    run->result.bits_per_s = meter.best;
}

int netcheck_run(const struct netcheck_options *options, struct netcheck *ret, struct err *err)
{
    cleanup_free struct run *run = mem_alloc(1, sizeof(*run));
    const int room = RECEIVE_BYTES;
    run->options = options;
    run->end_us = now_us() + (int64_t)NETCHECK_MAX_MS * 1000;
    if (netprobe_open(options->self, &run->probe, err) < 0)
        return err->code;
    /* Without it the result is only lower. */
    setsockopt(netprobe_fd(run->probe), SOL_SOCKET, SO_RCVBUFFORCE, &room, sizeof(room));
    measure_round_trip(run);
    if (run->result.answered > 0)
        measure_mtu(run);
    if (run->result.answered > 0 && options->bytes > 0)
        measure_throughput(run);
    netprobe_close(run->probe);
    if (options->stop && atomic_load(options->stop))
        return err_set(err, ERR_CANCELED, "this node is shutting down");
    *ret = run->result;
    return 0;
}
