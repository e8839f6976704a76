/* SPDX-License-Identifier: Apache-2.0 */
/*
 * reason - machine-readable causes of errors, task states and status findings.
 *
 * Code decides by reason, never by the text of a message (tests/message_matching.sh checks that).
 * Only names are stored or sent, so the list can be reordered, but a released name never changes.
 * Each reason has a line in docs/reference/reasons.md. Do not include this file from a widely
 * used header: a new reason would rebuild everything. Pure functions; any thread.
 */
#ifndef WHERRY_BASE_REASON_H
#define WHERRY_BASE_REASON_H

#include <stdint.h>

struct buf;
struct err;

#define REASONS(X)                                                                                 \
    /* Errors without a more specific reason */                                                    \
    X(INVALID_ARGUMENT, "invalid_argument")                                                        \
    X(NOT_FOUND, "not_found")                                                                      \
    X(ALREADY_EXISTS, "already_exists")                                                            \
    X(CONFLICT, "conflict")                                                                        \
    X(PERMISSION_DENIED, "permission_denied")                                                      \
    X(UNAVAILABLE, "unavailable")                                                                  \
    X(TIMEOUT, "timeout")                                                                          \
    X(OUTCOME_UNKNOWN, "outcome_unknown")                                                          \
    X(TOO_LARGE, "too_large")                                                                      \
    X(CORRUPT, "corrupt")                                                                          \
    X(UNSUPPORTED, "unsupported")                                                                  \
    X(IO_ERROR, "io_error")                                                                        \
    X(NO_SPACE, "no_space")                                                                        \
    X(BUSY, "busy")                                                                                \
    X(CANCELED, "canceled")                                                                        \
    X(NOT_LEADER, "not_leader")                                                                    \
    X(FAILED, "failed")                                                                            \
    X(INTERNAL_ERROR, "internal_error")                                                            \
    X(DANGEROUS, "dangerous")                                                                      \
    /* Errors about a named object */                                                              \
    X(NO_SUCH_STACK, "no_such_stack")                                                              \
    X(NO_SUCH_SERVICE, "no_such_service")                                                          \
    X(NO_SUCH_STACK_OR_SERVICE, "no_such_stack_or_service")                                        \
    X(NO_SUCH_TASK, "no_such_task")                                                                \
    X(NO_SUCH_CONTAINER, "no_such_container")                                                      \
    X(NO_SUCH_JOB, "no_such_job")                                                                  \
    X(NO_SUCH_NODE, "no_such_node")                                                                \
    X(NO_SUCH_VOLUME, "no_such_volume")                                                            \
    X(NO_SUCH_SNAPSHOT, "no_such_snapshot")                                                        \
    X(NO_SUCH_NETWORK, "no_such_network")                                                          \
    X(NO_SUCH_CONFIG, "no_such_config")                                                            \
    X(NO_SUCH_SECRET, "no_such_secret")                                                            \
    X(NO_SUCH_TOKEN, "no_such_token")                                                              \
    X(NO_SUCH_USER, "no_such_user")                                                                \
    X(NO_SUCH_QUOTA, "no_such_quota")                                                              \
    X(NO_SUCH_CONTEXT, "no_such_context")                                                          \
    X(NO_SUCH_IMAGE, "no_such_image")                                                              \
    X(NO_SUCH_REGISTRY, "no_such_registry")                                                        \
    X(NO_SUCH_NOTIFIER, "no_such_notifier")                                                        \
    X(NO_SUCH_GIT_SOURCE, "no_such_git_source")                                                    \
    X(NO_SUCH_TARGET, "no_such_target")                                                            \
    X(NO_SUCH_BACKUP, "no_such_backup")                                                            \
    X(NO_SUCH_SITE, "no_such_site")                                                                \
    X(NO_SUCH_CERTIFICATE, "no_such_certificate")                                                  \
    X(NO_SUCH_DNS_RECORD, "no_such_dns_record")                                                    \
    X(NO_SUCH_REVISION, "no_such_revision")                                                        \
    X(STACK_EXISTS, "stack_exists")                                                                \
    X(CONTAINER_EXISTS, "container_exists")                                                        \
    X(JOB_EXISTS, "job_exists")                                                                    \
    X(NODE_EXISTS, "node_exists")                                                                  \
    X(VOLUME_EXISTS, "volume_exists")                                                              \
    X(SNAPSHOT_EXISTS, "snapshot_exists")                                                          \
    X(NETWORK_EXISTS, "network_exists")                                                            \
    X(CONFIG_EXISTS, "config_exists")                                                              \
    X(SECRET_EXISTS, "secret_exists")                                                              \
    X(TOKEN_EXISTS, "token_exists")                                                                \
    X(NOTIFIER_EXISTS, "notifier_exists")                                                          \
    X(SITE_EXISTS, "site_exists")                                                                  \
    X(DNS_RECORD_EXISTS, "dns_record_exists")                                                      \
    X(VOLUME_ON_OTHER_NODE, "volume_on_other_node")                                                \
    X(INVALID_CONTAINER_NAME, "invalid_container_name")                                            \
    X(REVISION_IS_CURRENT, "revision_is_current")                                                  \
    X(LAST_NODE, "last_node")                                                                      \
    X(IN_USE, "in_use")                                                                            \
    X(SUBNET_OVERLAP, "subnet_overlap")                                                            \
    X(RIGHTS_CHANGED, "rights_changed")                                                            \
    X(INVALID_TOKEN, "invalid_token")                                                              \
    X(QUOTA_EXCEEDED, "quota_exceeded")                                                            \
    /* Other errors */                                                                             \
    X(UNKNOWN_OPTION, "unknown_option")                                                            \
    X(MISSPELLED_OPTION, "misspelled_option")                                                      \
    X(UNKNOWN_METHOD, "unknown_method")                                                            \
    X(UNKNOWN_FIELD, "unknown_field")                                                              \
    X(STATE_NOT_CURRENT, "state_not_current")                                                      \
    X(SIZE_LIMIT, "size_limit")                                                                    \
    X(NO_SUCH_FILE, "no_such_file")                                                                \
    X(NOT_A_DIRECTORY, "not_a_directory")                                                          \
    X(DEVICE_BUSY, "device_busy")                                                                  \
    X(MOUNT_NOT_RESPONDING, "mount_not_responding")                                                \
    X(CONNECTION_REFUSED, "connection_refused")                                                    \
    /* Checks of a deploy */                                                                       \
    X(STORAGE_CHANGED, "storage_changed")                                                          \
    X(SECOND_WRITER, "second_writer")                                                              \
    X(SETTING_LOST, "setting_lost")                                                                \
    X(FILE_LOST, "file_lost")                                                                      \
    X(FILE_CONFLICT, "file_conflict")                                                              \
    X(PROTECTION_LOST, "protection_lost")                                                          \
    X(LFS_POINTER, "lfs_pointer")                                                                  \
    X(WRITES_LOST, "writes_lost")                                                                  \
    X(BACKUP_REQUIRED, "backup_required")                                                          \
    X(STACK_CHANGED, "stack_changed")                                                              \
    X(PROJECT_MOVED, "project_moved")                                                              \
    X(NOTHING_NEW, "nothing_new")                                                                  \
    X(NOT_OWNER, "not_owner")                                                                      \
    X(SETTING_IGNORED, "setting_ignored")                                                          \
    X(ACCESS_WARNING, "access_warning")                                                            \
    X(IMAGE_WARNING, "image_warning")                                                              \
    X(COPIES_WARNING, "copies_warning")                                                            \
    /* Commands in containers, and tasks */                                                        \
    X(COMMAND_NOT_FOUND, "command_not_found")                                                      \
    X(START_FILE_MISSING, "start_file_missing")                                                    \
    X(COMMAND_NOT_EXECUTABLE, "command_not_executable")                                            \
    X(START_FAILED, "start_failed")                                                                \
    X(PULL_FAILED, "pull_failed")                                                                  \
    X(EXITED, "exited")                                                                            \
    X(OUT_OF_MEMORY, "out_of_memory")                                                              \
    X(KILLED, "killed")                                                                            \
    X(STOP_TIMEOUT, "stop_timeout")                                                                \
    X(STOP_SIGNAL_IGNORED, "stop_signal_ignored")                                                  \
    X(NODE_SHUTTING_DOWN, "node_shutting_down")                                                    \
    X(NODE_RESTARTED, "node_restarted")                                                            \
    X(UNHEALTHY, "unhealthy")                                                                      \
    X(HEALTH_CHECK_PENDING, "health_check_pending")                                                \
    X(PORT_NOT_LISTENING, "port_not_listening")                                                    \
    X(NETWORK_DISABLED, "network_disabled")                                                        \
    X(PRE_START_RUNNING, "pre_start_running")                                                      \
    X(PRE_START_FAILED, "pre_start_failed")                                                        \
    X(POST_START_RUNNING, "post_start_running")                                                    \
    X(POST_START_FAILED, "post_start_failed")                                                      \
    X(PRE_STOP_FAILED, "pre_stop_failed")                                                          \
    X(LIMITS_NOT_APPLIED, "limits_not_applied")                                                    \
    X(LEASE_EXPIRED, "lease_expired")                                                              \
    X(CREATED, "created")                                                                          \
    X(READY, "ready")                                                                              \
    X(STOPPING, "stopping")                                                                        \
    X(LEFT_STOPPED, "left_stopped")                                                                \
    X(STOPPED, "stopped")                                                                          \
    X(STORAGE_MISSING, "storage_missing")                                                          \
    X(DEVICE_UNAVAILABLE, "device_unavailable")                                                    \
    X(STORAGE_REPLACED, "storage_replaced")                                                        \
    X(WAITING_FOR_LEASE, "waiting_for_lease")                                                      \
    X(WAITING_FOR_QUOTA, "waiting_for_quota")                                                      \
    X(WAITING_FOR_NETWORK, "waiting_for_network")                                                  \
    X(WAITING_FOR_DATA, "waiting_for_data")                                                        \
    X(WAITING_FOR_MEMORY, "waiting_for_memory")                                                    \
    X(WAITING_FOR_DEPENDENCY, "waiting_for_dependency")                                            \
    X(WAITING_FOR_SUCCESSOR, "waiting_for_successor")                                              \
    X(UNSCHEDULABLE, "unschedulable")                                                              \
    X(NODE_UNSUITABLE, "node_unsuitable")                                                          \
    /* Findings about services */                                                                  \
    X(STARTING, "starting")                                                                        \
    X(REMOVING, "removing")                                                                        \
    X(TASKS_FAILING, "tasks_failing")                                                              \
    X(WRITTEN_FILES, "written_files")                                                              \
    X(FILES_KEPT, "files_kept")                                                                    \
    X(STARTED_WITHOUT_DATA, "started_without_data")                                                \
    X(VOLUME_UNAVAILABLE, "volume_unavailable")                                                    \
    X(COPY_BEHIND, "copy_behind")                                                                  \
    X(COPY_FAILED, "copy_failed")                                                                  \
    X(HELD_FOR_BACKUP, "held_for_backup")                                                          \
    X(DISK_QUOTA, "disk_quota")                                                                    \
    X(RESTORING, "restoring")                                                                      \
    X(VOLUME_MOVING, "volume_moving")                                                              \
    X(VOLUME_CONVERTING, "volume_converting")                                                      \
    X(VOLUME_MOVE_FAILED, "volume_move_failed")                                                    \
    X(RESTORE_FAILED, "restore_failed")                                                            \
    X(NO_FAILOVER, "no_failover")                                                                  \
    X(OVER_QUOTA, "over_quota")                                                                    \
    X(QUOTA_REACHED, "quota_reached")                                                              \
    X(QUOTA_NOT_ENFORCED, "quota_not_enforced")                                                    \
    X(SLEEPING, "sleeping")                                                                        \
    X(AWAKE, "awake")                                                                              \
    X(ROLLOUT_PAUSED, "rollout_paused")                                                            \
    X(ROLLED_BACK, "rolled_back")                                                                  \
    X(JOB_FAILED, "job_failed")                                                                    \
    X(TAG_NOT_COMPARABLE, "tag_not_comparable")                                                    \
    X(UPDATE_CHECK_FAILED, "update_check_failed")                                                  \
    X(AUTOSCALED, "autoscaled")                                                                    \
    X(AUTOSCALE_AT_MAX, "autoscale_at_max")                                                        \
    X(AUTOSCALE_AT_QUOTA, "autoscale_at_quota")                                                    \
    X(AUTOSCALE_UNMEASURED, "autoscale_unmeasured")                                                \
    X(SITE_BLOCKED, "site_blocked")                                                                \
    X(SITE_ERROR, "site_error")                                                                    \
    X(SITE_PAUSED, "site_paused")                                                                  \
    X(EGRESS_BLOCKED, "egress_blocked")                                                            \
    X(CERTIFICATE_PROBLEM, "certificate_problem")                                                  \
    /* Findings about nodes and the cluster */                                                     \
    X(NO_LEADER, "no_leader")                                                                      \
    X(ELECTING_LEADER, "electing_leader")                                                          \
    X(WAITING_FOR_STATE, "waiting_for_state")                                                      \
    X(SINGLE_VOTER, "single_voter")                                                                \
    X(ADDING_VOTER, "adding_voter")                                                                \
    X(QUORUM_AT_RISK, "quorum_at_risk")                                                            \
    X(VERSION_MISMATCH, "version_mismatch")                                                        \
    X(RESTART_NEEDED, "restart_needed")                                                            \
    X(CA_EXPIRING, "ca_expiring")                                                                  \
    X(SITE_CA_EXPIRING, "site_ca_expiring")                                                        \
    X(CA_ROTATING, "ca_rotating")                                                                  \
    X(NODE_CERTIFICATE_EXPIRING, "node_certificate_expiring")                                      \
    X(TOKEN_EXPIRING, "token_expiring")                                                            \
    X(STATE_FROM_FUTURE, "state_from_future")                                                      \
    X(CLOCK_SKEW, "clock_skew")                                                                    \
    X(DOCKER_COPY_RUNNING, "docker_copy_running")                                                  \
    X(DOCKER_COPY_RESTARTS, "docker_copy_restarts")                                                \
    X(CLOCK_NOT_SET, "clock_not_set")                                                              \
    X(NODE_DOWN, "node_down")                                                                      \
    X(NODE_UNREACHABLE, "node_unreachable")                                                        \
    X(NODE_PORT_CLOSED, "node_port_closed")                                                        \
    X(NODE_JOINING, "node_joining")                                                                \
    X(NODE_DRAINED, "node_drained")                                                                \
    X(NODE_PAUSED, "node_paused")                                                                  \
    X(NODE_OUTSIDE_CLUSTER, "node_outside_cluster")                                                \
    X(NODE_CUT_OFF, "node_cut_off")                                                                \
    X(NODE_LOCKED, "node_locked")                                                                  \
    X(CLUSTER_KEY_MISSING, "cluster_key_missing")                                                  \
    X(DISK_FULL, "disk_full")                                                                      \
    X(DISK_LOW, "disk_low")                                                                        \
    X(DISK_SLOW, "disk_slow")                                                                      \
    X(DISK_QUOTA_WATCHED, "disk_quota_watched")                                                    \
    X(SWAP_LOW, "swap_low")                                                                        \
    X(SWAP_FAILED, "swap_failed")                                                                  \
    X(OS_IMAGE_OUTDATED, "os_image_outdated")                                                      \
    X(OS_ON_TRIAL, "os_on_trial")                                                                  \
    X(OS_PATH_IN_MEMORY, "os_path_in_memory")                                                      \
    X(OS_UPDATE_FAILED, "os_update_failed")                                                        \
    X(BACKUP_FAILED, "backup_failed")                                                              \
    X(NETWORK_ERROR, "network_error")                                                              \
    X(DNS_UNAVAILABLE, "dns_unavailable")                                                          \
    X(CONTAINERS_UNREACHABLE, "containers_unreachable")                                            \
    X(PUBLISHED_PORTS_UNREACHABLE, "published_ports_unreachable")                                  \
    X(PROBE_FAILED, "probe_failed")                                                                \
    X(CLAIM_CONFLICT, "claim_conflict")                                                            \
    X(PACKET_LOSS, "packet_loss")                                                                  \
    X(TRAFFIC_NOT_ENCRYPTED, "traffic_not_encrypted")                                              \
    X(ENCRYPTION_PENDING, "encryption_pending")                                                    \
    X(NO_HANDSHAKE, "no_handshake")                                                                \
    X(TUNNEL_RELAYED, "tunnel_relayed")                                                            \
    X(WIREGUARD_MISSING, "wireguard_missing")                                                      \
    X(WIREGUARD_FAILED, "wireguard_failed")                                                        \
    X(WIREGUARD_USERSPACE, "wireguard_userspace")                                                  \
    X(INGRESS_OUTDATED, "ingress_outdated")                                                        \
    X(INGRESS_DOWN, "ingress_down")                                                                \
    X(FLOATING_IP_FAILED, "floating_ip_failed")                                                    \
    X(DNS_ZONE_FAILED, "dns_zone_failed")                                                          \
    X(NOTIFIER_FAILING, "notifier_failing")                                                        \
    X(GIT_POLL_FAILED, "git_poll_failed")                                                          \
    X(GIT_KEY_REFUSED, "git_key_refused")                                                          \
    X(GIT_DEPLOY_FAILED, "git_deploy_failed")                                                      \
    X(GIT_COMMIT_HELD, "git_commit_held")                                                          \
    X(GIT_DEPLOY_QUEUED, "git_deploy_queued")                                                      \
    X(GIT_DEPLOY_CANCELED, "git_deploy_canceled")                                                  \
    X(BUILD_QUEUED, "build_queued")                                                                \
    X(BUILD_RUNNING, "build_running")                                                              \
    X(GIT_AWAITS_IMAGE, "git_awaits_image")                                                        \
    X(GIT_ROLLED_BACK, "git_rolled_back")                                                          \
    X(GIT_DEPLOY_WARNINGS, "git_deploy_warnings")                                                  \
    X(GIT_TOKEN_REVOKED, "git_token_revoked")                                                      \
    X(GIT_PAUSED, "git_paused")                                                                    \
    X(GIT_PREVIEW_LIMIT, "git_preview_limit")                                                      \
    X(GIT_PREVIEW_STUCK, "git_preview_stuck")                                                      \
    X(OFFSITE_BACKUP_FAILED, "offsite_backup_failed")                                              \
    X(OFFSITE_BACKUP_OVERDUE, "offsite_backup_overdue")                                            \
    X(BACKUP_INTERRUPTED, "backup_interrupted")                                                    \
    X(BACKUP_CANCELED, "backup_canceled")                                                          \
    X(BACKUP_INCONSISTENT, "backup_inconsistent")                                                  \
    X(BACKUP_LEFT_OUT, "backup_left_out")                                                          \
    X(BACKUP_DAMAGED, "backup_damaged")                                                            \
    X(DUMP_FAILED, "dump_failed")                                                                  \
    X(DRILL_FAILED, "drill_failed")                                                                \
    X(PRUNE_FAILED, "prune_failed")                                                                \
    X(TARGET_UNREACHABLE, "target_unreachable")                                                    \
    X(TARGET_DENIED, "target_denied")                                                              \
    X(TARGET_FULL, "target_full")                                                                  \
    X(TARGET_LOCKED, "target_locked")                                                              \
    X(NO_REPOSITORY, "no_repository")                                                              \
    X(WRONG_RECOVERY_KEY, "wrong_recovery_key")                                                    \
    X(RESTIC_MISSING, "restic_missing")                                                            \
    /* Checks of a host */                                                                         \
    X(OK, "ok")                                                                                    \
    X(NOT_ROOT, "not_root")                                                                        \
    X(KERNEL_TOO_OLD, "kernel_too_old")                                                            \
    X(OVERLAYFS_MISSING, "overlayfs_missing")                                                      \
    X(CGROUP_CONTROLLER_MISSING, "cgroup_controller_missing")                                      \
    X(KERNEL_NETWORK_MISSING, "kernel_network_missing")                                            \
    X(OCI_RUNTIME_MISSING, "oci_runtime_missing")                                                  \
    X(TOO_FEW_IDS, "too_few_ids")                                                                  \
    X(TRIAL_FAILED, "trial_failed")                                                                \
    X(CLOCK_NOT_SYNCHRONIZED, "clock_not_synchronized")                                            \
    X(INVALID_NODE_NAME, "invalid_node_name")                                                      \
    X(NO_DEFAULT_ADDRESS, "no_default_address")                                                    \
    X(ADDRESS_POOL_OVERLAP, "address_pool_overlap")                                                \
    X(PORT_IN_USE, "port_in_use")                                                                  \
    X(FIREWALL_BLOCKS_CONTAINERS, "firewall_blocks_containers")                                    \
    X(FIREWALL_BLOCKS_NODES, "firewall_blocks_nodes")                                              \
    X(NFTABLES_BLOCKS_NODES, "nftables_blocks_nodes")                                              \
    X(CHECK_FAILED, "check_failed")

enum reason {
    REASON_NONE,
#define X(id, name) REASON_##id,
    REASONS(X)
#undef X
    REASON_COUNT
};

/* Return the stable name of @reason, such as "no_such_service", or "" for REASON_NONE. */
const char *reason_name(int reason);

/* Return the reason called @name. Returns REASON_NONE for NULL, "" and names that this build does
 * not know. */
int reason_parse(const char *name);

/* Return the reason of @err. If none is set, return the generic reason for its error code. */
int reason_of_err(const struct err *err);

/* Return the reason to record for a task whose container failed to start with @err. */
int reason_of_failed_start(const struct err *err);

/* Return true if @reason is one that reason_of_failed_start() can return. */
bool reason_is_failed_start(int reason);

/* True when a command that failed to start for @reason gets exit status 127 rather than 126. */
bool reason_is_missing_command(int reason);

/* Set @err (may be NULL) to an error that another process sent: the wire number of its code, its
 * message, and the names of its reason and object. The strings may be NULL. Releases 0.8.0 and
 * 0.9.0 send no reason, so the reason is derived from their message. Returns the code, always < 0.
 */
int err_from_peer(struct err *err, int64_t number, const char *message, const char *reason,
                  const char *object);

/* Append @err to @out as one line of JSON: {"error": {"code": ..., "message": ..., "reason": ...,
 * "object": ...}}.
 */
void err_put_json(const struct err *err, struct buf *out);

#endif
