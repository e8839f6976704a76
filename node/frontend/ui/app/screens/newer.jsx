// SPDX-License-Identifier: Apache-2.0
// The badge of a service with a newer image. It leads to the Compose file, so that the next deploy keeps the update.
import { cluster, may, update } from "../cluster.js";
import { count } from "../format.js";
import { lazy } from "../lazy.jsx";

export const KINDS = ["patch", "minor", "major"];

const UpdateImage = lazy("UpdateImage");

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
