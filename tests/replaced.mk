# SPDX-License-Identifier: Apache-2.0
#
# Tests replace functions of these sources when they are linked. Each gets an object of its own, so that its neighbours
# do not inline those functions (deploy/compile/objects.mk).

SEPARATE += $(addprefix base/,time/clock.c digest.c log.c os/process_wait.c) \
  $(addprefix store/,apply/apply.c apply/snapshot.c db/async_apply.c db/rows.c store.c) \
  $(addprefix cluster/bus/,bus.c bus_join.c bus_measure_latency.c bus_peer.c bus_stranger.c) \
  $(addprefix cluster/,pki/identity.c pki/signature.c pki/token.c rpc/server.c) \
  $(addprefix cluster/raft/,consensus.c membership.c proposal.c quiesce.c) \
  $(addprefix runtime/,container/lifecycle/host_shutdown.c container/lifecycle/run.c container/lifecycle/idle_sleep.c net/netlink.c net/host_survey.c \
    container/lifecycle/checkpoint.c container/lifecycle/live_checkpoint.c drbd/old_copy.c drbd/drbd_copy.c drbd/drbd_copy_fs.c) \
  $(addprefix node/,api/api.c api/callers.c cluster/call/call.c common/job_pools.c image/local/blobs.c \
    cluster/leader/leader.c) \
  $(addprefix cli/git/,git_fetch.c git_sandbox.c) $(addprefix node/network/ingress/,haproxy.c haproxy_sync.c) \
  $(addprefix node/network/dns/,dns.c dns_egress.c dns_forward.c resolvers.c) \
  $(addprefix node/cluster/member/,heartbeat.c leader_placement.c members.c propose.c space.c) \
  $(addprefix node/cluster/peers/,addresses.c exchange.c forward.c portcheck.c read.c) \
  $(addprefix node/task/,agent/agent_jobs.c agent/agent_phase.c container_poll.c gates/gates.c health/health.c gates/lease.c network/netpaths.c \
    network/netstate.c network/netsync.c health/port_check.c quota/quota_keeper.c reconcile.c report.c storage/slot_gate.c \
    agent/task_drain.c health/task_sockets.c)
