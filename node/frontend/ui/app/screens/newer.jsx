// SPDX-License-Identifier: Apache-2.0
// The badge of a service with a newer image. It leads to the Compose file, so that the next deploy keeps the update.
import { useState } from "preact/hooks";
import { Info } from "../actions.jsx";
import { cluster, may, update, useLoad } from "../cluster.js";
import { loadDraft, saveDraft } from "../draft.js";
import { Field } from "../form.jsx";
import { count } from "../format.js";
import { retag, withTag } from "../retag.js";
import { Loaded } from "../widgets.jsx";
import { useGitSource } from "./git_origin.jsx";

const KINDS = ["patch", "minor", "major"];

function UpdateImage({ outdated }) {
  const { stack, service, image } = outdated;
  const options = KINDS.filter((kind) => outdated[kind]).map((kind) => [outdated[kind], `${outdated[kind]} (${kind})`]);
  if (outdated.moved) options.unshift(["", "The same tag, which has a new image"]);
  const [tag, setTag] = useState(options[0]?.[0] ?? "");
  const draft = useLoad(async (known) => known ?? loadDraft(stack), stack);
  const git = useGitSource(stack);
  const text = tag && draft.data && retag(draft.data.text, service, image, tag);
  const advice = git?.source ? (
    <>
      This stack is deployed from <a href={`#/git/${git.source.name}`}>git</a>.{" "}
      {tag ? (
        <>
          Change the image to <code>{withTag(image, tag)}</code> in the repository, and push.
        </>
      ) : (
        "To follow the tag, add x-wherry.update to the service in the repository."
      )}
    </>
  ) : text ? (
    <>The editor opens with this tag. Nothing changes until you have seen the plan and deploy it.</>
  ) : tag ? (
    <>
      The cluster has no Compose file in which {service} names its image directly. In the editor, or in your own copy,
      change the image to <code>{withTag(image, tag)}</code>.
    </>
  ) : (
    <>The editor opens with “Check registries for newer images” selected. Nothing changes until you deploy.</>
  );
  return (
    <Info
      title={`Update the image of ${stack}.${service}`}
      buttons={
        draft.data &&
        git &&
        !git.source && (
          <a
            class="button primary"
            href={`#/deploy/${stack}`}
            onClick={() => (text || !tag) && saveDraft(stack, { ...draft.data, ...(tag ? { text } : { pull: true }) })}
          >
            Open editor
          </a>
        )
      }
    >
      <Field label="New version" hint={`It runs ${image} now.`} options={options} value={tag} set={setTag} />
      {tag && tag === outdated.major && (
        <p class="notice warn">A major version may not read the old data. Read its release notes, and back up first.</p>
      )}
      <Loaded from={draft}>{() => <p>{advice}</p>}</Loaded>
    </Info>
  );
}

/** With `plain` it is no button, for use inside a link. */
export function Newer({ services, plain }) {
  const own = cluster.outdated.filter((o) =>
    services.some((s) => s.name === `${o.stack}.${o.service}` && s.image === o.image),
  );
  const found = own.filter((o) => o.state === "outdated");
  const unknown = own.find((o) => o.state === "unknown" && o.not_comparable);
  if (!found.length && unknown)
    return (
      <span class="mark" title={unknown.reason}>
        cannot compare image tag
      </span>
    );
  if (!found.length) return null;
  const tags = KINDS.map((kind) => found[0][kind]).filter(Boolean);
  const text =
    services.length > 1 ? count(found.length, "newer image") : `newer image: ${tags.join(", ") || "same tag"}`;
  if (plain || !may("compose.start")) return <span class="mark">{text}</span>;
  return (
    <button
      class="mark"
      disabled={!!cluster.lost}
      onClick={() => update({ dialog: <UpdateImage outdated={found[0]} /> })}
    >
      {text}
    </button>
  );
}
