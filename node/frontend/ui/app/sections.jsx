// SPDX-License-Identifier: Apache-2.0
// The entries of the sidebar, and the screens in each.
import { may } from "./cluster.js";
import { lazy } from "./lazy.jsx";
import { Events } from "./screens/events.jsx";
import { Logs } from "./screens/logs.jsx";
import { Nodes } from "./screens/nodes.jsx";
import { Overview } from "./screens/overview.jsx";
import { Stacks } from "./screens/stacks.jsx";
import { Tasks } from "./screens/tasks.jsx";
import { Head } from "./widgets.jsx";

const headed =
  (View) =>
  ({ title }) => (
    <>
      <Head title={title} />
      <View />
    </>
  );

// A screen is its title, its view, and the API method that a token needs for it. Its address is "#/" and its `id`, by
// default the title in lower case. `alias` is a second address, and only links lead to an `unlisted` screen. With
// `hasTabs`, the rest of its address names a tab and not an object.
const SECTIONS = {
  Overview: [["Overview", Overview, "cluster.health"]],
  Apps: [
    ["Apps", Stacks, "service.list", { id: "stacks", alias: "apps" }],
    ["Domains", lazy("Ingress"), "ingress.list", { id: "ingress", hasTabs: true }],
    ["Git", lazy("Git"), "git.list"],
    ["New app", lazy("NewApp"), "compose.start", { id: "new", unlisted: true }],
    ["Deploy", lazy("Deploy"), "compose.start", { unlisted: true }],
  ],
  Nodes: [
    ["Nodes", Nodes, "node.list", { alias: "members" }],
    ["Tasks", headed(Tasks), "task.list"],
    ["Images", headed(lazy("Images")), "image.list"],
  ],
  Activity: [
    ["Graphs", headed(lazy("Graphs")), "usage.history"],
    ["Logs", headed(Logs), "logs.read"],
    ["Events", headed(Events), "event.list"],
    ["Audit trail", headed(() => <Events audit />), "event.list", { id: "audit" }],
    ["Usage", lazy("Usage"), "stack.usage"],
  ],
  Data: [
    ["Backups", lazy("Backups"), "offsite.list"],
    ["Volumes", lazy("Volumes"), "volume.list"],
  ],
  Settings: [
    ["Secrets", lazy("Secrets"), "content.list"],
    ["People", lazy("People"), "user.list"],
    ["Registries", lazy("Registries"), "registry.list"],
    ["Notifications", lazy("Notifications"), "notify.list"],
  ],
};

const SCREENS = Object.entries(SECTIONS).flatMap(([section, screens]) =>
  screens.map(([title, View, verb, more]) => ({ id: title.toLowerCase(), section, title, View, verb, ...more })),
);

export const findScreen = (id) => SCREENS.find((s) => s.id === id || s.alias === id);

/** The sections as `{title, screens}`, with only what the token may see. */
export const sectionsOffered = () =>
  Object.keys(SECTIONS)
    .map((title) => ({ title, screens: SCREENS.filter((s) => s.section === title && !s.unlisted && may(s.verb)) }))
    .filter((section) => section.screens.length > 0);
