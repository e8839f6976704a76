// SPDX-License-Identifier: Apache-2.0
// The dialogs that add and change a backup target, and show its recovery key.
import { Dialog, Info } from "../actions.jsx";
import { call } from "../api.js";
import { useLoad } from "../cluster.js";
import { Copyable, Field, More, useFields } from "../form.jsx";
import { bytes, count } from "../format.js";
import { Check, Loaded, Words } from "../widgets.jsx";

export const RESTIC_MS = 600000; // as OFFSITE_CALL_MS
const KEEP = { hourly: 24, daily: 7, weekly: 4, monthly: 6 };
const EXAMPLES = "s3:https://HOST/BUCKET, sftp:USER@HOST:PATH, or a directory that all nodes mount.";

// Asked once: the key that the user has saved must be the one that is sent.
const useKeys = (request) => useLoad(async (known) => known ?? call("offsite.key", request), "keys");

const RecoveryKey = ({ text }) => (
  <Copyable label="Recovery key" text={text}>
    Keep it outside the cluster, with the URL and its credentials. Without it, nobody can read the backups.
  </Copyable>
);

export const ShowKey = ({ subject }) => (
  <Info title={`Recovery key of ${subject}`}>
    <Loaded from={useKeys({ name: subject })}>{(keys) => <RecoveryKey text={keys.recovery_key} />}</Loaded>
  </Info>
);

const Outcome = ({ name, url, created, added, settings, host_key, measured, volumes, excluded, warnings, ...size }) => (
  <>
    <p>
      Target {name} is {url}
      {created ? " (new repository)" : added && " (existing repository)"}.
      {measured && ` It gets the cluster state and ${count(volumes, "volume")} (${bytes(size.bytes)}).`}
      {added && settings.schedule !== "off" && " The first backup starts now."}
    </p>
    {host_key && <p>From now on the server must have the host key {host_key}.</p>}
    {[...excluded.map((what) => `Not backed up: ${what}`), ...warnings].map((text) => (
      <p class="notice warn" key={text}>
        <Words text={text} />
      </p>
    ))}
  </>
);

function Credentials({ url, v, bind, keys, isNew }) {
  if (url.startsWith("s3:")) {
    // The ID of one key pair must not meet the stored secret of another.
    const required = isNew || !!v.id || !!v.secret;
    const hint = isNew ? undefined : "Leave both empty to keep the stored access key.";
    return (
      <>
        <Field label="Access key ID" required={required} {...bind("id")} />
        <Field label="Secret access key" type="password" {...{ required, hint }} {...bind("secret")} />
        <Field label="Region (optional)" {...bind("region")} />
      </>
    );
  }
  return (
    isNew &&
    url.startsWith("sftp:") && (
      <Copyable label="SSH public key" text={keys.ssh_public_key}>
        First add this line to ~/.ssh/authorized_keys on the server.
      </Copyable>
    )
  );
}

/** Changes the target `old`, or adds one to `targets`. */
export function TargetForm({ old, targets, ...props }) {
  const keys = useKeys({ name: old?.name, or_next: true });
  const [v, bind] = useFields({
    name: targets?.length ? "" : "default",
    schedule: old?.settings.schedule ?? "@daily",
    zone: old?.settings.zone || "UTC",
    ...(old?.settings.keep ?? KEEP),
  });
  const url = old?.url ?? v.url?.trim() ?? "";
  const ownKey = v.key?.trim();
  const request = {
    name: old?.name ?? v.name.trim(),
    schedule: v.schedule.trim(),
    zone: v.zone.trim(),
    ...Object.fromEntries(Object.keys(KEEP).map((period) => [period, { given: true, value: +v[period] }])),
    access: {
      ...(!old && { url, recovery_key: ownKey || keys.data?.recovery_key }),
      ...(url.startsWith("s3:") && {
        access_key_id: v.id?.trim(),
        secret_access_key: v.secret,
        region: v.region?.trim(),
      }),
    },
  };
  const taken = targets?.some((t) => t.name === request.name);
  return (
    <Dialog
      {...props}
      form
      label={old ? "Save" : "Add"}
      request={request}
      ready={!!old || (!taken && !!(ownKey || v.saved))}
      timeout={RESTIC_MS}
      progress="Checking the target from every node…"
      result={old ? null : (reply) => <Outcome {...reply} />}
    >
      <Loaded from={keys}>
        {(known) => (
          <>
            {!old && (
              <>
                <Field
                  label="Name"
                  required
                  hint={taken ? "A target with this name exists." : undefined}
                  {...bind("name")}
                />
                <Field label="URL" required hint={EXAMPLES} {...bind("url")} />
              </>
            )}
            <Credentials {...{ url, v, bind }} keys={known} isNew={!old} />
            <Field
              label="Schedule"
              required
              hint="Such as @daily, @every 6h, 30 3 * * *, or off."
              {...bind("schedule")}
            />
            <More>
              <Field label="Time zone" required {...bind("zone")} />
              <div class="tools">
                {Object.keys(KEEP).map((period) => (
                  <Field key={period} label={`Keep ${period}`} type="number" min="0" required {...bind(period)} />
                ))}
              </div>
              {!old && <Field label="Key of an existing repository" type="password" {...bind("key")} />}
            </More>
            {!old && !ownKey && (
              <>
                <RecoveryKey text={known.recovery_key} />
                <Check {...bind("saved")}>I have saved the recovery key</Check>
              </>
            )}
          </>
        )}
      </Loaded>
    </Dialog>
  );
}
