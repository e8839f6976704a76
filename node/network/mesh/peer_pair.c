/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/mesh/peer_pair.h"

static bool is_off(const struct pair_facts *facts)
{
    return facts->setting == ENCRYPTION_UNSET || facts->setting == ENCRYPTION_OFF;
}

bool peer_pair_is_required(const struct pair_facts *facts)
{
    return !facts->witness &&
           (facts->setting == ENCRYPTION_ON ||
            (facts->setting == ENCRYPTION_WAN && facts->known && !facts->same_link));
}

bool peer_pair_seals_at_once(const struct pair_state *pair, const struct pair_facts *facts)
{
    return peer_pair_is_required(facts) && facts->known && (!facts->predates || pair->exempt);
}

bool peer_pair_wants(const struct pair_state *pair, const struct pair_facts *facts)
{
    return !facts->witness && (pair->locked || facts->needed || peer_pair_is_required(facts) ||
                               (facts->setting == ENCRYPTION_AUTO && facts->kernels));
}

static void weigh_setting(struct pair_state *pair, const struct pair_facts *facts)
{
    if (!facts->known || facts->setting_ms <= pair->setting_ms)
        return;
    if (is_off(facts) || (facts->setting == ENCRYPTION_WAN && facts->same_link))
        pair->locked = false;
    pair->exempt = false;
    pair->setting_ms = facts->setting_ms;
}

static const struct pair_report *if_current(const struct pair_report *report,
                                            const struct pair_facts *facts)
{
    return report && report->setting_ms == facts->setting_ms ? report : NULL;
}

/* @report is one under the same setting, or NULL. */
static bool is_wanted(const struct pair_state *pair, const struct pair_facts *facts,
                      const struct pair_report *report)
{
    return peer_pair_wants(pair, facts) || (report && report->wants && !facts->witness);
}

bool peer_pair_awaits_answer(const struct pair_state *pair, const struct pair_facts *facts,
                             const struct pair_report *report)
{
    report = if_current(report, facts);
    return pair->stage == PAIR_PLAIN && is_wanted(pair, facts, report) && report && report->ready &&
           facts->handshake;
}

/* @report is one under the same setting, or NULL. */
static enum pair_stage next_stage(const struct pair_state *pair, bool wanted,
                                  const struct pair_facts *facts, const struct pair_report *report)
{
    switch (pair->stage) {
    case PAIR_PLAIN:
        if (peer_pair_seals_at_once(pair, facts))
            return PAIR_SEALED;
        /* A peer that has moved needs no knock as proof: it may refuse plain text already. */
        if ((wanted && report && report->stage != PAIR_PLAIN) ||
            (peer_pair_awaits_answer(pair, facts, report) && facts->answered))
            return PAIR_ENCRYPTED;
        break;
    case PAIR_ENCRYPTED:
        if (wanted && report && report->stage != PAIR_PLAIN)
            return PAIR_SEALED;
        if (!wanted && report && report->stage != PAIR_SEALED)
            return PAIR_PLAIN;
        break;
    case PAIR_SEALED:
        if (!wanted)
            return PAIR_ENCRYPTED;
        break;
    }
    return pair->stage;
}

void peer_pair_step(struct pair_state *pair, const struct pair_facts *facts,
                    const struct pair_report *report)
{
    report = if_current(report, facts);
    weigh_setting(pair, facts);
    pair->exempt |= facts->setting == ENCRYPTION_WAN && facts->same_link;
    const bool wanted = is_wanted(pair, facts, report);
    pair->stage = next_stage(pair, wanted, facts, report);
    pair->locked |= wanted && pair->stage != PAIR_PLAIN && !is_off(facts);
}

bool peer_pair_uses_tunnel(const struct pair_state *pair, const struct pair_facts *facts,
                           const struct pair_report *report)
{
    return pair->stage != PAIR_PLAIN || peer_pair_wants(pair, facts) ||
           (report && (report->wants || report->stage != PAIR_PLAIN));
}
