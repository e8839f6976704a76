// SPDX-License-Identifier: Apache-2.0
// From the bytes of logs.read (the CRI format, runtime/container/inspect/log.h) to lines of plain text with colours.

const LINE_MAX = 8192;
// ECMA-48: control sequences, control strings, other escapes, and control characters but for the tab.
const ESCAPE = /\x1b\[([0-?]*)[ -/]*([@-~])|\x1b[\]P^_][^\x07\x1b]*|\x1b[ -/]*[0-~]|[\0-\x08\n-\x1f\x7f]/g;

function colourAfter(parameters, colour) {
  const codes = parameters.split(";").map(Number);
  for (let i = 0; i < codes.length; i++) {
    const code = codes[i];
    if (code === 0 || code === 38 || code === 39) colour = 0;
    if (code === 38 || code === 48) i += codes[i + 1] === 5 ? 2 : 4;
    if ((code >= 30 && code <= 37) || (code >= 90 && code <= 97)) colour = (code % 10) % 7;
  }
  return colour;
}

/** `[{text, colour}]`, with colours 1 to 6 or 0 for none. All other escapes are dropped. */
export function coloured(raw) {
  const parts = [];
  let colour = 0,
    at = 0;
  for (const match of raw.matchAll(ESCAPE)) {
    parts.push({ text: raw.slice(at, match.index), colour });
    at = match.index + match[0].length;
    if (match[2] === "m") colour = colourAfter(match[1], colour);
  }
  return [...parts, { text: raw.slice(at), colour }].filter((part) => part.text);
}

/** Reads one task's log, piece by piece. */
export class LogReader {
  begun = {}; // by stream: a line whose end has not come yet

  /** The lines that `bytes` completes: `[{time, stream, text, parts}]`. Times sort as text. */
  take(bytes) {
    const lines = [];
    for (const record of new TextDecoder().decode(bytes).split("\n")) {
      const [, time, stream, tag, rest] = record.match(/^(\d\S+) (stdout|stderr) ([FP]) ?(.*)$/s) ?? [];
      if (!time) continue;
      this.begun[stream] = { time, raw: (this.begun[stream]?.raw ?? "") + rest };
      if (tag === "F" || this.begun[stream].raw.length > LINE_MAX) lines.push(this.end(stream));
    }
    return lines;
  }

  /** Lines that were left open, such as a prompt or the last words before a crash. */
  flush() {
    return Object.keys(this.begun).map((stream) => this.end(stream));
  }

  end(stream) {
    const { time, raw } = this.begun[stream];
    const parts = coloured(raw);
    delete this.begun[stream];
    return { time, stream, parts, text: parts.map((part) => part.text).join("") };
  }
}
