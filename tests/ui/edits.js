// SPDX-License-Identifier: Apache-2.0
// What the forms of the web UI do to Compose and env files. It needs no browser: node --test tests/ui/edits.js
import assert from "node:assert/strict";
import { createRequire } from "node:module";
import test from "node:test";
import { Project } from "../../node/frontend/ui/app/edit/project.js";
import { Refusal } from "../../node/frontend/ui/app/edit/text.js";

const yaml = createRequire(new URL("../../build/page/", import.meta.url))("yaml");
const variable = (name, service = "web") => ({ kind: "variable", service, name });
const domain = (name, more) => ({ kind: "domain", service: "web", name, ...more });
const A = variable("A"),
  IMAGE = { kind: "image", service: "web" },
  REPLICAS = { kind: "replicas", service: "web" },
  PORT = { kind: "port", service: "web", name: "a.test" },
  NEW = domain("", { port: 80 }),
  LIKE = domain("", { like: "a.test" });
const web = (keys, top = "") => `${top}services:\n  web:\n${keys.replace(/^(?=.)/gm, "    ")}\n`;
const SHARED = "  worker: {<<: *x}\n";

// In a file, «old|new» marks what the edit changes. All else must stay. A pattern at the end is a refusal.
const ROWS = [
  ["a plain value", A, "2", web("environment:\n  A:   «1|2»   # one\n\n  B: 1")],
  ["single quotes", A, "it's", web("environment: {A: '«x|it''s»', B: 1}")],
  ["double quotes", A, "y", web('environment: {A: "«x|y»"}')],
  ["a value that YAML would take for a switch", A, "no", web('environment: {A: «x|"no"»}')],
  ["a switch", A, "false", web("environment: {A: «true|false»}")],
  ["a number with a leading zero", A, "007", web('environment: {A: «1|"007"»}')],
  ["YAML in a value", A, "a: b # c\n  B: $d", web('environment:\n  A: «x|"a: b # c\\n  B: $$d"»')],
  ["an empty value", A, "", web('environment:\n  A: «x|""»')],
  ["a block scalar", A, "z", web('environment:\n  A: «BLOCK|"z"»\n  B: 1').replace("BLOCK", ">\n        x\n        y")],
  ["a list", A, "b=c", web("environment:\n- AA=1\n- A=«1|b=c» # one")],
  ["the last of two in a list", A, "3", web('environment: [A=1, "A=«2|3»"]')],
  ["a comma in a flow list", A, "1,2", web('environment: [«A=1|"A=1,2"», B=1]')],
  ["a literal dollar", A, "$y", web("environment: {A: «$$x|$$y»}")],
  ["an anchored value", A, "2", web("environment: {A: *v}", "x-v: &v «1|2»\n")],
  ["a merged value", A, "2", web("<<: [*y, *x]", "x-y: &y {init: true}\nx-x: &x\n  environment: {A: «1|2»}\n")],
  ["a value over a merged one", A, "2", web("environment: {<<: *x, A: «1|2»}", "x-x: &x {A: 0}\n")],
  ["an override file", A, "2", web("environment: {A: 1}"), { "over.yaml": web("environment: [A=«1|2»]") }],
  [
    "a value that an override file leaves",
    A,
    "2",
    web("environment: {A: «1|2»}"),
    { "over.yaml": web("environment: [B=1]") },
  ],
  ["!override", A, "2", web("environment: {A: 1}"), { "over.yaml": web("environment: !override {B: 1«|, A: 2»}") }],
  [
    "extends",
    A,
    "2",
    web("extends: {file: b/c.yaml, service: web}"),
    { "b/c.yaml": web("env_file: e"), "b/e": "A=«1|2»" },
  ],
  ["an included service", A, "2", "include: [b/c.yaml]\n", { "b/c.yaml": web("environment: {A: «1|2»}") }],
  ["${VAR}", A, "2", web("environment:\n  A: ${V:?}"), { ".env": "# v\nexport V = «1|2» # one\nW=1\n" }],
  ["${VAR} with a default", A, "2", web("environment:\n  A: ${V:-${W}}"), { ".env": "W=1«|\nV=2\n»" }],
  ["a bare name", A, "a b", web("environment: [A]"), { ".env": "A='«1|a b»'" }],
  ["a key without a value", A, "#$", web("environment:\n  A:\n  B: 1"), { ".env": 'A=«1|"#\\$"»\n' }],
  ["a part of a value", A, "u:q@db", web("environment:\n  A: u:$V@db"), { ".env": "V=«p|q»\n" }],
  ["the text around a variable", A, "v:p@db", web("environment:\n  A: u:$V@db"), { ".env": "V=p\n" }, /only the part/],
  ["two variables", A, "x", web("environment:\n  A: $U:$V"), {}, /made of \$\{U\}, \$\{V\}/],
  ["an empty value with a default", A, "", web("environment:\n  A: ${V:-1}"), {}, /gets its default/],
  [
    "the last env_file",
    A,
    "2",
    web("env_file: [a, {path: ./b}, {path: c, required: false}]"),
    { a: "A=1", b: "A=0\nA: «1|2»\n" },
  ],
  ["environment before env_file", A, "2", web("env_file: a\nenvironment: {A: «1|2»}"), { a: "A=1" }],
  ["a name inside another value", A, "2", web("env_file: a"), { a: 'A=«1|2»\nB="x\\"\nA=1"\nC=\'\nA=1\'\n#A=1\n' }],
  ["an empty value before a comment", A, "2", web("env_file: a"), { a: "A=«|2» # none\n" }],
  ["a raw env_file", A, '"$y" #', web("env_file: [{path: a, format: raw}]"), { a: 'A=«"x" #|"$y" #»\n' }],
  ["an env_file that is not UTF-8", A, "2", web("env_file: a"), { a: null }, /cannot read a/],
  [
    "a new variable in a mapping",
    A,
    "1",
    "services:\n  web:\n    environment:\n      B: 1 # one\n«|      A: 1\n»    # next\n    init: true",
  ],
  ["a new variable in a list", A, "1", "services:\n  web:\n    environment:\n    - 'B=1'\n«|    - 'A=1'\n»"],
  [
    "a new variable after a block scalar",
    A,
    "1",
    "services:\n  web:\n    environment:\n      B: >\n        x\n«|      A: 1\n»\n  db: {}",
  ],
  ["a first variable", A, "1", "services:\n    web:\n        image: i«|\n        environment:\n            A: 1»"],
  ["an empty environment", A, "1", "services:\n  web:\n    environment: # none\n«|      A: 1\n»    image: i\n"],
  ["JSON", A, "1", '{"services": {"web": {"image": "i"«|, environment: {A: 1}»}}}'],
  ["a new variable beside an alias", A, "1", web("environment: «*x|{<<: *x, A: 1}»", "x-x: &x {B: 1}\n")],
  [
    "removing a variable everywhere",
    A,
    null,
    web("env_file: a\nenvironment: [B=1«, A=1|»]"),
    { a: "«A=1 # one\n|»B=1\n" },
  ],
  ["removing the first of two", A, null, web("environment: {«A: 1, |»B: 1}")],
  [
    "removing the only variable",
    A,
    null,
    "services:\n  web:\n«    environment:\n      A: 1\n|»    # kept\n    image: i\n",
  ],
  [
    "removing what hides a merge",
    A,
    null,
    "x: &x {environment: {B: 1}}\nservices:\n  web:\n    <<: *x\n    environment:\n«      A: 1\n|»",
  ],
  ["removing a service's only setting", A, null, "services:\n  db: {image: i}\n  web:\n«    environment: [A=1]\n|»"],
  ["removing an anchor in use", A, null, web("environment: {A: &v 1, B: *v}"), {}, /needs the anchor &v/],
  [
    "an image",
    IMAGE,
    "r:5000/a:2",
    "services:\n  db: {image: r:5000/a:1}\n  'web':\n    # image: a\n    image: r:5000/a:«1|2»\n",
  ],
  ["a tag in a variable", IMAGE, "a:2", web("image: a:${TAG:-1}"), { ".env": "«|TAG=2\n»" }],
  ["a built image", IMAGE, "a:2", web("image: a\nbuild: ."), {}, /is built/],
  ["replicas", REPLICAS, "0", web("deploy: {replicas: «2|0»}")],
  ["scale", REPLICAS, "3", web("scale: «2|3»")],
  [
    "new replicas",
    REPLICAS,
    "3",
    "x: &x {image: i}\nservices:\n  web:\n    <<: *x\n«|    deploy:\n      replicas: 3\n»" + SHARED,
  ],
  [
    "new replicas in shared settings",
    REPLICAS,
    "3",
    web("<<: *x", "x: &x {deploy: {labels: []}}\n") + SHARED,
    {},
    /shares .* worker/,
  ],
  ["a first domain", NEW, "B.test", web("x-wherry: {sleep: 1m«|, ingress: b.test:80»}")],
  [
    "a second domain",
    LIKE,
    "b.test",
    web('x-wherry:\n  ingress: «|[»"http://a.test:81/x"«|, "http://b.test:81/x"]» # site'),
  ],
  [
    "a domain with another's rules",
    LIKE,
    "b.test",
    web("x-wherry: {ingress: [{host: a.test, auth: s«|, hosts: b.test»}, {hosts: [a.test«|, b.test»], path: /x}]}"),
  ],
  [
    "a domain for another port",
    NEW,
    "b.test",
    "services:\n  web:\n    x-wherry:\n      ingress:\n        «|- »host: a.test\n        «|  »port: 81 # one\n«|        - b.test:80\n»",
  ],
  [
    "a domain in shared settings",
    NEW,
    "b.test",
    web("<<: *x", "x: &x {x-wherry: {sleep: 1m}}\n") + SHARED,
    {},
    /shares .* worker/,
  ],
  [
    "another host name",
    domain("a.test"),
    "b.test",
    web("x-wherry: {ingress: [«A|b».test:80, {host: «a|b».test, path: /x}]}"),
  ],
  [
    "a host name in a variable",
    domain("a.test"),
    "b.test",
    web("x-wherry:\n  ingress: ${HOST}:80"),
    { ".env": "HOST=«a|b».test" },
  ],
  ["removing one of two hosts", domain("a.test"), null, web("x-wherry: {ingress: {hosts: [«a.test, |»b.test]}}")],
  [
    "removing a route",
    domain("a.test"),
    null,
    "services:\n  web:\n    x-wherry:\n      ingress:\n«        - host: a.test\n          port: 80\n|»        - b.test:80\n",
  ],
  ["the port of a domain", PORT, "80", web('x-wherry: {ingress: ["http://a.test:«3000|80»/x:1", b.test:3000]}')],
  ["a port where there was none", PORT, "80", web("x-wherry:\n  ingress:\n  - a.test«|:80»/x\n  - {host: a.test«|, port: 80»}")],
  ["a port in the long form", PORT, "80", web("x-wherry: {ingress: {hosts: [a.test], port: «3000|80»}}")],
  ["a port beside a variable", PORT, "80", web('x-wherry: {ingress: "${HOST}:«3000|80»"}'), { ".env": "HOST=a.test" }],
  ["a port in a variable", PORT, "80", web("x-wherry:\n  ingress: a.test:${PORT}"), { ".env": "PORT=«3000|80»" }],
  ["a port that is no number", PORT, "8e1", web("x-wherry: {ingress: a.test}"), {}, /Invalid port/],
  ["a domain from labels", domain("a.test"), null, web("labels: {}"), {}, /not under x-wherry.ingress/],
  ["a service that is not in the files", variable("A", "db"), "1", web("image: i"), {}, /do not define db/],
  ["a file with a mistake", A, "1", "services: {web: [}", {}, /cannot read compose.yaml, line 1/],
  ["a mapping that merges itself", A, "1", "services:\n  web: &x {<<: *x«|, environment: {A: 1}»}"],
];

const SAVED_AS = {
  "as it is": (text) => text,
  "with a BOM and CRLF": (text) => text && `\ufeff${text.replaceAll("\n", "\r\n")}`,
};

for (const [what, field, value, main, others = {}, refusal] of ROWS)
  test(what, () => {
    for (const [how, save] of Object.entries(SAVED_AS)) {
      const marked = Object.entries({ "compose.yaml": main, ...others });
      const side = (mark) => marked.map(([name, text]) => [name, text?.replace(/«([^]*?)\|([^]*?)»/g, mark) ?? null]);
      // A file without a line end does not say which kind it wants.
      const saved = (files) =>
        files.map(([name, text], i) => [name, side("$1")[i][1]?.includes("\n") ? save(text) : text]);
      const project = new Project(yaml, {
        named: ["compose.yaml", ...("over.yaml" in others ? ["over.yaml"] : [])],
        included: "b/c.yaml" in others ? ["b/c.yaml"] : [],
        files: saved(side("$1")),
      });
      if (refusal)
        return assert.throws(
          () => project.set(field, value),
          (e) => e instanceof Refusal && refusal.test(e.message),
        );
      project.set(field, value);
      assert.deepEqual([...project.files], saved(side("$2")), how);
    }
  });

test("stored variables change, and so does their copy in an env_file", () => {
  const files = [
    ["compose.yaml", web("env_file: .env\nenvironment:\n  A: $V\n  B: $W")],
    [".env", "V=1\nX=1\n"],
  ];
  const variables = Object.entries({ V: "1", W: "1", X: "1" });
  const project = new Project(yaml, { named: ["compose.yaml"], files, variables });
  for (const name of ["A", "B", "X"]) project.set(variable(name), name);
  assert.deepEqual(Object.fromEntries(project.variables), { V: "A", W: "B", X: "X" });
  assert.deepEqual([...project.files], [files[0], [".env", "V=A\nX=X\n"]]);
});

test("fields that are one value have one id", () => {
  const text = web("<<: *x", "x: &x\n  environment: {A: 1, B: $V, C: a$V}\n") + SHARED;
  const project = new Project(yaml, { named: ["compose.yaml"], files: [["compose.yaml", text]] });
  assert.deepEqual(project.find(A), project.find(variable("A", "worker")));
  assert.equal(project.find(A).where, "compose.yaml, line 2");
  assert.equal(project.find(variable("B")).id, project.find({ kind: "input", name: "V" }).id);
  assert.notEqual(project.find(variable("B")).id, project.find(variable("C")).id);
  assert.equal(project.find(variable("D")), null);
});
