/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/peers/node_label.h"

#include "base/base.h"
#include "node/common/daemon.h"

struct who node_label(const struct daemon *d, int64_t id)
{
    struct who who;
    struct node node;
    char word[24];
    snprintf(word, sizeof(word), "n%" PRId64, id);
    if (!d->store || store_get(d->store, TABLE_NODE, id, &node) < 0) {
        snprintf(who.text, sizeof(who.text), "id %s", word);
        return who;
    }
    if (str_equal(node.name, word))
        str_fill(who.text, sizeof(who.text), word);
    else
        snprintf(who.text, sizeof(who.text), "%.63s (id %s)", str_or_empty(node.name), word);
    record_release(&node_type, &node);
    return who;
}
