// SPDX-License-Identifier: Apache-2.0
// A new app from a git repository, as with `wherry git add`.
import { call } from "../api.js";
import { More } from "../form.jsx";
import { useGitFields } from "./git_form.jsx";
import { firstName, NameField, NewForm, showProgress } from "./new_form.jsx";

export function FromGit() {
  const { v, bind, request, parts } = useGitFields(undefined, firstName());
  const create = async () => showProgress(request.name, (await call("git.add", request)).warnings);
  return (
    <NewForm title="From a git repository" values={v} create={create}>
      <NameField {...bind("name")} />
      {parts.repository}
      {parts.site}
      <More title="Branch and directory">{parts.place}</More>
      {parts.options}
      {parts.owner}
    </NewForm>
  );
}
