// SPDX-License-Identifier: Apache-2.0
// A new app on its way to a link that works. The node reports all of it, so the page can be reloaded.
import { useLayoutEffect, useRef } from "preact/hooks";
import { Action, Retry } from "../actions.jsx";
import { call } from "../api.js";
import { cluster, useCall, useLoad } from "../cluster.js";
import { serviceState, tone } from "../format.js";
import { Address, Card, Empty, Head, Loaded, Outside, Problem, State, Words } from "../widgets.jsx";
import { DeployKey, GitForm } from "./git_form.jsx";
import { ABOVE, firstWarnings, Notices } from "./new_form.jsx";
import { Why } from "./service.jsx";
import { ServiceTable } from "./service_table.jsx";
import { SiteCa } from "./site_ca.jsx";

const POLL_MS = 1000; // a build's output is not in the cluster's state

async function readSource(name) {
  try {
    return { source: (await call("git.list", { name })).sources[0] };
  } catch (error) {
    if (error.code === "ERR_NOTFOUND") return {};
    throw error;
  }
}

function BuildLog({ text }) {
  const box = useRef(null);
  const follows = useRef(true);
  useLayoutEffect(() => void (follows.current && box.current.scrollTo(0, box.current.scrollHeight)), [text]);
  const onScroll = ({ target: t }) => (follows.current = t.scrollTop + t.clientHeight >= t.scrollHeight - 4);
  return (
    <pre class="output" ref={box} onScroll={onScroll} tabindex="0" role="group" aria-label="Log of the deploy">
      {text}
    </pre>
  );
}

function GitDeploy({ source }) {
  const { name, stack, state, public_key } = source;
  const error = !source.polling && !["pending", "deploying"].includes(state) && source.error;
  // The first poll comes before anybody could have added the key.
  const needsKey = error && public_key && !stack.commit && source.reason === "git_key_refused";
  const log = stack.output || stack.log;
  return (
    <Card title="Deploy from git" beside={<State is={source.polling ? "polling" : needsKey ? "waiting" : state} />}>
      <div class="pad">
        {public_key && !stack.commit && <DeployKey text={public_key} />}
        {needsKey ? (
          <>
            <p class="notice busy">Add this key to the repository, and then select Try again.</p>
            <small>
              Last attempt: <Words text={error} />
            </small>
          </>
        ) : (
          <Problem error={error && { message: error }} />
        )}
        {!error && stack.progress && !stack.output && <p>The deploy {stack.progress}.</p>}
        {log && <BuildLog text={log} />}
        <Notices of={stack.warnings} />
        {error && (
          <div class="tools">
            <Retry verb="git.sync" title={`Deploy ${name} again`} request={{ name }} />
            <Action as={GitForm} verb="git.set" label="Change settings" title={`Edit ${name}`} old={source} />
          </div>
        )}
      </div>
    </Card>
  );
}

function PrivateName({ host }) {
  const addresses = cluster.nodes
    .filter((n) => n.role !== "witness" && n.status === "up")
    .map((n) => n.address.replace(/:\d+$/, "").replace(/[[\]]/g, ""));
  return (
    <>
      <small>
        Point {host} at a node, such as {addresses[0]}, in your DNS or hosts file.
      </small>
      <SiteCa />
    </>
  );
}

function Site({ route }) {
  const { url, host, serves, problem, certificate, certificate_state, has_certificate } = route;
  const isCertified = certificate === "none" || has_certificate;
  const works = serves && isCertified && !problem;
  return (
    <div class="site">
      <div class="tools">
        <State is={works ? "serving" : problem ? "warning" : serves ? "waiting" : "starting"} />
        <b>{works ? <Outside url={url}>{url}</Outside> : <Address text={url} />}</b>
      </div>
      {problem && <Notices of={[problem]} />}
      {!serves && !problem && <small>Waiting for {route.service} to answer on port {route.port}.</small>}
      {!isCertified && (
        <p class="notice warn">
          Certificate: <Words text={certificate_state} />
        </p>
      )}
      {route.has_cluster_ca && <PrivateName host={host} />}
    </div>
  );
}

function AnonymousVolumes({ name }) {
  const volumes = useCall("slot.list", { name }).data?.volumes.filter((v) => v.used && v.target[0] === "/") ?? [];
  const places = [...new Set(volumes.map((v) => `${v.target} of ${v.service}`))];
  return (
    places.length > 0 && (
      <p class="notice warn">
        There is an anonymous volume at {places.join(", ")}. It survives deploys and restarts, but the service may start
        without it on another node if its node is lost. If that data matters, give the path a named volume before you
        use the app.
      </p>
    )
  );
}

function Services({ name, services }) {
  const routes = useCall("ingress.list", { name }).data?.routes;
  const sites = routes?.filter((r) => !r.redirect);
  const hasTrouble = services.some((s) => ["bad", "warn"].includes(tone(serviceState(s))));
  return (
    <>
      {sites && (
        <Card title="Address">
          <div class="pad" aria-live="polite">
            {sites.map((route) => (
              <Site key={route.url + route.service} route={route} />
            ))}
            {!sites.length && <p>The app has no domain. Its published ports, if any, are listed below.</p>}
          </div>
        </Card>
      )}
      {hasTrouble && <Why name={name} />}
      <AnonymousVolumes name={name} />
      <Card title="Services">
        <ServiceTable services={services} routes={[]} />
      </Card>
    </>
  );
}

export function Progress({ name }) {
  const git = useLoad((known) => (known && !known.source ? known : readSource(name)), name, POLL_MS);
  const services = cluster.services.filter((s) => s.stack === name);
  return (
    <>
      <Head title={name} above={ABOVE}>
        {services.length > 0 && (
          <a class="button primary" href={`#/stacks/${name}`}>
            Manage {name}
          </a>
        )}
      </Head>
      <Notices of={firstWarnings.get(name)} />
      {services.length > 0 && <Services {...{ name, services }} />}
      <Loaded from={git}>
        {({ source }) =>
          source ? (
            <GitDeploy source={source} />
          ) : (
            !services.length && <Empty>{firstWarnings.has(name) ? "Starting…" : "No such app."}</Empty>
          )
        }
      </Loaded>
    </>
  );
}
