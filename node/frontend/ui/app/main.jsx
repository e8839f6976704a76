// SPDX-License-Identifier: Apache-2.0
// The page: login, navigation, and the screen that the address names ("#/SCREEN/NAME/TAB").
import { cloneElement, render } from "preact";
import { useEffect, useErrorBoundary, useLayoutEffect, useRef, useState } from "preact/hooks";
import { cluster, may, Reading, update, useCall } from "./cluster.js";
import { Brand, Login, leave, linkInAddress, startLogin } from "./login.jsx";
import { findScreen, sectionsOffered } from "./sections.jsx";
import { Ago, Empty, Head, Icon, Outside, Problem, State } from "./widgets.jsx";
import "uplot/dist/uPlot.min.css";
import "./base.css";
import "./layout.css";
import "./screens.css";
import "./forms.css";
import "./change.css";
import "./data.css";
import "./new_app.css";

const Top = ({ health }) => (
  <a class="top" href="#/">
    <Brand />
    {health && <State is={cluster.lost ? "unreachable" : health} />}
  </a>
);

function Who() {
  const { session, status } = cluster;
  return (
    <div class="who">
      <small>
        {session.name || "Token"}, {session.role}
        {session.stacks.length > 0 && ` for ${session.stacks.join(", ")}`}
      </small>
      <small>
        {session.node} · {status.version} · <a href="page/licenses.txt">Licenses</a>
      </small>
      <button onClick={leave}>Log out</button>
    </div>
  );
}

function Sidebar({ current, health }) {
  return (
    <header class="side">
      <Top health={health} />
      <nav aria-label="Main">
        {sectionsOffered().map(({ title, screens }) => (
          <a key={title} href={`#/${screens[0].id}`} aria-current={title === current && "page"}>
            <Icon name={title.toLowerCase()} />
            {title}
          </a>
        ))}
      </nav>
      <Who />
    </header>
  );
}

/** The other screens of the section that `screen` is in. */
function SectionTabs({ screen }) {
  const screens = sectionsOffered().find((s) => s.title === screen?.section)?.screens ?? [];
  return (
    screens.length > 1 && (
      <nav class="tabs" aria-label={screen.section}>
        {screens.map(({ id, title }) => (
          <a key={id} href={`#/${id}`} aria-current={id === screen.id && "page"}>
            {title}
          </a>
        ))}
      </nav>
    )
  );
}

function Connection() {
  const { lost, session, status, nodes, heardAt } = cluster;
  if (!lost)
    return (
      !status.leader && (
        <p class="notice warn" role="alert">
          The cluster has no leader and cannot accept changes. Showing the last state known to {session.node}.
        </p>
      )
    );
  // Plain HTTP is for the loopback only, where no other node can be reached. A published name leads to all of them.
  const hasOthers = location.protocol === "https:" && location.port;
  const others = hasOthers ? nodes.filter((n) => n.name !== session.node).slice(0, 5) : [];
  return (
    <p class="notice warn connection">
      <b role="alert">{lost.code === "LOST" ? `Cannot connect to ${session.node}` : lost.message}.</b> Last updated{" "}
      <Ago ms={heardAt} />. Reconnecting…
      {others.map((n) => (
        <>
          {" "}
          <Outside url={`https://${n.address.replace(/\d+$/, location.port)}/${location.hash}`}>Try {n.name}</Outside>
        </>
      ))}
    </p>
  );
}

function Screen({ screen, ...props }) {
  const [error] = useErrorBoundary((thrown) => console.error(thrown));
  if (error) return <Problem error={{ message: `Cannot display this page (${error.message}). Try reloading it.` }} />;
  if (screen && may(screen.verb)) return <screen.View title={screen.title} {...props} />;
  return (
    <>
      <Head title="Not available" />
      <Empty>{screen ? "Your token does not have access to this page." : "Page not found."}</Empty>
    </>
  );
}

function Frame() {
  const [, id, name, tab] = location.hash.split("/");
  const screen = findScreen(id || "overview");
  const health = useCall("cluster.health");
  const level = health.data?.health;
  const main = useRef(null);
  useEffect(() => {
    document.title = `${level && level !== "well" ? `(${level}) ` : ""}${name ?? screen?.title ?? "Not available"} · Wherry`;
  });
  useLayoutEffect(() => {
    main.current.focus();
    scrollTo(0, 0);
  }, [id, name]);
  return (
    <div class="frame">
      <Sidebar current={screen?.section} health={level} />
      <main ref={main} tabindex="-1">
        <Top health={level} />
        <Connection />
        <div class={cluster.lost ? "screen stale" : "screen"}>
          {!screen?.unlisted && (!name || screen?.hasTabs) && <SectionTabs screen={screen} />}
          <Screen key={`${id}/${name}`} {...{ screen, name, tab, health }} />
        </div>
        <div class="toast" role="status">
          {cluster.toast && <p>{cluster.toast}</p>}
        </div>
        <Who />
        <Reading.Provider value={cluster.lost ?? cluster.version}>
          {cluster.dialog && cloneElement(cluster.dialog)}
        </Reading.Provider>
      </main>
    </div>
  );
}

function App() {
  const [, redraw] = useState();
  cluster.onChange = () => redraw({});
  return cluster.session ? <Frame /> : <Login />;
}

addEventListener("hashchange", () => (linkInAddress() ? location.reload() : update({ dialog: null })));
addEventListener("keydown", (event) => {
  const filter = document.querySelector("[type=search]");
  if (event.key !== "/" || !filter || event.target.matches("input, textarea")) return;
  event.preventDefault();
  filter.focus();
});
startLogin().then(() => render(<App />, document.getElementById("app")));
