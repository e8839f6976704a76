/* SPDX-License-Identifier: Apache-2.0 */
/*
 * swarm_fields - the one table of the fields of Docker's ServiceSpec.
 *
 * A row is X(PATH, COMPOSE, PART...), and each of the two users of the table ignores the other's
 * column. PATH is the field's JSON path. COMPOSE is the Compose key that `wherry import` writes
 * (cli/import/swarm_file.c): KEY copies the value, KEY_AS converts it, and ITEMS converts a
 * list of objects. NO_KEY means that the import converts the field with code of its own, or leaves
 * it out. PART says how the daemon's Docker API reads and shows the field
 * (node/frontend/docker/swarm/swarm_spec_setting.h).
 */
#ifndef WHERRY_CLUSTER_API_SWARM_FIELDS_H
#define WHERRY_CLUSTER_API_SWARM_FIELDS_H

#define IN_TASK      "TaskTemplate."
#define IN_CONTAINER IN_TASK "ContainerSpec."

/* The path of the ForceUpdate field. If the number that a client last sent differs from
 * spec.restarts, the number is saved in spec.swarm under this key. This field must be the last row
 * with .noted (the flag for fields saved in spec.swarm), because service_change.c may append its
 * entry at the end. */
#define SWARM_FORCE_UPDATE IN_TASK "ForceUpdate"

/* clang-format off */
#define SWARM_CONTAINER_FIELDS(X)                                                                  \
    X(IN_CONTAINER "Image", KEY("image"), .show = show_image, .take = take_image)                  \
    X(IN_CONTAINER "Labels", KEY_AS("labels", LABELS), PART_LIST(PAIRS, labels),                   \
      .take = take_labels, .noted = true)                                                          \
    X(IN_CONTAINER "Command", KEY("entrypoint"), PART_LIST(STRINGS, entrypoint),                   \
      .take = take_entrypoint)                                                                     \
    X(IN_CONTAINER "Args", KEY("command"), PART_LIST(STRINGS, command), .take = take_command)      \
    X(IN_CONTAINER "Env", KEY("environment"), PART_LIST(STRINGS, environment),                     \
      .take = take_environment, .templated = true, .unordered = true)                              \
    X(IN_CONTAINER "Hostname", KEY("hostname"), PART(TEXT, hostname), .take = take_hostname,       \
      .noted = true)                                                                               \
    X(IN_CONTAINER "Dir", KEY("working_dir"), PART(TEXT, working_dir))                             \
    X(IN_CONTAINER "User", KEY("user"), PART(TEXT, user))                                          \
    X(IN_CONTAINER "Groups", KEY("group_add"), PART_LIST(STRINGS, options.group_add),              \
      .unordered = true, .since = 25)                                                              \
    X(IN_CONTAINER "Init", KEY("init"), .show = show_init, .take = take_init, .since = 37)         \
    X(IN_CONTAINER "TTY", KEY("tty"), PART(FLAG, options.tty), .since = 25)                        \
    X(IN_CONTAINER "OpenStdin", KEY("stdin_open"), PART(FLAG, options.stdin_open), .since = 25)    \
    X(IN_CONTAINER "ReadOnly", KEY("read_only"), PART(FLAG, read_only), .since = 28)               \
    X(IN_CONTAINER "StopSignal", KEY("stop_signal"), PART(TEXT, stop_signal),                      \
      .take = take_signal, .since = 28)                                                            \
    X(IN_CONTAINER "StopGracePeriod", KEY_AS("stop_grace_period", NANOSECONDS), PART(NANO,         \
      stop_grace_ms), .usual = 10000, .zero = 1)                                                   \
    X(IN_CONTAINER "Healthcheck.Test", KEY("healthcheck/test"), .show = show_test,                 \
      .take = take_test, .since = 25)                                                              \
    X(IN_CONTAINER "Healthcheck.Interval", KEY_AS("healthcheck/interval", NANOSECONDS),            \
      PART(NANO, health.interval_ms), .since = 25)                                                 \
    X(IN_CONTAINER "Healthcheck.Timeout", KEY_AS("healthcheck/timeout", NANOSECONDS), PART(NANO,   \
      health.timeout_ms), .since = 25)                                                             \
    X(IN_CONTAINER "Healthcheck.Retries", KEY("healthcheck/retries"), PART(NUMBER,                 \
      health.retries), .since = 25)                                                                \
    X(IN_CONTAINER "Healthcheck.StartPeriod", KEY_AS("healthcheck/start_period", NANOSECONDS),     \
      PART(NANO, health.start_period_ms), .since = 29)                                             \
    X(IN_CONTAINER "Healthcheck.StartInterval", KEY_AS("healthcheck/start_interval",               \
      NANOSECONDS), PART(NANO, health.start_interval_ms), .since = 44)                             \
    X(IN_CONTAINER "Hosts", KEY_AS("extra_hosts", HOSTS), PART_LIST(STRINGS,                       \
      options.extra_hosts), .show = show_hosts, .take = take_hosts, .noted = true, .since = 25)    \
    X(IN_CONTAINER "DNSConfig.Nameservers", KEY("dns"), PART_LIST(STRINGS, options.dns),           \
      .since = 25)                                                                                 \
    X(IN_CONTAINER "DNSConfig.Search", KEY("dns_search"), PART_LIST(STRINGS,                       \
      options.dns_search), .since = 25)                                                            \
    X(IN_CONTAINER "DNSConfig.Options", KEY("dns_opt"), PART_LIST(STRINGS, options.dns_opt),       \
      .since = 25)                                                                                 \
    X(IN_CONTAINER "Sysctls", KEY("sysctls"), PART_LIST(PAIRS, options.sysctls), .since = 40)      \
    X(IN_CONTAINER "CapabilityAdd", KEY("cap_add"), PART_LIST(STRINGS, options.cap_add),           \
      .show = show_added, .take = take_capabilities, .unordered = true, .noted = true,             \
      .since = 41)                                                                                 \
    X(IN_CONTAINER "CapabilityDrop", KEY("cap_drop"), PART_LIST(STRINGS, options.cap_drop),        \
      .show = show_dropped, .take = take_capabilities, .unordered = true, .noted = true,           \
      .since = 41)                                                                                 \
    X(IN_CONTAINER "Ulimits", KEY_AS("ulimits", ULIMITS), .show = show_ulimits,                    \
      .take = take_ulimits, .unordered = true, .since = 41)                                        \
    X(IN_CONTAINER "OomScoreAdj", KEY("oom_score_adj"), PART(NUMBER, options.oom_score_adj),       \
      .since = 46)                                                                                 \
    X(IN_CONTAINER "Privileges.NoNewPrivileges", NO_KEY, PART(FLAG, options.no_new_privileges),    \
      .since = 44)                                                                                 \
    X(IN_CONTAINER "Privileges.Seccomp", NO_KEY, .show = show_seccomp, .take = take_seccomp,       \
      .since = 44)                                                                                 \
    X(IN_CONTAINER "Privileges.AppArmor", NO_KEY, .ignored = true)                                 \
    X(IN_CONTAINER "Privileges.SELinuxContext", NO_KEY, .ignored = true)                           \
    X(IN_CONTAINER "Privileges.CredentialSpec", NO_KEY, .ignored = true)                           \
    X(IN_TASK "LogDriver.Name", KEY("logging/driver"), PART(TEXT, options.logging.driver),         \
      .take = take_log_driver, .noted = true)                                                      \
    X(IN_TASK "LogDriver.Options", KEY("logging/options"), PART_LIST(PAIRS,                        \
      options.logging.options), .take = take_log_options, .noted = true)

#define SWARM_MOUNT_FIELDS(X)                                                                      \
    X(IN_CONTAINER "Mounts", ITEMS("volumes", mount), .show = show_mounts, .take = take_mounts,    \
      .templated = true, .unordered = true)                                                        \
    X(IN_CONTAINER "Configs", ITEMS("configs", config), .show = show_configs,                      \
      .take = take_configs, .unordered = true, .since = 30)                                        \
    X(IN_CONTAINER "Secrets", ITEMS("secrets", secret), .show = show_secrets,                      \
      .take = take_secrets, .unordered = true, .since = 25)

#define SWARM_NETWORK_FIELDS(X)                                                                    \
    X(IN_TASK "Networks", NO_KEY, .show = show_networks, .take = take_networks,                    \
      .unordered = true)                                                                           \
    X("EndpointSpec.Mode", KEY("deploy/endpoint_mode"), PART(CHOICE, endpoint_mode),               \
      .words = endpoint_words)                                                                     \
    X("EndpointSpec.Ports", ITEMS("ports", port), .show = show_ports, .take = take_ports,          \
      .unordered = true)

#define SWARM_SCHEDULING_FIELDS(X)                                                                 \
    X("Name", NO_KEY, .show = show_name, .noted = true)                                            \
    X("Labels", KEY_AS("deploy/labels", LABELS), .show = show_labels, .take = check_labels,        \
      .noted = true)                                                                               \
    X("Mode", NO_KEY, .show = show_mode, .take = take_mode, .always = true)                        \
    X(IN_TASK "Resources.Limits.NanoCPUs", KEY_AS("deploy/resources/limits/cpus", NANOCPUS),       \
      PART(NANO, limits.cpu_milli))                                                                \
    X(IN_TASK "Resources.Limits.MemoryBytes", KEY("deploy/resources/limits/memory"),               \
      PART(NUMBER, limits.memory_bytes))                                                           \
    X(IN_TASK "Resources.Limits.Pids", KEY("deploy/resources/limits/pids"), PART(NUMBER,           \
      limits.pids), .since = 41)                                                                   \
    X(IN_TASK "Resources.Reservations.NanoCPUs", KEY_AS("deploy/resources/reservations/cpus",      \
      NANOCPUS), PART(NANO, reservations.cpu_milli))                                               \
    X(IN_TASK "Resources.Reservations.MemoryBytes", KEY("deploy/resources/reservations/memory"),   \
      PART(NUMBER, reservations.memory_bytes))                                                     \
    X(IN_TASK "Resources.Reservations.GenericResources",                                           \
      ITEMS("deploy/resources/reservations/generic_resources", resource), .show = show_generic,    \
      .take = take_generic, .unordered = true, .since = 32)                                        \
    X(IN_TASK "RestartPolicy.Condition", KEY("deploy/restart_policy/condition"), PART(CHOICE,      \
      restart.condition), .words = restart_condition_names)                                        \
    X(IN_TASK "RestartPolicy.Delay", KEY_AS("deploy/restart_policy/delay", NANOSECONDS),           \
      PART(NANO, restart.delay_ms), .usual = 1000)                                                 \
    X(IN_TASK "RestartPolicy.MaxAttempts", KEY("deploy/restart_policy/max_attempts"),              \
      PART(NUMBER, restart.max_attempts), .with_zero = true)                                       \
    X(IN_TASK "RestartPolicy.Window", KEY_AS("deploy/restart_policy/window", NANOSECONDS),         \
      PART(NANO, restart.window_ms), .with_zero = true)                                            \
    X(IN_TASK "Placement.Constraints", NO_KEY, .show = show_constraints,                           \
      .take = take_constraints, .unordered = true, .noted = true)                                  \
    X(IN_TASK "Placement.Preferences", ITEMS("deploy/placement/preferences", preference),          \
      .show = show_spread, .take = take_spread, .noted = true, .since = 27)                        \
    X(IN_TASK "Placement.Platforms", NO_KEY, .take = check_platforms)                              \
    X(IN_TASK "Placement.MaxReplicas", KEY("deploy/placement/max_replicas_per_node"),              \
      PART(NUMBER, max_per_node), .since = 40)                                                     \
    SWARM_ROLLOUT_FIELDS(X, "UpdateConfig", "deploy/update_config/", update, 25)                   \
    SWARM_ROLLOUT_FIELDS(X, "RollbackConfig", "deploy/rollback_config/", rollback, 28)             \
    X(SWARM_FORCE_UPDATE, NO_KEY, PART(NUMBER, restarts), .take = take_force, .with_zero = true,   \
      .noted = true)

/* NOLINTBEGIN(bugprone-macro-parentheses): @policy names a member */
#define SWARM_ROLLOUT_FIELDS(X, name, key, policy, first)                                          \
    X(name ".Parallelism", NO_KEY, PART(NUMBER, policy.parallelism), .usual = 1,                   \
      .zero = ALL_AT_ONCE, .since = (first))                                                       \
    X(name ".Delay", KEY_AS(key "delay", NANOSECONDS), PART(NANO, policy.delay_ms),                \
      .since = (first))                                                                            \
    X(name ".FailureAction", KEY(key "failure_action"), PART(CHOICE, policy.failure),              \
      .words = update_failure_names, .since = (first))                                             \
    X(name ".Monitor", KEY_AS(key "monitor", NANOSECONDS), PART(NANO, policy.monitor_ms),          \
      .usual = 5000, .since = (first))                                                             \
    X(name ".MaxFailureRatio", KEY(key "max_failure_ratio"), PART(RATIO,                           \
      policy.max_failure_permille), .since = (first))                                              \
    X(name ".Order", KEY(key "order"), PART(CHOICE, policy.order), .words = update_order_names,    \
      .since = 29)
/* NOLINTEND(bugprone-macro-parentheses) */
/* clang-format on */

#endif
