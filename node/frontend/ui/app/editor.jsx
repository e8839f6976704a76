// SPDX-License-Identifier: Apache-2.0
// CodeMirror for YAML. Tab still moves the focus on, and Ctrl-Enter submits the form.
//
// It lives in a shadow root. There it adopts constructed stylesheets, which the content security policy allows,
// instead of adding a style element.
import { useLayoutEffect, useRef } from "preact/hooks";
import { lineEndOf } from "./edit/text.js";
import { useLibrary } from "./lazy.jsx";
import { Loaded } from "./widgets.jsx";

const THEME = {
  "&": { height: "100%" },
  "&.cm-focused": { outline: "none" },
  ".cm-scroller": { font: "inherit" },
  ".cm-content": { padding: "7px 0", caretColor: "var(--text)" },
  ".cm-gutters": { border: "none", background: "var(--card)", color: "var(--dim)" },
  ".cm-lineNumbers .cm-gutterElement": { minWidth: "2.5rem", padding: "0 8px" },
  ".cm-placeholder": { color: "var(--dim)" },
  ".mistake": { background: "color-mix(in srgb, var(--c1) 14%, var(--card))" },
};

const colours = ({ HighlightStyle, tags }) =>
  HighlightStyle.define([
    { tag: tags.comment, color: "var(--dim)" },
    { tag: tags.definition(tags.propertyName), color: "var(--c4)" },
    { tag: tags.string, color: "var(--c2)" },
    { tag: [tags.labelName, tags.typeName], color: "var(--c5)" },
  ]);

/** `area` is the one that an Editor has filled in. */
export function goToLine(area, number) {
  const { from, to } = area.state.doc.line(Math.min(number, area.state.doc.lines));
  area.dispatch({ selection: { anchor: from, head: to }, scrollIntoView: true });
  area.focus();
}

// CodeMirror knows neither byte order marks nor CRLF, so they are taken off and put back.
const bare = (text) => text.replace(/^\ufeff/, "").replace(/\r\n?/g, "\n");
const savedLike = (model, text) =>
  (model.startsWith("\ufeff") ? "\ufeff" : "") + text.replaceAll("\n", lineEndOf(model));

// When Chromium replaces a selection itself, it adds inline styles, which the policy refuses with an error.
function typeOver(event, view) {
  if (event.inputType !== "insertText" || event.isComposing || view.state.readOnly) return false;
  // CodeMirror learns of a new selection only a moment later.
  const shown = view.root.getSelection?.();
  if (view.state.selection.main.empty && shown?.rangeCount && shown.toString()) {
    const anchor = view.posAtDOM(shown.anchorNode, shown.anchorOffset);
    view.dispatch({ selection: { anchor, head: view.posAtDOM(shown.focusNode, shown.focusOffset) } });
  }
  if (view.state.selection.main.empty) return false;
  view.dispatch(view.state.replaceSelection(event.data ?? ""), { userEvent: "input.type", scrollIntoView: true });
  return true;
}

function Mounted({ cm, ...props }) {
  const { area, value, marked = [], readOnly = false } = props;
  const host = useRef(null),
    live = useRef({}).current;
  live.props = props;
  useLayoutEffect(() => {
    const root = host.current.attachShadow({ mode: "open" });
    const submit = () => (host.current.closest("form")?.requestSubmit(), true);
    const report = ({ docChanged, state }) =>
      docChanged && !live.isLoading && live.props.set(savedLike(live.props.value, state.doc.toString()));
    live.varying = new cm.Compartment();
    live.view = new cm.EditorView({
      root,
      parent: root,
      doc: bare(value),
      extensions: [
        cm.lineNumbers(),
        cm.history(),
        cm.keymap.of([{ key: "Mod-Enter", run: submit }, ...cm.defaultKeymap, ...cm.historyKeymap]),
        cm.yamlLanguage,
        cm.syntaxHighlighting(colours(cm)),
        props.placeholder ? cm.placeholder(props.placeholder) : [],
        cm.EditorView.theme(THEME),
        cm.EditorView.contentAttributes.of({ "aria-label": props["aria-label"], tabindex: "0" }),
        cm.EditorView.updateListener.of(report),
        // Dropped files are for the screen, which knows where each belongs.
        cm.EditorView.domEventHandlers({ drop: (event) => event.dataTransfer.files.length > 0, beforeinput: typeOver }),
        live.varying.of([]),
      ],
    });
    if (area) area.current = live.view;
    return () => live.view.destroy();
  }, []);
  useLayoutEffect(() => {
    const { doc } = live.view.state;
    live.isLoading = true;
    if (doc.toString() !== bare(value))
      live.view.dispatch({ changes: { from: 0, to: doc.length, insert: bare(value) } });
    live.isLoading = false;
  }, [value]);
  useLayoutEffect(() => {
    const mistake = cm.Decoration.line({ class: "mistake" });
    const marks = ({ doc }) =>
      cm.Decoration.set(
        marked.filter((n) => n > 0 && n <= doc.lines).map((n) => mistake.range(doc.line(n).from)),
        true,
      );
    const extensions = [cm.EditorState.readOnly.of(readOnly), cm.EditorView.decorations.compute(["doc"], marks)];
    live.view.dispatch({ effects: live.varying.reconfigure(extensions) });
  }, [marked.join(), readOnly]);
  return <div class="editor" ref={host} />;
}

/** `marked` are the numbers of lines with mistakes. Give each file its own `key`, since it has its own undo history. */
export const Editor = (props) => (
  <Loaded from={useLibrary("codemirror")}>{(cm) => <Mounted cm={cm} {...props} />}</Loaded>
);
