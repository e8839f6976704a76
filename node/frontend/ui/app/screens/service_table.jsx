// SPDX-License-Identifier: Apache-2.0
// Services with their state and addresses.
import { isJob } from "../actions.jsx";
import { call } from "../api.js";
import { cluster, may, useLoad } from "../cluster.js";
import { serviceState, sum } from "../format.js";
import { Address, Bar, ImageName, Name, Outside, State, Table } from "../widgets.jsx";
import { Newer } from "./newer.jsx";

export function Ready({ services }) {
  const lasting = services.filter((s) => !isJob(s) && !s.stopped && s.condition !== "complete");
  const ready = sum(lasting, (s) => Math.min(s.healthy + s.complete, s.replicas)),
    wanted = sum(lasting, (s) => s.replicas);
  if (!lasting.length) return <small>{services.every(isJob) ? "job" : "–"}</small>;
  return (
    <div class="gauge">
      {ready}/{wanted} <span class="wide">ready</span>
      <Bar part={ready} whole={wanted} kind={ready < wanted ? "warn" : "good"} />
    </div>
  );
}

export const useRoutes = () =>
  useLoad(async () => (may("ingress.list") ? (await call("ingress.list")).routes : []), "routes").data ?? [];

export function addresses(service, routes) {
  const host = cluster.nodes.find((n) => n.name === cluster.session.node)?.address.replace(/:\d+$/, "");
  const links = [
    ...routes
      .filter((r) => r.service === service.name && !r.redirect)
      .map((r) => (
        <Outside url={r.url}>
          <Address text={r.url.replace(/^\w+:\/\/|\/$/g, "")} />
        </Outside>
      )),
    ...service.ports.slice(0, 6).map((port) => {
      const [, published, target] = port.match(/^(\d+)->(\d+)\/tcp$/) ?? [];
      return (
        <Outside url={published && `${target.endsWith("443") ? "https" : "http"}://${host}:${published}/`}>
          {port.replace("->", " → ").replace("/tcp", "")}
        </Outside>
      );
    }),
  ];
  return (
    links.length > 0 && (
      <div class="links">
        {links}
        {service.ports.length > 6 && "…"}
      </div>
    )
  );
}

export const ServiceTable = ({ services, routes }) => (
  <Table
    kind="services"
    rows={services}
    columns={[
      [
        "Service",
        (s) => (
          <>
            <Name of={s.name}>{s.name.slice(s.stack.length + 1)}</Name> <Newer services={[s]} />
            <small>{s.problem || s.message}</small>
            <div class="narrow">{addresses(s, routes)}</div>
          </>
        ),
      ],
      ["State", (s) => <State is={serviceState(s)} />],
      ["Tasks", (s) => <Ready services={[s]} />],
      ["Image", (s) => <ImageName text={s.image} />, "wide"],
      ["Endpoints", (s) => addresses(s, routes), "wide"],
    ]}
  />
);
