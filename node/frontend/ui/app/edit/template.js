// SPDX-License-Identifier: Apache-2.0
// Values with Compose's variables in them, as in "nginx:${TAG:-1}".

export const escaped = (text) => text.split("$").join("$$");

function closingBrace(template, at) {
  for (let depth = 1; at < template.length; at++) {
    depth += (template[at] === "{") - (template[at] === "}");
    if (!depth) break;
  }
  return at;
}

/** Texts, and between each two a variable as `{name, operator, word}`. */
export function partsOf(template) {
  const parts = [""];
  const start = /\$(?:(\$)|([A-Za-z_]\w*)|\{([A-Za-z_]\w*)(:?[-?+])?)/g;
  for (let at = 0; ;) {
    start.lastIndex = at;
    const found = start.exec(template);
    parts[parts.length - 1] += template.slice(at, found?.index) + (found?.[1] ?? "");
    if (!found) return parts;
    const [, dollar, bare, braced, operator = ""] = found;
    const end = braced ? closingBrace(template, start.lastIndex) : start.lastIndex;
    if (!dollar) parts.push({ name: bare ?? braced, operator, word: template.slice(start.lastIndex, end) }, "");
    at = braced ? end + 1 : end;
  }
}

/** `lookup(name)` gives the value of a variable, or undefined. */
export const expand = (template, lookup) =>
  partsOf(template)
    .map((part) => {
      if (typeof part === "string") return part;
      const value = lookup(part.name);
      const isSet = part.operator[0] === ":" ? !!value : value !== undefined;
      if (part.operator.endsWith("+")) return isSet ? expand(part.word, lookup) : "";
      return isSet ? value : part.operator.endsWith("-") ? expand(part.word, lookup) : "";
    })
    .join("");
