// SPDX-License-Identifier: Apache-2.0
// What the editors of files share.

/** An edit that a form cannot make safely. The message says why, and the editor is the way out. */
export class Refusal extends Error {}

export function refuse(message) {
  throw new Refusal(message);
}

export const lineEndOf = (text) => text.match(/\r?\n/)?.[0] ?? "\n";
export const lineAt = (text, offset) => text.slice(0, offset).split("\n").length;
export const splice = (text, start, end, inserted) => text.slice(0, start) + inserted + text.slice(end);

/** Where the line begins that has `offset`. A byte order mark is not part of it. */
export const lineStart = (text, offset) => text.slice(0, offset).lastIndexOf("\n") + 1 || +text.startsWith("\ufeff");

/** Where the line after that of `offset` begins. */
export const nextLine = (text, offset) => text.indexOf("\n", offset) + 1 || text.length;
