// SPDX-License-Identifier: Apache-2.0
// Screens that are downloaded when one of them is first opened, to keep the first view small.
export { BackUpDialog, Backups } from "./backups.jsx";
export { AppDomains, AppSettings, AppVariables } from "./change.jsx";
export { Data } from "./data.jsx";
export { Deploy } from "./deploy.jsx";
export { Deploys } from "./deploys.jsx";
export { AcceptDialog, Git } from "./git.jsx";
export { Graphs } from "./graphs.jsx";
export { Ingress } from "./ingress.jsx";
export { MoveDialog } from "./move_volume.jsx";
export { NewApp } from "./new_app.jsx";
export { Notifications } from "./notifications.jsx";
export { People } from "./people.jsx";
export { Registries } from "./registries.jsx";
export { RemoveNodeDialog } from "./remove_node.jsx";
export { Images, Volumes } from "./resources.jsx";
export { RestoreDialog } from "./restore.jsx";
export { Secrets } from "./secrets.jsx";
export { UpdateImage } from "./update_image.jsx";
export { Usage } from "./usage.jsx";
