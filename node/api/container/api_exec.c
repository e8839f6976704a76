/* SPDX-License-Identifier: Apache-2.0 */
/*
 * exec.start, attach.start, session.*: answered by the node of the container; any other member
 * forwards them there.
 * Who may: enter.h.
 */
#include "base/base.h"
#include "node/api/api.h"
#include "node/cluster/call/elsewhere.h"
#include "node/common/daemon.h"
#include "node/common/waiters.h"
#include "node/frontend/session/daemon_state_for_sessions.h"
#include "node/frontend/session/enter.h"
#include "node/frontend/session/session.h"

void api_exec(struct api_call *c, const void *request)
{
    const struct exec_request *r = request;
    char id[40];
    if (r->argv_n == 0)
        api_fail_with(c, ERR_INVALID, "no command specified");
    else if (enter_find(c, r->task_id, r->container, r->node, r->privileged, r, id))
        session_exec(c->daemon->session->sessions, c, id, r);
}

void api_attach(struct api_call *c, const void *request)
{
    const struct attach_request *r = request;
    char id[40];
    if (enter_find(c, r->task_id, r->container, r->node, false, r, id))
        session_attach(c->daemon->session->sessions, c, id, r);
}

/* The session a call is about; else it was answered. */
static struct session *find_session(struct api_call *c, const char *id, int64_t place)
{
    struct sessions *all = c->daemon->session->sessions;
    struct session *s = session_find(all, str_or_empty(id));
    if (s && !session_is_of(s, c))
        s = NULL;
    else if (!s) {
        /* The token's rights may be others by now. */
        cleanup_free char *container = str_copy(str_or_empty(id));
        container[strcspn(container, "/")] = '\0';
        if (!enter_container(c, container, false))
            return NULL;
        s = session_adopt(all, c, str_or_empty(id), place);
    }
    if (!s)
        api_fail_with(c, ERR_NOTFOUND, "the session is closed");
    return s;
}

void api_session_read(struct api_call *c, const void *request)
{
    const struct session_read_request *r = request;
    if (call_goes_on(c, r->node_id, r, r->wait_ms < WAIT_MAX_MS ? r->wait_ms : WAIT_MAX_MS))
        return;
    struct session *s = find_session(c, r->session, r->place);
    if (s)
        session_read(s, c, r);
}

void api_session_write(struct api_call *c, const void *request)
{
    const struct session_write_request *r = request;
    if (call_goes_on(c, r->node_id, r, r->wait_ms < WAIT_MAX_MS ? r->wait_ms : WAIT_MAX_MS))
        return;
    /* One that is made anew keeps its output's place for whoever reads. */
    struct session *s = session_find(c->daemon->session->sessions, str_or_empty(r->session));
    if (!s) {
        api_fail_with(c, ERR_BUSY, "the session is not open: read from it first");
        return;
    }
    if ((s = find_session(c, r->session, 0)))
        session_write(s, c, r);
}

void api_session_end(struct api_call *c, const void *request)
{
    const struct session_request *r = request;
    if (call_goes_on(c, r->node_id, r, 0))
        return;
    struct session *s = session_find(c->daemon->session->sessions, str_or_empty(r->session));
    if (s && session_is_of(s, c))
        session_end(s, c);
    else
        api_reply(c, &(struct empty){0});
}
