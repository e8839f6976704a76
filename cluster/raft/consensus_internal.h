/* SPDX-License-Identifier: Apache-2.0 */
/*
 * consensus_internal - what the files of consensus share; for them and their tests only.
 *
 *     consensus.c   the turn, leadership, the progress file, stop, what may be asked
 *     consensus_start.c
 *     shim.c        what stands between libraft and its raft_io: timer, disk
 *     log_mirror.c  what the log has, which libraft keeps to itself
 *     raft_ids.c    node ids and raft ids
 *     shim_promise.c   the record of what was acknowledged
 *     shim_send.c, shim_receive.c   the same for messages
 *     fsm.c         apply, snapshot, restore
 *     apply_queue.c     slow entries are applied on a thread, and later ones wait
 *     proposal.c     proposals: collected, batched, answered
 *     membership.c  add, assign, remove, transfer
 *     quiesce.c        no timer and no heartbeats while nothing changes
 *     pace.c        longer timeouts on slow links and disks
 *     ballot.c      what a candidate does when its election times out
 *     syncs.c       the syncs that block the loop: measured and announced
 *     read.c        reads: confirmed by a majority, answered once applied
 *
 * libraft is entered from four places: its own disk callbacks and timer, consensus_receive(), and
 * the turn. A turn runs before and after the loop polls. It completes sends, starts what was asked
 * for and only then calls users back, so that nothing of theirs runs inside libraft.
 */
#ifndef WHERRY_CLUSTER_RAFT_CONSENSUS_INTERNAL_H
#define WHERRY_CLUSTER_RAFT_CONSENSUS_INTERNAL_H

#include "cluster/log/acknowledged.h"
#include "cluster/log/libraft.h"
#include "cluster/log/log_mirror.h"
#include "cluster/raft/consensus.h"
#include "cluster/raft/pace.h"
#include "cluster/raft/sync_meter.h"
#include "cluster/raft/syncs.h"

#include "base/buf.h"
#include "base/err.h"

#include <raft/uv.h>

struct log_content;

/* Each switch takes one precaution away, to show in a test what it is there for. All false in
 * every program. */
struct consensus_hazards {
    bool unpadded_entries;        /* libraft loses a log with lengths that are no multiple of 8 */
    bool auto_recovery;           /* it renames a damaged segment and goes on without it */
    bool no_barrier;              /* it commits entries of older terms, figure 8 */
    bool no_hold;                 /* the same while the barrier is not on the leader's disk */
    bool candidate_while_install; /* it asks for votes with a log that is not on disk yet */
    bool candidate_while_writing; /* the same, by the voters of before: there are two majorities */
    bool silent_refusals;         /* a refused pre-vote does not say that our term is ahead */
    bool no_pre_vote;             /* a member that was away deposes the leader */
    bool unchecked_snapshot;      /* it has no checksum of a snapshot */
    bool unproven_results;        /* a follower's answer claims all it has on disk */
    bool forgotten_votes;         /* it may vote twice in a term after a power cut */
    bool library_rollback;        /* it crashes rolling membership back, or does not do it */
    bool unconfirmed_reads;       /* a leader that was deposed does not know it */
    bool votes_by_own_log;        /* a member that does not know yet that it votes does not */
    bool reused_term;             /* the only voter leads again in its term, without lost entries */
    bool unexamined_folder;       /* it starts with less than it had, or crashes on it */
};

/* Makes entries slow that are not, in a test. */
struct consensus_slowness {
    unsigned every; /* those whose index is a multiple of this; 0: none */
    unsigned ms;    /* without a loop: how long a slow one takes */
};

/* How a test starts it. */
struct consensus_options {
    /* A disk and clock of the test's own instead of raft_uv; then there need be no loop and the
     * test calls consensus_turn(). Copied. */
    const struct raft_io *io;
    struct consensus_hazards hazards;
    struct consensus_slowness slow;
};

/* What we know of sending to one member. */
struct peer {
    int64_t id;
    raft_time refused_at;      /* when a message was last refused, 0: not lately */
    raft_index large_end;      /* last index of the large AppendEntries under way, 0: none */
    raft_index large_prev;     /* the index before its first */
    raft_time large_deadline;  /* when to take it for lost */
    raft_index snapshot_index; /* of the snapshot under way, 0: none */
    raft_time snapshot_deadline;
    raft_index sent_end;                /* last index that was sent to it */
    raft_index rest;                    /* first entry that was left out of a message, 0: none */
    raft_index matched;                 /* what it has on disk for sure, as it says */
    bool reconnected;                   /* and has not confirmed that again */
    raft_index told_committed;          /* the commit index that it was sent last */
    uint64_t read_round;                /* the newest round in which it confirmed our term */
    raft_term answered_term;            /* the last in which it granted or refused us its vote */
    raft_time heard_at;                 /* while we lead; 0: never */
    struct consensus_position position; /* that it told us last */
};

/* A send that waits for its callback. */
struct sent {
    struct sent *next;
    struct raft_io_send *req;
    raft_io_send_cb cb;
    int status;
};

/* A disk write under way. Kept after a failure until the stop, when libraft may free it safely. */
struct write {
    struct raft_io_append req;
    struct consensus *consensus;
    struct raft_io_append *inner;
    raft_io_append_cb cb;
    uint64_t last;       /* index of its last entry */
    unsigned generation; /* of the log's end when it was begun */
    struct write *next;
};

struct proposal {
    struct proposal *next;
    struct buf encoded;
    consensus_propose_cb cb;
    void *arg;
    int code;
    struct change_result result;
};

/* First and last of a list of proposals. */
struct proposals {
    struct proposal *first, *last;
};

/* First and last of a list of reads. */
struct reads {
    struct read *first, *last;
};

/* One log entry under way. */
struct batch {
    struct raft_apply req;
    struct consensus *consensus;
    struct proposals proposals;
    size_t bytes;
    size_t changes;
    struct batch *next;
};

/* A change of membership that was asked for. */
struct member_change {
    struct member_change *next;
    struct raft_change req;
    struct consensus *consensus;
    enum {
        MEMBER_ADD,
        MEMBER_ASSIGN,
        MEMBER_REMOVE
    } what;
    int64_t id;
    enum consensus_role role;
    consensus_change_cb cb;
    void *arg;
    int code;
};

/* What apply hands to the callback of its entry. */
struct applied {
    struct change_result *results;
    size_t n;
};

/* Entries that wait for the store. */
struct apply_queue {
    struct backlog_entry *first, *last;
    size_t bytes;
    struct backlog_work *work; /* on the first; NULL only when there is none */
};

/* See pace.h. */
struct pace {
    pace_link_cb link; /* NULL: every link is a LAN */
    void *link_arg;
    unsigned election_ms; /* libraft's timeout on a LAN */
    raft_id leader;       /* whom we followed last; 0: we have led since */
    raft_time led_at;     /* when we last knew a leader */
    raft_time leader_due; /* when its silence begins */
    raft_time elected_at; /* when we began to lead */
    unsigned failures;    /* our elections that timed out since we last knew a leader */
};

/* See syncs.h. */
struct syncs {
    syncs_flush_cb flush; /* NULL: we send no notices */
    void *flush_arg;
    raft_time began_at;
    struct sync_meter meter;
    struct sync_notice *notices; /* the last of each connected node */
    size_t notices_n;
};

/* The state of one consensus. */
struct consensus {
    struct consensus_config config; /* its id is our raft id */
    int64_t node_id;
    struct consensus_ids *ids; /* where they differ */
    size_t ids_n;
    char *dir;
    int lock_fd;
    struct consensus_hazards hazards;
    struct consensus_slowness slow;
    struct raft raft;
    struct raft_io io;    /* what libraft calls: the inner one with our functions over it */
    struct raft_io inner; /* the functions it had */
    struct raft_uv_transport transport;
    bool own_disk; /* io is raft_uv's */
    raft_io_close_cb disk_close_cb;
    int disk_close_turns; /* of the loop, until it is called */
    struct raft_fsm fsm;
    raft_io_tick_cb tick;
    raft_io_recv_cb recv;

    /* The turn. */
    uv_prepare_t prepare;
    uv_check_t check;
    uv_idle_t idle;
    uv_timer_t timer; /* libraft's tick, in place of raft_uv's: this one can be stopped */
    int handles;      /* open ones of these */
    bool turning;
    bool started;
    enum {
        RUNNING,
        STOP_ASKED,
        STOPPING,
        RAFT_CLOSED,
        HANDLES_CLOSED
    } phase;
    void (*on_stopped)(void *arg);
    void *stopped_arg;
    bool reluctant; /* does not stand for leadership */
    bool failed;    /* nothing more may be done */
    bool failure_told;
    struct err failure;

    /* Leadership. */
    raft_term barrier_term; /* the term our barrier is for */
    raft_index barrier_index;
    bool barrier_pending;
    struct raft_barrier barrier;
    raft_term ready_term; /* the term in which it was applied */
    int64_t told_leader;
    bool told_ready;
    bool told_any;
    struct raft_transfer transfer;

    /* Following: up to where this term's leader proved our log equal to its own. */
    raft_term proven_term;
    raft_index proven_index;
    raft_time ticked_at;
    int64_t doubted_leader; /* it hung up or missed a beat: we vote for others. 0: none */

    struct pace pace;
    struct syncs syncs;
    struct raft_request_vote ballot; /* our last request for real votes */

    /* Rest. */
    bool resting;
    raft_time rested_at;                      /* a follower's: when the last beat came */
    raft_time quiet_since;                    /* a leader's: since when it stands, undisturbed, */
    struct consensus_position quiet_position; /* here */

    /* The disk is full. */
    bool no_room;
    raft_time led_at; /* when there was a leader last */
    int64_t snapshot_bytes;

    struct log_mirror mirror; /* of raft's log */
    /* The snapshot being written, with the configuration that was committed at its index. */
    bool taking;     /* one of our own, */
    bool installing; /* or one of the leader */
    struct raft_snapshot put;
    unsigned put_trailing;
    bool put_refused; /* by the disk, and libraft does not know */
    struct raft_io_snapshot_put put_req;
    struct raft_io_snapshot_put *put_inner;
    raft_io_snapshot_put_cb put_cb;

    /* A snapshot that was read to be sent. */
    bool fetch_failed;
    raft_term fetched_term;

    /* Sending and writing. */
    struct sent *sent_first, *sent_last;
    unsigned writing; /* appends to the log on disk that are under way */
    struct write *failed_writes;
    struct peer *peers;
    size_t peers_n;
    int64_t rolled_back; /* the node that on_rolled_back is yet to be called for; 0: none */
    struct buf message;
    raft_time complained_at;
    unsigned long complaints;

    /* Proposals and changes of membership. */
    struct proposals pending; /* not proposed yet */
    size_t pending_bytes;
    struct batch *batches; /* under way */
    size_t flying_bytes;
    size_t flying_changes;
    struct proposals done; /* to be answered */
    struct applied applied;
    struct member_change *changes, *changes_done;
    struct member_change *change; /* under way */

    /* Reads. */
    struct reads reads_asked;   /* for the next round */
    struct reads reads_out;     /* the round that is out */
    struct reads reads_awaited; /* their index is known, and not applied here yet */
    struct reads reads_done;    /* to be answered */
    size_t reads_n;             /* all of these */
    int64_t reads_awaited_at;   /* index of the store when the awaited were looked at, 0: anew */
    raft_term read_term;        /* of the round that is out */
    uint64_t read_round;        /* number of the last round */
    int64_t read_index;         /* its commit index */
    raft_time read_asked_at;

    /* Apply and snapshot. */
    struct apply_queue backlog;
    struct buf snapshot; /* the copy of the store that is being written */
    int64_t snapshot_index;
    size_t changes_since_snapshot;
    raft_time snapshot_at; /* when the last one began, or when we started */
    unsigned char snapshot_header[64];
    struct raft_buffer snapshot_bufs[2];

    /* What was acknowledged. */
    int acknowledged_fd;
    struct acknowledged acknowledged;
    raft_term disk_term;      /* the term that libraft has on disk, */
    raft_id disk_vote;        /* and its vote there; 0: none */
    bool has_both_term_files; /* see promise_prepare_next_term() */
    uint64_t disk_last;       /* index of the last entry that was given to the disk */
    unsigned disk_generation; /* goes up when the log's end is cut off */
    /* Writes that are on disk, of which libraft hears once they are in that record. */
    struct write *recording;
    size_t recording_n; /* how many of them record_work covers */
    bool record_busy;
    uv_work_t record_work;
    struct write record_target;
    struct err record_err;

    /* gate.c */
    int64_t epoch;
    int64_t cut_off_by; /* the epoch that went on without us, 0: none */
    bool cut_off_told;
    raft_time epoch_told_at; /* to a member of an earlier one */

    /* The progress file. */
    int64_t progress_saved;
    int64_t progress_writing; /* 0: no write under way */
    raft_time progress_dirty_at;
    int64_t progress_sync_ms; /* how long the last write took */
    uv_work_t progress_work;
    struct err progress_err;
};

/* As consensus_start() with what a test may set. */
int consensus_start_with(const struct consensus_config *config,
                         const struct consensus_options *options, struct consensus **ret_consensus,
                         struct err *err);

/* One turn: see above. With a loop it comes by itself. */
void consensus_turn(struct consensus *consensus);

/* Have a turn soon. */
void consensus_wake(struct consensus *consensus);

/* Something failed for good: tell the user in the next turn, do nothing more. */
void consensus_fail(struct consensus *consensus, const struct err *err);

/* Look at libraft's state after it ran: a new leadership, a failure. */
void consensus_after_raft(struct consensus *consensus);

/* Our code for one of libraft's. */
int consensus_code(int raft_code);

/* Open the handles that make turns, when there is a loop. */
void consensus_open_handles(struct consensus *consensus);

/* Free everything, once raft and the handles are closed or were never opened. */
void consensus_free(struct consensus *consensus);

/* shim.c */

/* Put our functions over those of consensus->io. */
void shim_install(struct consensus *consensus);
/* The consensus that @io belongs to. */
struct consensus *shim_consensus(struct raft_io *io);
/* True while a snapshot from the leader is written. */
bool shim_is_installing(const struct consensus *consensus);
/* False while a part of our log is not on disk. libraft's log has it already, and a candidate would
 * ask for votes with it; but a change of membership in it holds here only once it is written, so
 * the votes would be counted by the voters of before, among whom there may be another majority. */
bool shim_may_stand(const struct consensus *consensus);
/* Tick in @in_ms, and every heartbeat from then on; 0: never. A test's disk ticks by itself. */
void shim_set_timer(struct consensus *consensus, raft_time in_ms);
/* Return true if our configuration makes us a voter. */
bool shim_has_vote(const struct raft *raft);
/* Stop believing in our leader, so that we vote for another. For a follower. */
void shim_forget_leader(struct raft *raft);
/* Tell libraft that @write has ended with @status, and free it. */
void shim_finish_write(struct write *write, int status);
/* Free what the shim holds. */
void shim_release(struct consensus *consensus);

/* Once per turn of the loop: tell raft that its disk is closed, when it is time. */
void shim_pass_on_close(struct consensus *consensus);

/* quiesce.c */

/* Give libraft its timer back. Fine when we do not rest. */
void quiesce_end(struct consensus *consensus);
/* A tick is due. True: it is not for libraft. */
bool quiesce_skips_tick(struct consensus *consensus);
/* Before libraft gets @message. */
void quiesce_on_message(struct consensus *consensus, const struct raft_message *message);

/* pace.c */

/* The slack of the link to raft id @id; 0 if it is not connected. */
raft_time pace_slack(const struct consensus *consensus, raft_id id);
/* Our leader's silence counts from @at. */
void pace_expect_leader(struct consensus *consensus, raft_time at);
/* A tick is due. True: it is not for libraft, which would start an election too early. */
bool pace_skips_tick(struct consensus *consensus);
/* Return true shortly after a slow sync. A pre-vote that waited for it would end the election that
 * our vote has just decided. */
bool pace_ignores_pre_votes(struct consensus *consensus);

/* ballot.c */

/* Return true while we are a candidate that has asked for real votes. */
bool ballot_is_open(const struct consensus *consensus);
/* Record a request for votes that we send, or an answer that we get. */
void ballot_on_request(struct consensus *consensus, const struct raft_request_vote *request);
void ballot_on_result(struct consensus *consensus, const struct raft_message *message);
/* Call this when an open ballot has timed out. It returns true if it has asked again. Otherwise
 * libraft must get the tick, and starts over. */
bool ballot_extend(struct consensus *consensus);

/* syncs.c */

/* Call these around @count syncs on the loop. */
void syncs_begin(struct consensus *consensus);
void syncs_end(struct consensus *consensus, unsigned count);
/* Record that node @id says that it is @blocked, or no longer. */
void syncs_on_notice(struct consensus *consensus, int64_t id, bool blocked);
/* Drop the notice of node @id. */
void syncs_forget_node(struct consensus *consensus, int64_t id);

/* raft_ids.c */

/* The raft id of a node, and the node of a raft id; negative for the raft id of a lost log. */
int64_t ids_raft(const struct consensus *consensus, int64_t node_id);
int64_t ids_node(const struct consensus *consensus, int64_t raft_id);
/* config.send to the node that has @raft_id. */
int ids_send(struct consensus *consensus, int64_t raft_id, bool bulk, const void *data, size_t len);

/* shim_promise.c */

/* Open the record of what was acknowledged; a new one is made to match @content. */
int promise_open(struct consensus *consensus, bool known, const struct log_content *content,
                 struct err *err);
/* The disk wrote the entries up to @write->last. Record that, on libuv's pool if there is a loop,
 * and then call shim_finish_write(), in order. */
void promise_written(struct consensus *consensus, struct write *write);
/* The log was replaced, so the writes that wait need no record: finish them now. */
void promise_skip_writes(struct consensus *consensus);
/* Before the log is cut behind @last, or replaced by a snapshot of it: promise no more than that.
 */
int promise_lower(struct consensus *consensus, uint64_t last);
/* A snapshot of the leader, up to @index, is on disk. */
void promise_snapshot(struct consensus *consensus, uint64_t index);
/* Before libraft's bootstrap writes the first term, and after. */
int promise_bootstrap(struct consensus *consensus, struct err *err);
void promise_bootstrapped(struct consensus *consensus);
/* libraft writes the term and the vote to two files in turn, and creates each when it first needs
 * it, which fails on a full disk. Have it create the second one now. Call this whenever disk_term
 * or disk_vote was set. */
void promise_prepare_next_term(struct consensus *consensus);
/* raft_io's set_term and set_vote. */
int promise_set_term(struct raft_io *io, raft_term term);
int promise_set_vote(struct raft_io *io, raft_id vote);

/* shim_send.c */

/* raft_io's send. */
int shim_send(struct raft_io *io, struct raft_io_send *req, const struct raft_message *message,
              raft_io_send_cb cb);
/* raft_io's snapshot_get. */
int shim_snapshot_get(struct raft_io *io, struct raft_io_snapshot_get *req,
                      raft_io_snapshot_get_cb cb);
/* Member @id answered: let libraft go on with what was left out for its sake. */
void shim_send_rest(struct consensus *consensus, raft_id id);
/* Call back for all sends so far. */
void shim_complete_sends(struct consensus *consensus, int status);
/* What we know of member @id; made when new. Borrowed until the next call. */
struct peer *shim_peer(struct consensus *consensus, int64_t id);
/* What was under way to raft id @id was lost with its connection. */
void shim_on_reconnect(struct consensus *consensus, int64_t id);
/* A new term in which we lead: nothing is under way. */
void shim_reset_peers(struct consensus *consensus);

/* Tell the members that have all we have what of it is committed, if they were not told: libraft
 * would say it with the next heartbeat, and whoever waits there for his change would wait that
 * long. Under load the next entries say it. */
void shim_announce_commit(struct consensus *consensus);

/* gate.c */

/* Read our epoch. */
int gate_open(struct consensus *consensus, struct err *err);
/* What config.send does, for messages of our epoch. */
int gate_send(struct consensus *consensus, int64_t to, bool bulk, const void *data, size_t len);
/* A message as it came: true when it is of ours; *@data and *@len are what is in it then. */
bool gate_receive(struct consensus *consensus, int64_t from, const void **data, size_t *len);
/* Tell the user that we are cut off, once. */
void gate_deliver(struct consensus *consensus);

/* shim_receive.c */

/* A decoded message: check it against our state, then hand it to raft. Takes it over. */
void shim_receive(struct consensus *consensus, struct raft_message *message);
/* Log a message that was dropped, at most one line a second. */
void shim_complain(struct consensus *consensus, int64_t from, const char *why);

/* fsm.c */

void fsm_init(struct consensus *consensus);
/* Before libraft has what was loaded: restore @snapshot (or NULL) and apply the entries from @first
 * on up to the index known to be committed. A failure is consensus->failure. */
void fsm_load(struct consensus *consensus, const struct raft_snapshot *snapshot, raft_index first,
              const struct raft_entry *entries, size_t n);
/* When libraft has started: it need not apply them again. ERR_CORRUPT: the log lacks some. */
int fsm_pass_known(struct consensus *consensus, struct err *err);
/* Return true if the disk has room for a snapshot of about @bytes. One that cannot be written is
 * fatal, so it is put off until there is room. */
bool fsm_snapshot_fits(const struct consensus *consensus, int64_t bytes);
/* @n changes were applied since the last count, 0: a snapshot begins. Says to libraft when the next
 * one is due. */
void fsm_count_changes(struct consensus *consensus, size_t n);
/* Apply the batch of entry @index now, unless we have failed. Its results are consensus->applied.
 */
void fsm_apply(struct consensus *consensus, int64_t index, const void *batch, size_t len);
/* Before and after entry @index is applied in another way; @err is why it was not, or NULL. */
void fsm_forget_results(struct consensus *consensus);
void fsm_note_applied(struct consensus *consensus, int64_t index, struct err *err);
/* Tell the store of entries that were not for it. */
void fsm_advance(struct consensus *consensus);
/* Free what the fsm holds. */
void fsm_release(struct consensus *consensus);

/* apply_queue.c */

/* libraft applies entry @index. True: a copy waits. False: the caller applies it now. */
bool apply_queue_take(struct consensus *consensus, int64_t index, const void *batch, size_t len);
/* The entry that libraft applied last was proposed as @batch. True: it waits, and propose_applied()
 * follows. */
bool apply_queue_hold(struct consensus *consensus, struct batch *batch);
/* Apply all that waits, however long it takes. */
void apply_queue_finish(struct consensus *consensus);
/* Without a loop: end the work that is due. */
void apply_queue_turn(struct consensus *consensus);
/* @index, or the one before the first that waits. */
raft_index apply_queue_limit(const struct consensus *consensus, raft_index index);

/* proposal.c */

/* The store has the entry of @batch, whose results are consensus->applied, or we have failed. */
void propose_applied(struct batch *batch);
/* Append what is pending to the log, or refuse it when we do not lead. */
void propose_flush(struct consensus *consensus);
/* Answer what is done. True when something was. */
bool propose_deliver(struct consensus *consensus);
/* Give up what is pending with @code. */
void propose_give_up(struct consensus *consensus, int code);

/* membership.c */

/* Start what was asked for. */
void membership_flush(struct consensus *consensus);
/* Answer what is done. True when something was. */
bool membership_deliver(struct consensus *consensus);
/* Give up what was not started. */
void membership_give_up(struct consensus *consensus, int code);

/* read.c */

/* Begin, repeat or end a round; find what is applied now. */
void reads_flush(struct consensus *consensus);
/* True if a round is out for so long that its question may be lost. */
bool reads_are_late(struct consensus *consensus);
/* Answer what is done. True when something was. */
bool reads_deliver(struct consensus *consensus);
/* Give up all of them with @code. */
void reads_give_up(struct consensus *consensus, int code);
/* Send a notice of syncs.h to raft id @to. Returns what gate_send() does. */
int reads_send_sync_notice(struct consensus *consensus, int64_t to, bool blocked);
/* True for a message of reads; the others are raft's. */
bool reads_is_message(const void *data, size_t len);
/* A message of reads from member @from; hostile until checked. */
void reads_receive(struct consensus *consensus, int64_t from, const void *data, size_t len);

#endif
