/* SPDX-License-Identifier: Apache-2.0 */
#include "tenant_requests.h"

#define HEX_32       "0123456789abcdef0123456789abcdef"
#define OTHER_HEX_32 "fedcba9876543210fedcba9876543210"
#define UPLOAD       "0123456789abcdef"
#define DIGEST       "sha256:" HEX_32 HEX_32

#define NAMED(object)    "{'name':'<" object ">'}"
#define ACT(object, how) "{'name':'<" object ">','action':'" how "'}"
#define SESSION(more)    "{'node_id':<node-id>,'session':'<session>'" more "}"
#define TUNNEL           "{'node_id':<node-id>,'tunnel':'<nonce>'}"
#define SOURCE(name)     "{'name':'" name "','adopt':true,'settings':{'url':'https://git.test/none'}}"
#define DEPLOY(stack, keys)                                                                        \
    "{'name':'" stack "','project':'elsewhere','adopt':true,'networks':['default'],"               \
    "'services':[{'name':'extra','spec':{'image':'example/tool:1','replicas':1" keys "}}]}"

#define ROW(method, gets, json)                                                                    \
    {                                                                                              \
        method, gets, json                                                                         \
    }

/* A list without a filter, and with that of a stack and of a service. */
#define LIST(method)                                                                               \
    ROW(method, GETS_ITS_OWN, "{}"), ROW(method, GETS_NO_ROWS, NAMED("stack")),                    \
        ROW(method, GETS_NO_ROWS, NAMED("service"))

#define CONTAINER(method, gets, more) ROW(method, gets, "{'container':'<container>'" more "}")

const struct tenant_request tenant_requests[] = {
    /* The cluster as a whole. */
    {"cluster.status", GETS_ITS_OWN, "{}"},
    {"cluster.health", GETS_ITS_OWN, "{}"},
    {"cluster.wait", GETS_ITS_OWN, "{}"},
    {"cluster.session", GETS_ITS_OWN, "{}"},
    {"cluster.inspect", GETS_ITS_OWN, "{}"},
    {"quota.list", GETS_ITS_OWN, "{}"},
    {"node.list", GETS_ITS_OWN, "{}"},
    {"node.inspect", GETS_ITS_OWN, NAMED("node")},
    {"page.link", GETS_ITS_OWN, "{}"},
    {"page.login", GETS_NO_CHANGE, "{}"},
    {"page.logout", GETS_NO_CHANGE, "{}"},
    {"page.rights", GETS_ITS_OWN, "{}"},
    LIST("event.list"),
    {"event.list", GETS_ITS_OWN, NAMED("node")},
    {"usage.history", GETS_ITS_OWN, "{}"},
    {"usage.history", GETS_NO_READ, NAMED("stack")},
    {"usage.list", GETS_ITS_OWN, "{'node':'<node>'}"},
    {"usage.list", GETS_NO_ROWS, "{'node':'<node>','name':'<stack>'}"},
    {"stack.usage", GETS_ITS_OWN, "{}"},
    {"stack.usage", GETS_NO_READ, NAMED("stack")},

    /* Services and their logs. */
    LIST("service.list"),
    LIST("service.why"),
    LIST("service.load"),
    LIST("task.list"),
    LIST("job.list"),
    LIST("slot.list"),
    {"job.list", GETS_NO_ROWS, NAMED("job")},
    {"service.inspect", GETS_NO_READ, NAMED("service")},
    {"service.history", GETS_NO_READ, NAMED("service")},
    {"service.foresee", GETS_NO_READ, "{'action':'scale','name':'<service>','replicas':2}"},
    {"service.foresee", GETS_NO_READ, ACT("service", "restart")},
    {"service.foresee", GETS_NO_READ, ACT("service", "rollback")},
    {"service.foresee", GETS_NO_READ, ACT("stack", "restart")},
    {"service.foresee", GETS_NO_READ, ACT("stack", "rollback")},
    {"stack.history", GETS_NO_READ, NAMED("stack")},
    {"stack.diff", GETS_NO_READ, NAMED("stack")},
    {"stack.files", GETS_NO_READ, NAMED("stack")},
    {"service.foresee", GETS_ITS_OWN, ACT("node", "drain")},
    {"image.outdated", GETS_ITS_OWN, "{'cached':true}"},
    {"image.outdated", GETS_NO_ROWS, "{'cached':true,'name':'<stack>'}"},
    {"logs.read", GETS_NO_READ, "{'task_id':<task-id>}"},
    {"logs.read", GETS_NO_READ, "{'task_id':<task-id>,'kept_on':'<node>'}"},
    {"logs.kept", GETS_ITS_OWN, "{'node':'<node>','all':true}"},
    {"logs.kept", GETS_NO_ROWS, "{'node':'<node>','all':true,'name':'<stack>'}"},

    /* Networks, sites and secrets. */
    {"network.list", GETS_ITS_OWN, "{}"},
    {"network.list", GETS_ITS_OWN, "{'name':'common'}"},
    {"network.list", GETS_NO_ROWS, NAMED("network")},
    {"egress.list", GETS_ITS_OWN, "{}"},
    {"egress.list", GETS_NO_ROWS, NAMED("stack")},
    {"ingress.list", GETS_ITS_OWN, "{}"},
    {"ingress.list", GETS_NO_ROWS, NAMED("stack")},
    {"ingress.log", GETS_ITS_OWN, "{'node':'<node>'}"},
    {"ingress.log", GETS_NO_ROWS, "{'host':'<host>'}"},
    {"ingress.pause", GETS_NO_CHANGE, "{'host':'<host>'}"},
    {"ingress.weight", GETS_NO_CHANGE, "{'weights':[{'service':'<routed>','percent':100}]}"},
    {"site.inspect", GETS_NO_READ, NAMED("host")},
    {"content.list", GETS_ITS_OWN, "{'kind':'secret'}"},
    {"content.list", GETS_ITS_OWN, "{'kind':'config'}"},
    {"content.list", GETS_NO_ROWS, "{'kind':'secret','name':'<secret>'}"},
    {"content.list", GETS_NO_ROWS, "{'kind':'config','name':'<config>'}"},
    {"age.list", GETS_ITS_OWN, "{}"},
    {"age.create", GETS_NO_CHANGE, "{}"},
    {"age.create", GETS_NO_CHANGE, "{'stack':'<stack>'}"},
    /* Nobody can guess a recipient, so whoever sends one knows that it exists. */
    {"age.unwrap", GETS_NO_READ | MAY_TELL | IS_DENIED,
     "{'keys':[{'key':'<recipient>','value':'x'}]}"},

    /* Storage and backups. A request for a backup without names would back up the tenant. */
    {"volume.list", GETS_ITS_OWN, "{'node':'<node>'}"},
    {"volume.locate", GETS_ITS_OWN, "{}"},
    {"volume.locate", GETS_NO_ROWS, "{'volume':'<volume>'}"},
    {"volume.inspect", GETS_NO_READ, "{'node':'<node>','volume':'<volume>'}"},
    {"storage.check", GETS_ITS_OWN, NAMED("stack")},
    {"offsite.list", GETS_ITS_OWN, "{}"},
    {"offsite.progress", GETS_ITS_OWN, "{'node':'<node>'}"},
    {"offsite.snapshots", GETS_ITS_OWN, "{}"},
    {"offsite.snapshots", GETS_NO_ROWS, NAMED("stack")},
    {"offsite.snapshots", GETS_NO_ROWS, NAMED("backup")},
    {"offsite.request", GETS_NO_CHANGE, "{'action':'backup','names':['<backup>']}"},
    {"offsite.request", GETS_NO_CHANGE, "{'action':'backup','names':['<stack>']}"},
    {"offsite.request", GETS_NO_CHANGE, "{'action':'verify'}"},
    {"offsite.request", GETS_NO_CHANGE, "{'action':'prune'}"},

    /* What comes before a deploy. The tenant only plans for its own stack, and a plan reports some
       refusals as warnings. It may learn that a name is taken. */
    {"stack.plan", GETS_NO_READ, DEPLOY("<stack>", "")},
    {"stack.plan", GETS_ITS_OWN, DEPLOY("tenant", ",'ports':[{'target':80,'published':<port>}]")},
    {"stack.plan", GETS_NO_READ | MAY_TELL,
     DEPLOY("tenant", ",'mounts':[{'kind':'volume','source':'<volume>','target':'/v'}]")},
    {"stack.plan", GETS_NO_READ | MAY_TELL,
     DEPLOY("tenant", ",'secrets':[{'source':'<secret>','target':'/s'}]")},
    {"stack.plan", GETS_NO_READ | MAY_TELL,
     DEPLOY("tenant", ",'configs':[{'source':'<config>','target':'/c'}]")},
    {"stack.plan", GETS_ITS_OWN | MAY_TELL,
     DEPLOY("tenant", ",'networks':[{'network':'<network>','full':true}]")},
    {"stack.plan", GETS_NO_READ,
     DEPLOY("tenant",
            ",'networks':[{'network':'default'}],'routes':[{'host':'<host>','port':80}]")},
    {"compose.inspect", GETS_NO_READ, NAMED("stack")},
    {"compose.start", GETS_ITS_OWN, "{'stack':'<stack>','text':'services: {}'}"},
    {"template.start", GETS_ITS_OWN, "{'name':'wordpress','stack':'<stack>'}"},
    {"compose.progress", GETS_NO_READ, "{'job':'<nonce>'}"},
    {"files.look", GETS_NO_READ, "{'stack':'<stack>','folder':'/root/<stack>'}"},
    {"files.look", GETS_ITS_OWN, "{'stack':'tenant','folder':'/root/<stack>'}"},
    {"files.offer", GETS_ITS_OWN, "{'digest':'" DIGEST "'}"},
    {"files.upload", GETS_ITS_OWN, "{'data':'00','beats':true}"},
    {"files.put", GETS_NO_CHANGE, "{'digest':'" DIGEST "','upload':'" UPLOAD "'}"},
    {"files.fetch", GETS_ITS_OWN, "{'node':'<node>','digest':'" DIGEST "'}"},
    {"files.compare", GETS_NO_READ,
     "{'node':'<node>','stack':'<stack>','volume':'<volume>','digest':'" DIGEST "'}"},
    {"files.compare", GETS_NO_READ,
     "{'node':'<node>','stack':'tenant','volume':'<volume>','digest':'" DIGEST "'}"},
    {"stack.cancel", GETS_NO_CHANGE, "{'stack':'<stack>'}"},
    {"build.find", GETS_NO_READ, "{'stack':'<stack>'}"},
    {"build.start", GETS_NO_CHANGE, "{'order':{'stack':'<stack>','image':'<stack>-extra:1'}}"},
    {"build.read", GETS_NO_READ, "{'id':'<nonce>'}"},

    /* Inside containers. The session and the tunnel are an admin's. Ending one always succeeds,
       even if there is none for the caller. Nobody can guess the ID of a session. */
    {"exec.start", GETS_NO_CHANGE, "{'task_id':<task-id>,'name':'" HEX_32 "','argv':['true']}"},
    CONTAINER("exec.start", GETS_NO_CHANGE,
              ",'node':'<node>','name':'" OTHER_HEX_32 "','argv':['true']"),
    {"exec.start", GETS_NO_CHANGE,
     "{'container':'<standalone>','name':'" HEX_32 "','argv':['true']}"},
    {"container.inspect", GETS_NO_READ, "{'container':'<standalone>'}"},
    {"attach.start", GETS_NO_READ, "{'task_id':<task-id>}"},
    {"session.read", GETS_NO_READ, "{'node_id':<node-id>,'session':'t<task-id>/" OTHER_HEX_32 "'}"},
    {"session.read", GETS_NO_READ | MAY_TELL, SESSION("")},
    {"session.write", GETS_NO_CHANGE | MAY_TELL, SESSION(",'rows':20,'columns':80")},
    {"session.end", GETS_ITS_OWN, SESSION("")},
    {"port.connect", GETS_NO_READ, "{'task_id':<task-id>,'tunnel':'" HEX_32 "'}"},
    {"port.read", GETS_NO_READ, TUNNEL},
    {"port.write", GETS_NO_CHANGE, TUNNEL},
    {"port.end", GETS_ITS_OWN, TUNNEL},
    {"container.list", GETS_ITS_OWN, "{'node':'<node>'}"},
    {"container.stats", GETS_ITS_OWN, "{'node':'<node>'}"},
    CONTAINER("container.list", GETS_NO_ROWS, ""),
    CONTAINER("container.stats", GETS_NO_ROWS, ""),
    CONTAINER("container.inspect", GETS_NO_READ, ""),
    CONTAINER("container.top", GETS_NO_READ, ""),
    CONTAINER("container.logs", GETS_NO_READ, ""),
    CONTAINER("container.wait", GETS_NO_READ, ""),
    CONTAINER("container.diff", GETS_NO_READ, ""),
    CONTAINER("container.look", GETS_NO_READ, ",'path':'/'"),
    CONTAINER("container.copy_out", GETS_NO_READ, ",'path':'/'"),
    CONTAINER("container.job", GETS_NO_READ, ",'job':'<nonce>'"),
    CONTAINER("container.read", GETS_NO_READ, ",'upload':'" UPLOAD "'"),
    CONTAINER("container.upload", GETS_ITS_OWN, ",'data':'00'"), /* only to its node */
    CONTAINER("container.copy_in", GETS_NO_CHANGE, ",'path':'/','upload':'" UPLOAD "'"),
    CONTAINER("container.update", GETS_NO_CHANGE, ",'set':1,'cpu_milli':500"),
    CONTAINER("container.pause", GETS_NO_CHANGE, ""),
    CONTAINER("container.resume", GETS_NO_CHANGE, ""),
    CONTAINER("container.checkpoint", GETS_NO_CHANGE, ",'name':'one','leave_running':true"),
    CONTAINER("container.signal", GETS_NO_CHANGE, ",'signal':'HUP'"),

    /* Git sources. */
    {"git.list", GETS_ITS_OWN, "{}"},
    {"git.list", GETS_NO_ROWS, NAMED("source")},
    {"git.webhook", GETS_NO_CHANGE, NAMED("source")},
    {"git.sync", GETS_NO_CHANGE, NAMED("source")},
    {"git.pause", GETS_NO_CHANGE, NAMED("source")},
    {"git.resume", GETS_NO_CHANGE, NAMED("source")},
    {"git.set", GETS_NO_CHANGE, SOURCE("<source>")},
    {"git.remove", GETS_NO_CHANGE, NAMED("source")},

    /* Changes of services and stacks. */
    {"task.move", GETS_NO_CHANGE, NAMED("task")},
    {"slot.act", GETS_NO_CHANGE, ACT("slotted", "recover")},
    {"slot.act", GETS_NO_CHANGE, ACT("slotted", "renew")},
    {"service.scale", GETS_NO_CHANGE, "{'name':'<service>','replicas':2}"},
    {"service.act", GETS_NO_CHANGE, ACT("job", "run")},
    {"service.act", GETS_NO_CHANGE, ACT("job", "cancel")},
    {"service.act", GETS_NO_CHANGE, ACT("service", "restart")},
    {"service.act", GETS_NO_CHANGE, ACT("service", "pause")},
    {"service.act", GETS_NO_CHANGE, ACT("service", "resume")},
    {"service.act", GETS_NO_CHANGE, ACT("service", "back")},
    {"service.halt", GETS_NO_ROWS, "{'node':'<node>','services':['<service>']}"},
    {"service.act", GETS_NO_CHANGE, ACT("service", "stop")},
    {"service.act", GETS_NO_CHANGE, ACT("service", "start")},
    {"service.act", GETS_NO_CHANGE, ACT("service", "remove")},
    {"stack.deploy", GETS_NO_CHANGE, DEPLOY("<stack>", "")},
    {"stack.remove", GETS_NO_CHANGE, NAMED("stack")},
    {"stack.act", GETS_NO_CHANGE, "{'names':['<stack>'],'action':'stop'}"},
    {"stack.act", GETS_NO_CHANGE, "{'names':['tenant','<service>'],'action':'restart'}"},
    {"stack.rollback", GETS_NO_CHANGE, NAMED("stack")},
    {"stack.rollback", GETS_NO_CHANGE, NAMED("service")},
    {"git.add", GETS_NO_CHANGE, SOURCE("<stack>")},
    {"content.remove", GETS_NO_CHANGE, "{'kind':'config','name':'<config>'}"},
    {"content.remove", GETS_NO_CHANGE, "{'kind':'secret','name':'<secret>'}"},
    {"volume.remove", GETS_NO_CHANGE, "{'node':'<node>','volume':'<volume>'}"},
    {"network.remove", GETS_NO_CHANGE, NAMED("network")},
    {0},
};
