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
    {"compose build", "image build"},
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
    {"rmi", "image rm"},
    {"save", "image save"},
    {"service logs", "logs"},
    {"service ls", "ls"},
    {"service ps", "ps"},
    {"service rm", "rm"},
    {"service rollback", "rollback"},
    {"service restart", "restart"},
    {"service scale", "scale"},
    {"service start", "start"},
    {"service stop", "stop"},
    {"stack config", "plan"},
    {"stack deploy", "deploy -f FILE STACK"},
    {"stack ls", "ls"},
    {"stack ps", "ps"},
    {"stack rm", "rm"},
    {"stack services", "ls"},
    {"stats", "container stats"},
    {"swarm ca", "cluster ca"},
    {"swarm init", "cluster init"},
    {"swarm join", "node join"},
    {"swarm join-token", "token"},
    {"swarm leave", "node leave"},
    {"swarm unlock", "node unlock"},
    {"swarm unlock-key", "cluster lock key"},
    {"swarm update", "cluster set"},
    {"system df", "image ls"},
    {"system events", "cluster events"},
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
    {"describe", "service inspect"},
    {"describe node", "node inspect"},
    {"describe pod", "why"},
    {"drain", "node drain"},
    {"get all", "ls"},
    {"get events", "cluster events"},
    {"get node", "node ls"},
    {"get jobs", "job ls"},
    {"get nodes", "node ls"},
    {"get pod", "ps"},
    {"get pods", "ps"},
    {"get secrets", "secret ls"},
    {"get services", "ls"},
    {"get svc", "ls"},
    {"rollout history", "service history"},
    {"rollout restart", "restart"},
    {"rollout status", "ps"},
    {"rollout undo", "rollback"},
    {"top node", "node ls"},
    {"top nodes", "node ls"},
    {"top pod", "container stats"},
    {"top pods", "container stats"},
    {"uncordon", "node activate"},
    /* Nomad, and words of one's own */
    {"agent", "node run"},
    {"alloc exec", "exec"},
    {"alloc logs", "logs"},
    {"alloc status", "ps"},
    {"daemon", "node run"},
    {"delete", "rm"},
    {"destroy", "rm"},
    {"doctor", "machine check"},
    {"forward", "service port-forward"},
    {"job history", "service history"},
    {"job plan", "plan"},
    {"job revert", "rollback"},
    {"job status", "job ls"},
    {"leader", "node ls"},
    {"members", "node ls"},
    {"monitor", "cluster events"},
    {"node status", "node ls"},
    {"nodes", "node ls"},
    {"operator", "status"},
    {"operator snapshot", "cluster backup save"},
    {"peers", "node ls"},
    {"proxy", "service port-forward"},
    {"quorum", "status"},
    {"server members", "node ls"},
    {"services", "ls"},
    {"stacks", "ls"},
    {"tasks", "ps"},
    {"undeploy", "rm"},
    {"validate", "plan"},
    /* Next to the right place */
    {"backup create", "backup now"},
    {"cluster join", "node join"},
    {"cluster leave", "node leave"},
    {"cluster status", "status"},
    {"cluster upgrade", "machine upgrade"},
    {"container attach", "service attach"},
    {"container exec", "exec"},
    {"container unpause", "container resume"},
    {"image import", "image load"},
    {"machine list", "node ls"},
    {"machine ls", "node ls"},
    {"node add", "machine add"},
    {"node upgrade", "machine upgrade"},
    {"token revoke", "token rm"},
};

/* What is done another way, in words. */
static const struct habit {
    const char *typed;
    const char *use;
} habits[] = {
    {"compose", "use 'wherry deploy' to run a Compose file"},
    {"container rename", "containers cannot be renamed: recreate it with a different --name"},
    {"demote", "voters are chosen automatically, based on the number of nodes"},
    {"discover", "services find each other by name, see 'wherry help networking'; to add a node, "
                 "run 'wherry node join ADDRESS --token TOKEN'"},
    {"down", "use 'wherry rm STACK' to remove a stack"},
    {"expose", "publish the port under ports: in the Compose file, then run 'wherry deploy'"},
    {"gc", "use 'wherry image prune', 'wherry container prune' or 'wherry volume prune'"},
    {"get", "use 'wherry ls' for services, 'wherry ps' for tasks or 'wherry node ls' for nodes"},
    {"label", "use 'wherry node label NODE KEY=VALUE'"},
    {"migrate", "use 'wherry service move' to move a task to another node, or 'wherry volume move' "
                "to move its volume"},
    {"node demote", "voters are chosen automatically, based on the number of nodes"},
    {"node promote", "voters are chosen automatically, based on the number of nodes"},
    {"node update", "use 'wherry node drain', 'pause' or 'activate'"},
    {"pause",
     "use 'wherry container pause', 'wherry node pause' or 'wherry service rollout pause'"},
    {"prune", "use 'wherry container prune', 'wherry image prune' or 'wherry volume prune'"},
    {"pull", "use 'wherry image pull' for one image, or 'wherry deploy --pull' to update a stack"},
    {"service create", "write a Compose file, then run 'wherry deploy'"},
    {"service update", "edit the Compose file, then run 'wherry deploy'"},
    {"set", "edit the Compose file, then run 'wherry deploy'"},
    {"snapshot",
     "use 'wherry volume snapshot' for a volume, or 'wherry backup now' for everything"},
    {"stack", "manage stacks with 'wherry deploy', 'wherry ls' and 'wherry rm'"},
    {"swarm",
     "manage the cluster with 'wherry cluster init', 'wherry node join' and 'wherry node leave'"},
    {"system", "use 'wherry container prune', 'wherry image prune' or 'wherry volume prune'"},
    {"up", "use 'wherry deploy' to run a Compose file"},
    {"update", "use 'wherry container update' to change limits, or 'wherry deploy' to update a "
               "service; 'wherry machine upgrade' updates Wherry"},
};

#define NONE(typed, use)                                                                           \
    {                                                                                              \
        .name = (typed), .kind = ARG_NONE, .value = (use)                                          \
    }

const struct arg_option habit_options[] = {
    /* docker run */
    NONE("ip", "addresses are assigned automatically; a service can request one with ipv4_address: "
               "in its Compose file"),
    NONE("link", "services in the same Compose file reach each other by name"),
    NONE("mac-address", "MAC addresses are assigned automatically"),
    NONE("mount", "use '--volume NAME:/PATH' for a volume or directory, or --tmpfs for a tmpfs"),
    NONE("network-alias", "set aliases: under the service's networks: in the Compose file"),
    NONE("volumes-from", "mount the same volumes with --volume"),
    /* Compose and Swarm */
    NONE("compose-file", "use -f to specify the file"),
    NONE("force-recreate", "use 'wherry restart STACK' to replace all tasks"),
    NONE("remove-orphans", "use --prune to remove services that are not in the file"),
    NONE("replicas",
         "use 'wherry scale SERVICE=NUMBER', or deploy: {replicas: NUMBER} in the Compose file"),
    NONE("with-registry-auth", "use 'wherry image registry login' to log in all nodes"),
    /* kubectl */
    NONE("all-namespaces", "'wherry ls' and 'wherry ps' show all stacks by default"),
    NONE("namespace", "specify the stack, as in 'wherry ps STACK'"),
    NONE("output", "use --json for JSON, or --format to select fields"),
    NONE("selector", "use --filter label=KEY=VALUE"),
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
