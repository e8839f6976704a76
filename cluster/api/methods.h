/* SPDX-License-Identifier: Apache-2.0 */
/*
 * methods - the table of API methods, from which the client and the daemon each build their own
 * table.
 *
 * A row is only a list of names, and each user expands the columns that it needs. The records of
 * requests and replies are in api.h. Only the daemon expands the handler column, so this header
 * does not depend on the daemon. In identifiers, an API method is called a "verb".
 */
#ifndef WHERRY_CLUSTER_API_METHODS_H
#define WHERRY_CLUSTER_API_METHODS_H

/* A method without VERB_VIEWER or VERB_DEPLOYER requires admin. A method without VERB_SCOPED
 * requires a token for all stacks. */
enum verb_flags {
    VERB_ANYTIME = 1, /* works even before this machine is in a cluster */
    VERB_LOCAL = 2,   /* may be called only on the local socket */
    VERB_MEMBERS = 4, /* other nodes may call it too, to forward a caller's request */
    /* A linearizable read. The node first catches up with the leader's committed state, unless the
     * call allows a stale answer. */
    VERB_READ = 8,
    /* A change that is computed from the state. The node always catches up with the leader first.
     */
    VERB_FRESH = 16,
    VERB_VIEWER = 32,   /* viewers, deployers and admins may call it */
    VERB_DEPLOYER = 64, /* deployers and admins may call it */
    /* Tokens that are limited to some stacks may call it. It needs a row in scope_table.c. */
    VERB_SCOPED = 128,
    VERB_CATCH_UP = 256, /* works without a leader too, but waits briefly if this node is behind */
    /* With VERB_CATCH_UP, for a method that deletes only what no container uses. It always catches
     * up, and then waits briefly until the containers of deleted tasks are gone. */
    VERB_DELETES = 512,
    VERB_SEE = VERB_VIEWER | VERB_SCOPED,
    VERB_DEPLOY = VERB_DEPLOYER | VERB_SCOPED,
    /* For methods that act on one node. They need no cluster, and other nodes may forward them. */
    VERB_IMAGE = VERB_ANYTIME | VERB_MEMBERS,
    VERB_CONTAINER = VERB_ANYTIME | VERB_MEMBERS,
};

/* Each row is X(name, request, reply, handler, flags). tests/unit/node/security/rights_test.c
 * states independently who may call each method. */
#define API_METHODS(X)                                                                             \
    X("cluster.init", init_request, init_reply, api_init, VERB_ANYTIME | VERB_LOCAL)               \
    X("cluster.join", join_request, join_reply, api_join, VERB_ANYTIME | VERB_LOCAL)               \
    X("cluster.status", empty, status_reply, api_status, VERB_ANYTIME | VERB_MEMBERS | VERB_SEE)   \
    X("cluster.health", empty, health_reply, api_health, VERB_ANYTIME | VERB_MEMBERS | VERB_SEE)   \
    X("cluster.wait", wait_request, wait_reply, api_wait, VERB_SEE)                                \
    X("cluster.session", empty, session_reply, api_session, VERB_SEE)                              \
    X("cluster.connect", connect_request, connect_reply, api_connect, VERB_LOCAL)                  \
    X("cluster.leave", leave_request, node_change_reply, api_leave, VERB_LOCAL)                    \
    X("cluster.inspect", empty, cluster_info, api_cluster_inspect, VERB_READ | VERB_SEE)           \
    X("cluster.set", cluster_set_request, empty, api_cluster_set, 0)                               \
    X("token.create", token_request, token_reply, api_token, 0)                                    \
    X("token.list", empty, token_list_reply, api_token_list, VERB_READ)                            \
    X("token.remove", name_request, empty, api_token_remove, VERB_FRESH)                           \
    X("token.rotate", name_request, token_reply, api_token_rotate, VERB_FRESH)                     \
    X("user.invite", invite_request, invite_reply, api_user_invite, VERB_FRESH)                    \
    X("user.list", name_request, user_list_reply, api_user_list, VERB_READ)                        \
    X("user.logout", logout_request, empty, api_user_logout, VERB_FRESH)                           \
    X("user.set", user_set_request, user_change_reply, api_user_set, VERB_FRESH)                   \
    X("user.remove", name_request, user_change_reply, api_user_remove, VERB_FRESH)                 \
    X("quota.set", change_quota_set, empty, api_quota_set, 0)                                      \
    X("quota.list", empty, quota_list_reply, api_quota_list, VERB_READ | VERB_SEE)                 \
    X("quota.remove", change_quota_remove, empty, api_quota_remove, 0)                             \
    X("key.rotate", empty, empty, api_key_rotate, VERB_FRESH)                                      \
    X("lock.set", lock_set_request, lock_reply, api_lock_set, VERB_FRESH)                          \
    X("lock.key", empty, lock_reply, api_lock_key, VERB_READ)                                      \
    X("lock.open", lock_open_request, empty, api_lock_open, VERB_FRESH)                            \
    X("ca.inspect", empty, ca_info, api_ca_inspect, VERB_READ | VERB_VIEWER)                       \
    X("ca.rotate", empty, empty, api_ca_rotate, VERB_FRESH)                                        \
    X("ca.finish", empty, empty, api_ca_finish, VERB_FRESH)                                        \
    X("node.list", empty, node_list_reply, api_node_list, VERB_READ | VERB_SEE)                    \
    X("node.inspect", name_request, node_info, api_node_inspect, VERB_READ | VERB_SEE)             \
    X("node.set", node_set_request, node_change_reply, api_node_set, VERB_FRESH)                   \
    X("node.hold", node_hold_request, empty, api_node_hold, VERB_FRESH)                            \
    X("node.label", node_label_request, node_label_reply, api_node_label, VERB_FRESH)              \
    X("node.discover", empty, discover_reply, api_node_discover, VERB_MEMBERS)                     \
    X("node.repair", empty, empty, api_node_repair, VERB_ANYTIME | VERB_LOCAL | VERB_CATCH_UP)     \
    X("node.remove", node_remove_request, node_change_reply, api_node_remove, VERB_FRESH)          \
    X("stack.deploy", deploy_request, deploy_reply, api_deploy, VERB_FRESH | VERB_DEPLOY)          \
    X("stack.plan", deploy_request, plan_reply, api_plan, VERB_READ | VERB_SEE)                    \
    X("stack.remove", name_request, empty, api_stack_remove, VERB_DEPLOY)                          \
    X("stack.act", stack_act_request, stack_act_reply, api_stack_act, VERB_FRESH | VERB_DEPLOY)    \
    X("stack.rollback", rollback_request, deploy_reply, api_rollback, VERB_FRESH | VERB_DEPLOY)    \
    X("stack.cancel", stack_cancel_request, stack_cancel_reply, api_stack_cancel,                  \
      VERB_FRESH | VERB_MEMBERS | VERB_DEPLOY)                                                     \
    X("stack.history", name_request, stack_history_reply, api_stack_history, VERB_READ | VERB_SEE) \
    X("stack.diff", stack_diff_request, plan_reply, api_stack_diff, VERB_READ | VERB_SEE)          \
    X("stack.files", stack_files_request, stack_files_reply, api_stack_files,                      \
      VERB_READ | VERB_DEPLOY)                                                                     \
    X("git.add", git_set_request, git_set_reply, api_git_add, VERB_FRESH | VERB_DEPLOY)            \
    X("git.set", git_set_request, git_set_reply, api_git_set, VERB_FRESH | VERB_DEPLOY)            \
    X("git.webhook", git_webhook_request, git_set_reply, api_git_webhook,                          \
      VERB_FRESH | VERB_DEPLOY)                                                                    \
    X("git.list", name_request, git_list_reply, api_git_list, VERB_READ | VERB_MEMBERS | VERB_SEE) \
    X("git.sync", git_sync_request, empty, api_git_sync, VERB_DEPLOY)                              \
    X("git.pause", name_request, empty, api_git_pause, VERB_DEPLOY)                                \
    X("git.resume", name_request, empty, api_git_resume, VERB_DEPLOY)                              \
    X("git.remove", name_request, empty, api_git_remove, VERB_DEPLOY)                              \
    X("service.list", filter_request, service_list_reply, api_service_list, VERB_READ | VERB_SEE)  \
    X("service.inspect", name_request, service_info, api_service_inspect, VERB_READ | VERB_SEE)    \
    X("service.scale", scale_request, empty, api_scale, VERB_DEPLOY)                               \
    X("service.act", service_act_request, service_act_reply, api_service_act,                      \
      VERB_FRESH | VERB_DEPLOY)                                                                    \
    X("service.halt", halt_request, halt_reply, api_service_halt, VERB_MEMBERS | VERB_DEPLOY)      \
    X("service.history", name_request, history_reply, api_service_history, VERB_READ | VERB_SEE)   \
    X("service.why", filter_request, why_reply, api_service_why, VERB_READ | VERB_SEE)             \
    X("service.load", filter_request, why_reply, api_service_load, VERB_MEMBERS | VERB_SEE)        \
    X("service.foresee", dry_run_request, plan_reply, api_service_foresee, VERB_READ | VERB_SEE)   \
    X("job.list", filter_request, job_list_reply, api_job_list, VERB_READ | VERB_SEE)              \
    X("slot.list", filter_request, slot_list_reply, api_slot_list, VERB_READ | VERB_SEE)           \
    X("slot.act", slot_act_request, empty, api_slot_act, VERB_FRESH | VERB_DEPLOY)                 \
    X("task.move", task_move_request, empty, api_task_move, VERB_FRESH | VERB_DEPLOY)              \
    X("task.stop", change_task_stop, empty, api_task_stop, VERB_FRESH)                             \
    X("task.list", filter_request, task_list_reply, api_task_list, VERB_READ | VERB_SEE)           \
    X("notify.add", notify_add_request, empty, api_notify_add, VERB_FRESH)                         \
    X("notify.list", empty, notify_list_reply, api_notify_list, VERB_READ)                         \
    X("notify.test", name_request, empty, api_notify_test, VERB_FRESH)                             \
    X("notify.remove", name_request, empty, api_notify_remove, 0)                                  \
    X("offsite.set", offsite_set_request, offsite_set_reply, api_offsite_set, VERB_FRESH)          \
    X("offsite.probe", offsite_probe_request, offsite_probe_reply, api_offsite_probe,              \
      VERB_MEMBERS)                                                                                \
    X("offsite.key", offsite_key_request, offsite_key_reply, api_offsite_key, VERB_CATCH_UP)       \
    X("offsite.remove", name_request, empty, api_offsite_remove, VERB_FRESH)                       \
    X("offsite.list", empty, offsite_list_reply, api_offsite_list, VERB_READ | VERB_SEE)           \
    X("offsite.request", offsite_run_request, offsite_run_reply, api_offsite_request,              \
      VERB_FRESH | VERB_DEPLOY)                                                                    \
    X("offsite.progress", offsite_progress_request, offsite_progress_reply, api_offsite_progress,  \
      VERB_MEMBERS | VERB_SEE)                                                                     \
    X("offsite.snapshots", offsite_snapshots_request, offsite_snapshots_reply,                     \
      api_offsite_snapshots, VERB_READ | VERB_DEPLOY)                                              \
    X("event.list", event_request, event_reply, api_event_list, VERB_SEE)                          \
    X("page.link", link_request, link_reply, api_page_link, VERB_SEE)                              \
    X("page.connect", port_connect_request, port_connect_reply, api_page_connect, VERB_VIEWER)     \
    X("page.publish", publish_request, publish_reply, api_page_publish, VERB_FRESH)                \
    X("page.login", login_request, login_reply, api_page_login, VERB_SEE)                          \
    X("page.logout", empty, empty, api_page_logout, VERB_SEE)                                      \
    X("page.rights", empty, rights_reply, api_page_rights, VERB_SEE)                               \
    X("usage.history", usage_history_request, usage_history_reply, api_usage_history,              \
      VERB_MEMBERS | VERB_SEE)                                                                     \
    X("usage.list", usage_request, usage_reply, api_usage_list, VERB_MEMBERS | VERB_SEE)           \
    X("compose.inspect", name_request, pasted_source, api_compose_inspect,                         \
      VERB_READ | VERB_DEPLOY)                                                                     \
    X("compose.start", pasted_request, job_reply, api_compose_start, VERB_DEPLOY)                  \
    X("template.start", template_request, job_reply, api_template_start, VERB_DEPLOY)              \
    X("compose.progress", pasted_progress_request, pasted_progress, api_compose_progress,          \
      VERB_DEPLOY)                                                                                 \
    X("logs.read", logs_request, logs_reply, api_logs, VERB_MEMBERS | VERB_SEE)                    \
    X("logs.kept", kept_logs_request, task_list_reply, api_logs_kept, VERB_MEMBERS | VERB_SEE)     \
    X("exec.start", exec_request, session_started, api_exec, VERB_CONTAINER | VERB_DEPLOY)         \
    X("attach.start", attach_request, session_started, api_attach, VERB_CONTAINER | VERB_DEPLOY)   \
    X("session.read", session_read_request, session_read_reply, api_session_read,                  \
      VERB_CONTAINER | VERB_DEPLOY)                                                                \
    X("session.write", session_write_request, session_write_reply, api_session_write,              \
      VERB_CONTAINER | VERB_DEPLOY)                                                                \
    X("session.end", session_request, empty, api_session_end, VERB_CONTAINER | VERB_DEPLOY)        \
    X("port.connect", port_connect_request, port_connect_reply, api_port_connect,                  \
      VERB_CONTAINER | VERB_DEPLOY)                                                                \
    X("port.read", port_read_request, port_read_reply, api_port_read, VERB_CONTAINER | VERB_SEE)   \
    X("port.write", port_write_request, port_write_reply, api_port_write,                          \
      VERB_CONTAINER | VERB_SEE)                                                                   \
    X("port.end", port_request, empty, api_port_end, VERB_CONTAINER | VERB_SEE)                    \
    X("files.look", files_look_request, files_look_reply, api_files_look, VERB_READ | VERB_SEE)    \
    X("files.path", files_path_request, files_path_reply, api_files_path, VERB_MEMBERS)            \
    X("files.offer", files_request, files_offer_reply, api_files_offer, VERB_SEE)                  \
    X("files.upload", upload_request, upload_reply, api_upload, VERB_DEPLOY)                       \
    X("files.put", files_request, empty, api_files_put, VERB_DEPLOY)                               \
    X("files.fetch", files_request, empty, api_files_fetch, VERB_MEMBERS | VERB_DEPLOY)            \
    X("files.compare", files_compare_request, files_compare_reply, api_files_compare,              \
      VERB_READ | VERB_MEMBERS | VERB_DEPLOY)                                                      \
    X("image.upload", upload_request, upload_reply, api_upload, VERB_ANYTIME | VERB_DEPLOYER)      \
    X("image.load", image_load_request, job_reply, api_image_load, VERB_ANYTIME | VERB_DEPLOYER)   \
    X("image.pull", image_pull_request, job_reply, api_image_pull, VERB_IMAGE | VERB_DEPLOYER)     \
    X("image.push", image_push_request, job_reply, api_image_push, VERB_IMAGE | VERB_DEPLOYER)     \
    X("image.progress", job_request, job_progress, api_image_progress, VERB_IMAGE | VERB_DEPLOYER) \
    X("image.list", image_list_request, image_list_reply, api_image_list,                          \
      VERB_IMAGE | VERB_VIEWER)                                                                    \
    X("image.remove", image_request, image_names_reply, api_image_remove,                          \
      VERB_IMAGE | VERB_CATCH_UP | VERB_DELETES | VERB_DEPLOYER)                                   \
    X("image.tag", image_tag_request, image_names_reply, api_image_tag,                            \
      VERB_IMAGE | VERB_DEPLOYER)                                                                  \
    X("image.inspect", image_request, image_record, api_image_inspect, VERB_IMAGE | VERB_VIEWER)   \
    X("image.save", image_save_request, image_save_reply, api_image_save,                          \
      VERB_IMAGE | VERB_DEPLOYER)                                                                  \
    X("image.prune", image_prune_request, job_reply, api_image_prune,                              \
      VERB_IMAGE | VERB_CATCH_UP | VERB_DELETES | VERB_DEPLOYER)                                   \
    X("image.outdated", outdated_request, outdated_reply, api_image_outdated,                      \
      VERB_READ | VERB_SEE)                                                                        \
    X("image.check", image_check_request, job_reply, api_image_check, VERB_IMAGE | VERB_DEPLOYER)  \
    X("push.login", push_login_request, empty, push_login, VERB_READ | VERB_VIEWER)                \
    X("push.offer", push_offer, push_offer, push_offer, VERB_MEMBERS | VERB_DEPLOYER)              \
    X("push.similar", push_similar_request, push_similar_reply, push_similar, VERB_DEPLOYER)       \
    X("push.blob", push_blob_request, empty, push_blob, VERB_DEPLOYER)                             \
    X("push.manifest", push_manifest_request, push_manifest_reply, push_manifest,                  \
      VERB_FRESH | VERB_DEPLOYER)                                                                  \
    X("push.list", empty, push_list_reply, push_list, VERB_READ | VERB_VIEWER)                     \
    X("push.remove", name_request, empty, push_remove, VERB_FRESH | VERB_DEPLOYER)                 \
    X("push.keep", name_request, empty, push_keep, VERB_MEMBERS)                                   \
    X("push.rename", name_request, empty, push_rename, VERB_FRESH | VERB_MEMBERS)                  \
    X("issuer.inspect", empty, issuer_reply, api_issuer_inspect, VERB_READ | VERB_VIEWER)          \
    X("issuer.set", issuer_request, empty, api_issuer_set, VERB_FRESH)                             \
    X("issuer.key", empty, site_key_reply, api_issuer_key, VERB_READ)                              \
    X("issuer.rotate", empty, empty, api_issuer_rotate, VERB_FRESH)                                \
    X("ingress.address", addresses_request, empty, api_ingress_address, VERB_FRESH)                \
    X("site.inspect", name_request, site_reply, api_site_inspect, VERB_READ | VERB_SEE)            \
    X("site.renew", name_request, empty, api_site_renew, VERB_FRESH)                               \
    X("build.find", build_find_request, build_find_reply, builds_find, VERB_MEMBERS | VERB_SEE)    \
    X("build.start", build_start_request, build_start_reply, builds_start,                         \
      VERB_MEMBERS | VERB_DEPLOY)                                                                  \
    X("build.read", build_read_request, build_read_reply, builds_read, VERB_MEMBERS | VERB_DEPLOY) \
    X("registry.set", registry_set_request, empty, api_registry_set, VERB_FRESH)                   \
    X("registry.list", empty, registry_list_reply, api_registry_list, VERB_READ | VERB_VIEWER)     \
    X("registry.remove", name_request, empty, api_registry_remove, VERB_FRESH)                     \
    X("content.set", content_set_request, content_set_reply, api_content_set,                      \
      VERB_FRESH | VERB_DEPLOYER)                                                                  \
    X("content.list", content_request, content_list_reply, api_content_list, VERB_READ | VERB_SEE) \
    X("content.remove", content_request, empty, api_content_remove, VERB_FRESH | VERB_DEPLOY)      \
    X("age.list", empty, age_key_list_reply, api_age_list, VERB_READ | VERB_SEE)                   \
    X("age.create", age_key_request, age_key_info, api_age_create, VERB_FRESH | VERB_DEPLOY)       \
    X("age.unwrap", age_unwrap_request, age_unwrap_reply, api_age_unwrap,                          \
      VERB_FRESH | VERB_DEPLOY)                                                                    \
    X("network.check", network_check_request, network_check, api_network_check, VERB_MEMBERS)      \
    X("network.create", network_create_request, empty, api_network_create, VERB_DEPLOYER)          \
    X("network.list", name_request, network_list_reply, api_network_list, VERB_READ | VERB_SEE)    \
    X("network.remove", name_request, empty, api_network_remove, VERB_DEPLOY)                      \
    X("network.ports", network_ports_request, network_ports_reply, api_network_ports,              \
      VERB_MEMBERS | VERB_DEPLOYER)                                                                \
    X("network.routes", network_routes_request, network_routes_reply, api_network_routes,          \
      VERB_MEMBERS)                                                                                \
    X("network.status", network_status_request, network_status_reply, api_network_status,          \
      VERB_MEMBERS | VERB_VIEWER)                                                                  \
    X("egress.set", egress_request, empty, api_egress_set, 0)                                      \
    X("egress.remove", egress_request, empty, api_egress_remove, 0)                                \
    X("egress.list", name_request, egress_list_reply, api_egress_list, VERB_READ | VERB_SEE)       \
    X("egress.blocked", egress_blocked_request, why_reply, api_egress_blocked, VERB_MEMBERS)       \
    X("ingress.list", name_request, ingress_list_reply, api_ingress_list, VERB_READ | VERB_SEE)    \
    X("ingress.inspect", empty, ingress_settings, api_ingress_inspect, VERB_READ | VERB_VIEWER)    \
    X("ingress.set", ingress_set_request, empty, api_ingress_set, 0)                               \
    X("ingress.pause", ingress_pause_request, empty, api_ingress_pause, VERB_FRESH | VERB_DEPLOY)  \
    X("ingress.weight", ingress_weight_request, empty, api_ingress_weight, VERB_DEPLOY)            \
    X("ingress.log", ingress_log_request, ingress_log_reply, api_ingress_log,                      \
      VERB_MEMBERS | VERB_SEE)                                                                     \
    X("path.list", empty, path_list_reply, api_path_list, VERB_READ | VERB_VIEWER)                 \
    X("path.home", path_home_request, empty, api_path_home, VERB_FRESH)                            \
    X("path.check", path_check_request, path_check_reply, api_path_check, VERB_MEMBERS)            \
    X("dns.set", dns_request, empty, api_dns_set, VERB_FRESH)                                      \
    X("dns.list", empty, dns_list_reply, api_dns_list, VERB_READ | VERB_VIEWER)                    \
    X("dns.remove", dns_request, empty, api_dns_remove, VERB_FRESH)                                \
    X("cluster.restore", restore_request, restore_reply, api_restore, VERB_ANYTIME | VERB_LOCAL)   \
    X("offsite.cluster_restore", cluster_restore_request, cluster_restore_info,                    \
      api_cluster_restore, VERB_ANYTIME | VERB_LOCAL)                                              \
    X("offsite.cluster_start", empty, empty, api_cluster_restore_start, VERB_FRESH)                \
    X("offsite.cluster_status", empty, cluster_restore_info, api_cluster_restore_status,           \
      VERB_READ)                                                                                   \
    X("backup.read", backup_read_request, backup_read_reply, api_backup_read, VERB_READ)           \
    X("backup.list", backup_list_request, backup_list_reply, api_backup_list, VERB_MEMBERS)        \
    X("offsite.restore", volume_restore_request, restore_list_reply, api_offsite_restore,          \
      VERB_MEMBERS | VERB_FRESH)                                                                   \
    X("offsite.restore_stack", stack_restore_request, restore_list_reply,                          \
      api_offsite_restore_stack, VERB_MEMBERS | VERB_FRESH)                                        \
    X("stack.rollback_data", rollback_request, restore_list_reply, api_rollback_data, VERB_FRESH)  \
    X("offsite.restores", empty, restore_list_reply, api_offsite_restores,                         \
      VERB_READ | VERB_VIEWER)                                                                     \
    X("offsite.cancel", restore_cancel_request, restore_cancel_reply, api_offsite_cancel,          \
      VERB_FRESH)                                                                                  \
    X("offsite.files", backup_files_request, backup_files_reply, api_offsite_files,                \
      VERB_MEMBERS | VERB_CATCH_UP)                                                                \
    X("offsite.download", backup_files_request, backup_download_reply, api_offsite_download,       \
      VERB_MEMBERS | VERB_CATCH_UP)                                                                \
    X("offsite.read", backup_piece_request, backup_piece_reply, api_offsite_read, VERB_MEMBERS)    \
    X("container.list", container_request, container_list_reply, api_container_list,               \
      VERB_CONTAINER | VERB_SEE)                                                                   \
    X("container.inspect", container_request, container_text_reply, api_container_inspect,         \
      VERB_CONTAINER | VERB_SEE)                                                                   \
    X("container.stats", container_request, container_stats_reply, api_container_stats,            \
      VERB_CONTAINER | VERB_SEE)                                                                   \
    X("container.top", container_request, container_top_reply, api_container_top,                  \
      VERB_CONTAINER | VERB_SEE)                                                                   \
    X("container.logs", container_logs_request, logs_reply, api_container_logs,                    \
      VERB_CONTAINER | VERB_SEE)                                                                   \
    X("container.wait", container_wait_request, container_wait_reply, api_container_wait,          \
      VERB_CONTAINER | VERB_SEE)                                                                   \
    X("container.diff", container_request, container_diff_reply, api_container_diff,               \
      VERB_CONTAINER | VERB_DEPLOY)                                                                \
    X("container.look", container_path_request, container_path_reply, api_container_look,          \
      VERB_CONTAINER | VERB_DEPLOY)                                                                \
    X("container.upload", container_upload_request, upload_reply, api_container_upload,            \
      VERB_CONTAINER | VERB_DEPLOY)                                                                \
    X("container.read", container_read_request, container_read_reply, api_container_read,          \
      VERB_CONTAINER | VERB_DEPLOY)                                                                \
    X("container.copy_out", container_path_request, job_reply, api_container_copy_out,             \
      VERB_CONTAINER | VERB_DEPLOY)                                                                \
    X("container.copy_in", container_copy_in_request, job_reply, api_container_copy_in,            \
      VERB_CONTAINER | VERB_DEPLOY)                                                                \
    X("container.commit", container_commit_request, job_reply, api_container_commit,               \
      VERB_CONTAINER | VERB_DEPLOYER)                                                              \
    X("container.checkpoint", container_checkpoint_request, job_reply, api_container_checkpoint,   \
      VERB_CONTAINER | VERB_DEPLOY)                                                                \
    X("container.job", container_job_request, container_job_reply, api_container_job,              \
      VERB_CONTAINER | VERB_DEPLOY)                                                                \
    X("container.signal", container_signal_request, empty, api_container_signal,                   \
      VERB_CONTAINER | VERB_DEPLOY)                                                                \
    X("container.pause", container_request, empty, api_container_pause,                            \
      VERB_CONTAINER | VERB_DEPLOY)                                                                \
    X("container.resume", container_request, empty, api_container_resume,                          \
      VERB_CONTAINER | VERB_DEPLOY)                                                                \
    X("container.update", container_update_request, empty, api_container_update,                   \
      VERB_CONTAINER | VERB_DEPLOY)                                                                \
    X("container.create", container_create_request, container_create_reply, api_container_create,  \
      VERB_CONTAINER)                                                                              \
    X("container.start", container_request, empty, api_container_start, VERB_CONTAINER)            \
    X("container.stop", container_stop_request, empty, api_container_stop, VERB_CONTAINER)         \
    X("container.remove", container_remove_request, empty, api_container_remove, VERB_CONTAINER)   \
    X("container.act", change_solo_act, container_create_reply, api_container_act, VERB_FRESH)     \
    X("container.idle", container_request, container_idle_reply, api_container_idle,               \
      VERB_CONTAINER)                                                                              \
    X("docker.link", docker_link_request, empty, api_docker_link, VERB_ANYTIME | VERB_LOCAL)       \
    X("docker.inspect", empty, docker_access, api_docker_inspect, 0)                               \
    X("volume.list", volume_request, volume_list_reply, api_volume_list,                           \
      VERB_CONTAINER | VERB_DEPLOY)                                                                \
    X("volume.inspect", volume_request, volume_list_reply, api_volume_inspect,                     \
      VERB_CONTAINER | VERB_DEPLOY)                                                                \
    X("volume.create", volume_request, empty, api_volume_create, VERB_CONTAINER | VERB_CATCH_UP)   \
    X("volume.remove", volume_remove_request, empty, api_volume_remove,                            \
      VERB_CONTAINER | VERB_CATCH_UP | VERB_DELETES | VERB_DEPLOY)                                 \
    X("volume.pack", volume_copy_request, job_reply, api_volume_pack, VERB_CONTAINER)              \
    X("volume.unpack", volume_copy_request, job_reply, api_volume_unpack, VERB_CONTAINER)          \
    X("volume.files", volume_files_request, volume_files_reply, api_volume_files, VERB_CONTAINER)  \
    X("volume.read", volume_read_request, volume_read_reply, api_volume_read, VERB_CONTAINER)      \
    X("volume.locate", volume_request, volume_locate_reply, api_volume_locate,                     \
      VERB_CATCH_UP | VERB_DEPLOY)                                                                 \
    X("volume.start_empty", start_empty_request, start_empty_reply, api_volume_start_empty,        \
      VERB_CONTAINER | VERB_CATCH_UP)                                                              \
    X("storage.check", name_request, empty, api_storage_check, VERB_MEMBERS | VERB_SEE)            \
    X("storage.survey", survey_request, survey_reply, api_storage_survey, VERB_MEMBERS)            \
    X("stack.usage", name_request, stack_usage_reply, api_stack_usage,                             \
      VERB_READ | VERB_MEMBERS | VERB_SEE)                                                         \
    X("volume.home", volume_home_request, empty, api_volume_home, VERB_FRESH)                      \
    X("volume.move", volume_move_request, restore_list_reply, api_volume_move, VERB_FRESH)         \
    X("volume.replace", volume_replace_request, restore_list_reply, api_volume_replace,            \
      VERB_FRESH | VERB_MEMBERS)                                                                   \
    X("volume.operations", empty, restore_list_reply, api_volume_operations,                       \
      VERB_READ | VERB_VIEWER)                                                                     \
    X("volume.promote", volume_promote_request, volume_promote_reply, api_volume_promote,          \
      VERB_MEMBERS | VERB_FRESH)                                                                   \
    X("volume.prune", volume_prune_request, volume_list_reply, api_volume_prune,                   \
      VERB_CONTAINER | VERB_CATCH_UP | VERB_DELETES)                                               \
    X("snapshot.create", snapshot_request, snapshot_list_reply, api_snapshot_create,               \
      VERB_CONTAINER)                                                                              \
    X("snapshot.list", snapshot_request, snapshot_list_reply, api_snapshot_list, VERB_CONTAINER)   \
    X("snapshot.remove", snapshot_request, empty, api_snapshot_remove, VERB_CONTAINER)             \
    X("snapshot.restore", snapshot_request, empty, api_snapshot_restore, VERB_CONTAINER)           \
    X("debug.stalls", empty, stalls_reply, api_stalls, VERB_ANYTIME)

#endif
