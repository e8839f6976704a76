/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/topics.h"

#include "base/buf.h"

#include <string.h>

const struct topic topics[] = {
    {"compose", "writing Compose files, and how Wherry finds them",
     "'wherry deploy' updates the cluster to match a Compose file:\n\n"
     "  services:\n"
     "    web:\n"
     "      image: nginx:1.27\n"
     "      ports: [\"8080:80\"]\n"
     "      volumes: [\"data:/usr/share/nginx/html\"]\n"
     "      deploy: {replicas: 3}\n"
     "  volumes:\n"
     "    data:\n\n"
     "Without -f or COMPOSE_FILE, Wherry looks for compose.yaml, compose.yml,\n"
     "docker-compose.yaml or docker-compose.yml in the current directory. The stack\n"
     "name comes from the command line, COMPOSE_PROJECT_NAME, name: in the file or the\n"
     "directory name, in that order.\n\n"
     "$NAME and ${NAME:-default} are read from the environment, then from .env next to\n"
     "the Compose file. An unsupported key causes an error or a warning with its line\n"
     "number. Run 'wherry plan' to preview a deploy without changing anything.\n",
     "reference/compose.md"},
    {"networking", "service names, published ports and shared networks",
     "Services in a stack reach each other by name, on any node:\n\n"
     "  web              the service: one address in front of its healthy tasks\n"
     "  web.2            its second task\n"
     "  tasks.web        the addresses of all its healthy tasks\n"
     "  web.shop         service web in stack shop, over a shared network\n\n"
     "Published ports (ports: [\"8080:80\"]) are reachable from outside on every node,\n"
     "wherever the service's tasks run.\n\n"
     "Each stack has its own network. To share a network between stacks, run\n"
     "'wherry network create proxy' and add this to each Compose file:\n\n"
     "  networks:\n"
     "    proxy: {external: true}\n\n"
     "Open 7400/tcp, 7400/udp and 4789/udp between nodes, and 7401/tcp for the CLI.\n"
     "Volumes with two copies also need 17400-17655/tcp between their nodes.\n"
     "'wherry network status' shows the connectivity between nodes.\n",
     "guides/networks.md"},
    {"volumes", "where data is stored, and how to back it up and move it",
     "A named volume is a directory on one node, its home: the node where its first\n"
     "task was placed. Tasks that use the volume run there and wait while that node is\n"
     "down; they never start elsewhere with an empty volume. Removing a stack keeps\n"
     "its volumes.\n\n"
     "  wherry volume ls                           list the cluster's volumes\n"
     "  wherry volume export shop_data data.tar\n"
     "  wherry volume import shop_data data.tar\n"
     "  wherry volume move shop_data n3            move it with its data\n"
     "  wherry volume snapshot create shop_data    on XFS and btrfs\n"
     "  wherry volume rm shop_data                 delete it permanently\n"
     "  wherry volume abandon shop_data            stop waiting for lost data\n\n"
     "Shared storage that all nodes can reach, such as NFS (driver_opts:), has no\n"
     "home. A task with a bind mount runs on a node that has the path. A volume with\n"
     "'x-wherry: {copies: 2}' is on two nodes, and its tasks fail over.\n",
     "guides/volumes.md"},
    {"secrets", "passwords and configuration files for services",
     "A secret is a file that the cluster provides to services and always stores\n"
     "encrypted. A config is the same, but is not encrypted:\n\n"
     "  services:\n"
     "    web:\n"
     "      image: nginx\n"
     "      secrets: [db_password]        # /run/secrets/db_password\n"
     "  secrets:\n"
     "    db_password: {file: ./db_password.txt}\n\n"
     "You can also create it separately and declare it as {external: true}:\n\n"
     "  wherry secret create db_password - < db_password.txt\n"
     "  wherry secret update db_password - < new.txt\n\n"
     "With {x-wherry: {generate: 32}} in place of the file, the cluster generates it\n"
     "once. {source: db_password, x-wherry: {env: NAME}} in a service's list makes it\n"
     "a variable. For files that sops has encrypted, see 'wherry secret key --help'.\n\n"
     "Changing the content creates a new version. Services that use it are updated one\n"
     "task at a time, and 'wherry rollback SERVICE' restores the old version.\n",
     "guides/secrets.md"},
    {"updates", "how a deploy updates running tasks, and how to roll back",
     "A deploy replaces only the tasks that changed, one at a time. Each new task is\n"
     "prepared before the old one stops, and the rollout continues only once it is\n"
     "running and healthy.\n\n"
     "  wherry plan                             preview the changes, task by task\n"
     "  wherry deploy                           apply them and wait\n"
     "  wherry service history shop.web         list revisions\n"
     "  wherry rollback shop.web                roll back to the previous revision\n"
     "  wherry service rollout pause shop.web   pause the rollout\n\n"
     "In the Compose file, deploy.update_config sets parallelism, delay, order\n"
     "(stop-first or start-first) and failure_action (pause, continue or rollback). A\n"
     "task with a healthcheck counts as updated once it is healthy; a task without\n"
     "one, once it is running.\n",
     "guides/deploy.md"},
    {"contexts", "managing clusters from another machine",
     "On a node, commands use the local daemon. Remote access requires a token:\n\n"
     "  node#    wherry token create --role deployer --ttl 30d laptop\n"
     "  laptop$  wherry login 192.0.2.1 --name home\n"
     "  laptop$  wherry ls\n\n"
     "Logging in saves the nodes' addresses and the token as a context, and makes it\n"
     "the current one. Commands connect to any of its nodes that responds.\n\n"
     "  wherry context ls                 list contexts\n"
     "  wherry context use work           switch to another context\n"
     "  wherry --context work ls          use a context for one command\n\n"
     "Commands use the first of these that is set: -H, WHERRY_HOST, --context,\n"
     "WHERRY_CONTEXT, your settings file, the current context, the local daemon.\n",
     "operate/security.md"},
    {"settings", "setting default options in a file",
     "Put default options in ~/.config/wherry/config:\n\n"
     "  # applies to all commands\n"
     "  context = home\n\n"
     "  [deploy]\n"
     "  timeout = 15m\n\n"
     "  [ps]\n"
     "  format = {name} {node} {state}\n\n"
     "Each section names a command, such as [volume ls]. Its keys are the command's\n"
     "long options; flags are true or false. /etc/wherry/config sets defaults for all\n"
     "users. An unknown key is an error, reported with its line and column.\n\n"
     "Precedence, highest first: command line, environment (WHERRY_HOST,\n"
     "WHERRY_CONTEXT), your file, the system file. Turn a flag off with\n"
     "'--timestamps=false'. In scripts, set WHERRY_CONFIG=/dev/null to skip both.\n\n"
     "Daemon options are in /etc/default/wherry.\n",
     "reference/configuration.md"},
    {"variables", "environment variables that wherry reads",
     "  WHERRY_HOST             same as --host: ADDRESS[:PORT] or unix:///PATH\n"
     "  WHERRY_TOKEN            same as --token; used with WHERRY_HOST and by 'login'\n"
     "  WHERRY_CONTEXT          same as --context\n"
     "  WHERRY_CONFIG           settings file to use instead of the default two\n"
     "  WHERRY_JSON_ERRORS      if 1, every command also prints its error as JSON\n"
     "  XDG_CONFIG_HOME         contains wherry/ with contexts and settings\n"
     "                          (default ~/.config)\n"
     "  COMPOSE_FILE            Compose files to use when -f is not given\n"
     "  COMPOSE_PROJECT_NAME    stack name, if not given on the command line\n"
     "  COMPOSE_PROFILES        active profiles, separated by commas\n"
     "  NO_COLOR                if not empty, disables colors\n"
     "  TERM                    if 'dumb', progress is printed line by line\n\n"
     "Options override variables. An empty variable counts as unset. You can use any\n"
     "other variable in Compose files.\n",
     "reference/configuration.md"},
    {"formats", "syntax of names, times, durations and sizes",
     "  stack           shop; it means the stack even if a service is called shop\n"
     "  service         shop.web, or web if no other stack or service has that name\n"
     "  task            shop.web.2\n"
     "  duration        30s, 5m, 1h30m; options also accept 30d\n"
     "  time            now, 10m (ago), \"2 hours ago\", 22:00, \"yesterday 22:00\",\n"
     "                  today, 2026-11-27, \"2026-11-27 10:00\", 2026-11-27T10:00:05Z,\n"
     "                  or seconds since 1970. Without Z or +01:00, it is local time.\n"
     "                  A day or a minute means its start, but for --at its end\n"
     "  size            512m, 2g (powers of 1024)\n"
     "  image           nginx, nginx:1.27, registry.example:5000/app@sha256:...\n"
     "  address         192.0.2.1, 192.0.2.1:7401, [2001:db8::1]:7401, host.example\n"
     "  filter          state=running, node!=n2, label=team=web; any --json field.\n"
     "                  Filters on one field are ORed; different fields are ANDed\n\n"
     "List commands accept --json, -q for names only, and --format '{name} {node}'\n"
     "with any --json field.\n\n"
     "Options and arguments can be in any order; '--' ends the options. You can\n"
     "shorten an option to any unique prefix: --det means --detach.\n",
     "reference/configuration.md"},
    {"exit-codes", "exit codes for use in scripts",
     "  0   success\n"
     "  1   failure\n"
     "  2   invalid usage, invalid file, too large or not supported\n"
     "  3   not found\n"
     "  4   already exists\n"
     "  5   conflict with a concurrent change: check and retry\n"
     "  6   permission denied\n"
     "  7   unavailable, busy or no leader: retry later\n"
     "  8   timed out (a deploy continues in the background)\n"
     "  9   outcome unknown: the request may have succeeded\n"
     "  10  corrupt or unsafe data\n"
     "  11  input/output error, or no space left\n"
     "  12  canceled\n"
     "  13  dangerous, and refused because of --strict\n"
     "  70  internal error (a bug)\n\n"
     "'exec' and 'run' exit with the status of their command. 'plan --exit-code' exits\n"
     "with 2 if there are changes, and 'status' with 1 if something needs attention.\n"
     "Errors are printed to standard error as 'wherry: ...'.\n",
     "reference/configuration.md"},
    {"trouble", "diagnosing problems",
     "  wherry status              show problems and how to fix them\n"
     "  wherry why                 explain what is pending, failing or stopped\n"
     "  wherry why shop.web        explain one service, node by node\n"
     "  wherry logs shop.web       show its logs, including those of stopped tasks\n"
     "  wherry cluster events      show what has happened\n"
     "  wherry node ls             list nodes and see which are down\n"
     "  wherry network status      show connectivity between nodes\n"
     "  wherry machine check       check that this machine can be a node\n"
     "  wherry cluster support     collect all of this into an archive to share\n\n"
     "If a machine or its disk has died, run 'wherry node rm NODE'. Then get each of\n"
     "its volumes back with 'wherry volume restore', or go on without it with\n"
     "'wherry volume abandon'. To undo a deploy, run 'wherry rollback STACK'.\n\n"
     "For the daemon's log, see 'journalctl -u wherry' or its standard error.\n",
     "operate/troubleshooting.md"},
    {0},
};

const struct topic *topic_find(const char *name)
{
    for (const struct topic *t = topics; t->name; t++)
        if (strcmp(t->name, name) == 0)
            return t;
    return NULL;
}

void topic_describe(const struct topic *topic, struct buf *out)
{
    buf_puts(out, topic->text);
    if (topic->page)
        buf_printf(out,
                   "\n"
                   "See also %s in the Wherry documentation.\n",
                   topic->page);
}

void topics_list(struct buf *out)
{
    for (const struct topic *t = topics; t->name; t++)
        buf_printf(out, "  %-14s%s\n", t->name, t->summary);
}
