// SPDX-License-Identifier: Apache-2.0
// The CA that browsers need for sites without a public name, as `wherry ingress ca` prints it.
import { useState } from "preact/hooks";
import { call } from "../api.js";
import { save } from "../download.js";
import { may } from "../cluster.js";
import { Problem } from "../widgets.jsx";

export function SiteCa() {
  const [error, setError] = useState(null);
  async function download() {
    const { site_ca } = await call("issuer.inspect");
    if (!site_ca) throw new Error("The cluster has no CA for sites yet. Try again in a moment.");
    save("wherry-sites.crt", [site_ca]);
  }
  const mayRead = may("issuer.inspect");
  return (
    <>
      <small>
        Browsers warn of its certificate until they trust the cluster's CA.{!mayRead && " Ask an admin for it."}
      </small>
      {mayRead && (
        <div class="tools">
          <button type="button" onClick={() => download().then(() => setError(null), setError)}>
            Download the CA
          </button>
        </div>
      )}
      <Problem error={error} />
    </>
  );
}
