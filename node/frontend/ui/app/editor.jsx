// SPDX-License-Identifier: Apache-2.0
// A textarea with line numbers and colours. Tab still moves the focus on; Enter keeps the indentation.
import { useRef } from "preact/hooks";

export function goToLine(area, line) {
  const lines = area.value.split("\n");
  const start = lines.slice(0, line - 1).reduce((n, text) => n + text.length + 1, 0);
  area.focus();
  area.setSelectionRange(start, start + (lines[line - 1]?.length ?? 0));
  area.scrollTop = (line - 5) * parseFloat(getComputedStyle(area).lineHeight);
}

function onKeyDown(event) {
  const { value, selectionStart, form } = event.target;
  if (event.key !== "Enter" || event.isComposing) return;
  event.preventDefault();
  if (event.ctrlKey || event.metaKey) return form.requestSubmit();
  const line = value.slice(0, selectionStart).split("\n").at(-1);
  // Unlike setting the value, this can be undone.
  document.execCommand("insertText", false, `\n${line.match(/^ */)[0]}${line.endsWith(":") ? "  " : ""}`);
}

// Comments, keys, variables, quoted text. A guess line by line: the node does the real reading.
const TOKENS = /((?:^|\s)#.*)|(^[\s-]*[\w.<][\w.<\/-]*:(?=\s|$))|(\$\{[^}]*\})|("[^"]*"|'[^']*')/;
const CLASSES = ["", "idle", "c4", "c5", "c2"];

const paint = (line) =>
  line.split(TOKENS).map((text, i) => text && (i % 5 ? <span class={CLASSES[i % 5]}>{text}</span> : text));

/** The textarea's own text is invisible; a coloured copy lies behind it. */
export function Editor({ area, value, set, marked, ...rest }) {
  const gutter = useRef(null),
    copy = useRef(null);
  const lines = value.split("\n");
  function onScroll({ target }) {
    gutter.current.scrollTop = target.scrollTop;
    copy.current.scrollTo(target.scrollLeft, target.scrollTop);
  }
  return (
    <div class="editor">
      <div ref={gutter} aria-hidden="true">
        {lines.map((_, i) => (
          <div class={marked.includes(i + 1) ? "bad" : ""}>{i + 1}</div>
        ))}
      </div>
      <pre ref={copy} aria-hidden="true">
        {lines.map((line) => [paint(line), "\n"])}
      </pre>
      <textarea
        {...rest}
        ref={area}
        value={value}
        wrap="off"
        spellcheck={false}
        autocapitalize="off"
        onKeyDown={onKeyDown}
        onInput={(e) => set(e.target.value)}
        onScroll={onScroll}
      />
    </div>
  );
}
