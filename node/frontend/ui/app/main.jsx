// SPDX-License-Identifier: Apache-2.0
// The page: login, navigation, and the screen that the address names ("#/SCREEN/NAME/TAB").
import { render } from "preact";
import { useEffect, useErrorBoundary, useLayoutEffect, useRef, useState } from "preact/hooks";
import { cluster, may, update, useCall, useLoad } from "./cluster.js";
import { Brand, Login, leave, linkInAddress, startLogin } from "./login.jsx";
import { Deploy } from "./screens/deploy.jsx";
import { Events } from "./screens/events.jsx";
import { Graphs } from "./screens/graphs.jsx";
import { Logs } from "./screens/logs.jsx";
import { Nodes } from "./screens/nodes.jsx";
import { Overview } from "./screens/overview.jsx";
import { Images, Volumes } from "./screens/resources.jsx";
import { Stacks } from "./screens/stacks.jsx";
import { Tasks } from "./screens/tasks.jsx";
import { Ago, Empty, Head, Icon, Loaded, Outside, Problem, State } from "./widgets.jsx";
import "uplot/dist/uPlot.min.css";
import "./base.css";
import "./layout.css";
import "./screens.css";
import "./forms.css";

const headed =
  (View) =>
  ({ title }) => (
    <>
      <Head title={title} />
      <View />
    </>
  );

// After an upgrade, the node no longer has the file that an open tab asks for.
const loadLazy = () =>
  import("./screens/lazy.js").catch(() => Promise.reject(new Error("Cannot load this page. Try reloading it.")));
const lazy = (name) => (props) => (
  <Loaded from={useLoad(async (known) => known ?? loadLazy(), "lazy")}>
    {({ [name]: View }) => <View {...props} />}
  </Loaded>
);

// Title, view, the API method that a token needs for it, and a former URL that bookmarks may still use.
const SCREENS = [
  ["Overview", Overview, "cluster.health"],
  ["Stacks", Stacks, "service.list"],
  ["Nodes", Nodes, "node.list", "members"],
  ["Logs", headed(Logs), "logs.read"],
  ["Tasks", headed(Tasks), "task.list"],
  ["Events", headed(Events), "event.list"],
  ["Graphs", headed(Graphs), "usage.list"],
  ["Usage", lazy("Usage"), "stack.usage"],
  ["Git", lazy("Git"), "git.list"],
  ["Ingress", lazy("Ingress"), "ingress.list"],
  ["Volumes", headed(Volumes), "volume.list"],
  ["Images", headed(Images), "image.list"],
  ["Secrets", lazy("Secrets"), "content.list"],
  ["Backups", lazy("Backups"), "offsite.list"],
  ["Notifications", lazy("Notifications"), "notify.list"],
  ["Deploy", Deploy, "compose.start"],
].map(([title, View, verb, alias = null]) => ({ id: title.toLowerCase(), title, View, verb, alias }));

const Top = ({ health }) => (
  <a class="top" href="#/">
    <Brand />
    {health && <State is={cluster.lost ? "unreachable" : health} />}
  </a>
);

function Sidebar({ current, health }) {
  const [open, setOpen] = useState(false);
  const { session, status } = cluster;
  return (
    <header class={open ? "side open" : "side"}>
      <Top health={health} />
      <nav aria-label="Main">
        {SCREENS.filter((s) => may(s.verb)).map(({ id, title }) => (
          <a key={id} href={`#/${id}`} aria-current={id === current && "page"} onClick={() => setOpen(false)}>
            <Icon name={id} />
            {title}
          </a>
        ))}
        <button aria-expanded={open} onClick={() => setOpen(!open)}>
          <Icon name="menu" />
          {open ? "Less" : "More"}
        </button>
      </nav>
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
    </header>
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
  const screen = SCREENS.find((s) => s.id === (id || "overview") || s.alias === id);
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
      <Sidebar current={screen?.id} health={level} />
      <main ref={main} tabindex="-1">
        <Top health={level} />
        <Connection />
        <div class={cluster.lost ? "screen stale" : "screen"}>
          <Screen key={`${id}/${name}`} {...{ screen, name, tab, health }} />
        </div>
        <div class="toast" role="status">
          {cluster.toast && <p>{cluster.toast}</p>}
        </div>
        {cluster.dialog}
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
