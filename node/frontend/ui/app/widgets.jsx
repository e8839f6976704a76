// SPDX-License-Identifier: Apache-2.0
// The pieces that screens are made of.
import { useEffect, useState } from "preact/hooks";
import { cluster } from "./cluster.js";
import { moment, span, tone } from "./format.js";

const ICONS = {
  good: "M5 13l4 4L19 7",
  bad: "M6 6l12 12M18 6L6 18",
  warn: "M12 4v10M12 19v.5",
  busy: "M20 12a8 8 0 1 1-3-6.2M18 2v5h-5",
  idle: "M6 12h12",
  overview: "M3 12h4l3-7 4 14 3-7h4",
  apps: "M12 3l9 5-9 5-9-5zM3 12l9 5 9-5M3 16l9 5 9-5",
  nodes: "M3 4h18v6H3zM3 14h18v6H3zM7 7h1M7 17h1",
  activity: "M4 4v16h16M8 15l4-6 3 3 5-6",
  data: "M4 6c0-4 16-4 16 0s-16 4-16 0v12c0 4 16 4 16 0V6M4 12c0 4 16 4 16 0",
  settings: "M4 7h9M17 7h3M4 17h3M11 17h9M15 5v4M9 15v4",
};

export const Icon = ({ name }) => (
  <svg class="icon" viewBox="0 0 24 24" aria-hidden="true">
    <path d={ICONS[name]} />
  </svg>
);

const STATE_LABELS = { well: "healthy", damaged: "corrupt" };

/** A state is a word and a shape, never a colour alone. */
export const State = ({ is }) => (
  <span class={`state ${tone(is)}`}>
    <Icon name={tone(is)} />
    {STATE_LABELS[is] ?? is}
  </span>
);

/** A link to a stack, service or task. */
export const Name = ({ of, children }) => (
  <a class="name" href={`#/stacks/${of}`}>
    {children ?? of}
  </a>
);
export const NodeLink = ({ name }) =>
  name && (
    <a class="name" href={`#/nodes/${name}`}>
      {name}
    </a>
  );
export const Outside = ({ url, children }) =>
  /^https?:\/\/[^*]+$/.test(url) ? (
    <a href={url} target="_blank" rel="noreferrer">
      {children}
    </a>
  ) : (
    <span>{children}</span>
  );

const asWords = (parts) => parts?.map((part) => <span class="word">{part}</span>);

/** A host name or URL, which wraps after a dot or slash rather than within a word. */
export const Address = ({ text }) => asWords(text.match(/[^./]+[./]*|[./]+/g));

/** The name of an image, which wraps after a slash or colon rather than within its version. */
export const ImageName = ({ text }) => asWords(text.match(/[^/:@]+[/:@]*|[/:@]+/g));
export const Empty = ({ children }) => <p class="empty">{children}</p>;
export const Problem = ({ error, retry }) =>
  error && (
    <p class="notice bad" role="alert">
      <Words text={error.message} />
      {retry && " "}
      {retry && (
        <button type="button" class="retry" onClick={retry}>
          Try again
        </button>
      )}
    </p>
  );

function Command({ text }) {
  const [, verb, name] = text.match(/^wherry (logs|why|history) (\w[\w.-]*)$/) ?? [];
  return <code>{name ? <a href={`#/stacks/${name}/${verb === "why" ? "" : verb}`}>{text}</a> : text}</code>;
}

/** A message of the node, with the commands in it set off. */
export const Words = ({ text }) =>
  text
    .split(/'((?:wherry|sudo|systemctl|journalctl) [^']*)'/)
    .map((part, i) => (i % 2 ? <Command text={part} /> : part));

export function Ago({ ms }) {
  const [, redraw] = useState();
  const age = Date.now() - ms;
  useEffect(() => {
    const timer = setTimeout(() => redraw({}), age < 60000 ? 1000 : 30000);
    return () => clearTimeout(timer);
  });
  return ms > 0 && <time title={moment(ms)}>{span(age)} ago</time>;
}

export const Commit = ({ id }) => <samp title={id}>{id.slice(0, 7)}</samp>;

/** Who made the change of an event or revision. The cluster's routine work has no author. */
export const Author = ({ by, commit }) => (
  <>
    {by && `by ${by}`}
    {by && commit && ", "}
    {commit && (
      <>
        commit <Commit id={commit} />
      </>
    )}
  </>
);

export const Head = ({ title, state, above, children }) => (
  <div class="head">
    {above && <nav aria-label="Breadcrumb">{above}</nav>}
    <h1>{title}</h1>
    {state && <State is={state} />}
    <div class="buttons">{children}</div>
  </div>
);

export const Card = ({ title, beside, children }) => (
  <section class="card">
    {title && (
      <div class="card-head">
        <h2>{title}</h2>
        {beside}
      </div>
    )}
    {children}
  </section>
);

/** Those of `{label: value}` that have a value. */
export const Facts = ({ of, kind = "" }) => (
  <dl class={`card facts ${kind}`}>
    {Object.entries(of).map(
      ([label, value]) =>
        !!value && (
          <div key={label}>
            <dt>{label}</dt>
            <dd>{value}</dd>
          </div>
        ),
    )}
  </dl>
);

export const Filter = ({ label, value, set }) => (
  <input type="search" aria-label={label} placeholder={label} value={value} onInput={(e) => set(e.target.value)} />
);
export const Check = ({ value, set, children }) => (
  <label class="check">
    <input type="checkbox" checked={value} onChange={(e) => set(e.target.checked)} />
    {children}
  </label>
);

/** `options` are `[value, text]`. */
export const Choice = ({ label, value, set, options }) => (
  <select aria-label={label} value={value} onChange={(e) => set(e.target.value)}>
    {options.map(([option, text]) => (
      <option key={option} value={option}>
        {text}
      </option>
    ))}
  </select>
);

export const Bar = ({ part, whole, kind = "" }) => (
  <span class={`bar ${kind}`}>
    <span style={{ width: `${whole ? Math.min(100, (100 * part) / whole) : 0}%` }} />
  </span>
);

// Asking again would get the same answer. So it would for an error without a code, which is the page's own.
const FINAL = [undefined, "ERR_DENIED", "ERR_INVALID", "ERR_NOTFOUND"];

/** Calls its child with the data of a useLoad(), once there is some. */
export function Loaded({ from: { data, error, reload }, children }) {
  return (
    <>
      {!cluster.lost && <Problem error={error} retry={!FINAL.includes(error?.code) && reload} />}
      {data ? (
        children(data)
      ) : cluster.lost ? (
        <Empty>Not available while disconnected.</Empty>
      ) : (
        !error && (
          <p class="empty" aria-busy="true">
            Loading…
          </p>
        )
      )}
    </>
  );
}

/** Names the nodes that did not answer askNodes(). */
export const Missing = ({ answers, what }) =>
  answers.map(
    ({ node, error }) =>
      error && (
        <p class="notice warn" key={node}>
          Cannot load {what} from {node}: {error.message}
        </p>
      ),
  );

/**
 * A column is `[heading, row => content, class]`, or false. Phones leave out those of class "wide". In a table of kind
 * "stacked" they show a row as a block: "line" and "actions" get a line of their own, and "labeled" keeps its heading.
 */
export const Headings = ({ columns }) => (
  <thead>
    <tr>{columns.map((c) => c && <th class={c[2]}>{c[0] || <span class="unseen">Actions</span>}</th>)}</tr>
  </thead>
);
export const Cells = ({ columns, row }) =>
  columns.map(
    (c) =>
      c && (
        <td class={c[2]} data-label={c[0]}>
          {c[1](row)}
        </td>
      ),
  );

export function Table({ columns, rows, id = (row) => row.name, empty, kind }) {
  const [most, setMost] = useState(100);
  if (!rows.length) return <Empty>{empty}</Empty>;
  return (
    <>
      <table class={kind}>
        <Headings columns={columns} />
        <tbody>
          {rows.slice(0, most).map((row, i) => (
            <tr key={id(row, i)}>
              <Cells columns={columns} row={row} />
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length > most && (
        <Empty>
          <button onClick={() => setMost(most + 200)}>Show more ({rows.length - most} left)</button>
        </Empty>
      )}
    </>
  );
}

/** `tabs` is `{Title: content}`; the first is at `base`, the others below it. `aliases` are further addresses. */
export function Tabs({ base, chosen, tabs, aliases = {} }) {
  const titles = Object.keys(tabs).filter((title) => tabs[title]);
  const shown = titles.find((title) => title.toLowerCase() === (aliases[chosen] ?? chosen)) ?? titles[0];
  return (
    <>
      <nav class="tabs" aria-label="Tabs">
        {titles.map((title, i) => (
          <a key={title} href={i ? `${base}/${title.toLowerCase()}` : base} aria-current={title === shown && "page"}>
            {title}
          </a>
        ))}
      </nav>
      {tabs[shown]}
    </>
  );
}

// The old and the new value of a variable stand together.
const subjectOf = ({ key, value }) => `${key} ${value.match(/^[^\s=]+=/) ?? ""}`;

export const Diff = ({ lines }) =>
  lines.length > 0 && (
    <div class="diff">
      {[...lines]
        .sort((a, b) => subjectOf(a).localeCompare(subjectOf(b)))
        .map(({ sign, key, value }) => (
          <div class={sign === "+" ? "good" : "bad"}>
            {sign} {key}: {value}
          </div>
        ))}
    </div>
  );

/** The items of a plan, or of a deploy in the history. */
export const Changes = ({ items }) =>
  items.map((item) => (
    <div>
      {/* Beside a diff, the dash of an idle state would read as a removal, and the arrow of a busy one as progress. */}
      {["idle", "busy"].includes(tone(item.action)) ? (
        <span class={`state ${tone(item.action)}`}>{item.action}</span>
      ) : (
        <State is={item.action} />
      )}{" "}
      <b>{item.object}</b>
      {item.node && ` on ${item.node}`}
      {!(item.action === "create" && item.diff?.length) && <small>{item.detail}</small>}
      <Diff lines={item.diff ?? []} />
    </div>
  ));

/** What a plan does to tasks. */
export const Steps = ({ items }) => (
  <Table
    rows={items}
    id={(_, i) => i}
    empty="No task changes."
    columns={[
      ["Action", (item) => item.action, "tight"],
      [
        "Task",
        (item) => (
          <>
            {item.object}
            <small>{item.detail}</small>
          </>
        ),
      ],
      ["Node", (item) => item.node],
    ]}
  />
);
