/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/service/api_autoscale.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/text/plural.h"
#include "cluster/raft/consensus.h"
#include "node/api/api.h"
#include "node/automation/autoscale/autoscaler.h"
#include "node/automation/autoscale/load_reading.h"
#include "node/cluster/call/elsewhere.h"
#include "node/common/daemon.h"

struct answering {
    void (*cb)(void *arg, const struct reply *reply);
    void *arg;
};

static void on_reading(void *arg, const struct load_reading *reading)
{
    cleanup_free struct answering *answering = arg;
    cleanup_buf struct buf body = BUF_INIT;
    record_encode(&load_reading_type, reading, &body);
    answering->cb(answering->arg, &(struct reply){.body = {(unsigned char *)body.data, body.len}});
}

bool api_autoscale_on_call(struct daemon *d, const struct call *call,
                           void (*cb)(void *arg, const struct reply *reply), void *arg)
{
    cleanup_of(load_reading) struct load_reading question = {0};
    struct err err;
    if (!str_equal(call->verb, LOAD_METHOD))
        return false;
    struct answering *answering = mem_alloc(1, sizeof(*answering));
    *answering = (struct answering){cb, arg};
    if (d->stopping || d->witness ||
        record_decode(&load_reading_type, call->body.data, call->body.len, false, &question, &err) <
            0)
        on_reading(answering, &(struct load_reading){0});
    else
        load_reading_take(d, &question, on_reading, answering);
    return true;
}

char *api_autoscale_last_decision(const struct service *s, int64_t now_ms)
{
    const struct autoscale_state *state = &s->autoscale;
    if (state->scaled_ms == 0)
        return str_printf("has not scaled yet; it may have %" PRId64 " to %" PRId64 " tasks",
                          s->spec.autoscale.min, s->spec.autoscale.max);
    const int64_t seconds = now_ms > state->scaled_ms ? (now_ms - state->scaled_ms) / 1000 : 0;
    const bool days = seconds >= 86400, hours = seconds >= 3600, minutes = seconds >= 60;
    return str_printf("scaled from %" PRId64 " to %" PRId64 " task%s %" PRId64 "%s ago: %s",
                      state->from, state->to, plural(state->to),
                      seconds / (days      ? 86400
                                 : hours   ? 3600
                                 : minutes ? 60
                                           : 1),
                      days      ? "d"
                      : hours   ? "h"
                      : minutes ? "m"
                                : "s",
                      str_or_empty(state->cause));
}

static void add_load(struct api_call *c, const struct service *s, struct why_reply *reply)
{
    struct buf text = BUF_INIT;
    if (autoscaler_describe(c->daemon->autoscaler, s->id, &text))
        LIST_ADD(reply->items) =
            (struct why_item){.object = str_printf("%s.%s", s->stack, s->name),
                              .state = str_copy("load"),
                              .cause = buf_take(&text),
                              .reason = str_copy(reason_name(REASON_AUTOSCALED))};
}

void api_service_load(struct api_call *c, const void *request)
{
    const struct filter_request *r = request;
    const int64_t leader = consensus_leader(c->daemon->consensus);
    cleanup_of(why_reply) struct why_reply reply = {0};
    struct object_name name = {0};
    struct service *services;
    struct err err;
    size_t n;
    if (leader == 0) {
        api_fail_with(c, ERR_UNAVAILABLE,
                      "cannot show autoscaling status: there is no leader, and only the leader "
                      "measures the load of services");
        return;
    }
    if (call_goes_on(c, leader, r, 0))
        return;
    if (*str_or_empty(r->name) && object_name_parse(r->name, &name, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    store_list(c->daemon->store, TABLE_SERVICE, BY_NONE, 0, &services, &n);
    for (size_t i = 0; i < n; i++)
        if ((!name.stack || str_equal(services[i].stack, name.stack)) &&
            (!name.service || str_equal(services[i].name, name.service)))
            add_load(c, &services[i], &reply);
    api_reply(c, &reply);
    record_free_list(&service_type, services, n);
    object_name_release(&name);
}
