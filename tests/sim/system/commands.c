/* SPDX-License-Identifier: Apache-2.0 */
/* What the simulated users type. */
#include "story.h"

#define WAIT     " --timeout 40s"
#define CHANGE   (CHANGES | TENANTS)
#define IMAGE    "example/tool:1"
#define PREVIEWS "--previews try/* --preview-domain preview.<stack>.test"

#define DOCKER_RUN(environment, host_config)                                                       \
    "docker POST /images/create?fromImage=" IMAGE " - POST /containers/create?name=box<n> "        \
    "{\"Image\":\"" IMAGE "\",\"Cmd\":[\"x\"],\"Env\":[" environment                               \
    "],\"HostConfig\":{" host_config "}} "                                                         \
    "POST /containers/box<n>/start -"

#define GIT_ADD "git add --adopt --prune --interval 20s "
#define TARGET  .thing = "target"
#define SOURCE  .thing = "source <stack>"
#define TOOL    .thing = "tool <node>", .needs = A_NODE
#define BOX     .thing = "box<n> <node>", .needs = A_NODE
#define SAVED   TARGET, .needs = A_SAVED_VOLUME, .storage = NAMED, .after = {"backup now --"}
#define VOLUME  .needs = A_VOLUME, .storage = NAMED
#define DRAIN   .needs = ALL_ACTIVE, .then = "node activate"
#define STACK   .needs = A_STACK
#define SERVICE .needs = A_SERVICE

/* A call of the web UI. Its token is added when it is played. */
#define BROWSER(group, effects, method, fields, ...)                                               \
    ROW(group, (effects) | ONLY_SIMULATED, "browser " method " {" fields "}", __VA_ARGS__)
#define ACT(group, effects, action, ...)                                                           \
    BROWSER(group, effects, "service.act", "\"name\":\"<service>\",\"action\":\"" action "\"",     \
            __VA_ARGS__)

#define ROW(group_, effects_, text_, ...)                                                          \
    {                                                                                              \
        .group = (group_), .effects = (effects_), .text = text_, __VA_ARGS__                       \
    }

const struct action commands[] = {
    ROW(DEPLOYING, TENANTS | DEPLOYS | WITH_FILE, "deploy --adopt --prune --yes" WAIT),
    ROW(DEPLOYING, TENANTS | DEPLOYS | WITH_FILE, "deploy --adopt --prune --strict" WAIT),
    ROW(DEPLOYING, TENANTS | DEPLOYS | WITH_FILE, "deploy --adopt --yes" WAIT),
    ROW(DEPLOYING, CHANGE | ROLLS_BACK, "rollback <stack>" WAIT, .needs = AN_UPDATED_STACK,
        .after = {"deploy"}),

    ROW(MANAGING, CHANGE | ROLLS_BACK, "rollback --strict <stack>" WAIT, .needs = AN_UPDATED_STACK,
        .after = {"deploy", "restart <service>"}),
    ROW(MANAGING, CHANGE | ROLLS_BACK | MIGRATES | RUNS_JOB, "rollback <service>" WAIT,
        .needs = AN_UPDATE, .then = "rollback <stack>"),
    ROW(MANAGING, CHANGE, "scale <service>=<n>" WAIT, .needs = SCALABLE),
    ROW(MANAGING, CHANGE, "scale -d <service>=<n>", .needs = SCALABLE | MORE_REPLICAS,
        .after = {"cluster quota set <stack> tasks"}, .then = "cluster quota rm"),
    ROW(MANAGING, CHANGE | RETRIES | MIGRATES, "restart <service>" WAIT,
        .needs = A_SERVICE | RUNNING),
    ROW(MANAGING, CHANGE | RETRIES | MIGRATES, "restart <stack>" WAIT, STACK),
    ROW(MANAGING, CHANGE | STOPS, "stop <service>" WAIT, SERVICE, .then = "start"),
    ROW(MANAGING, TENANTS | RETRIES | MIGRATES, "start <stack>" WAIT, .needs = STOPPED),
    ROW(MANAGING, TENANTS | RETRIES, "start <service>" WAIT, .needs = STOPPED),
    ROW(MANAGING, CHANGE, "service kill <service>", .needs = A_SERVICE | RUNNING),
    ROW(MANAGING, CHANGE | MOVES, "service move <service>.1 <node>" WAIT,
        .needs = MOVABLE | RUNNING | ANOTHER_NODE),
    ROW(MANAGING, CHANGE | MOVES, "service move --live <service>.1 <node>" WAIT,
        .needs = SCALABLE | RUNNING | ANOTHER_NODE),
    ROW(MANAGING, TENANTS, "service rollout pause <service>", .needs = A_ROLLOUT,
        .after = {"deploy"}, .then = "service rollout resume"),
    ROW(MANAGING, CHANGE | RETRIES, "service rollout resume --detach <service>",
        .needs = A_PAUSED_ROLLOUT),

    ROW(MANAGING, CHANGE | REMOVES, "rm <stack>" WAIT, STACK, .then = "deploy"),
    ROW(MANAGING, CHANGE | REMOVES, "rm <service>" WAIT, SERVICE, .then = "deploy"),
    ACT(MANAGING, CHANGE | RETRIES, "restart", .needs = A_SERVICE | RUNNING),
    ACT(MANAGING, CHANGE | ROLLS_BACK, "back", .needs = AN_UPDATE),
    ACT(MANAGING, CHANGE | STOPS, "stop", SERVICE, .then = "start"),
    ACT(MANAGING, CHANGE | REMOVES, "remove", SERVICE, .then = "deploy"),
    BROWSER(MANAGING, CHANGE, "service.scale", "\"name\":\"<service>\",\"replicas\":<n>",
            .needs = SCALABLE),
    BROWSER(MANAGING, CHANGE | MOVES, "task.move", "\"name\":\"<service>.1\"",
            .needs = MOVABLE | RUNNING),

    ROW(INSPECTING, TENANTS, "why <stack>", STACK),
    ROW(INSPECTING, TENANTS, "why <service>", SERVICE),
    ROW(INSPECTING, TENANTS, "ps -a <stack>", STACK),
    ROW(INSPECTING, TENANTS, "service inspect <service>", SERVICE),
    ROW(INSPECTING, TENANTS, "service history <service>", SERVICE),
    ROW(INSPECTING, TENANTS, "cluster events -n 5 <stack>", STACK),
    ROW(INSPECTING, TENANTS, "cluster usage <stack>", STACK),
    ROW(INSPECTING, TENANTS, "logs --tail 1 <service>", SERVICE),
    ROW(INSPECTING, TENANTS, "scale --dry-run <service>=<n>", .needs = SCALABLE),
    ROW(INSPECTING, TENANTS, "volume inspect <volume>", VOLUME),
    ROW(INSPECTING, TENANTS, "network egress ls <stack>", STACK),
    ROW(INSPECTING, TENANTS, "ingress ls <stack>", STACK),
    ROW(INSPECTING, TENANTS, "status"),
    ROW(INSPECTING, TENANTS, "volume ls"),
    ROW(INSPECTING, TENANTS, "secret ls"),
    ROW(INSPECTING, TENANTS, "network ls"),
    ROW(INSPECTING, TENANTS, "cluster quota ls --nodes"),
    ROW(INSPECTING, 0, "node drain --dry-run <node>"),
    ROW(INSPECTING, 0, "node ls"),
    ROW(INSPECTING, 0, "volume path ls"),
    ROW(INSPECTING, 0, "token ls"),
    ROW(INSPECTING, 0, "cluster inspect"),
    ROW(INSPECTING, 0, "network status"),
    ROW(INSPECTING, 0, "container ls"),
    ROW(INSPECTING, 0, "container stats --no-stream"),
    ROW(INSPECTING, 0, "image ls"),

    ROW(NODE_CARE, DRAINS, "node drain <node>" WAIT, DRAIN),
    ROW(NODE_CARE, DRAINS, "node drain --yes <node>" WAIT, DRAIN),
    ROW(NODE_CARE, DRAINS, "node drain --live --yes <node>" WAIT, DRAIN),
    BROWSER(NODE_CARE, DRAINS, "node.set",
            "\"name\":\"<node>\",\"availability\":\"drain\",\"interactive\":true,\"yes\":true",
            DRAIN),
    ROW(NODE_CARE, 0, "node pause <node>", DRAIN),
    ROW(NODE_CARE, 0, "node activate <node>", .needs = AN_INACTIVE_NODE),
    ROW(NODE_CARE, LABELS, "node label <node> zone=z<n>"),
    ROW(NODE_CARE, LABELS, "node label --rm zone <node>"),

    ROW(VOLUME_CARE, CHANGES | MOVES, "volume move <volume> <node>" WAIT,
        .needs = A_VOLUME | ANOTHER_NODE, .storage = NAMED),
    ROW(VOLUME_CARE, CHANGES | MOVES, "volume move" WAIT " <volume> <node>",
        .needs = A_VOLUME | ANOTHER_NODE | RUNNING),
    ROW(VOLUME_CARE, CHANGES, "volume promote <volume> <node>", .needs = THE_SECOND_COPY,
        .storage = NAMED),
    ROW(VOLUME_CARE, CHANGES | GIVES_UP, "volume promote --accept-loss <volume> <node>",
        .needs = THE_SECOND_COPY | A_LOST_HOME, .storage = NAMED, .after = {"the two copies"}),
    ROW(VOLUME_CARE, CHANGE | RESTORES, "volume old restore <service>",
        .needs = A_FAILOVER | NO_OUTAGE, .storage = ANONYMOUS, .medium = IN_OLD_DATA,
        .after = {"<node> loses power"}),
    ROW(VOLUME_CARE, CHANGE | GIVES_UP, "volume abandon <service>", .needs = A_FAILOVER),
    ROW(VOLUME_CARE, CHANGE | GIVES_UP | UPDATES, "volume renew <service>", SERVICE,
        .storage = ANONYMOUS, .then = "restart"),
    ROW(VOLUME_CARE, CHANGES | GIVES_UP, "volume abandon <volume>",
        .needs = A_SERVICE | A_LOST_HOME, .storage = NAMED),
    ROW(VOLUME_CARE, DELETES, "volume rm --force <volume>", .needs = AN_UNUSED_VOLUME,
        .storage = NAMED, .after = {"rm <stack>"}, .then = "deploy"),
    ROW(VOLUME_CARE, 0, "volume prune --node <node>", .needs = A_NODE),
    ROW(VOLUME_CARE, DELETES, "volume prune --all --node <node>", .needs = A_NODE),
    ROW(VOLUME_CARE, CREATES, "volume create --node <node> spare<n>", .needs = A_NODE,
        .thing = "volume <n>"),
    ROW(VOLUME_CARE, SAVES | CREATES, "volume snapshot create --running <volume> first",
        .needs = REFLINKS, .storage = NAMED, .thing = "snapshot <volume>", .medium = IN_SNAPSHOT),
    ROW(VOLUME_CARE, CHANGES | RESTORES, "volume snapshot restore <volume> first", VOLUME,
        .thing = "snapshot <volume>", .medium = IN_SNAPSHOT),
    ROW(VOLUME_CARE, 0, "volume snapshot ls <volume>", VOLUME),
    ROW(VOLUME_CARE, SAVES | CREATES, "volume export --force <volume> /server/<volume>.tar", VOLUME,
        .thing = "archive <volume>", .medium = IN_ARCHIVE),
    ROW(VOLUME_CARE, CHANGES | RESTORES, "volume import --force <volume> /server/<volume>.tar",
        VOLUME, .thing = "archive <volume>", .medium = IN_ARCHIVE),
    ROW(VOLUME_CARE, CHANGES | GIVES_UP, "volume abandon /srv/<volume>", SERVICE,
        .storage = HOST_PATH),
    ROW(VOLUME_CARE, CHANGES | GIVES_UP, "volume path set-home /srv/<volume> <node>",
        .needs = STOPPED, .storage = HOST_PATH, .after = {"stop"}, .then = "start"),

    ROW(BACKUPS, CREATES | BACKS_UP, "backup target set /server/backups --key-out /server/key",
        TARGET),
    ROW(BACKUPS, BACKS_UP | SAVES, "backup now" WAIT, TARGET),
    ROW(BACKUPS, TENANTS | BACKS_UP | SAVES, "backup now <stack>" WAIT, TARGET, .needs = A_VOLUME),
    BROWSER(BACKUPS, BACKS_UP, "offsite.request", "\"action\":\"backup\"", TARGET),
    ROW(BACKUPS, 0, "backup verify" WAIT, TARGET),
    ROW(BACKUPS, 0, "backup verify --read-all" WAIT, TARGET),
    ROW(BACKUPS, BACKS_UP, "backup verify --accept-loss" WAIT, TARGET),
    ROW(BACKUPS, 0, "backup prune" WAIT, TARGET),
    ROW(BACKUPS, TENANTS, "backup ls", TARGET),
    ROW(BACKUPS, 0, "backup target ls", TARGET),
    ROW(BACKUPS, 0, "backup target set --keep-hourly <n> --keep-daily 1", TARGET),
    ROW(BACKUPS, 0, "backup files <volume>", SAVED),
    ROW(BACKUPS, 0, "backup get -o - <volume> rows", SAVED),
    ROW(BACKUPS, CHANGES | RESTORES, "volume restore <volume> --at latest" WAIT, SAVED),
    ROW(BACKUPS, CHANGES | RESTORES, "volume restore <volume> --at latest --files-only" WAIT,
        SAVED),
    ROW(BACKUPS, CHANGES | RESTORES, "volume restore <volume> --at latest --path rows" WAIT, SAVED),
    ROW(BACKUPS, CHANGES | RESTORES, "volume restore <volume> --at latest --detach", SAVED),
    BROWSER(BACKUPS, CHANGES | RESTORES, "offsite.restore", "\"volume\":\"<volume>\"", SAVED),
    ROW(BACKUPS, CHANGES | RESTORES | UPDATES | MIGRATES | RUNS_JOB | BACKS_UP,
        "backup restore <stack> --at latest" WAIT, TARGET, .needs = NO_STACK | A_SAVED_STACK,
        .after = {"backup now --", "rm <stack>"}),
    ROW(BACKUPS, 0, "backup restore <stack> --as copy --dry-run", TARGET, .needs = A_SAVED_STACK),
    ROW(BACKUPS, 0, "backup restores", TARGET),
    ROW(BACKUPS, 0, "backup cancel <volume>", TARGET, .needs = AN_OPERATION, .storage = NAMED,
        .after = {"volume restore <volume> --at latest --detach"}),
    ROW(BACKUPS, 0, "cluster backup save --force /server/state"),

    ROW(JOBS, TENANTS | RUNS_JOB, "job run <service>" WAIT, .needs = A_JOB),
    ACT(JOBS, TENANTS | RUNS_JOB, "run", .needs = A_JOB),
    ROW(JOBS, TENANTS, "job stop <service>", .needs = A_JOB | RUNNING),
    ROW(JOBS, TENANTS, "job runs <service>", .needs = A_JOB),

    ROW(ONE_OFFS, CREATES, "run -d --name once<n> -e DOES=once -e STARTS_MS=3000 " IMAGE,
        .thing = "once<n>"),
    ROW(ONE_OFFS, DESTROYS, "job rm run.once<n>", .thing = "once<n>"),
    ROW(ONE_OFFS, CREATES, "container run -d --node <node> --name tool --restart always " IMAGE,
        TOOL),
    ROW(ONE_OFFS, 0, "container run -d --rm -e DOES=rm-once -e STARTS_MS=3000 " IMAGE),
    ROW(ONE_OFFS, 0, "container stop --node <node> tool", TOOL),
    ROW(ONE_OFFS, 0, "container restart --node <node> tool", TOOL),
    ROW(ONE_OFFS, 0, "container update --node <node> --memory 64m tool", TOOL),
    ROW(ONE_OFFS, DESTROYS, "container rm -f --node <node> tool", TOOL),
    ROW(ONE_OFFS, 0, "container prune --node <node>", .needs = A_NODE),
    ROW(ONE_OFFS, ON_NODE | CREATES, DOCKER_RUN("", "\"RestartPolicy\":{\"Name\":\"always\"}"),
        BOX),
    ROW(ONE_OFFS, ON_NODE | CREATES, DOCKER_RUN("\"DOES=rm-hoard\"", "\"AutoRemove\":true"), BOX),
    ROW(ONE_OFFS, ON_NODE, "docker POST /containers/box<n>/stop -", BOX),
    ROW(ONE_OFFS, ON_NODE, "docker POST /containers/box<n>/update {\"Memory\":64000000}", BOX),
    ROW(ONE_OFFS, ON_NODE | DESTROYS, "docker POST /containers/box<n>/rename?name=other<n> -", BOX),
    ROW(ONE_OFFS, ON_NODE | DESTROYS, "docker DELETE /containers/box<n>?force=1 -", BOX),
    ROW(ONE_OFFS, ON_NODE, "docker GET /containers/box<n>/json - GET /containers/json -", BOX),
    ROW(ONE_OFFS, 0, "cluster quota set docker-run disk=1m"),
    ROW(ONE_OFFS, 0, "cluster quota set docker-run disk=1g"),

    ROW(SETTINGS, SETS_QUOTA, "cluster quota set <stack> memory=<mib>m cpus=8 processes=900",
        STACK),
    ROW(SETTINGS, SETS_QUOTA | CREATES, "cluster quota set <stack> tasks=<tasks>", STACK,
        .thing = "quota <stack>", .then = "scale"),
    ROW(SETTINGS, SETS_QUOTA, "cluster quota set <stack> disk=1m", STACK),
    ROW(SETTINGS, SETS_QUOTA, "cluster quota set --token tenant memory=4096m tasks=<tasks>"),
    ROW(SETTINGS, SETS_QUOTA | DESTROYS, "cluster quota rm <stack>", .thing = "quota <stack>"),
    ROW(SETTINGS, CHANGES | UPDATES, "secret update <stack>_password /etc/hostname",
        .feature = "secrets:"),
    BROWSER(SETTINGS, CHANGES | UPDATES, "content.set",
            "\"kind\":\"secret\",\"name\":\"<stack>_password\",\"data\":\"6<n>\",\"update\":true",
            .feature = "secrets:"),
    ROW(SETTINGS, CREATES, "secret create spare<n> /etc/hostname", .thing = "secret <n>"),
    ROW(SETTINGS, DESTROYS, "secret rm spare<n>", .thing = "secret <n>"),
    ROW(SETTINGS, 0, "secret key --stack <stack> --rotate"),
    ROW(SETTINGS, CREATES, "config create spare<n> /etc/hostname", .thing = "config <n>"),
    ROW(SETTINGS, CREATES, "network create --subnet 10.7.<n>.0/24 spare<n>",
        .thing = "network <n>"),
    ROW(SETTINGS, DESTROYS, "network rm spare<n>", .thing = "network <n>"),
    ROW(SETTINGS, CREATES, "network dns add host<n>.test A 10.9.0.1", .thing = "host <n>"),
    ROW(SETTINGS, DESTROYS, "network dns rm host<n>.test", .thing = "host <n>"),
    ROW(SETTINGS, CREATES, "network egress set <stack> api.example.com:443",
        .thing = "egress <stack>"),
    ROW(SETTINGS, DESTROYS, "network egress rm <stack>", .thing = "egress <stack>"),
    ROW(SETTINGS, TENANTS, "ingress pause <name>.<stack>.test", .feature = "ingress:"),
    ROW(SETTINGS, TENANTS, "ingress resume <name>.<stack>.test", .feature = "ingress:"),
    ROW(SETTINGS, 0, "ingress set --email admin@example.com"),
    ROW(SETTINGS, 0, "ingress key --rotate", .feature = "ingress: {"),
    ROW(SETTINGS, CREATES, "image registry set --plain-http registry<n>.test",
        .thing = "registry <n>"),
    ROW(SETTINGS, DESTROYS, "image registry rm registry<n>.test", .thing = "registry <n>"),
    ROW(SETTINGS, CREATES, "token create --role viewer viewer<n>", .thing = "token <n>"),
    ROW(SETTINGS, 0, "token rotate viewer<n>", .thing = "token <n>"),
    ROW(SETTINGS, DESTROYS, "token rm viewer<n>", .thing = "token <n>"),
    ROW(SETTINGS, 0, "cluster set spread=zone"),
    ROW(SETTINGS, 0, "cluster set rebalance=off"),
    ROW(SETTINGS, ONLY_SIMULATED, "cluster set copies=2"),
    ROW(SETTINGS, 0, "cluster key rotate"),
    ROW(SETTINGS, CREATES, "cluster notify add --name hook<n> --after 5s https://hooks.test/<n>",
        .thing = "hook <n>"),
    ROW(SETTINGS, DESTROYS, "cluster notify rm hook<n>", .thing = "hook <n>"),
    ROW(SETTINGS, 0, "cluster backup schedule --keep 2 @hourly"),

    ROW(GIT, TENANTS | DEPLOYS | WITH_FILE | CREATES,
        "git add --adopt --interval 20s <stack> https://git.test/<stack>", SOURCE),
    ROW(GIT, TENANTS | DEPLOYS | WITH_FILE | CREATES,
        GIT_ADD PREVIEWS " -e FOR=production <stack> https://git.test/<stack>", SOURCE),
    ROW(GIT, TENANTS | DEPLOYS | WITH_FILE | CREATES,
        GIT_ADD PREVIEWS
        " -e FOR=production --preview-env FOR=preview <stack> https://git.test/<stack>",
        SOURCE),
    ROW(GIT, TENANTS | DEPLOYS | WITH_FILE, "git sync --detach <stack>", SOURCE,
        .then = "git sync --force"),
    BROWSER(GIT, TENANTS | DEPLOYS | WITH_FILE, "git.sync", "\"name\":\"<stack>\"", SOURCE),
    ROW(GIT, TENANTS | DEPLOYS | WITH_FILE, "git ls <stack>", SOURCE), /* a poll finds it */
    ROW(GIT, TENANTS | DEPLOYS, "git sync --force --detach <stack>", SOURCE),
    ROW(GIT, TENANTS, "git pause <stack>", SOURCE, .then = "git resume"),
    ROW(GIT, TENANTS | DEPLOYS, "git resume <stack>", SOURCE),
    ROW(GIT, TENANTS | DEPLOYS, "git set --interval 30s <stack>", SOURCE),
    ROW(GIT, TENANTS | DEPLOYS, "git set " PREVIEWS " <stack>", SOURCE),
    ROW(GIT, 0, "git webhook <stack>", SOURCE),
    ROW(GIT, TENANTS, "git ls"),
    ROW(GIT, TENANTS | DESTROYS, "git rm <stack>", SOURCE),

    ROW(TRESPASSING, ONLY_SIMULATED, "tenant-calls <port><n>", .needs = A_STACK | NO_OUTAGE),
    {0},
};

_Static_assert(ARRAY_SIZE(commands) <= COMMANDS_MAX, "each is counted");
