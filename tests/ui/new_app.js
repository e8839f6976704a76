// SPDX-License-Identifier: Apache-2.0
// The screens that make a new app. tests/e2e/web/new_app_long.sh runs it.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { audit, browser, button, confirm, context, DESKTOP, field, go, json, lab, logIn, page, PHONE, see, test } from "./browser.js";

const { PREFIX } = process.env;
const REGISTRY = `${PREFIX}.254:5000`;
const link = (name) => page.getByRole("link", { name }).first();
const stacks = async () => [...new Set((await json("ls")).map((s) => s.stack))];
const inside = (service, command) => lab(`w 1 exec ${service} ${command}`);

async function fill(values) {
  for (const [label, value] of Object.entries(values)) await field(label).fill(value);
}

/** As audit(), but goes on at the width that the story has. */
async function look(name) {
  const size = page.viewportSize();
  await audit(name);
  await page.setViewportSize(size);
}

/** Follows the link to `host` as soon as it is offered, and gives the new tab to `use`. It has to work at once. */
async function visit(host, use) {
  const [tab] = await Promise.all([context.waitForEvent("page"), page.locator(".site").getByRole("link", { name: `https://${host}` }).click()]);
  await tab.waitForLoadState();
  assert.equal(new URL(tab.url()).origin, `https://${host}`);
  await use(tab);
  await tab.close();
}
const shows = (text) => async (tab) => assert.equal((await tab.locator("body").innerText()).trim(), text);

/** Commits `files` to the repository `name`, which is created if need be. A file without a text is deleted. */
function push(name, files) {
  const writes = Object.entries(files).map(([file, text]) => (text ? `echo ${btoa(text)} | base64 -d >${file}` : `rm ${file}`));
  return lab(`export GIT_CONFIG_GLOBAL=$LAB_DATA/git/config; bare=$LAB_DATA/git/repositories/${name}
    git init -q --bare "$bare" && git init -q "$LAB_RUN/work/${name}" && cd "$LAB_RUN/work/${name}" && ${writes.join(" && ")} &&
    git add -A && git commit -qm change && git push -q "$bare" HEAD`);
}

// It listens late, so a link that is offered too early does not work.
const dockerfile = (lines) => `FROM ${REGISTRY}/busybox:1
${lines}
STOPSIGNAL SIGKILL
CMD ["sh", "-c", "mkdir -p /www && echo \\"$GREETING\\" >/www/index.html && sleep 4 && exec httpd -f -p 8000 -h /www"]
`;

async function tryAgain() {
  await button("Try again").click();
  await see(/^Deploying \S+ again$/, ".toast");
}

await logIn();

await test("the first app begins on the empty list, and a catalog that cannot be fetched says so", async () => {
  await go("stacks");
  await link("Create your first app").click();
  await see("From a Compose file");
  await audit("new");
  assert.equal(await link("From a Compose file").getAttribute("href"), "#/deploy");
  let answer;
  const held = new Promise((resolve) => (answer = resolve));
  await page.route(/template\.start/, (route) => held.then(() => route.continue()), { times: 1 });
  await link("From the catalog").click();
  await see("Loading the catalog");
  await audit("new-catalog-loading");
  answer();
  await see("cannot download the catalog");
  await audit("new-catalog-failed");
  await lab('touch "$LAB_DATA/git/repositories/catalog/git-daemon-export-ok"');
  await button("Try again").click();
  await see("<img src=x> is text");
  await audit("new-catalog");
  await field("Search the catalog").fill("nothing like it");
  await see("No templates match");
  await audit("new-catalog-empty");
});
await lab('touch "$LAB_DATA/git/repositories/catalog/git-daemon-export-ok"');

for (const [name, size] of [["blog", DESKTOP], ["news", PHONE]])
  await test(`WordPress from the catalog opens over HTTPS, at a width of ${size.width}`, async () => {
    await page.setViewportSize(size);
    await go("stacks");
    await link("New app").click();
    await link("From the catalog").click();
    await field("Search the catalog").fill("cms");
    await link("wordpress").press("Enter");
    await see("A blog and website builder");
    await fill({ Name: name, Domain: `https://${name}.test/` });
    await look("new-template");
    await field("Domain").press("Enter");
    await see(`Waiting for ${name}.wordpress`);
    await look("new-starting");
    await visit(`${name}.test`, async (tab) => {
      await tab.getByLabel("Site Title").waitFor();
      assert.match(await tab.title(), /WordPress/);
    });
    await see(`Point ${name}.test at a node, such as ${PREFIX}.1`);
    await look("new-serving");
    assert.match(await inside(`${name}.wordpress`, "cat /usr/local/etc/php/conf.d/uploads.ini"), /64M/);
    await page.setViewportSize(DESKTOP);
  });

await test("WordPress is an ordinary project, with its own passwords", async () => {
  const password = (name) => lab(`cd "$LAB_RUN" && w 1 checkout ${name} >/dev/null && sed -n 's/^DB_PASSWORD=//p' ${name}/.env`);
  const [blog, news] = [await password("blog"), await password("news")];
  assert.equal(await inside("blog.db", "sh -c 'echo $MARIADB_PASSWORD'"), blog);
  assert.ok(blog.length === 32 && blog !== news);
  assert.match(await lab('cat "$LAB_RUN/blog/compose.yaml"'), /\$\{DB_PASSWORD\}/);
});

await test("a name that WordPress has taken is refused in each form, and changes nothing", async () => {
  const revisions = async () => (await json("ls")).map((s) => `${s.name} ${s.revision}`);
  const before = await revisions();
  for (const [path, values, label, message] of [
    ["catalog/wordpress", {}, "Install", "the name blog is taken"],
    ["image", { Image: `${REGISTRY}/busybox:1` }, "Deploy", "the name blog is taken"],
    ["git", { "Repository URL": `git@${PREFIX}.212:none` }, "Deploy", /stack blog/],
  ]) {
    await go(`new/${path}`);
    await fill({ ...values, Name: "blog" });
    await button(label).click();
    await see(message, "[role=alert]");
  }
  await audit("new-taken");
  assert.deepEqual(await revisions(), before);
});

await test("the data of a removed WordPress does not get new passwords", async () => {
  await lab("w 1 rm news blog");
  await go("new/catalog/wordpress");
  await fill({ Name: "news", Domain: "news.test" });
  await button("Install").click();
  await see("data is left from an earlier news (news_");
  assert.ok(!(await stacks()).includes("news"));
});

await test("a template asks for what it needs, and for consent; an unsafe one is refused", async () => {
  await go("new/catalog/markup");
  await button("Install").click();
  await see("/etc/passwd", "[role=alert]");
  await go("new/catalog/risky");
  await button("Install").click();
  await see("Nothing is deployed yet");
  await audit("new-risky");
  assert.ok(!(await stacks()).includes("risky"));
  await button("Install anyway").click();
  await link("Manage risky").waitFor();
  await go("new/catalog/needy");
  await button("Install").click();
  await field("KEY").fill(`it's $HOME "#1"`);
  await button("Install").click();
  await see("1/1");
  assert.equal(await inside("needy.web", "sh -c 'echo \"$KEY\"; ls -A /empty'"), `it's $HOME "#1"`);
});

await test("a Dockerfile from git: its key, a failing build with its log, a missing port, and then its site", async () => {
  await push("shop", { Dockerfile: dockerfile("RUN echo '<b>compiling</b>' && exit 3") });
  await go("new");
  await link("From a git repository").click();
  await fill({ Name: "shop", "Repository URL": `git@${PREFIX}.212:shop`, Domain: "shop.test" });
  await page.getByText("More options").click();
  await field("Variables").fill("GREETING=from git");
  await audit("new-git");
  await button("Deploy").click();
  await see("Add this key to the repository");
  await audit("new-git-key");
  const key = await page.getByRole("group", { name: "Deploy key" }).locator("code").textContent();
  await lab(`echo '${key}' >>"$LAB_DATA/git/authorized_keys"`);
  await tryAgain();
  await see("no EXPOSE", "[role=alert]");
  await button("Change settings").click();
  await page.getByText("Domain and port").click();
  await field("Port").fill("8000");
  await confirm("Save");
  await see("<b>compiling</b>", "pre");
  await see("exit", "[role=alert]");
  await audit("new-git-failed");
  await push("shop", { Dockerfile: dockerfile("VOLUME /uploads") });
  await page.reload();
  await page.setViewportSize(PHONE);
  await tryAgain();
  await visit("shop.test", shows("from git"));
  await see("shop has no named volume");
  await see("anonymous volume at /uploads of shop.web");
  await audit("new-git-serving");
});

await test("'wherry git add' takes the Dockerfile's EXPOSE, and a deleted Compose file is no reason to use it", async () => {
  const stages = `ARG PORT=8000\nEXPOSE $PORT 53/udp\nFROM ${REGISTRY}/busybox:1\nEXPOSE 9\nFROM 0`;
  await push("shop", { Dockerfile: dockerfile(stages).replace("\n", " AS base\n").replace("FROM 0", "FROM base") });
  await lab(`w 1 git add api git@${PREFIX}.212:shop --domain api.test -e GREETING=api`);
  assert.equal((await json("ingress ls")).find((r) => r.host === "api.test").port, 8000);
  await push("shop", { "compose.yaml": `services: {web: {image: "${REGISTRY}/busybox:1", command: sleep 100000, init: true}}` });
  assert.match(await lab(`w 1 git add both git@${PREFIX}.212:shop --domain both.test 2>&1; w 1 git ls both`), /domain both.test is not used/);
  await push("shop", { "compose.yaml": "" });
  await assert.rejects(lab("w 1 git sync both"), /both was deployed from one/);
  await lab("for s in shop api both; do w 1 git rm $s; done");
});

// Images with a site. One has a VOLUME.
for (const [tag, lines] of [["1", "VOLUME /uploads"], ["bare", ""]])
  await lab(`mkdir -p "$LAB_RUN/site" && cd "$LAB_RUN/site" && echo ${btoa(dockerfile(lines))} | base64 -d >Dockerfile &&
    echo 'services: {site: {build: ., image: "${REGISTRY}/site:${tag}"}}' >compose.yaml &&
    w 1 image build --stack built && w 1 image push ${REGISTRY}/site:${tag}`);

await test("an image keeps its quoted variables as typed and its directories in volumes, and tells of its VOLUME", async () => {
  const greeting = `a "$b" \\n #c`;
  await go("new");
  await link("From an image").click();
  await fill({ Name: "Bad Name", Image: `${REGISTRY}/site:1`, Domain: "site.test", Port: "8000", Variables: "GREETING" });
  await button("Deploy").click();
  assert.match(await field("Name").evaluate((input) => input.validationMessage), /format/);
  await fill({ Name: "site", Image: `${REGISTRY}/site:2` });
  await button("Deploy").click();
  await see("expected NAME=value");
  await fill({ Variables: `GREETING='${greeting}'\r\nEMPTY=\n`, "Directories to keep": "/a/data\n/b/data" });
  await button("Deploy").click();
  await see("site:2", "[role=alert]");
  await audit("new-image");
  await fill({ Image: `${REGISTRY}/site:1` });
  await button("Deploy").click();
  await visit("site.test", shows(greeting));
  await see("anonymous volume at /uploads of site.web");
  assert.match(await lab("w 1 volume ls -q"), /site_data\n[^]*site_data-2/);
});

const plain = { Name: "plain", Image: `${REGISTRY}/site:1`, Domain: "plain.test", Port: "8000" };

await test("a plain image takes variables that are pasted from an env file", async () => {
  await go("new/image");
  const pasted = `# pasted\nexport WHO='$you' # a comment\nGREETING="very secret, \${WHO}"\nPEM="a\nb"`;
  await fill({ ...plain, Variables: `${pasted}\nPASSWORD=pa$word` });
  await button("Deploy").click();
  await see("PASSWORD uses $word", "[role=alert]");
  await fill({ Variables: pasted });
  await button("Deploy").click();
  await visit("plain.test", shows("very secret, $you"));
  assert.equal(await inside("plain.web", `sh -c 'echo "$PEM"'`), "a\nb");
});

await test("a plain image's private name comes with the CA to download", async () => {
  await go("new/image");
  await fill({ ...plain, Name: "safe", Domain: "https://Säfe.test/", Variables: "GREETING=safe" });
  await button("Deploy").click();
  await visit("xn--sfe-qla.test", shows("safe"));
  const [file] = await Promise.all([page.waitForEvent("download"), button("Download the CA").click()]);
  assert.equal((await readFile(await file.path(), "utf8")).trim(), await lab("w 1 ingress ca"));
  await audit("new-ca");
});

await test("a plain image is rolled back when an update fails", async () => {
  await go("new/image");
  await fill({ Name: "steady", Image: `${REGISTRY}/site:bare` });
  await button("Deploy").click();
  await see("1/1");
  const update = await lab(`cd "$LAB_RUN" && w 1 checkout steady >/dev/null && cd steady &&
    sed -i 's/image: .*/&\\n    command: [sh, -c, exit 3]/' compose.yaml && { w 1 deploy --adopt 2>&1 || true; }`);
  assert.match(update, /rolled back/);
});

await test("a tenant installs a template and an image under its own names only", async () => {
  await logIn("", await lab("w 1 token create -q --role deployer --stack mine --stack yours tenant"));
  await page.setViewportSize(PHONE);
  await go("new/catalog");
  await link("risky").click();
  assert.equal(await field("Name").inputValue(), "mine");
  await button("Install").click();
  await button("Install anyway").click();
  await see("requires the admin role", "[role=alert]");
  await go("new/catalog/needy");
  await button("Install").click();
  await fill({ KEY: "k", Name: "site" });
  await button("Install").click();
  await see("no access to stack 'site'");
  await fill({ Name: "mine" });
  await button("Install").click();
  await link("Manage mine").waitFor();
  await go("new/image");
  await fill({ Image: `${REGISTRY}/site:1`, Domain: "yours.test", Port: "8000", Variables: "GREETING=tenant" });
  await button("Deploy").click();
  await visit("yours.test", shows("tenant"));
});

// From here on, private names are ordered too, from a CA that is not there.
await test("an image that does not listen, or has no certificate, gets no link but the reason", async () => {
  await lab(`w 1 ingress set --acme https://${PREFIX}.213/acme`);
  await logIn();
  await go("new/image");
  await fill({ Name: "wrong", Image: `${REGISTRY}/site:1`, Domain: "wrong.example.com", Port: "81" });
  await button("Deploy").click();
  await see("Certificate: missing", ".site");
  await see(/listens on .*81/);
  await audit("new-wrong");
  assert.equal(await page.locator(".site a").count(), 0);
});

await browser.close();
