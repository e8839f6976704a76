// SPDX-License-Identifier: Apache-2.0
// Finds where a Compose project sets a value, and changes it there. Pure.
//
// A field is `{kind, service, name}`, where kind is "variable", "image", "replicas", "domain", "port" of the domain
// `name`, or "input" for a variable of the Compose files themselves. A value that several services share changes for all
// of them. This module only chooses the place: the node reads the result, and its plan says what the change does.
import { envEntries, envRemove, envReplace, envSet } from "./env_file.js";
import { escaped, expand, partsOf } from "./template.js";
import { lineAt, refuse } from "./text.js";
import { YamlFile } from "./yaml_file.js";

const DEPTH_MAX = 16;
const SERVICE_DEPTH = 2; // services.NAME
const INGRESS = ["x-wherry", "ingress"];
const PATHS = { image: [["image"]], replicas: [["deploy", "replicas"], ["scale"]] };
const HOST = /^(?:https?:\/\/)?([^:/]*)/i;
const PORT = /^((?:https?:\/\/)?[^:/]*):\d+(?=\/|$)/i;

function besides(file, path) {
  const parts = [];
  for (const part of (path.startsWith("/") ? path : file.replace(/[^/]*$/, "") + path).split("/"))
    if (part === ".." && parts.length && parts.at(-1) !== "..") parts.pop();
    else if (part !== "." && (part || !parts.length)) parts.push(part);
  return parts.join("/");
}

export class Project {
  #yaml;
  #parsed = new Map();

  /**
   * `files` maps names to texts, or to null for one that is not UTF-8. The Compose files `named` are merged in order,
   * and `included` are further ones. `variables` maps names to values, or is null if they come from the file ".env".
   */
  constructor(yaml, { named, included = [], files, variables = null }) {
    this.#yaml = yaml;
    Object.assign(this, { named, included, files: new Map(files), variables: variables && new Map(variables) });
  }

  #file(name) {
    const text = this.files.get(name) ?? refuse(`The form cannot read ${name}.`);
    if (this.#parsed.get(name)?.text !== text) this.#parsed.set(name, new YamlFile(this.#yaml, name, text));
    return this.#parsed.get(name);
  }

  // --- variables of the Compose files ---

  #input(name, before = Infinity) {
    if (this.variables) return this.variables.get(name);
    const entry = this.#dotEnv().findLast((e) => e.name === name && e.at < before && e.template !== null);
    return entry && (entry.value ??= expand(entry.template, (inner) => this.#input(inner, entry.at)).slice(0, 1 << 17));
  }

  #dotEnv() {
    const text = this.files.get(".env") ?? "";
    if (this.#parsed.get(".env")?.text !== text) this.#parsed.set(".env", { text, entries: envEntries(text) });
    return this.#parsed.get(".env").entries;
  }

  #expand = (template) => expand(template ?? "", (name) => this.#input(name));

  /** The variables that the Compose files can use, as `[name, value]`. */
  inputs() {
    const names = this.variables?.keys() ?? new Set(this.#dotEnv().map((entry) => entry.name));
    return [...names].map((name) => [name, this.#input(name) ?? ""]);
  }

  // The command line stores ".env" only if it is an env_file too. Both copies must then stay alike.
  #setInput(name, value) {
    if (!this.variables && this.files.get(".env") === null) refuse("The form cannot read .env.");
    this.variables?.set(name, value);
    if (!this.variables || this.#dotEnv().some((entry) => entry.name === name))
      this.files.set(".env", envSet(this.files.get(".env") ?? "", name, value));
  }

  // --- where a service is defined ---

  #serviceNames() {
    const names = [...this.named, ...this.included].flatMap((name) => {
      const file = this.#file(name);
      return file.pairsOf(file.pair(file.root, "services")?.value).map((pair) => file.textOf(pair.key));
    });
    return [...new Set(names)];
  }

  #definition(name, service, home) {
    const file = this.#file(name);
    const node = file.pair(file.pair(file.root, "services")?.value, service)?.value;
    return node ? [{ file, node, home }] : [];
  }

  #withBases(layer, depth = 0) {
    const { file, node } = layer;
    const base = file.pair(node, "extends")?.value;
    if (!base || depth > DEPTH_MAX) return [layer];
    const text = (key) => this.#expand(file.textOf(file.pair(base, key)?.value));
    const name = text("file") ? besides(layer.home, text("file")) : file.name;
    const found = this.#definition(
      name,
      this.#expand(file.textOf(base)) || text("service"),
      text("file") ? name : layer.home,
    );
    return [layer, ...found.flatMap((inner) => this.#withBases({ ...inner, isBase: true }, depth + 1))];
  }

  /** The definitions of `service`, the strongest first. Paths in one are relative to the file `home`. */
  #layers(service) {
    let own = this.named.flatMap((name) => this.#definition(name, service, this.named[0])).reverse();
    if (!own.length) own = this.included.flatMap((name) => this.#definition(name, service, name));
    if (own.length > 1 && !this.named.includes(own[0].file.name)) refuse(`Several included files define ${service}.`);
    return own.flatMap((layer) => this.#withBases(layer));
  }

  /** What the layers have at `path`, down to one that overrides or resets the others. */
  #values(service, path) {
    const found = [];
    for (const layer of this.#layers(service)) {
      const nodes = [layer.node];
      for (const key of path) nodes.push(layer.file.pair(nodes.at(-1), key)?.value);
      const tags = nodes.map((node) => layer.file.resolve(node)?.tag);
      if (nodes.at(-1) && !tags.includes("!reset")) found.push({ ...layer, node: nodes.at(-1) });
      if (tags.includes("!reset") || tags.includes("!override")) break;
    }
    return found;
  }

  // --- places: `{id, where, template, write(value), remove()}` ---

  #yamlPlace(file, node, template, { prefix = "", removed = node } = {}) {
    const at = (file.resolve(node) ?? file.root).range[0];
    return {
      id: `${file.name}:${at}`,
      where: `${file.name}, line ${lineAt(file.text, at)}`,
      template,
      write: (value) => this.files.set(file.name, file.replace(node, prefix + escaped(value))),
      remove: () =>
        this.files.set(
          file.name,
          file.remove(removed ?? refuse(`The form cannot change ${file.name} here.`), SERVICE_DEPTH),
        ),
    };
  }

  #inEnvironment({ file, node }, name) {
    const bare = `\${${name}}`;
    if (!file.isList(file.resolve(node))) {
      const pair = file.pair(node, name);
      if (pair?.value?.tag === "!reset") refuse(`${file.name} resets ${name}.`);
      return pair && this.#yamlPlace(file, pair.value, file.textOf(pair.value) ?? bare);
    }
    const item = file.itemsOf(node).findLast((n) => this.#expand(file.textOf(n)).split("=")[0] === name);
    const text = item && file.textOf(item);
    if (item && text.split("=")[0] !== name) refuse(`In ${file.name}, a variable gives ${name} its name.`);
    return (
      item && this.#yamlPlace(file, item, text === name ? bare : text.slice(name.length + 1), { prefix: `${name}=` })
    );
  }

  #inEnvFile({ file, home }, item, name) {
    const option = (key) => file.textOf(file.pair(item, key)?.value);
    const path = besides(home, this.#expand(file.textOf(item) ?? option("path")));
    if (!this.files.has(path) && (option("required") || path === "/dev/null")) return null;
    const text = this.files.get(path) ?? refuse(`The form cannot read ${path}, which may set ${name}.`);
    const entry = envEntries(text, option("format") === "raw").findLast((e) => e.name === name);
    if (!entry) return null;
    if (entry.template?.startsWith("ENC[")) refuse(`${name} is encrypted in ${path}.`);
    const isInput = path === ".env" && (!this.variables || this.variables.has(name));
    return {
      id: isInput ? `$${name}` : `${path}:${entry.at}`,
      where: `${path}, line ${lineAt(text, entry.at)}`,
      template: entry.template ?? `\${${name}}`,
      write: (value) => (isInput ? this.#setInput(name, value) : this.files.set(path, envReplace(text, entry, value))),
      remove: () => this.files.set(path, envRemove(text, entry)),
    };
  }

  #variable(service, name) {
    for (const value of this.#values(service, ["environment"])) {
      const place = this.#inEnvironment(value, name);
      if (place) return place;
    }
    for (const value of this.#values(service, ["env_file"]))
      for (const item of value.file.itemsOf(value.node).toReversed()) {
        const place = this.#inEnvFile(value, item, name);
        if (place) return place;
      }
  }

  /** A place for each host name in the service's ingress. `entry` is the long form that it is in. */
  #hosts(service) {
    const values = this.#values(service, INGRESS);
    if (values.length > 1 && !values.every(({ file, node }) => file.isList(file.resolve(node))))
      refuse(`Several files set the ingress of ${service}.`);
    return values.flatMap(({ file, node: ingress }) =>
      file.itemsOf(ingress).flatMap((item) => {
        const entry = file.isMap(file.resolve(item)) ? item : null;
        const listed = (key) => file.itemsOf(file.pair(entry, key)?.value);
        const own = entry ? [...listed("host"), ...listed("hosts")] : [item];
        return [...own, ...listed("redirect-from")].map((node) => {
          const template = file.textOf(node) ?? "";
          const text = this.#expand(template);
          const removed = own.length === 1 && own[0] === node ? item : node;
          const host = text.match(HOST)[1].toLowerCase();
          const withHost = (name) => text.replace(HOST, (all, old) => all.slice(0, -old.length) + name);
          return { ...this.#yamlPlace(file, node, template, { removed }), host, withHost, file, node, ingress, entry };
        });
      }),
    );
  }

  /** For each route of `host`, where its port is or belongs: `{id, where, set(port)}`. */
  #ports(service, host) {
    const places = this.#hosts(service).filter((place) => place.host === host);
    if (!places.length) refuse(`${host} is not under x-wherry.ingress.`);
    return places.map((place) => {
      const { file, node, entry, template } = place;
      const value = entry && file.pair(entry, "port")?.value;
      const own = value ? this.#yamlPlace(file, value, file.textOf(value) ?? "") : place;
      const set = (port) => {
        if (value) this.#write(own, port);
        else if (entry) this.files.set(file.name, file.put(entry, ["port"], port));
        else if (PORT.test(template)) this.files.set(file.name, file.replace(node, template.replace(PORT, `$1:${port}`)));
        else this.#write(place, this.#expand(template).replace(PORT, "$1").replace(HOST, `$&:${port}`));
      };
      return { id: `port ${own.id}`, where: own.where, set };
    });
  }

  #setPort({ service, name }, port) {
    if (!/^\d{1,5}$/.test(port)) refuse(`Invalid port “${port}”.`);
    // Each change makes the places before it stale.
    for (let i = 0, n = this.#ports(service, name).length; i < n; i++) this.#ports(service, name)[i].set(port);
  }

  #place({ kind, service, name }) {
    if (kind === "input")
      return { id: `$${name}`, where: this.variables ? "the app's variables" : ".env", template: "" };
    if (!this.#layers(service).length) refuse(`The stored files do not define ${service}.`);
    if (kind === "variable") return this.#variable(service, name);
    if (kind === "port") return { ...this.#ports(service, name)[0], template: "" };
    if (kind === "domain")
      return this.#hosts(service).find((p) => p.host === name) ?? refuse(`${name} is not under x-wherry.ingress.`);
    if (kind === "image" && this.#values(service, ["build"]).length) refuse(`The image of ${service} is built.`);
    const [value] = PATHS[kind].flatMap((path) => this.#values(service, path));
    return value && this.#yamlPlace(value.file, value.node, value.file.textOf(value.node) ?? "");
  }

  /**
   * Where `field` comes from: `{id, where, input}`, or null if no file sets it. Fields with the same `id` are one value.
   * `input` is the variable of the Compose files that holds it, or a part of it. Throws a Refusal if it cannot change.
   */
  find(field) {
    const place = this.#place(field);
    if (!place) return null;
    const [before, input, after] = this.#partsAround(place);
    if (!input) return { id: place.id, where: place.where };
    const isWhole = !before && !after && field.kind !== "domain";
    return { id: isWhole ? `$${input.name}` : place.id, where: place.where, input: input.name };
  }

  // --- changes ---

  #partsAround({ template, where }) {
    const parts = partsOf(template);
    const names = parts.filter((part) => part.name).map((part) => `\${${part.name}}`);
    if (names.length > 1 || parts[1]?.operator.endsWith("+")) refuse(`It is made of ${names.join(", ")} in ${where}.`);
    return parts;
  }

  #write(place, value) {
    const [before, input, after] = this.#partsAround(place);
    if (!input) return place.write(value);
    const inner = value.slice(before.length, value.length - after.length);
    if (before + inner + after !== value)
      refuse(`The form can change only the part that \${${input.name}} stands for in ${place.where}.`);
    this.#setInput(input.name, inner);
    if (this.#expand(place.template) !== value)
      refuse(`An empty \${${input.name}} gets its default in ${place.where}.`);
  }

  /** Sets `path`, which the service does not have yet. */
  #add(service, path, value) {
    const own = this.#layers(service).filter((layer) => !layer.isBase);
    const { file, node: top } = own.find((layer) => layer.file.pair(layer.node, path[0])) ?? own.at(-1);
    let node = top,
      keys = path;
    for (let pair; keys.length && (pair = file.pair(node, keys[0])); keys = keys.slice(1))
      node = pair.value ?? refuse(`The form cannot add to ${keys[0]} in ${file.name}.`);
    const text = escaped(value);
    if (!keys.length) this.files.set(file.name, file.push(node, text));
    else if (file.isList(file.resolve(node))) this.files.set(file.name, file.push(node, `${keys[0]}=${text}`));
    else this.files.set(file.name, file.put(node, keys, text));
  }

  /** Runs `change`, which must leave `describe(other)` as it is for the other services. */
  #onlyFor(service, describe, change) {
    const others = this.#serviceNames().filter((name) => name !== service);
    const before = others.map(describe);
    change();
    const hit = others.filter((name, i) => describe(name) !== before[i]);
    if (hit.length) refuse(`${service} shares these settings with ${hit.join(", ")}, which would change too.`);
  }

  #addHost(service, host, { port, like }) {
    const models = () => this.#hosts(service).filter((place) => place.host === like);
    const [top] = this.#values(service, INGRESS);
    // Each change makes the places before it stale.
    for (let i = 0, n = models().length; i < n; i++) {
      const { file, ingress, entry, withHost } = models()[i];
      const hosts = entry && file.pair(entry, "hosts")?.value;
      const text = escaped(entry ? host : withHost(host));
      this.files.set(file.name, entry && !hosts ? file.put(entry, ["hosts"], text) : file.push(hosts ?? ingress, text));
    }
    if (models().length) return;
    const text = port ? `${host}:${port}` : host;
    if (!top || top.isBase || !top.file.isMap(top.file.resolve(top.node))) this.#add(service, INGRESS, text);
    else this.files.set(top.file.name, top.file.pushAfterMap(top.node, escaped(text)));
  }

  #setDomain({ service, name, ...options }, value) {
    const host = value?.trim().toLowerCase();
    const hosts = (of) => this.#hosts(of).map((place) => place.host);
    if (host !== undefined && !/^[^\s:/]+$/.test(host)) throw new Error(`Invalid host name “${value}”.`);
    if (host === name) return;
    if (hosts(service).includes(host)) throw new Error(`${service} already has the domain ${host}.`);
    if (!name) {
      const before = hosts(service);
      this.#onlyFor(
        service,
        (other) => hosts(other).join(),
        () => this.#addHost(service, host, options),
      );
      if ([host, ...before].some((h) => !hosts(service).includes(h)))
        refuse(`The form cannot add to the ingress of ${service}.`);
      return;
    }
    do {
      const place = this.#place({ kind: "domain", service, name });
      if (host) this.#write(place, place.withHost(host));
      else place.remove();
    } while (hosts(service).includes(name));
  }

  /**
   * Gives `field` the text `value`, or removes it if that is null. A domain without a name is a new one: it gets the
   * routes of the host `field.like`, or else leads to `field.port`. After a Refusal, the project may be half changed.
   */
  set(field, value) {
    const { kind, service, name } = field;
    if (kind === "input") return this.#setInput(name, value);
    if (kind === "port") return this.#setPort(field, value);
    if (kind === "domain") return this.#layers(service).length ? this.#setDomain(field, value) : this.#place(field);
    let place = this.#place(field);
    if (value === null) {
      if (!place) refuse(`The stored files do not set ${name} for ${service}.`);
      for (; place; place = this.#place(field)) place.remove();
    } else if (place) {
      this.#write(place, value);
    } else if (kind === "variable") {
      if (!/^[^\s=$]+$/.test(name)) throw new Error(`Invalid variable name “${name}”.`);
      this.#add(service, ["environment", name], value);
    } else {
      const describe = (other) => PATHS[kind].flatMap((path) => this.#values(other, path)).length;
      this.#onlyFor(service, describe, () => this.#add(service, PATHS[kind][0], value));
    }
    if (value !== null && this.#expand(this.#place(field)?.template) !== value)
      refuse(`The form cannot set ${name ?? kind} for ${service}.`);
  }
}
