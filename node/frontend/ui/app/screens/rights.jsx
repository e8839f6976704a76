// SPDX-License-Identifier: Apache-2.0
// The role, apps and domains of a user or a token: as form fields, and in words.
import { Field, listOf } from "../form.jsx";
import { plainHost, span } from "../format.js";

const ROLES = {
  deployer: "Deploys and changes apps, and opens shells in them.",
  viewer: "Sees apps and their logs, and changes nothing.",
  admin: "May do everything, also on the nodes.",
};
const DAY_MS = 86400000;

/** The values for RightsFields. Somebody new gets all apps only if that is chosen. */
export const rightsOf = (old) => ({
  role: old?.role ?? "deployer",
  scope: old && old.role !== "admin" && !old.stacks.length ? "all" : "some",
  stacks: old?.stacks.join(", "),
  domains: old?.domains.join(", "),
});

const hasStacks = (v) => v.role !== "admin" && v.scope === "some";
const hasDomains = (v) => hasStacks(v) && v.role === "deployer";

/** Those fields of a request. `isComplete()` must hold, because an empty list stands for all apps. */
export const rightsRequest = (v) => ({
  role: v.role,
  stacks: hasStacks(v) ? listOf(v.stacks) : [],
  domains: hasDomains(v) ? listOf(v.domains).map((domain) => plainHost(domain)) : [],
});
export const isComplete = (v) => !hasStacks(v) || listOf(v.stacks).length > 0;

export const RightsFields = ({ v, bind }) => (
  <>
    <Field label="Role" hint={ROLES[v.role]} options={Object.keys(ROLES).map((r) => [r, r])} {...bind("role")} />
    {v.role !== "admin" && (
      <Field
        label="Access"
        options={[
          ["some", "Only some apps"],
          ["all", "All apps"],
        ]}
        {...bind("scope")}
      />
    )}
    {hasStacks(v) && (
      <Field
        label="Apps"
        required
        pattern="[^A-Z]*"
        title="Names have lower-case letters, digits, “-” and “_”."
        placeholder="blog, shop"
        hint="Separate names with commas. They need not exist yet."
        {...bind("stacks")}
      />
    )}
    {hasDomains(v) && (
      <Field
        label="Domains (optional)"
        hint="Those apps can then have sites only in these domains, which are reserved for them."
        {...bind("domains")}
      />
    )}
  </>
);

export const DaysField = (props) => (
  <Field label="Days until it expires (optional)" type="number" min="1" max="36500" {...props} />
);
export const ttlOf = (days) => Math.round((days || 0) * DAY_MS);

export const Rights = ({ role, stacks, domains, expires_ms }) => (
  <>
    {role}
    {stacks.length > 0 && ` for ${stacks.join(", ")}`}
    {domains.length > 0 && <small>at {domains.join(", ")}</small>}
    {expires_ms > 0 && (
      <small>{expires_ms > Date.now() ? `expires in ${span(expires_ms - Date.now())}` : "expired"}</small>
    )}
  </>
);
