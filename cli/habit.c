/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/habit.h"

#include "base/base.h"

/* The same by another name: what was typed, and the command. */
static const struct same {
    const char *typed;
    const char *command;
} sames[] = {
    /* Docker and Swarm */
    {"commit", "container commit"},
    {"compose build", "build"},
    {"compose config", "plan"},
    {"container ps", "container ls"},
    {"cp", "container cp"},
    {"create", "container create"},
    {"diff", "container diff"},
    {"images", "image ls"},
    {"health", "status"},
    {"info", "status"},
    {"load", "image load"},
    {"node ps", "ps"},
    {"port", "ls"},
    {"pull", "image pull"},
    {"rmi", "image rm"},
    {"save", "image save"},
    {"service inspect", "inspect"},
    {"service logs", "logs"},
    {"service ls", "ls"},
    {"service ps", "ps"},
    {"service rm", "rm"},
    {"service rollback", "rollback"},
    {"service scale", "scale"},
    {"stack config", "plan"},
    {"stack deploy", "deploy -f FILE STACK"},
    {"stack ls", "ls"},
    {"stack ps", "ps"},
    {"stack rm", "rm"},
    {"stack services", "ls"},
    {"stats", "container stats"},
    {"swarm ca", "ca"},
    {"swarm init", "init"},
    {"swarm join", "join"},
    {"swarm join-token", "token"},
    {"swarm leave", "leave"},
    {"swarm unlock", "unlock"},
    {"swarm unlock-key", "lock key"},
    {"swarm update", "cluster set"},
    {"system df", "image ls"},
    {"system events", "events"},
    {"system info", "status"},
    {"tag", "image tag"},
    {"top", "container top"},
    {"unpause", "container resume"},
    {"wait", "container wait"},
    /* kubectl */
    {"apply", "deploy -f FILE"},
    {"cluster-info", "status"},
    {"config current-context", "context show"},
    {"config get-contexts", "context ls"},
    {"config use-context", "context use"},
    {"config view", "context ls"},
    {"cordon", "node pause"},
    {"describe", "inspect"},
    {"describe node", "node inspect"},
    {"describe pod", "why"},
    {"drain", "node drain"},
    {"get all", "ls"},
    {"get events", "events"},
    {"get node", "node ls"},
    {"get jobs", "job ls"},
    {"get nodes", "node ls"},
    {"get pod", "ps"},
    {"get pods", "ps"},
    {"get secrets", "secret ls"},
    {"get services", "ls"},
    {"get svc", "ls"},
    {"rollout history", "history"},
    {"rollout restart", "restart"},
    {"rollout status", "ps"},
    {"rollout undo", "rollback"},
    {"top node", "node ls"},
    {"top nodes", "node ls"},
    {"top pod", "container stats"},
    {"top pods", "container stats"},
    {"uncordon", "node activate"},
    /* Nomad, and words of one's own */
    {"agent", "node"},
    {"alloc exec", "exec"},
    {"alloc logs", "logs"},
    {"alloc status", "ps"},
    {"daemon", "node"},
    {"delete", "rm"},
    {"destroy", "rm"},
    {"doctor", "check-host"},
    {"forward", "port-forward"},
    {"job history", "history"},
    {"job plan", "plan"},
    {"job revert", "rollback"},
    {"job status", "job ls"},
    {"leader", "node ls"},
    {"members", "node ls"},
    {"monitor", "events"},
    {"node status", "node ls"},
    {"nodes", "node ls"},
    {"operator", "status"},
    {"operator snapshot", "backup"},
    {"peers", "node ls"},
    {"proxy", "port-forward"},
    {"quorum", "status"},
    {"server members", "node ls"},
    {"services", "ls"},
    {"stacks", "ls"},
    {"tasks", "ps"},
    {"undeploy", "rm"},
    {"validate", "plan"},
    /* Next to the right place */
    {"backup create", "backup"},
    {"backup restore", "restore"},
    {"backup verify", "backup --verify"},
    {"cluster init", "init"},
    {"cluster join", "join"},
    {"cluster leave", "leave"},
    {"cluster status", "status"},
    {"container attach", "attach"},
    {"container exec", "exec"},
    {"container unpause", "container resume"},
    {"image import", "image load"},
};

/* What is done another way, in words. */
static const struct habit {
    const char *typed;
    const char *use;
} habits[] = {
    {"compose", "'wherry deploy' runs a Compose file"},
    {"container rename", "there is none: make it anew with another --name"},
    {"demote", "which members vote follows from how many there are"},
    {"discover",
     "services find each other by name ('wherry help networking'); a machine joins with "
     "'wherry join ADDRESS --token TOKEN'"},
    {"down", "'wherry rm STACK' removes a stack"},
    {"expose", "publish a port with ports: in the Compose file, then 'wherry deploy'"},
    {"gc", "'wherry image prune', 'wherry container prune' and 'wherry volume prune'"},
    {"get", "'wherry ls' lists services, 'wherry ps' tasks, 'wherry node ls' members"},
    {"image build", "'wherry build' builds the services of a Compose file"},
    {"label", "a member's labels are options of its daemon: 'wherry node --label KEY=VALUE'"},
    {"migrate", "'wherry move' has a task run on another member, 'wherry volume move' its volume"},
    {"node demote", "which members vote follows from how many there are"},
    {"node join", "'wherry join' on the machine itself"},
    {"node label", "a member's labels are options of its daemon: 'wherry node --label KEY=VALUE'"},
    {"node leave", "'wherry leave' on the machine itself"},
    {"node promote", "which members vote follows from how many there are"},
    {"node update", "'wherry node drain', 'pause' and 'activate'"},
    {"pause", "'wherry container pause', 'wherry node pause', or 'wherry rollout pause'"},
    {"prune", "'wherry container prune', 'wherry image prune' and 'wherry volume prune'"},
    {"service", "'wherry ls', 'wherry ps', 'wherry logs' and 'wherry scale' take a service"},
    {"service create", "write a Compose file, then 'wherry deploy'"},
    {"service update", "change the Compose file, then 'wherry deploy'"},
    {"set", "change the Compose file, then 'wherry deploy'"},
    {"snapshot", "'wherry volume snapshot' keeps what is in a volume, 'wherry backup' the state of "
                 "the cluster"},
    {"stack", "'wherry deploy', 'wherry ls' and 'wherry rm' take a stack"},
    {"swarm", "'wherry init', 'wherry join' and 'wherry leave' make a cluster"},
    {"system", "'wherry container prune', 'wherry image prune' and 'wherry volume prune'"},
    {"up", "'wherry deploy' runs a Compose file"},
    {"update", "'wherry container update' changes limits, 'wherry deploy' a service"},
};

#define NONE(typed, use)                                                                           \
    {                                                                                              \
        .name = (typed), .kind = ARG_NONE, .value = (use)                                          \
    }

const struct arg_option habit_options[] = {
    /* docker run */
    NONE("gpus",
         "name the device files, as in --device /dev/dri; a service has them below devices:"),
    NONE("ip",
         "a network gives out addresses; a service may ask for one with ipv4_address: in its file"),
    NONE("link", "services of one Compose file reach each other by name"),
    NONE("mac-address", "the network makes them"),
    NONE("mount", "'--volume NAME:/PATH' mounts a volume or folder, --tmpfs memory"),
    NONE("network-alias", "a service has aliases: below its networks: in the file"),
    NONE("volumes-from", "name the same volumes with --volume"),
    /* Compose and Swarm */
    NONE("compose-file", "the file is given by -f"),
    NONE("force-recreate", "'wherry restart STACK' replaces all tasks"),
    NONE("remove-orphans", "--prune removes the services that are not in the file"),
    NONE("replicas", "'wherry scale SERVICE=NUMBER', or deploy: {replicas: NUMBER} in the file"),
    NONE("with-registry-auth", "'wherry registry login' logs all members in"),
    /* kubectl */
    NONE("all-namespaces", "'wherry ls' and 'wherry ps' show all stacks"),
    NONE("namespace", "name the stack, as in 'wherry ps STACK'"),
    NONE("output", "--json prints JSON, --format fields of it"),
    NONE("selector", "--filter label=KEY=VALUE"),
    {0},
};

int habit_tool(int n, char *const *words)
{
    static const char *const tools[] = {"docker", "podman", "kubectl", "nomad", "docker-compose"};
    int tool = 0;
    for (size_t i = 0; i < ARRAY_SIZE(tools) && n > 1; i++)
        if (strcmp(words[0], tools[i]) == 0)
            tool = 1;
    /* "config" of Compose shows the file; ours keeps configs. */
    if (n > tool + 1 && strcmp(words[tool], "compose") == 0 &&
        strcmp(words[tool + 1], "config") != 0)
        tool++;
    return tool;
}

static bool find(const char *typed, struct buf *out)
{
    for (size_t i = 0; i < ARRAY_SIZE(sames); i++)
        if (strcmp(sames[i].typed, typed) == 0) {
            buf_printf(out, "did you mean 'wherry %s'?", sames[i].command);
            return true;
        }
    for (size_t i = 0; i < ARRAY_SIZE(habits); i++)
        if (strcmp(habits[i].typed, typed) == 0) {
            buf_puts(out, habits[i].use);
            return true;
        }
    return false;
}

const char *habit_word(size_t i)
{
    if (i < ARRAY_SIZE(sames))
        return sames[i].typed;
    i -= ARRAY_SIZE(sames);
    return i < ARRAY_SIZE(habits) ? habits[i].typed : NULL;
}

bool habit_find(const char *path, int n, char *const *words, struct buf *out)
{
    cleanup_buf struct buf typed = BUF_INIT;
    buf_printf(&typed, "%s%s%s", path, *path ? " " : "", words[0]);
    size_t one = typed.len;
    if (n > 1) {
        buf_printf(&typed, " %s", words[1]);
        if (find(typed.data, out))
            return true;
        typed.data[one] = '\0';
    }
    return find(typed.data, out);
}
