// SPDX-License-Identifier: Apache-2.0
// The page of an app, which is a stack, or of one of its services.
import { isJob, ServiceActions } from "../actions.jsx";
import { may } from "../cluster.js";
import { count, tone } from "../format.js";
import { lazy } from "../lazy.jsx";
import { Address, Ago, Card, Commit, Facts, Head, ImageName, Outside, Tabs } from "../widgets.jsx";
import { Egress } from "./egress.jsx";
import { Events } from "./events.jsx";
import { Issues, ofStack } from "./findings.jsx";
import { GitOrigin, useGitSource } from "./git_origin.jsx";
import { Logs } from "./logs.jsx";
import { Newer } from "./newer.jsx";
import { Quotas } from "./quotas.jsx";
import { Autoscaling, History, Runs, Settings, Why } from "./service.jsx";
import { addresses, Ready, ServiceTable } from "./service_table.jsx";
import { Tasks } from "./tasks.jsx";

const Data = lazy("Data");
const Graphs = lazy("Graphs");
const Deploys = lazy("Deploys"),
  AppVariables = lazy("AppVariables"),
  AppDomains = lazy("AppDomains"),
  AppSettings = lazy("AppSettings");

function Sites({ routes }) {
  const urls = [...new Set(routes.filter((r) => !r.redirect).map((r) => r.url))];
  return (
    urls.length > 0 && (
      <div class="tools">
        {urls.slice(0, 3).map((url) => (
          <Outside key={url} url={url}>
            <Address text={url} />
          </Outside>
        ))}
        {urls.length > 3 && <small>and {urls.length - 3} more</small>}
      </div>
    )
  );
}

export function App({ name, tab, routes, health, stack: { services, state } }) {
  const one = services.find((s) => s.name === name);
  const git = useGitSource(services[0].stack);
  return (
    <>
      <Head
        title={name}
        state={state}
        above={
          <>
            <a href="#/stacks">Apps</a>
            {one && <a href={`#/stacks/${one.stack}`}>{one.stack}</a>}
          </>
        }
      >
        {!one && git && may("compose.start") && (
          <a class="button primary" href={git.source ? `#/git/${git.source.name}` : `#/deploy/${name}`}>
            Update
          </a>
        )}
        <ServiceActions name={name} services={services} />
      </Head>
      {!one && <Sites routes={routes.filter((r) => services.some((s) => s.name === r.service))} />}
      {services
        .filter((s) => ["updating", "rolling back"].includes(s.state))
        .map((s) => (
          <p class="notice busy" key={s.name}>
            {s.name} is {s.state}: {s.updated} of {count(s.replicas, "task")} updated. You can close this page.
          </p>
        ))}
      {one?.rollout_message && (
        <p class="notice warn">
          Rollout {one.rollout}: {one.rollout_message}
        </p>
      )}
      {!tab && (["bad", "warn"].includes(tone(state)) || (state === "starting" && services.some((s) => s.message))) && (
        <Why name={name} />
      )}
      {!one && !tab && <Issues health={health} concerns={ofStack(name)} />}
      {!one && git?.source && <GitOrigin {...git} />}
      {!one && git && <Quotas stack={git.source?.name ?? name} />}
      {one && (
        <Facts
          kind={tab && "wide"}
          of={{
            Tasks: <Ready services={services} />,
            Image: (
              <>
                <ImageName text={one.image} /> <Newer services={services} />
              </>
            ),
            Endpoints: addresses(one, routes),
            Revision: `${one.revision}, ${one.cause}`,
            Commit: one.git_commit && <Commit id={one.git_commit} />,
            Updated: <Ago ms={one.updated_ms} />,
          }}
        />
      )}
      {!tab && one?.spec?.autoscale?.max > 0 && !one.stopped && <Autoscaling service={one} />}
      <Tabs
        base={`#/stacks/${name}`}
        chosen={tab}
        aliases={one ? {} : { history: "deploys" }}
        tabs={{
          Services: !one && (
            <Card>
              <ServiceTable services={services} routes={routes} />
            </Card>
          ),
          Deploys: !one && <Deploys name={name} git={git} />,
          Variables: !one && <AppVariables stack={name} {...{ services, git }} />,
          Domains: !one && <AppDomains stack={name} {...{ services, git, routes }} />,
          Tasks: <Tasks name={name} />,
          Runs: one && isJob(one) && <Runs name={name} />,
          Logs: <Logs name={name} />,
          Graphs: <Graphs name={name} />,
          Data: <Data name={name} />,
          History: one && <History name={name} />,
          Settings: one ? (
            <>
              <Egress name={name} />
              <Settings name={name} />
            </>
          ) : (
            <AppSettings stack={name} {...{ services, git }} />
          ),
          Events: <Events name={name} />,
        }}
      />
    </>
  );
}
