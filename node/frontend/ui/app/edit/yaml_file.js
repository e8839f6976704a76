// SPDX-License-Identifier: Apache-2.0
// Changes single nodes of a YAML file by replacing their source, so that all other bytes stay.
//
// The library only reads. Each change returns a new text, after it has checked that the rest still means the same.
import { lineAt, lineEndOf, lineStart, nextLine, refuse, splice } from "./text.js";

// What some reader of YAML takes for anything but text. A whole number comes back as it was written.
const TYPED = /^(~|null|true|false|yes|no|on|off|y|n|[-+.\d][\d_.:eE+-]*|0[xob].*|\d{4}-\d\d?-\d.*)$/i;
const WHOLE = /^(0|[1-9]\d{0,14})$/;
const PLAIN = /^[\p{L}\w/$]([\p{L}\w./@+=:$%&?*!~^;()<>| -]*[\p{L}\w./@+=$%&*!~^;()<>|-])?$/u;
const UNPRINTABLE = /[\p{Cc}\u2028\u2029\ufeff]/gu;

/** `text` as a scalar, in the style of the node `like` if that can hold it. */
function scalar(text, like = { type: "PLAIN" }) {
  const keepsType =
    !TYPED.test(text) || WHOLE.test(text) || (typeof like.value === "boolean" && /^(true|false)$/.test(text));
  if (like.type === "PLAIN" && PLAIN.test(text) && !text.includes(": ") && keepsType) return text;
  if (like.type === "QUOTE_SINGLE" && !text.match(UNPRINTABLE)) return `'${text.replaceAll("'", "''")}'`;
  return JSON.stringify(text).replace(UNPRINTABLE, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

const inFlow = ([key, ...keys], text) => `${scalar(key)}: ${keys.length ? `{${inFlow(keys, text)}}` : scalar(text)}`;

export class YamlFile {
  #yaml;
  #parents = new Map(); // node → {collection, item}; an item is a pair, or in a list the node itself
  #targets = new Map(); // alias → node
  #leaves = [];

  /** `yaml` is the library. */
  constructor(yaml, name, text) {
    const doc = yaml.parseDocument(text, { uniqueKeys: false, merge: false });
    this.#yaml = yaml;
    Object.assign(this, { name, text, root: doc.contents });
    if (doc.errors.length) refuse(`The form cannot read ${name}, line ${lineAt(text, doc.errors[0].pos[0])}.`);
    this.#index(doc.contents, "", new Map());
  }

  #index(node, path, anchors) {
    if (!node) return;
    if (node.anchor) anchors.set(node.anchor, node);
    if (this.isAlias(node))
      this.#targets.set(node, anchors.get(node.source) ?? refuse(`${this.name} needs the anchor &${node.source}.`));
    if (!node.items && node.range[1] > node.range[0])
      this.#leaves.push({ at: node.range[0], says: JSON.stringify([path, node.source, node.tag]) });
    for (const item of node.items ?? []) {
      const value = this.isMap(node) ? item.value : item;
      if (this.isMap(node)) this.#index(item.key, path, anchors);
      this.#parents.set(value, { collection: node, item });
      this.#index(value, this.isMap(node) ? `${path}\n${item.key?.source}` : path, anchors);
    }
  }

  isMap = (node) => this.#yaml.isMap(node);
  isList = (node) => this.#yaml.isSeq(node);
  isAlias = (node) => this.#yaml.isAlias(node);
  isNull = (node) => !node || (this.#yaml.isScalar(node) && node.value === null);
  resolve = (node) => this.#targets.get(node) ?? node;

  /** The text of a scalar or of an alias for one, or else null. */
  textOf(node) {
    node = this.resolve(node);
    return this.#yaml.isScalar(node) && node.value !== null ? node.source : null;
  }

  /** The items of a list. Any other value is its only item. */
  itemsOf(node) {
    const target = this.resolve(node);
    return this.isList(target) ? target.items : this.isNull(target) ? [] : [node];
  }

  /** The pairs of a mapping, and after them those that it merges with "<<". */
  pairsOf(node, seen = new Set()) {
    const map = this.resolve(node);
    if (!this.isMap(map) || seen.has(map)) return [];
    seen.add(map);
    const merges = map.items.filter((pair) => pair.key?.source === "<<");
    return [
      ...map.items.filter((pair) => !merges.includes(pair)),
      ...merges.flatMap((pair) => this.itemsOf(pair.value).flatMap((merged) => this.pairsOf(merged, seen))),
    ];
  }

  pair = (map, key) => this.pairsOf(map).find((pair) => this.textOf(pair.key) === key);

  #splice(start, end, inserted) {
    const after = new YamlFile(this.#yaml, this.name, splice(this.text, start, end, inserted));
    const outside = (file, to) => file.#leaves.filter(({ at }) => at < start || at >= to).map((leaf) => leaf.says);
    if (outside(this, end).join() !== outside(after, start + inserted.length).join()) this.#refuseAt(start);
    return after.text;
  }

  #refuseAt(offset) {
    refuse(`The form cannot change ${this.name}, line ${lineAt(this.text, offset)}, without changing more.`);
  }

  /** Where the last token of a node or pair ends. The library's own ranges take in comments and line ends. */
  #endOf(node) {
    if (this.#yaml.isPair(node)) return this.#endOf(node.value ?? node.key);
    if (node.items?.length && !node.flow) return this.#endOf(node.items.at(-1));
    const [start, end] = node.range;
    return start + this.text.slice(start, end).trimEnd().length;
  }

  #depthOf = (node) => (this.#parents.has(node) ? 1 + this.#depthOf(this.#parents.get(node).collection) : 0);
  #columnOf = (node) => node.range[0] - lineStart(this.text, node.range[0]);

  #insertLines(after, column, lines) {
    const at = nextLine(this.text, after),
      eol = lineEndOf(this.text);
    const text = lines.map((line) => " ".repeat(column) + line).join(eol);
    return this.#splice(at, at, this.text[at - 1] === "\n" ? text + eol : eol + text);
  }

  #append(collection, flow, lines) {
    const end = collection.items.length ? this.#endOf(collection.items.at(-1)) : collection.range[0] + 1;
    if (collection.flow) return this.#splice(end, end, collection.items.length ? `, ${flow}` : flow);
    return this.#insertLines(end, this.#columnOf(collection), lines);
  }

  #step() {
    const inner = this.root.items?.map((pair) => pair.value).find((value) => this.isMap(value) && !value.flow);
    return " ".repeat((inner && this.#columnOf(inner) - this.#columnOf(this.root)) || 2);
  }

  /** Gives a scalar, or the one that an alias stands for, another text. */
  replace(node, text) {
    node = this.resolve(node);
    const [start] = node.range,
      end = this.#endOf(node);
    if (start < end) return this.#splice(start, end, scalar(text, node));
    const before = this.text.slice(0, start).replace(/[ \t]*$/, "").length;
    return this.#splice(before, before, ` ${scalar(text)}`);
  }

  /** Adds `text` below the new keys `keys` to a mapping, which may be empty or an alias. */
  put(node, keys, text) {
    const lines = keys.map((key, i) => `${this.#step().repeat(i)}${scalar(key)}:`);
    lines[keys.length - 1] += ` ${scalar(text)}`;
    const flow = inFlow(keys, text),
      [start] = node.range,
      end = this.#endOf(node);
    if (this.isMap(node)) return this.#append(node, flow, lines);
    if (this.isAlias(node) && this.isMap(this.resolve(node)))
      return this.#splice(start, end, `{<<: *${node.source}, ${flow}}`);
    if (!this.isNull(node) || node.tag) this.#refuseAt(start);
    const { collection } = this.#parents.get(node);
    if (collection.flow || start < end) return this.#splice(start, end, `${start < end ? "" : " "}{${flow}}`);
    return this.#insertLines(start, this.#columnOf(collection) + this.#step().length, lines);
  }

  /** Adds `text` to a list. A scalar becomes a list of two. */
  push(node, text) {
    const target = this.resolve(node);
    if (this.isNull(target)) return this.replace(node, text);
    const last = this.itemsOf(target).at(-1);
    const item = scalar(text, this.#yaml.isScalar(last) ? last : undefined);
    if (this.isList(target)) return this.#append(target, item, [`- ${item}`]);
    if (this.textOf(node) === null || node.anchor) this.#refuseAt(node.range[0]);
    const old = this.isAlias(node) ? `*${node.source}` : scalar(node.source, node);
    const source = this.text.slice(node.range[0], this.#endOf(node));
    return this.#splice(node.range[0], this.#endOf(node), `[${/^["']/.test(source) ? source : old}, ${item}]`);
  }

  /** Adds `text` after a mapping, in a list that takes the mapping's place. */
  pushAfterMap(node, text) {
    const [start] = node.range,
      end = this.#endOf(node);
    const source = this.text.slice(start, end);
    if (node.anchor) this.#refuseAt(start);
    if (!this.isMap(node) || node.flow) return this.#splice(start, end, `[${source}, ${scalar(text)}]`);
    const stop = start + this.text.slice(start, nextLine(this.text, end)).trimEnd().length;
    const item = `- ${this.text.slice(start, stop).replace(/\n(?=[^\r\n])/g, "\n  ")}`;
    return this.#splice(
      start,
      stop,
      `${item}${lineEndOf(this.text)}${" ".repeat(this.#columnOf(node))}- ${scalar(text)}`,
    );
  }

  /**
   * Removes an item of a list, or the pair whose value is `node`, and the parents that this leaves empty, but for
   * the `kept` outermost levels.
   */
  remove(node, kept = 0) {
    const { collection, item } = this.#parents.get(node);
    const start = (item.key ?? item).range[0],
      end = this.#endOf(item);
    const owner = this.#parents.get(collection);
    // Without its key, an empty collection would uncover one that "<<" merges.
    const isNeeded = collection.anchor || collection.tag || owner?.collection.items.some((p) => p.key?.source === "<<");
    const hasComment = owner?.item.key && this.text.slice(owner.item.key.range[1], start).includes("#");
    if (collection.items.length === 1 && this.#depthOf(collection) > kept && !isNeeded && !hasComment)
      return this.remove(collection, kept);
    if (collection.flow) {
      const after = this.text.slice(end).match(/^\s*,[ \t]*/)?.[0] ?? "";
      const before = after ? 0 : (this.text.slice(collection.range[0], start).match(/,\s*$/)?.[0].length ?? 0);
      return this.#splice(start - before, end + after.length, "");
    }
    const from = lineStart(this.text, start);
    const isAlone = (item.key ? /^ *$/ : /^ *- +$/).test(this.text.slice(from, start));
    if (!isAlone || (collection.items.length === 1 && collection.anchor)) this.#refuseAt(start);
    return this.#splice(from, nextLine(this.text, end), "");
  }
}
