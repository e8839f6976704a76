// SPDX-License-Identifier: Apache-2.0
// New app: the ways to make one ("#/new/WAY"), and how the new app is doing ("#/new/app/NAME").
import { may } from "../cluster.js";
import { Head } from "../widgets.jsx";
import { FromCatalog } from "./new_from_catalog.jsx";
import { FromGit } from "./new_from_git.jsx";
import { FromImage } from "./new_from_image.jsx";
import { Progress } from "./new_progress.jsx";

const WAYS = [
  ["#/new/catalog", "template.start", "From the catalog", "Install an application such as WordPress, with new passwords."],
  ["#/new/git", "git.add", "From a git repository", "Deploy its Compose file or its Dockerfile, now and at every push."],
  ["#/new/image", "compose.start", "From an image", "Run one container from a registry."],
  ["#/deploy", "compose.start", "From a Compose file", "Paste or drop the file, and see the plan first."],
];

const Ways = () => (
  <>
    <Head title="New app" above={<a href="#/stacks">Apps</a>} />
    <ul class="choices">
      {WAYS.filter(([, verb]) => may(verb)).map(([href, , title, text]) => (
        <li key={href}>
          <a class="card" href={href}>
            <b>{title}</b>
            <small>{text}</small>
          </a>
        </li>
      ))}
    </ul>
  </>
);

export function NewApp({ name: way, tab: name }) {
  if (way === "app" && name) return <Progress key={name} name={name} />;
  if (way === "catalog") return <FromCatalog template={name} />;
  return way === "git" ? <FromGit /> : way === "image" ? <FromImage /> : <Ways />;
}
