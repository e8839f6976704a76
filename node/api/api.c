/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/api.h"

#include "base/base.h"
#include "base/log.h"
#include "base/reason.h"
#include "cluster/bus/bus.h"
#include "cluster/rpc/server.h"
#include "node/api/callers.h"
#include "node/api/parts.h"
#include "node/builds/builds.h"
#include "node/call/audit_log.h"
#include "node/call/elsewhere.h"
#include "node/common/daemon.h"
#include "node/disk/copy.h"
#include "node/images/blobs.h"
#include "node/images/imagejob.h"
#include "node/join/repair.h"
#include "node/member/heartbeat.h"
#include "node/member/introduce.h"
#include "node/member/members.h"
#include "node/member/parts.h"
#include "node/member/propose.h"
#include "node/member/space.h"
#include "node/peers/parts.h"
#include "node/peers/read.h"
#include "node/registry/push.h"
#include "node/trust/certs.h"
#include "node/trust/keys.h"
#include "node/trust/parts.h"

#define VERB(verb, req, rep, fn, bits)                                                             \
    {                                                                                              \
        .name = (verb), .request = &req##_type, .reply = &rep##_type, .handler = (fn),             \
        .flags = (bits)                                                                            \
    }

/* About the images of a machine, which needs no cluster for that; another may be asked for them. */
#define VERB_IMAGE (VERB_ANYTIME | VERB_MEMBERS)

/* The same of its containers and volumes. */
#define VERB_CONTAINER (VERB_ANYTIME | VERB_MEMBERS)

enum {
    CATCH_UP_MS = 2000, /* enough for an election */
};

/* Who may call each is listed a second time in tests/unit/node/rights_test.c. */
static const struct verb verbs[] = {
    VERB("cluster.init", init_request, init_reply, api_init, VERB_ANYTIME | VERB_LOCAL),
    VERB("cluster.join", join_request, join_reply, api_join, VERB_ANYTIME | VERB_LOCAL),
    VERB("cluster.status", empty, status_reply, api_status, VERB_ANYTIME | VERB_MEMBERS | VERB_SEE),
    VERB("cluster.health", empty, health_reply, api_health, VERB_ANYTIME | VERB_MEMBERS | VERB_SEE),
    VERB("cluster.wait", wait_request, wait_reply, api_wait, VERB_SEE),
    VERB("cluster.session", empty, session_reply, api_session, VERB_SEE),
    VERB("cluster.connect", connect_request, connect_reply, api_connect, VERB_LOCAL),
    VERB("cluster.leave", leave_request, node_change_reply, api_leave, VERB_LOCAL),
    VERB("cluster.inspect", empty, cluster_info, api_cluster_inspect, VERB_READ | VERB_SEE),
    VERB("cluster.set", cluster_set_request, empty, api_cluster_set, 0),
    VERB("token.create", token_request, token_reply, api_token, 0),
    VERB("token.list", empty, token_list_reply, api_token_list, VERB_READ),
    VERB("token.remove", name_request, empty, api_token_remove, VERB_FRESH),
    VERB("token.rotate", name_request, token_reply, api_token_rotate, VERB_FRESH),
    VERB("key.rotate", empty, empty, api_key_rotate, VERB_FRESH),
    VERB("lock.set", lock_set_request, lock_reply, api_lock_set, VERB_FRESH),
    VERB("lock.key", empty, lock_reply, api_lock_key, VERB_READ),
    VERB("lock.open", lock_open_request, empty, api_lock_open, VERB_FRESH),
    VERB("ca.inspect", empty, ca_info, api_ca_inspect, VERB_READ | VERB_VIEWER),
    VERB("ca.rotate", empty, empty, api_ca_rotate, VERB_FRESH),
    VERB("ca.finish", empty, empty, api_ca_finish, VERB_FRESH),
    VERB("node.list", empty, node_list_reply, api_node_list, VERB_READ | VERB_SEE),
    VERB("node.inspect", name_request, node_info, api_node_inspect, VERB_READ | VERB_SEE),
    VERB("node.set", node_set_request, node_change_reply, api_node_set, VERB_FRESH),
    VERB("node.repair", empty, empty, api_node_repair, VERB_ANYTIME | VERB_LOCAL | VERB_CATCH_UP),
    VERB("node.remove", node_remove_request, node_change_reply, api_node_remove, VERB_FRESH),
    VERB("stack.deploy", deploy_request, deploy_reply, api_deploy, VERB_FRESH | VERB_DEPLOY),
    VERB("stack.plan", deploy_request, plan_reply, api_plan, VERB_READ | VERB_SEE),
    VERB("stack.remove", name_request, empty, api_stack_remove, VERB_DEPLOY),
    VERB("service.list", filter_request, service_list_reply, api_service_list,
         VERB_READ | VERB_SEE),
    VERB("service.inspect", name_request, service_info, api_service_inspect, VERB_READ | VERB_SEE),
    VERB("service.scale", scale_request, empty, api_scale, VERB_DEPLOY),
    VERB("service.act", service_act_request, empty, api_service_act, VERB_FRESH | VERB_DEPLOY),
    VERB("service.halt", halt_request, halt_reply, api_service_halt, VERB_MEMBERS | VERB_DEPLOY),
    VERB("service.history", name_request, history_reply, api_service_history, VERB_READ | VERB_SEE),
    VERB("service.why", filter_request, why_reply, api_service_why, VERB_READ | VERB_SEE),
    VERB("service.foresee", dry_run_request, plan_reply, api_service_foresee, VERB_READ | VERB_SEE),
    VERB("job.list", filter_request, job_list_reply, api_job_list, VERB_READ | VERB_SEE),
    VERB("task.move", task_move_request, empty, api_task_move, VERB_FRESH | VERB_DEPLOY),
    VERB("task.list", filter_request, task_list_reply, api_task_list, VERB_READ | VERB_SEE),
    VERB("notify.add", notify_add_request, empty, api_notify_add, VERB_FRESH),
    VERB("notify.list", empty, notify_list_reply, api_notify_list, VERB_READ),
    VERB("notify.test", name_request, empty, api_notify_test, VERB_FRESH),
    VERB("notify.remove", name_request, empty, api_notify_remove, 0),
    VERB("event.list", event_request, event_reply, api_event_list, VERB_SEE),
    VERB("page.link", link_request, link_reply, api_page_link, VERB_SEE),
    VERB("page.rights", empty, rights_reply, api_page_rights, VERB_SEE),
    VERB("usage.list", usage_request, usage_reply, api_usage_list, VERB_MEMBERS | VERB_SEE),
    VERB("compose.inspect", name_request, pasted_source, api_compose_inspect,
         VERB_READ | VERB_DEPLOY),
    VERB("compose.start", pasted_request, job_reply, api_compose_start, VERB_DEPLOY),
    VERB("compose.progress", pasted_progress_request, pasted_progress, api_compose_progress,
         VERB_DEPLOY),
    VERB("logs.read", logs_request, logs_reply, api_logs, VERB_MEMBERS | VERB_SEE),
    VERB("logs.kept", kept_logs_request, task_list_reply, api_logs_kept, VERB_MEMBERS | VERB_SEE),
    VERB("exec.start", exec_request, session_started, api_exec, VERB_CONTAINER | VERB_DEPLOY),
    VERB("attach.start", attach_request, session_started, api_attach, VERB_CONTAINER | VERB_DEPLOY),
    VERB("session.read", session_read_request, session_read_reply, api_session_read,
         VERB_CONTAINER | VERB_DEPLOY),
    VERB("session.write", session_write_request, session_write_reply, api_session_write,
         VERB_CONTAINER | VERB_DEPLOY),
    VERB("session.end", session_request, empty, api_session_end, VERB_CONTAINER | VERB_DEPLOY),
    VERB("port.connect", port_connect_request, port_connect_reply, api_port_connect,
         VERB_CONTAINER | VERB_DEPLOY),
    VERB("port.read", port_read_request, port_read_reply, api_port_read,
         VERB_CONTAINER | VERB_DEPLOY),
    VERB("port.write", port_write_request, port_write_reply, api_port_write,
         VERB_CONTAINER | VERB_DEPLOY),
    VERB("port.end", port_request, empty, api_port_end, VERB_CONTAINER | VERB_DEPLOY),
    VERB("files.look", files_look_request, files_look_reply, api_files_look, VERB_READ | VERB_SEE),
    VERB("files.path", files_path_request, files_path_reply, api_files_path, VERB_MEMBERS),
    VERB("files.offer", files_request, files_offer_reply, api_files_offer, VERB_SEE),
    VERB("files.upload", upload_request, upload_reply, api_upload, VERB_DEPLOY),
    VERB("files.put", files_request, empty, api_files_put, VERB_DEPLOY),
    VERB("files.fetch", files_request, empty, api_files_fetch, VERB_MEMBERS | VERB_DEPLOY),
    VERB("files.compare", files_compare_request, files_compare_reply, api_files_compare,
         VERB_READ | VERB_MEMBERS | VERB_DEPLOY),
    VERB("image.upload", upload_request, upload_reply, api_upload, VERB_ANYTIME | VERB_DEPLOYER),
    VERB("image.load", image_load_request, job_reply, api_image_load, VERB_ANYTIME | VERB_DEPLOYER),
    VERB("image.pull", image_pull_request, job_reply, api_image_pull, VERB_IMAGE | VERB_DEPLOYER),
    VERB("image.push", image_push_request, job_reply, api_image_push, VERB_IMAGE | VERB_DEPLOYER),
    VERB("image.progress", job_request, job_progress, api_image_progress,
         VERB_IMAGE | VERB_DEPLOYER),
    VERB("image.list", image_list_request, image_list_reply, api_image_list,
         VERB_IMAGE | VERB_VIEWER),
    VERB("image.remove", image_request, image_names_reply, api_image_remove,
         VERB_IMAGE | VERB_DEPLOYER),
    VERB("image.tag", image_tag_request, image_names_reply, api_image_tag,
         VERB_IMAGE | VERB_DEPLOYER),
    VERB("image.inspect", image_request, image_record, api_image_inspect, VERB_IMAGE | VERB_VIEWER),
    VERB("image.save", image_save_request, image_save_reply, api_image_save,
         VERB_IMAGE | VERB_DEPLOYER),
    VERB("image.prune", image_prune_request, job_reply, api_image_prune,
         VERB_IMAGE | VERB_DEPLOYER),
    VERB("image.outdated", outdated_request, outdated_reply, api_image_outdated,
         VERB_READ | VERB_SEE),
    VERB("image.check", image_check_request, job_reply, api_image_check,
         VERB_IMAGE | VERB_DEPLOYER),
    VERB("push.login", push_login_request, empty, push_login, VERB_READ | VERB_VIEWER),
    VERB("push.offer", push_offer, push_offer, push_offer, VERB_MEMBERS | VERB_DEPLOYER),
    VERB("push.similar", push_similar_request, push_similar_reply, push_similar, VERB_DEPLOYER),
    VERB("push.blob", push_blob_request, empty, push_blob, VERB_DEPLOYER),
    VERB("push.manifest", push_manifest_request, push_manifest_reply, push_manifest,
         VERB_FRESH | VERB_DEPLOYER),
    VERB("push.list", empty, push_list_reply, push_list, VERB_READ | VERB_VIEWER),
    VERB("push.remove", name_request, empty, push_remove, VERB_FRESH | VERB_DEPLOYER),
    VERB("push.keep", name_request, empty, push_keep, VERB_MEMBERS),
    VERB("push.rename", name_request, empty, push_rename, VERB_FRESH | VERB_MEMBERS),
    VERB("issuer.inspect", empty, issuer_reply, api_issuer_inspect, VERB_READ | VERB_VIEWER),
    VERB("issuer.set", issuer_request, empty, api_issuer_set, VERB_FRESH),
    VERB("issuer.key", empty, site_key_reply, api_issuer_key, VERB_READ),
    VERB("issuer.rotate", empty, empty, api_issuer_rotate, VERB_FRESH),
    VERB("ingress.address", addresses_request, empty, api_ingress_address, VERB_FRESH),
    VERB("site.inspect", name_request, site_reply, api_site_inspect, VERB_READ | VERB_SEE),
    VERB("site.renew", name_request, empty, api_site_renew, VERB_FRESH),
    VERB("build.find", build_find_request, build_find_reply, builds_find, VERB_MEMBERS | VERB_SEE),
    VERB("build.start", build_start_request, build_start_reply, builds_start,
         VERB_MEMBERS | VERB_DEPLOY),
    VERB("build.read", build_read_request, build_read_reply, builds_read,
         VERB_MEMBERS | VERB_DEPLOY),
    VERB("registry.set", registry_set_request, empty, api_registry_set, VERB_FRESH),
    VERB("registry.list", empty, registry_list_reply, api_registry_list, VERB_READ | VERB_VIEWER),
    VERB("registry.remove", name_request, empty, api_registry_remove, VERB_FRESH),
    VERB("content.set", content_set_request, content_set_reply, api_content_set,
         VERB_FRESH | VERB_DEPLOYER),
    VERB("content.list", content_request, content_list_reply, api_content_list,
         VERB_READ | VERB_SEE),
    VERB("content.remove", content_request, empty, api_content_remove, VERB_FRESH | VERB_DEPLOYER),
    VERB("network.create", network_create_request, empty, api_network_create, VERB_DEPLOYER),
    VERB("network.list", name_request, network_list_reply, api_network_list, VERB_READ | VERB_SEE),
    VERB("network.remove", name_request, empty, api_network_remove, VERB_DEPLOYER),
    VERB("network.ports", network_ports_request, network_ports_reply, api_network_ports,
         VERB_MEMBERS | VERB_DEPLOYER),
    VERB("network.status", network_status_request, network_status_reply, api_network_status,
         VERB_MEMBERS | VERB_VIEWER),
    VERB("ingress.list", name_request, ingress_list_reply, api_ingress_list, VERB_READ | VERB_SEE),
    VERB("ingress.inspect", empty, ingress_settings, api_ingress_inspect, VERB_READ | VERB_VIEWER),
    VERB("ingress.set", ingress_set_request, empty, api_ingress_set, 0),
    VERB("ingress.pause", ingress_pause_request, empty, api_ingress_pause,
         VERB_FRESH | VERB_DEPLOY),
    VERB("ingress.weight", ingress_weight_request, empty, api_ingress_weight, VERB_DEPLOY),
    VERB("ingress.log", ingress_log_request, ingress_log_reply, api_ingress_log,
         VERB_MEMBERS | VERB_SEE),
    VERB("dns.set", dns_request, empty, api_dns_set, VERB_FRESH),
    VERB("dns.list", empty, dns_list_reply, api_dns_list, VERB_READ | VERB_VIEWER),
    VERB("dns.remove", dns_request, empty, api_dns_remove, VERB_FRESH),
    VERB("cluster.restore", restore_request, restore_reply, api_restore, VERB_ANYTIME | VERB_LOCAL),
    VERB("backup.read", backup_read_request, backup_read_reply, api_backup_read, VERB_READ),
    VERB("backup.list", backup_list_request, backup_list_reply, api_backup_list, VERB_MEMBERS),
    VERB("container.list", container_request, container_list_reply, api_container_list,
         VERB_CONTAINER | VERB_SEE),
    VERB("container.inspect", container_request, container_text_reply, api_container_inspect,
         VERB_CONTAINER | VERB_SEE),
    VERB("container.stats", container_request, container_stats_reply, api_container_stats,
         VERB_CONTAINER | VERB_SEE),
    VERB("container.top", container_request, container_top_reply, api_container_top,
         VERB_CONTAINER | VERB_SEE),
    VERB("container.logs", container_logs_request, logs_reply, api_container_logs,
         VERB_CONTAINER | VERB_SEE),
    VERB("container.wait", container_wait_request, container_wait_reply, api_container_wait,
         VERB_CONTAINER | VERB_SEE),
    VERB("container.diff", container_request, container_diff_reply, api_container_diff,
         VERB_CONTAINER | VERB_DEPLOY),
    VERB("container.look", container_path_request, container_path_reply, api_container_look,
         VERB_CONTAINER | VERB_DEPLOY),
    VERB("container.upload", container_upload_request, upload_reply, api_container_upload,
         VERB_CONTAINER | VERB_DEPLOY),
    VERB("container.read", container_read_request, container_read_reply, api_container_read,
         VERB_CONTAINER | VERB_DEPLOY),
    VERB("container.copy_out", container_path_request, job_reply, api_container_copy_out,
         VERB_CONTAINER | VERB_DEPLOY),
    VERB("container.copy_in", container_copy_in_request, job_reply, api_container_copy_in,
         VERB_CONTAINER | VERB_DEPLOY),
    VERB("container.commit", container_commit_request, job_reply, api_container_commit,
         VERB_CONTAINER | VERB_DEPLOYER),
    VERB("container.checkpoint", container_checkpoint_request, job_reply, api_container_checkpoint,
         VERB_CONTAINER | VERB_DEPLOY),
    VERB("container.job", container_job_request, container_job_reply, api_container_job,
         VERB_CONTAINER | VERB_DEPLOY),
    VERB("container.signal", container_signal_request, empty, api_container_signal,
         VERB_CONTAINER | VERB_DEPLOY),
    VERB("container.pause", container_request, empty, api_container_pause,
         VERB_CONTAINER | VERB_DEPLOY),
    VERB("container.resume", container_request, empty, api_container_resume,
         VERB_CONTAINER | VERB_DEPLOY),
    VERB("container.update", container_update_request, empty, api_container_update,
         VERB_CONTAINER | VERB_DEPLOY),
    VERB("container.create", container_create_request, container_create_reply, api_container_create,
         VERB_CONTAINER),
    VERB("container.start", container_request, empty, api_container_start, VERB_CONTAINER),
    VERB("container.stop", container_stop_request, empty, api_container_stop, VERB_CONTAINER),
    VERB("container.remove", container_remove_request, empty, api_container_remove, VERB_CONTAINER),
    VERB("container.act", change_solo_act, container_create_reply, api_container_act, VERB_FRESH),
    VERB("container.idle", container_request, container_idle_reply, api_container_idle,
         VERB_CONTAINER),
    VERB("docker.link", docker_link_request, empty, api_docker_link, VERB_ANYTIME | VERB_LOCAL),
    VERB("docker.inspect", empty, docker_access, api_docker_inspect, 0),
    VERB("volume.list", volume_request, volume_list_reply, api_volume_list, VERB_CONTAINER),
    VERB("volume.inspect", volume_request, volume_list_reply, api_volume_inspect, VERB_CONTAINER),
    VERB("volume.create", volume_request, empty, api_volume_create, VERB_CONTAINER | VERB_CATCH_UP),
    VERB("volume.remove", volume_remove_request, empty, api_volume_remove,
         VERB_CONTAINER | VERB_CATCH_UP),
    VERB("volume.pack", volume_copy_request, job_reply, api_volume_pack, VERB_CONTAINER),
    VERB("volume.unpack", volume_copy_request, job_reply, api_volume_unpack, VERB_CONTAINER),
    VERB("volume.home", volume_home_request, empty, api_volume_home, VERB_FRESH),
    VERB("volume.prune", volume_prune_request, volume_list_reply, api_volume_prune,
         VERB_CONTAINER | VERB_CATCH_UP),
    VERB("snapshot.create", snapshot_request, snapshot_list_reply, api_snapshot_create,
         VERB_CONTAINER),
    VERB("snapshot.list", snapshot_request, snapshot_list_reply, api_snapshot_list, VERB_CONTAINER),
    VERB("snapshot.remove", snapshot_request, empty, api_snapshot_remove, VERB_CONTAINER),
    VERB("snapshot.restore", snapshot_request, empty, api_snapshot_restore, VERB_CONTAINER),
    VERB("debug.stalls", empty, stalls_reply, api_stalls, VERB_ANYTIME),
};

const struct verb *api_verbs(size_t *ret_n)
{
    *ret_n = ARRAY_SIZE(verbs);
    return verbs;
}

/* --- answers ---------------------------------------------------------------------------------- */

/* What is large goes over the bulk connection; where there is no room, the caller hears of it. */
static void say_to_member(struct api_call *c, const struct reply *reply)
{
    struct bus *bus = c->daemon->bus;
    cleanup_buf struct buf message = BUF_INIT;
    record_encode(&reply_type, reply, &message);
    int rv = bus_send(bus, c->from, BUS_REPLY, c->bulk, message.data, message.len);
    if (rv == 0)
        return;
    struct err err;
    struct reply failed = {.id = reply->id, .index = reply->index};
    err_set(&err, rv, "an answer of %zu KiB to n%lld: %s", message.len >> 10, (long long)c->from,
            err_text(rv));
    reply_set_err(&failed, &err);
    buf_reset(&message);
    record_encode(&reply_type, &failed, &message);
    bus_send(bus, c->from, BUS_REPLY, false, message.data, message.len);
    record_release(&reply_type, &failed);
}

static void say(struct api_call *c, struct reply *reply)
{
    struct daemon *d = c->daemon;
    reply->id = c->id;
    reply->index = d->store ? store_index(d->store) : 0;
    reply->members = !c->local && d->verbs->callers ? callers_members_sum(d->verbs->callers) : 0;
    if (c->over) {
        /* It was answered. */
    } else if (c->server) {
        server_reply(c->server, reply);
    } else if (c->http_reply) {
        c->http_reply(c, reply);
    } else if (d->bus) {
        say_to_member(c, reply);
    }
}

static void call_free(struct api_call *c)
{
    if (c->http_end)
        c->http_end(c);
    if (c->counted)
        quota_give(&c->daemon->verbs->quota, c->from);
    callers_done(c);
    caller_release(&c->caller);
    free(c);
}

static void send_reply(struct api_call *c, struct reply *reply)
{
    audit_log_end(c, reply);
    say(c, reply);
    call_free(c);
}

void api_cut(struct api_call *c, const struct err *err)
{
    struct reply reply = {0};
    callers_done(c);
    reply_set_err(&reply, err);
    say(c, &reply);
    c->over = true;
    c->server = NULL;
    c->http = NULL;
    c->http_reply = NULL;
    record_release(&reply_type, &reply);
}

void api_hang_up(struct api_call *c)
{
    if (c->server)
        server_hang_up(c->server);
    else if (c->http_reply)
        c->http_reply(c, &(struct reply){.code = -ERR_DENIED});
    call_free(c);
}

static void on_proposed(void *arg, const struct change_result *result)
{
    struct empty empty = {0};
    if (result->err.code != 0)
        api_fail(arg, &result->err);
    else
        api_reply(arg, &empty);
}

bool api_may_change(struct api_call *c, int kind, const void *body)
{
    struct err err;
    if (rights_check_change(c->daemon->store, &c->caller, kind, body, &err) == 0)
        return true;
    api_fail(c, &err);
    return false;
}

void api_propose(struct api_call *c, int kind, const void *body)
{
    if (api_may_change(c, kind, body))
        propose_request(c->daemon->member->propose, &c->caller, (enum change_kind)kind, body,
                        c->has_request_id ? c->request_id : NULL, c->begin, PROPOSE_TIMEOUT_MS,
                        on_proposed, c);
}

/* --- entrances -------------------------------------------------------------------------------- */

const struct verb *api_verb(const char *name)
{
    for (size_t i = 0; i < ARRAY_SIZE(verbs); i++)
        if (str_equal(verbs[i].name, name))
            return &verbs[i];
    return NULL;
}

/* --- the read barrier ------------------------------------------------------------------------- */

struct waiting_call {
    struct api_call *call;
    void *request; /* owned */
};

static bool needs_barrier(const struct api_call *c, const struct call *call)
{
    if (c->verb->flags & VERB_CATCH_UP)
        return c->daemon->waiters && c->daemon->reach->read && !daemon_is_synced(c->daemon);
    return (c->verb->flags & VERB_FRESH) || ((c->verb->flags & VERB_READ) && !call->stale);
}

/* A retry of what was done already, where it would not be found any more: answered as it was then.
 */
static bool answer_known(struct api_call *c)
{
    struct change_result known;
    struct node_change_reply done = {.done = true};
    bool of_node = c->verb->reply == &node_change_reply_type;
    if (!c->has_request_id || (c->verb->reply != &empty_type && !of_node) ||
        !store_request(c->daemon->store, c->request_id, &known))
        return false;
    if (of_node && known.err.code == 0)
        api_reply(c, &done);
    else
        on_proposed(c, &known);
    return true;
}

static void on_barrier(void *arg, const struct err *failed)
{
    struct waiting_call *w = arg;
    const struct verb *verb = w->call->verb;
    struct err err = *failed;
    if ((verb->flags & VERB_CATCH_UP) && err.code != ERR_CANCELED)
        err = (struct err){0};
    if (w->call->over)
        err_set(&err, ERR_CANCELED, "the call was cut");
    if (err.code == ERR_UNAVAILABLE && space_is_short(w->call->daemon))
        err_set(
            &err, ERR_UNAVAILABLE,
            "the disk of %.63s is full and its copy is behind: ask another member, or make room",
            w->call->daemon->name);
    if (err.code == ERR_UNAVAILABLE && (verb->flags & VERB_READ))
        err.reason = REASON_STATE_NOT_CURRENT;
    if (err.code != 0)
        api_fail(w->call, &err);
    else if (!answer_known(w->call))
        verb->handler(w->call, w->request);
    record_release(verb->request, w->request);
    free(w->request);
    free(w);
}

static void run_after_barrier(struct api_call *c, void *request)
{
    struct waiting_call w = {.call = c, .request = request};
    int64_t timeout_ms = (c->verb->flags & VERB_CATCH_UP) ? CATCH_UP_MS
                         : !(c->verb->flags & VERB_FRESH) ? READ_TIMEOUT_MS
                         : propose_is_hopeless(c->daemon) ? PROPOSE_HOPELESS_MS
                                                          : PROPOSE_TIMEOUT_MS;
    struct waiting_call *waiting = mem_copy(&w, sizeof(w));
    if (read_barrier_wait(c->daemon->reach->read, timeout_ms, on_barrier, waiting) == 0)
        return;
    struct err err;
    err_set(&err, ERR_BUSY, "%d reads wait on this member already: try again", READ_WAITING_MAX);
    on_barrier(waiting, &err);
}

/* A witness passes on calls about another member's images, but never carries their content. */
static void pass_image_call(struct api_call *c, const void *request)
{
    const struct record_type *type = c->verb->request;
    const bool may = (c->verb->flags & VERB_MEMBERS) && !str_equal(c->verb->name, "image.save");
    const char *node = NULL;
    for (size_t i = 0; may && i < type->fields_n; i++)
        if (type->fields[i].kind == FIELD_KIND_STRING && str_equal(type->fields[i].name, "node"))
            memcpy(&node, (const char *)request + type->fields[i].offset, sizeof(node));
    if (!call_elsewhere(c, node, request, IMAGE_JOB_WAIT_MS))
        api_fail_with(c, ERR_UNSUPPORTED,
                      "%s is a witness and has no images: call another member (-H ADDRESS)",
                      c->daemon->name);
}

void api_dispatch(struct api_call *c, const struct call *call)
{
    struct err err = {0};
    struct daemon *d = c->daemon;
    c->verb = api_verb(call->verb);
    c->parts = call->parts;
    c->brief = call->brief;
    audit_log_begin(c, call);
    if (d->stopping) {
        api_fail_with(c, ERR_UNAVAILABLE, "this member is stopping");
        return;
    }
    if (!c->verb) {
        api_fail_with(c, ERR_UNSUPPORTED, "this member does not know the verb '%.60s'",
                      str_or_empty(call->verb));
        return;
    }
    if (c->from && !(c->verb->flags & VERB_MEMBERS)) {
        api_fail_with(c, ERR_DENIED, "%s is not for members to call", c->verb->name);
        return;
    }
    if ((c->verb->flags & VERB_LOCAL) && !c->local) {
        api_fail_with(
            c, ERR_DENIED,
            "%s works on the machine's own socket only: there, '--context local' calls it",
            c->verb->name);
        return;
    }
    if (rights_check_verb(&c->caller, c->verb, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    if (!(c->verb->flags & VERB_ANYTIME) && repair_text(d)) {
        api_fail_with(c, ERR_UNAVAILABLE, "%s", repair_text(d));
        return;
    }
    if (!(c->verb->flags & VERB_ANYTIME) && !d->waiters) {
        api_fail_with(c, ERR_UNAVAILABLE,
                      "this machine is not a member of a cluster yet: 'wherry init' founds one, "
                      "'wherry join ADDRESS --token T' joins one");
        return;
    }
    if (!(c->verb->flags & VERB_ANYTIME) && d->removed) {
        api_fail_with(c, ERR_DENIED,
                      "this machine was removed from the cluster: stop its daemon, delete %s and "
                      "join anew",
                      d->data_dir);
        return;
    }
    if (!(c->verb->flags & VERB_ANYTIME) && d->is_copy) {
        cleanup_buf struct buf text = BUF_INIT;
        copy_explain(d, &text);
        api_fail_with(c, ERR_DENIED, "%s", text.data);
        return;
    }
    if (call->request_id.len == sizeof(c->request_id)) {
        c->has_request_id = true;
        memcpy(c->request_id, call->request_id.data, sizeof(c->request_id));
        c->begin = call->begin;
    }
    if (call->body.len >= BATCH_SLOW_BYTES)
        mem_reuse(); /* what is made of it is several times as large, and is copied on its way */
    void *request = mem_alloc(1, c->verb->request->size);
    const struct record_type *type = c->verb->request;
    static const unsigned char empty_map = 0x80;
    const void *body = call->body.len ? call->body.data : &empty_map;
    if (record_decode(type, body, call->body.len ? call->body.len : 1, true, request, &err) < 0) {
        err_wrap(&err, "the request of %s", c->verb->name);
        api_fail(c, &err);
    } else if (d->witness && str_starts(c->verb->name, "image.")) {
        pass_image_call(c, request);
        record_release(type, request);
    } else if (needs_barrier(c, call)) {
        run_after_barrier(c, request);
        return;
    } else {
        c->verb->handler(c, request);
        record_release(type, request);
    }
    free(request);
}

/* Who calls? The call is served, or refused. */
static void identify(struct api_call *c, const struct call *call)
{
    struct daemon *d = c->daemon;
    struct err err;
    if (!d->verbs->callers) {
        api_fail_with(c, ERR_UNAVAILABLE, "this machine is not a member of a cluster");
        return;
    }
    int rv = callers_admit(d->verbs->callers, c, call, &err);
    if (rv == 0)
        api_dispatch(c, call);
    else if (rv == ERR_UNAVAILABLE)
        api_fail(c, &err);
}

void api_begin(struct api_call *c, const struct call *call)
{
    c->answer = send_reply;
    c->caller.trusted = c->local;
    if (c->local)
        api_dispatch(c, call);
    else
        identify(c, call);
}

void api_on_call(void *arg, struct server_call *handle, const struct call *call, bool local)
{
    struct api_call *c = mem_alloc(1, sizeof(*c));
    c->daemon = arg;
    c->server = handle;
    c->id = call->id;
    c->local = local;
    api_begin(c, call);
}

static void on_served(void *arg, const struct reply *reply)
{
    struct reply copy = *reply; /* shallow */
    send_reply(arg, &copy);
}

static void on_blob(void *arg, const struct reply *reply, bool bulk)
{
    struct api_call *c = arg;
    c->bulk = bulk;
    on_served(c, reply);
}

/* To one that is down nothing is confirmed, so that it gets no lease (outages.h). */
static bool member_is_down(struct daemon *d, int64_t id)
{
    struct node node;
    if (store_get(d->store, TABLE_NODE, id, &node) < 0)
        return true;
    bool down = node.status == NODE_DOWN;
    record_release(&node_type, &node);
    return down;
}

void api_on_member_call(struct daemon *d, int64_t from, const void *data, size_t len)
{
    struct call call;
    struct err err;
    if (record_decode(&call_type, data, len, false, &call, &err) < 0) {
        log_warn("bus", "n%lld sent a damaged call: %s", (long long)from, err.msg);
        return;
    }
    struct api_call *c = mem_alloc(1, sizeof(*c));
    c->daemon = d;
    c->answer = send_reply;
    c->from = from;
    c->id = call.id;
    /* Without a token it is the member's own, or came over its socket. */
    c->caller.trusted = !*str_or_empty(call.token);
    c->counted = quota_take(&d->verbs->quota, from);
    if (!c->counted)
        api_fail_with(c, ERR_BUSY, "%d calls of this member wait already: try again",
                      QUOTA_CALLS_MAX);
    else if (str_equal(call.verb, "member.alive"))
        on_served(c, &(struct reply){0});
    else if (str_equal(call.verb, "member.propose"))
        propose_on_call(d->member->propose, from, &call, on_served, c);
    else if (str_equal(call.verb, "member.read_index") && member_is_down(d, from))
        api_fail_with(c, ERR_UNAVAILABLE, "this member counts as down: it is not heard yet");
    else if (str_equal(call.verb, "member.read_index"))
        read_barrier_on_call(d->reach->read, on_served, c);
    else if (str_equal(call.verb, "member.repair") &&
             members_let_go(d->member->members, from, &err) < 0)
        api_fail(c, &err);
    else if (str_equal(call.verb, "member.repair"))
        on_served(c, &(struct reply){0});
    else if (str_equal(call.verb, "member.introduce"))
        introduce_on_call(d, on_served, c);
    else if (keys_on_call(d->trust->keys, from, &call, on_served, c) ||
             certs_on_call(d->trust->certs, from, &call, on_served, c) ||
             blobs_on_call(d, from, &call, on_blob, c))
        ; /* it answers */
    else if (c->caller.trusted)
        api_dispatch(c, &call);
    else
        identify(c, &call);
    record_release(&call_type, &call);
}
