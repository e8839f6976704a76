/* SPDX-License-Identifier: Apache-2.0 */
/*
 * apply - one handler per kind of change; what they share.
 *
 * Inside store/ only. A handler either does the whole change and returns 0, or refuses it: it sets
 * @err and returns its code, and what it wrote until then is rolled back. It reads nothing but the
 * store and the change, so every member does and refuses the same. Messages are for users.
 */
#ifndef WHERRY_STORE_APPLY_APPLY_H
#define WHERRY_STORE_APPLY_APPLY_H

#include "store/db/internal.h"

/* The change that is being applied. */
struct apply {
    struct store *store;
    int64_t index;        /* of its entry */
    int64_t now_ms;       /* the state's time */
    int64_t ahead_ms;     /* how far that is ahead of the leader's clock; see apply_clock_ms() */
    int64_t made;         /* id of what it made, for the result */
    uint64_t changed;     /* TABLE_BIT() of each table written */
    struct author author; /* borrowed from the change */
};

#define X(kind, number, body)                                                                      \
    int apply_##body(struct apply *apply, const struct change_##body *change, struct err *err);
CHANGE_KINDS(X)
#undef X

/* Return the time to store where a wait or a deadline begins. It is the state's time, unless that
 * stands still in the future because a clock was once ahead: then it is the leader's clock. So it
 * can go back, and must not be used to put things in order. */
int64_t apply_clock_ms(const struct apply *apply);

/* A new id for a row of any kind but nodes. */
int64_t apply_next_id(struct apply *apply);

/* The state has lost its later history, so skip the IDs that may have been given out in that. Nodes
 * still have containers and volumes that are named after them. */
void apply_skip_ids(struct apply *apply);

/* Write a row; sets created_index (of a new one) and modified_index. */
void apply_put(struct apply *apply, enum table table, void *row);

/* Read row @id into @ret_row; ERR_NOTFOUND says that "task 5" does not exist. */
int apply_get(struct apply *apply, enum table table, int64_t id, void *ret_row, struct err *err);

/* Delete a row. */
void apply_delete(struct apply *apply, enum table table, int64_t id);

/* Record what happened, with the change's author, for people to follow. */
void apply_event_as(struct apply *apply, enum event_severity severity, const char *kind,
                    const char *object, const char *fmt, ...) __attribute__((format(printf, 5, 6)));

/* The same for an event that reports no problem. */
#define apply_event(apply, ...) apply_event_as(apply, EVENT_INFO, __VA_ARGS__)

/* --- apply_audit_trail.c ------------------------------------------------------------------- */

/* Copy @event to the audit trail, unless it is routine work or the level is too low. */
void audit_trail_add(struct apply *apply, const struct event *event);

/* --- apply_key.c --------------------------------------------------------------------------- */

/* Refuse (ERR_INVALID) keys that are not described as keys are. */
int keys_validate(const struct cluster_keys *keys, struct err *err);

/* --- apply_site_certs.c --------------------------------------------------------------------------
 */

/* A restore. With an empty @site_key, all that the site key sealed is dropped. */
void sites_refound(struct apply *apply, const struct sealed *site_key);

/* --- stored_project.c ---------------------------------------------------------------------- */

/* Give @stack a copy of @given in place of the project that it has. Fails with ERR_TOOBIG, or with
 * ERR_CONFLICT if an earlier cluster key has encrypted it. */
int stored_project_set(struct apply *apply, struct stack *stack, const struct sealed_project *given,
                       struct err *err);

/* --- apply_node.c -------------------------------------------------------------------------- */

/* Refuse (ERR_INVALID) what no cluster's row can be. */
int cluster_validate(const struct cluster *cluster, struct err *err);

/* Make @given a member with the next id; volumes that wait for a member of its name have their home
 * back. ERR_EXISTS when its name or key is taken. */
int node_join(struct apply *apply, const struct node *given, struct err *err);

/* --- apply_spec.c -------------------------------------------------------------------------- */

/* Refuse (ERR_INVALID) what no node could run. @object names it: "service app.web". */
int spec_validate(const struct spec *spec, const char *object, struct err *err);

/* The part of that for spec->auto_update (apply_auto_update.c). */
int auto_update_validate(const struct spec *spec, const char *object, struct err *err);

/* --- apply_revision.c ---------------------------------------------------------------------- */

/* Mark @service as stopped for @cause, and write it. */
void service_mark_stopped(struct apply *apply, struct service *service, enum stop_cause cause);

/* True when the tasks in @slot of @service are to stay stopped. */
bool slot_is_stopped(const struct service *service, int64_t slot);

/* @service has a new spec: forget the stopped slots that it lacks, or all if it @replaces_tasks. */
void stopped_slots_revise(struct service *service, bool replaces_tasks);

/* Start the stopped tasks of @service, and write it if that changes it. */
void stopped_slots_start(struct apply *apply, struct service *service);

/* @service is about to get @spec: choose a time for each file set that is new to it. Services of a
 * stack share copies, so the time of one of the @siblings is taken over. */
void files_times_revise(struct apply *apply, struct service *service, const struct spec *spec,
                        const struct service *siblings, size_t siblings_n);

/* Return true if a task has @revision, or if a rollback of its service would go there. */
bool revision_is_needed(struct apply *apply, const struct revision *revision);

/* As service_revise(), where the services of the stack are at hand. */
bool service_revise_among(struct apply *apply, struct service *service, const struct spec *spec,
                          const char *cause, const struct service *siblings, size_t siblings_n);

/* Give @service the spec @spec (copied) as a new revision, or as the same one when only its number
 * of replicas or the like differs, and write it; tasks that need not be replaced belong to it then.
 * @cause: see struct service. Returns false when there was nothing to do. */
bool service_revise(struct apply *apply, struct service *service, const struct spec *spec,
                    const char *cause);

/* The spec that @service had as @revision, as a new record. ERR_NOTFOUND: it is not kept. */
int revision_spec(struct apply *apply, const struct service *service, int64_t revision,
                  struct spec *ret_spec, struct err *err);

/* Return what the tasks of @service, which is not a job, have shown about its revision so far. If
 * they show that it is a one-shot or a worker, note that in its @entry. */
enum trial_result revision_trial(struct apply *apply, const struct service *service,
                                 struct recorded_service *entry);

/* Return true if the earlier @revision of @service had not worked when it was replaced. */
bool revision_is_unfinished(const struct service *service, const struct revision *revision);

/* Forget revisions of a service that no task runs any more, but for those that are kept. */
void revisions_trim(struct apply *apply, int64_t service_id);

/* --- apply_rollout.c ----------------------------------------------------------------------- */

/* Make the spec that @service had as @revision its newest one, and write it. ERR_NOTFOUND when it
 * is not kept, ERR_INVALID when nothing differs; ERR_EXISTS: another service has one of its ports
 * by now. */
int service_roll_back(struct apply *apply, struct service *service, int64_t revision,
                      const char *message, struct err *err);

/* --- apply_job.c --------------------------------------------------------------------------- */

/* @service has a new revision that asks for no new run: those of the one before are of it. */
void runs_take_over(struct apply *apply, const struct service *service);

/* Forget the runs of a service. */
void runs_delete(struct apply *apply, int64_t service_id);

/* --- apply_depends.c ----------------------------------------------------------------------- */

/* Refuse (ERR_INVALID) a stack whose services, those not removed, depend on one that is not there
 * or on each other in a circle. */
int depends_validate(const char *stack, const struct service *services, size_t n, struct err *err);

/* Restart those of a stack's @services that depend with `restart: true` on one that gets new tasks
 * (@renewed[i]), then those that depend on them. Each is restarted once, and marked. With
 * @is_rollback, that leaves out work that runs once, and services whose own rollout has not ended.
 */
void depends_restart(struct apply *apply, struct service *services, size_t n, bool *renewed,
                     bool is_rollback);

/* The same after @service alone was rolled back, and got new tasks. */
void depends_restart_after_rollback(struct apply *apply, const struct service *service);

/* Return true if a deploy runs @service again although it has not changed: it is a migration that
 * has failed (store/task/run_once.h), or its rollout has timed out waiting for one. The @n @others
 * are its stack's services. */
bool depends_is_retried(struct apply *apply, const struct service *service,
                        const struct service *others, size_t n);

/* @service was rolled back. If it is a migration, its older revision must not let the releases
 * start that still wait for it. They go on with the next deploy, or when they are rolled back. */
void depends_on_rollback(struct apply *apply, const struct service *service);

/* --- apply_service.c ----------------------------------------------------------------------- */

/* What users call a service ("app.web"), as a new string. */
char *service_title(const struct service *service);

/* Claim the published ports and hosts of @service. ERR_EXISTS names who has one. */
int service_claim_ports(struct apply *apply, const struct service *service, struct err *err);

/* Refuse routes of @service, whose row is written, that conflict with those of any row. */
int service_check_routes(struct apply *apply, const struct service *service, struct err *err);

/* Refuse a change that takes port 80 or 443 from the ingress. @owner_before is what
 * store_web_port_owner() said before it: a proxy that was there first may stay. */
int web_ports_check(struct apply *apply, const char *owner_before, struct err *err);

/* The id of a service whose port collides with @port, or 0. */
int64_t port_owner(struct store *store, const struct port_spec *port);

/* Let go of the ports of a service. */
void service_drop_ports(struct apply *apply, int64_t service_id);

/* Mark @service removed: it keeps its row until its last task is gone. */
void service_mark_removed(struct apply *apply, struct service *service);

/* Delete a stack that has no service left, with its networks. Does nothing when it has one. */
void stack_collect(struct apply *apply, int64_t stack_id);

/* True for the @labels of a network, config or secret that `docker stack deploy` made for @stack,
 * unless another stack uses it. */
bool stack_may_adopt(struct apply *apply, const char *stack, enum mention kind, const char *name,
                     const struct pair *labels, size_t labels_n);

/* --- apply_network.c ----------------------------------------------------------------------- */

/* Refuse (ERR_INVALID) names and the like of a network that a deploy describes. */
int network_given_check(const struct deploy_network *given, struct err *err);

/* Make a network of @stack, or make the one that is there be as @given. ERR_EXISTS: it is another
 * stack's, or its range meets another's; ERR_CONFLICT: its range cannot be changed. */
int network_deploy(struct apply *apply, const struct stack *stack,
                   const struct deploy_network *given, struct err *err);

/* Create the cluster network (cluster_network.h) if @spec joins it and it does not exist. */
int network_deploy_cluster(struct apply *apply, const struct spec *spec, struct err *err);

/* Refuse (ERR_DENIED) a network of another stack than @stack_id, unless it is attachable. From
 * feature level 10 on that depends on who asks, and is left to node/security/auth/network_rights.h.
 */
int network_attach_check(struct apply *apply, const struct network *network, int64_t stack_id,
                         const char *object, struct err *err);

/* Delete the networks of a stack that goes. From feature level 10 on, one that others still use
 * stays until it is removed by hand, or until a stack defines it again. */
void networks_delete_of_stack(struct apply *apply, int64_t stack_id);

/* --- apply_endpoint.c ---------------------------------------------------------------------- */

/* Give @service the addresses that its spec asks for and take back the others; its row is written
 * when that changed something. */
int service_settle_addresses(struct apply *apply, struct service *service, struct err *err);

/* The same for only the addresses of its names (service.name_addresses). */
int service_settle_name_addresses(struct apply *apply, struct service *service, struct err *err);

/* Claim the addresses that @service asks for by number, where they are free, so that no other
 * service is given them. service_settle_addresses() must follow, and says what is wrong. */
void service_claim_addresses(struct apply *apply, const struct service *service);

/* Take back all of them: the service is about to go. */
void service_drop_addresses(struct apply *apply, const struct service *service);

/* --- apply_volume.c ------------------------------------------------------------------------ */

/* Refuse (ERR_INVALID) what is no name for a volume. */
int volume_name_check(const char *name, struct err *err);

/* May a deploy give a volume this folder and these files? */
int volume_given_check(struct apply *apply, const struct deploy_volume *given, struct err *err);

/* Make a volume of @stack; one that is there outlived its stack, or is another's. */
void volume_deploy(struct apply *apply, const struct stack *stack,
                   const struct deploy_volume *given);

/* --- apply_replica_volumes.c ---------------------------------------------------------------------
 */

/* Give @task, a new one of @service on @node, the generation of its slot volumes. */
void slot_data_place(struct apply *apply, const struct service *service, const struct node *node,
                     struct task *task);

/* True when a slot of @service has slot volumes. */
bool slot_data_exists(struct apply *apply, const struct service *service);

/* Tasks that are placed for the present revision of @service get new slot volumes. */
void slot_data_renew(struct apply *apply, const struct service *service);

/* Replace the tasks that wait elsewhere for slot data on @node, which has just joined. */
void slot_data_return(struct apply *apply, const struct node *node);
/* @node has data in the storage @key. If that is a slot volume that is newer than the file which
 * the cluster was restored from, record it as the data that its slot lacks. */
void slot_data_on_marked(struct apply *apply, const struct node *node, const char *key);

/* --- apply_content.c ----------------------------------------------------------------------- */

/* Refuse (ERR_INVALID) configs and secrets that @spec of a service of @stack has and that are not
 * there, or are another stack's. */
int contents_check(struct apply *apply, const struct spec *spec, const char *stack,
                   const char *object, struct err *err);

/* A new cluster key takes over, of @generation: put the keys of @keys, of all secrets there are, in
 * the place of those sealed by the one before. ERR_CONFLICT when one is missing. */
int contents_reseal(struct apply *apply, const struct content_key *keys, size_t n,
                    int64_t generation, struct err *err);

/* --- config_and_secret_rows.c
 * ------------------------------------------------------------------------ */

/* Configs and secrets whose rows are named from @first to @last, by id; without their data, and
 * what follows it in the record may be missing too. */
void contents_between(struct apply *apply, const char *first, const char *last,
                      struct content **ret, size_t *ret_n);

/* All versions of a name, by version; likewise. */
void contents_versions(struct apply *apply, enum content_kind kind, const char *base,
                       struct content **ret, size_t *ret_n);

/* Those that @stmt gives the ids of, and those that came with @stack and perhaps others: the same
 * way. */
void contents_heads(struct apply *apply, sqlite3_stmt *stmt, struct content **ret, size_t *ret_n);
void contents_of_stack(struct apply *apply, const char *stack, struct content **ret, size_t *ret_n);

/* Does @spec have the version @source ("app_site@3")? */
bool spec_has_content(const struct spec *spec, enum content_kind kind, const char *source);

/* Forget those of @contents that no revision or recorded deploy of @stack_id has; 0: that no
 * revision of any service has. */
void contents_drop_unused(struct apply *apply, const struct content *contents, size_t n,
                          int64_t stack_id);

/* Forget versions that came with @stack and that no revision of its services has. */
void contents_collect(struct apply *apply, const char *stack);

/* The same when a service was deleted: once for all that go one after the other, which do not see
 * the difference. Before any other kind of change, and at the end of a batch, it must be done. */
void contents_collect_later(struct apply *apply, const char *stack);
void contents_collect_now(struct apply *apply);

/* Return true if a service of @record has the version @source, such as "app_site@3". */
bool deploy_record_has_content(const struct deploy_record *record, enum content_kind kind,
                               const char *source);

/* --- apply_docker_run.c ----------------------------------------------------------------------- */

/* @task says that it is ready. If that ends the run of a single container, its ports are free. */
void docker_run_on_ready(struct apply *apply, const struct task *task);

/* Refuse (ERR_INVALID) to treat a single container as a service. */
int docker_run_refuse(const struct service *service, struct err *err);

/* --- apply_task.c -------------------------------------------------------------------------- */

/* Append an address in the network of @attachment to those of @task, which have room for it. */
int task_take_address(struct apply *apply, struct task *task, const struct attachment *attachment,
                      struct err *err);

/* Delete @task: free its addresses, and the revision it ran if it was the last to. */
void task_delete(struct apply *apply, const struct task *task);

/* Refuse (ERR_CONFLICT) a member that does not exist, is a witness or down, or takes no new tasks;
 * else *@ret_node is its row. */
int task_node_get(struct apply *apply, int64_t node_id, struct node *ret_node, struct err *err);

/* Refuse @task of @service, which runs @spec, if its data is on another node. The other refusals of
 * store/storage/write_rule.h pass with time, and its node waits for that. */
int task_check_home(struct apply *apply, const struct service *service, const struct spec *spec,
                    const struct task *task, struct err *err);

/* What users call a task ("app.web.2"), as a new string. */
char *task_title(const struct task *task);

/* Record that @task stays on its node, because its move has failed with @error. */
void task_cancel_move(struct apply *apply, struct task *task, const char *error);

/* Make the draining @node active again, because the move of the task @title failed with @error. */
void node_cancel_drain(struct apply *apply, struct node *node, const char *title,
                       const char *error);

#endif
