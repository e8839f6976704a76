// SPDX-License-Identifier: Apache-2.0
// A textarea with line numbers. Tab still moves the focus on; Enter keeps the indentation.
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

export function Editor({ area, value, set, marked, ...rest }) {
  const gutter = useRef(null);
  return (
    <div class="editor">
      <div ref={gutter} aria-hidden="true">
        {value.split("\n").map((_, i) => (
          <div class={marked.includes(i + 1) ? "bad" : ""}>{i + 1}</div>
        ))}
      </div>
      <textarea
        {...rest}
        ref={area}
        value={value}
        wrap="off"
        spellcheck={false}
        autocapitalize="off"
        onKeyDown={onKeyDown}
        onInput={(e) => set(e.target.value)}
        onScroll={(e) => (gutter.current.scrollTop = e.target.scrollTop)}
      />
    </div>
  );
}
