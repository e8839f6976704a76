// SPDX-License-Identifier: Apache-2.0
// Stacks that are deployed from git: all sources, and one with its previews.
import { useState } from "preact/hooks";
import { Action, Dialog } from "../actions.jsx";
import { cluster, may, useCall, usePlan } from "../cluster.js";
import { byName, count, matches, moment, rank, span } from "../format.js";
import {
  Address,
  Ago,
  Card,
  Check,
  Empty,
  Facts,
  Filter,
  Head,
  Loaded,
  Name,
  Outside,
  State,
  Table,
  Words,
} from "../widgets.jsx";
import { ActionButton } from "./findings.jsx";
import { DeployKey, GitForm, nextSteps, WebhookUrl } from "./git_form.jsx";
import { Commits, refOf, stateOf } from "./git_origin.jsx";

const exists = (stack) => cluster.services.some((s) => s.stack === stack);
const StackLink = ({ name }) => (exists(name) ? <Name of={name} /> : <b>{name}</b>);

const Failure = ({ text }) =>
  text && (
    <small class="bad">
      <Words text={text} />
    </small>
  );

function Sync({ subject, ...props }) {
  const [force, setForce] = useState(false);
  return (
    <Dialog {...props} form subject={subject} request={{ name: subject, force }}>
      <p>Looks for a new commit now, and retries a deploy that has failed.</p>
      <Check value={force} set={setForce}>
        Deploy the newest commit even if it is held, or after a force push or a rollback
      </Check>
    </Dialog>
  );
}

/** Shows why `commit` does not run. The node refuses to deploy it if another has been pushed since. */
export function AcceptDialog({ name, commit, ...props }) {
  const list = usePlan("git.list", { name });
  const stack = list.data?.sources[0].stack;
  const isOpen = stack?.commit === commit && (stack.held || stack.rolled_back);
  const [accepted, setAccepted] = useState(false);
  return (
    <Dialog
      {...props}
      form
      danger
      label="Deploy"
      title={`Deploy ${props.subject}`}
      request={{ name, commit, force: true }}
      ready={isOpen && accepted}
    >
      <Loaded from={list}>
        {() =>
          isOpen ? (
            <>
              <p>
                <b>{name}</b>: {stack.subject}
              </p>
              {stack.held ? (
                <>
                  <p class="notice bad">
                    <Words text={stack.error} />
                  </p>
                  <pre class="held-log" tabindex="0" role="group" aria-label="Output of the deploy">
                    {stack.log}
                  </pre>
                </>
              ) : (
                <p class="notice warn">
                  This undoes the rollback of {name}. If the commit is broken, push a fix instead.
                </p>
              )}
              <Check value={accepted} set={setAccepted}>
                {stack.held ? "Accept the dangerous changes of this commit" : "Deploy it, even with dangerous changes"}
              </Check>
            </>
          ) : (
            <p>This commit no longer waits for you.</p>
          )
        }
      </Loaded>
    </Dialog>
  );
}

const SyncButton = ({ source, primary }) =>
  !source.paused && <Action as={Sync} primary={primary} verb="git.sync" label="Sync" subject={source.name} />;

const Previews = ({ source: { previews, waiting, settings } }) => (
  <Card title="Previews" beside={settings.previews && <small>of branches {settings.previews}</small>}>
    <Table
      kind="stacked"
      rows={previews}
      empty={
        settings.previews
          ? `Push a branch that matches ${settings.previews} to get a preview at BRANCH.${settings.preview_domain}.`
          : `Previews are off.${may("git.set") ? " Select Edit to give each branch an app of its own." : ""}`
      }
      columns={[
        [
          "Preview",
          (p) => (
            <>
              <StackLink name={p.name} />
              <small>{p.branch}</small>
              <Failure text={p.error} />
              {p.warnings.map((text) => (
                <small key={text}>
                  <Words text={text} />
                </small>
              ))}
            </>
          ),
        ],
        ["State", (p) => <State is={stateOf({ state: p.state, stack: p })} />, "tight"],
        [
          "Address",
          (p) =>
            p.lacks_site
              ? "no site"
              : exists(p.name) && (
                  <Outside url={`https://${p.host}`}>
                    <Address text={p.host} />
                  </Outside>
                ),
          "line",
        ],
        ["Deployed commit", (p) => <Commits {...p} />, "line"],
        ["Expires", (p) => (p.expires_ms > Date.now() ? moment(p.expires_ms) : "–"), "labeled"],
      ]}
    />
    {waiting > 0 && (
      <div class="pad">
        <p class="notice warn">
          The limit of previews is reached: {waiting} more {waiting === 1 ? "branch waits" : "branches wait"}.
        </p>
      </div>
    )}
  </Card>
);

const OnServer = ({ name, public_key, webhook_path }) => (
  <Card title="On the git server">
    <div class="pad">
      {public_key && <DeployKey text={public_key} />}
      {webhook_path ? (
        <WebhookUrl path={webhook_path} />
      ) : (
        <p>There is no webhook, so a push is deployed at the next poll.</p>
      )}
      <div class="tools">
        <Action
          verb="git.webhook"
          label={webhook_path ? "Replace secret" : "Add webhook"}
          subject={`for ${name}`}
          request={{ name }}
          result={nextSteps}
        >
          {webhook_path
            ? "Generates a new webhook secret. The old one stops working."
            : "Generates a secret with which the git server can report a push, so that it is deployed at once."}
        </Action>
        {webhook_path && (
          <Action
            danger
            verb="git.webhook"
            label="Remove webhook"
            subject={`for ${name}`}
            request={{ name, remove: true }}
          >
            Deletes the webhook secret. Polling goes on.
          </Action>
        )}
      </div>
    </div>
  </Card>
);

const ABOVE = <a href="#/git">Git</a>;

function Source({ source }) {
  const { name, settings, stack } = source;
  return (
    <>
      <Head title={name} state={stateOf(source)} above={ABOVE}>
        <SyncButton primary source={source} />
        {stack.held && !source.paused && <ActionButton kind="accept-commit" name={name} commit={stack.commit} />}
        {source.paused ? (
          <Action primary verb="git.resume" label="Resume" subject={name} request={{ name }}>
            Deploys the newest commit, and follows the repository again.
          </Action>
        ) : (
          <Action verb="git.pause" label="Pause" subject={name} request={{ name }}>
            Ignores new commits until you resume. The app keeps running.
          </Action>
        )}
        <Action as={GitForm} verb="git.set" label="Edit" subject={name} title={`Edit ${name}`} old={source} />
        <Action
          danger
          typed
          verb="git.remove"
          label="Remove"
          subject={name}
          request={{ name }}
          done={`Stopped deploying ${name} from git`}
          after={() => (location.hash = "#/git")}
        >
          Stops deploying from this repository. The app keeps running, but its previews are deleted with their data.
        </Action>
      </Head>
      {source.error && (
        <p class="notice bad">
          <Words text={source.error} />
        </p>
      )}
      {stack.warnings.map((text) => (
        <p class="notice warn">
          <Words text={text} />
        </p>
      ))}
      <Facts
        of={{
          App: <StackLink name={name} />,
          Repository: <Address text={settings.url} />,
          [settings.tag ? `Tag (${settings.tag})` : "Branch"]: refOf(source),
          Directory: settings.dir,
          "Deployed commit": <Commits {...stack} />,
          Since: stack.since_ms && <Ago ms={stack.since_ms} />,
          Polls: source.polling && !source.paused ? "now" : `every ${span(settings.interval_ms || 60000)}`,
          "Deploys as": source.owner ? source.rights : "an admin",
        }}
      />
      {stack.log && (
        <Card title="Output of the last deploy">
          <div class="pad">
            <pre>{stack.log}</pre>
          </div>
        </Card>
      )}
      <Previews source={source} />
      <OnServer {...source} />
    </>
  );
}

function OneSource({ name }) {
  const list = useCall("git.list", { name });
  const missing = list.error?.code === "ERR_NOTFOUND";
  return (
    <>
      {(missing || !list.data) && <Head title={name} above={ABOVE} />}
      {missing ? (
        <Empty>No such git source.</Empty>
      ) : (
        <Loaded from={list}>{({ sources }) => <Source source={sources[0]} />}</Loaded>
      )}
    </>
  );
}

const COLUMNS = [
  [
    "App",
    (s) => (
      <>
        <a class="name" href={`#/git/${s.name}`}>
          {s.name}
        </a>
        <small>
          <Address text={s.settings.url} />, {refOf(s)}
          {s.previews.length > 0 && ` · ${count(s.previews.length, "preview")}`}
        </small>
        <Failure text={s.error} />
      </>
    ),
    "half",
  ],
  ["State", (s) => <State is={stateOf(s)} />, "tight"],
  ["Deployed commit", (s) => <Commits {...s.stack} />],
  ["Since", (s) => <Ago ms={s.stack.since_ms} />, "wide"],
  ["", (s) => <SyncButton source={s} />, "end"],
];

function AllSources() {
  const [filter, setFilter] = useState("");
  return (
    <>
      <Head title="Git">
        <Action as={GitForm} primary verb="git.add" label="Add repository" title="Add repository" />
      </Head>
      <Loaded from={useCall("git.list")}>
        {({ sources }) => (
          <>
            {sources.length > 0 && (
              <div class="tools">
                <Filter label="Filter repositories" value={filter} set={setFilter} />
              </div>
            )}
            <Card>
              <Table
                kind="stacked"
                columns={COLUMNS}
                rows={sources
                  .filter((s) => matches(filter, s.name, s.settings.url, stateOf(s), s.stack.deployed))
                  .sort((a, b) => rank(stateOf(a)) - rank(stateOf(b)) || byName(a.name, b.name))}
                empty={
                  filter
                    ? `No repositories match “${filter}”.`
                    : `No app is deployed from git.${may("git.add") ? " Add a repository with a Compose file, and every push deploys it." : ""}`
                }
              />
            </Card>
          </>
        )}
      </Loaded>
    </>
  );
}

export const Git = ({ name }) => (name ? <OneSource name={name} /> : <AllSources />);
