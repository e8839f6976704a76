// SPDX-License-Identifier: Apache-2.0
// The dialog behind the badge of a newer image. It changes the Compose file, so that the next deploy keeps the update.
import { useState } from "preact/hooks";
import { Info } from "../actions.jsx";
import { update } from "../cluster.js";
import { Field } from "../form.jsx";
import { useGitSource } from "./git_origin.jsx";
import { KINDS } from "./newer.jsx";
import { Review } from "./review.jsx";

/** `image` with another tag. The port of a registry is not a tag. */
const withTag = (image, tag) => `${image.replace(/:[^:/]*$/, "")}:${tag}`;

export function UpdateImage({ outdated }) {
  const { stack, service, image } = outdated;
  const options = KINDS.filter((kind) => outdated[kind]).map((kind) => [outdated[kind], `${outdated[kind]} (${kind})`]);
  if (outdated.moved) options.unshift(["", "The same tag, which has a new image"]);
  const [tag, setTag] = useState(options[0]?.[0] ?? "");
  const git = useGitSource(stack);
  const change = tag ? { edits: [{ field: { kind: "image", service }, value: withTag(image, tag) }] } : { pull: true };
  return (
    <Info
      title={`Update the image of ${stack}.${service}`}
      buttons={
        git &&
        !git.source && (
          <button
            type="button"
            class="primary"
            onClick={() => update({ dialog: <Review stack={stack} {...change} /> })}
          >
            Show plan
          </button>
        )
      }
    >
      <Field label="New version" hint={`It runs ${image} now.`} options={options} value={tag} set={setTag} />
      {tag && tag === outdated.major && (
        <p class="notice warn">A major version may not read the old data. Read its release notes, and back up first.</p>
      )}
      {git?.source && (
        <p>
          This app is deployed from <a href={`#/git/${git.source.name}`}>git</a>.{" "}
          {tag ? (
            <>
              Change the image to <code>{withTag(image, tag)}</code> in the repository, and push.
            </>
          ) : (
            "To follow the tag, add x-wherry.update to the service in the repository."
          )}
        </p>
      )}
    </Info>
  );
}
