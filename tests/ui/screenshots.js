// SPDX-License-Identifier: Apache-2.0
// screenshots.js DIRECTORY: the pictures of the manual. screenshots.sh runs it.
import { browser, button, go, logIn, page, see } from "./browser.js";

const BLOG = `services:
  web:
    image: nginx:1.28-alpine
    deploy:
      replicas: 2
    x-wherry:
      ingress: blog.example.com:80
`;

async function shot(name, height) {
  await page.setViewportSize({ width: 1200, height });
  await page.mouse.move(0, 0);
  await page.screenshot({ path: `${process.argv[2]}/${name}.png` });
}

await logIn();
await see(/^\d% of \d+ cores/); // once the browser has started
await shot("overview", 620);

await go("stacks/shop");
await see("3/3");
await shot("app", 620);

await go("deploy");
await page.getByLabel("App name").fill("blog");
await page.getByLabel("Compose file").fill(BLOG);
await button("Show plan").click();
await button("Deploy blog").waitFor();
await shot("deploy", 640);

await browser.close();
