// SPDX-License-Identifier: Apache-2.0
// A new app from an image: the form becomes an ordinary Compose file and its .env.
import { toHex } from "../api.js";
import { envValue } from "../edit/env_file.js";
import { Field, useFields } from "../form.jsx";
import { plainHost } from "../format.js";
import { loadLibrary } from "../lazy.jsx";
import {
  deployNew,
  DomainField,
  firstName,
  NameField,
  NewForm,
  PortField,
  VariablesField,
  variablesIn,
} from "./new_form.jsx";

/** `[name, path]` of a volume for each line. It is named after the end of its path. */
function volumesIn(text = "") {
  const volumes = new Map();
  for (const path of new Set(text.split("\n").map((line) => line.trim()))) {
    if (!path) continue;
    if (!/^\/[^:$]+$/.test(path)) throw new Error(`Invalid directory “${path}”: expected a path such as /data`);
    const word = path.toLowerCase().match(/[a-z\d]+/g)?.at(-1) ?? "data";
    volumes.set(volumes.has(word) ? `${word}-${volumes.size + 1}` : word, path);
  }
  return [...volumes];
}

async function projectOf(v) {
  const { stringify } = await loadLibrary("yaml");
  const variables = [...variablesIn(v.variables)];
  const volumes = volumesIn(v.directories);
  const host = plainHost(v.domain);
  const web = {
    image: v.image.trim(),
    ...(variables.length && { environment: Object.fromEntries(variables.map(([name]) => [name, `\${${name}}`])) }),
    ...(volumes.length && { volumes: volumes.map((volume) => volume.join(":")) }),
    // Without start-first, which would give a volume that is added later two writers.
    deploy: { update_config: { failure_action: "rollback" } },
    ...(host && { "x-wherry": { ingress: { host, port: +v.port } } }),
  };
  const declared = volumes.length && { volumes: Object.fromEntries(volumes.map(([name]) => [name, {}])) };
  const env = variables.map(([name, value]) => `${name}=${envValue(value, '"')}\n`).join("");
  return {
    text: stringify({ services: { web }, ...declared }),
    files: env ? [{ name: ".env", data: toHex(new TextEncoder().encode(env)) }] : [],
  };
}

export function FromImage() {
  const [v, bind] = useFields({ name: firstName(), port: "80" });
  const create = async (report) => deployNew(v.name.trim(), await projectOf(v), report);
  return (
    <NewForm title="From an image" values={v} create={create}>
      <NameField {...bind("name")} />
      <Field label="Image" required placeholder="nginx:1.28" {...bind("image")} />
      <DomainField without="Without one, the app has no site." {...bind("domain")} />
      <PortField required={!!v.domain} hint="The port on which the container serves HTTP." {...bind("port")} />
      <VariablesField {...bind("variables")} />
      <Field
        label="Directories to keep"
        rows="2"
        placeholder="/data"
        hint="Each line gets a named volume. Each deploy discards other files, except those in a VOLUME of the image."
        {...bind("directories")}
      />
    </NewForm>
  );
}
