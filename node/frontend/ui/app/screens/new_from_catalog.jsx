// SPDX-License-Identifier: Apache-2.0
// A new app from a template. The node reads the catalog, as `wherry template` does.
import { useState } from "preact/hooks";
import { cluster, useLoad } from "../cluster.js";
import { Field, More, useFields } from "../form.jsx";
import { matches, plainHost } from "../format.js";
import { Empty, Filter, Head, Outside, Problem } from "../widgets.jsx";
import {
  ABOVE,
  deployNew,
  DomainField,
  firstName,
  NameField,
  NewForm,
  Notices,
  runJob,
  VariablesField,
  variablesIn,
} from "./new_form.jsx";

const SHOWN_FIRST = 48;
const HOUR_MS = 3600000; // as long as the node keeps its copy

async function readCatalog() {
  const { project, warnings } = await runJob("template.start", {});
  return { templates: JSON.parse(project), warnings };
}

function Gallery({ templates, warnings }) {
  const [filter, setFilter] = useState("");
  const [most, setMost] = useState(SHOWN_FIRST);
  const isNamed = (t) => matches(filter, t.name);
  const found = templates
    .filter((t) => matches(filter, t.name, t.description, ...t.tags))
    .sort((a, b) => isNamed(b) - isNamed(a));
  return (
    <>
      <Notices of={warnings} />
      <div class="tools">
        <Filter label="Search the catalog" value={filter} set={setFilter} />
      </div>
      {!found.length && <Empty>{filter ? `No templates match “${filter}”.` : "The catalog has no templates."}</Empty>}
      <ul class="choices">
        {found.slice(0, most).map(({ name, description }) => (
          <li key={name}>
            <a class="card" href={`#/new/catalog/${name}`}>
              <b>{name}</b>
              <small>{description}</small>
            </a>
          </li>
        ))}
      </ul>
      {found.length > most && (
        <Empty>
          <button onClick={() => setMost(most + 200)}>Show more ({found.length - most} left)</button>
        </Empty>
      )}
    </>
  );
}

function Install({ template, about }) {
  const [v, bind] = useFields({ name: firstName(template.toLowerCase().replace(/[^\w-]/g, "-")) });
  const [required, setRequired] = useState([]);
  const stack = v.name.trim();

  async function create(report) {
    const given = required.map((name) => [name, v[`$${name}`] ?? ""]);
    const domains = [plainHost(v.domain)].filter(Boolean);
    const variables = [...variablesIn(v.variables), ...given].map((pair) => pair.join("="));
    const request = { name: template, stack, domains, variables };
    report("Reading the template…");
    const { report: found, text, files } = JSON.parse((await runJob("template.start", request)).project);
    if (found.required.length > 0) {
      setRequired([...new Set([...required, ...found.required])]);
      throw new Error(`The template needs a value for ${found.required.join(", ")}.`);
    }
    const ports = found.ports.length > 0 ? [`These ports are open on the nodes: ${found.ports.join(", ")}`] : [];
    return deployNew(stack, { text, files, risks: found.risks, warnings: [...found.warnings, ...ports] }, report);
  }

  const without = cluster.session.stacks.length
    ? "If you were given domains, enter a name in one of them."
    : "Without one, the site gets a private name that ends in .lan.";
  const above = (
    <>
      {ABOVE}
      <a href="#/new/catalog">Catalog</a>
    </>
  );
  return (
    <NewForm title={`Install ${template}`} label="Install" values={v} {...{ above, create }}>
      {about && (
        <p>
          {about.description} {about.website && <Outside url={about.website}>Website</Outside>}
        </p>
      )}
      <NameField {...bind("name")} />
      <DomainField without={without} {...bind("domain")} />
      {required.map((name) => (
        <Field key={name} label={name} required {...bind(`$${name}`)} />
      ))}
      <More>
        <VariablesField hint="They replace those of the template. Passwords are generated." {...bind("variables")} />
      </More>
    </NewForm>
  );
}

export function FromCatalog({ template }) {
  const { data, error, reload } = useLoad(readCatalog, "catalog", HOUR_MS);
  if (template)
    return <Install key={template} template={template} about={data?.templates.find((t) => t.name === template)} />;
  return (
    <>
      <Head title="Catalog" above={ABOVE} />
      <Problem error={error} retry={reload} />
      {data && <Gallery {...data} />}
      {!data && !error && (
        <p class="empty" aria-busy="true">
          Loading the catalog. The first time, the node has to download it.
        </p>
      )}
    </>
  );
}
