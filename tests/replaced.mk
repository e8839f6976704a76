# SPDX-License-Identifier: Apache-2.0
#
# Tests replace functions of these sources when they are linked. Each gets an object of its own, so that its neighbours
# do not inline those functions (deploy/compile/objects.mk).

SEPARATE += $(addprefix base/,clock.c digest.c log.c process_wait.c) \
  $(addprefix store/,apply/apply.c apply/snapshot.c async_apply.c rows.c store.c) \
  $(addprefix cluster/bus/,bus.c bus_join.c bus_link.c bus_peer.c bus_stranger.c) \
  $(addprefix cluster/,pki/identity.c pki/signature.c pki/token.c rpc/server.c) \
  $(addprefix cluster/raft/,consensus.c membership.c proposal.c quiesce.c) \
  $(addprefix runtime/,container/machine_stop.c container/run.c container/sleep.c net/netlink.c replica/old_copy.c replica/replica.c replica/replica_fs.c) \
  $(addprefix node/,api/api.c api/callers.c call/call.c common/job_pools.c images/blobs.c leader/leader.c) \
  $(addprefix cli/git/,git_fetch.c git_sandbox.c) $(addprefix node/ingress/,haproxy.c haproxy_sync.c) \
  $(addprefix node/dns/,dns.c dns_egress.c dns_forward.c resolvers.c) \
  $(addprefix node/member/,heartbeat.c leader_seat.c members.c propose.c space.c) \
  $(addprefix node/peers/,addresses.c exchange.c forward.c portcheck.c read.c) \
  $(addprefix node/task/,agent_jobs.c container_poll.c gates.c health.c lease.c netpaths.c netstate.c netsync.c port_check.c \
  quota_keeper.c reconcile.c report.c slot_gate.c task_drain.c)
