/* SPDX-License-Identifier: Apache-2.0 */
/*
 * advice - what a member's error does not say: the name that was meant, or what to do next.
 *
 *     there is no service 'app.wbe' (did you mean 'app.web'?)
 *
 * Messages of the state (store/) are part of what is replicated and stay as they are; this is where
 * they get the words that help a person.
 */
#ifndef WHERRY_CLI_COMMON_ADVICE_H
#define WHERRY_CLI_COMMON_ADVICE_H

struct cli;
struct err;

/* Add to @err what there is to add. Asks the member which names there are when one was not found;
 * when it does not answer the message stays as it was. */
void advice_add(struct cli *cli, struct err *err);

#endif
