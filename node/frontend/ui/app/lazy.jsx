// SPDX-License-Identifier: Apache-2.0
// Code that is downloaded when it is first needed, to keep the first view small.
import { useLoad } from "./cluster.js";
import { Loaded } from "./widgets.jsx";

// After an upgrade, the node no longer has the file that an open tab asks for.
const orAdvise = (loading) =>
  loading.catch(() => Promise.reject(new Error("Cannot load this page. Try reloading it.")));

/** The component that screens/lazy.js exports as `name`. */
export const lazy = (name) => (props) => (
  <Loaded from={useLoad(async (known) => known ?? orAdvise(import("./screens/lazy.js")), "lazy")}>
    {({ [name]: View }) => <View {...props} />}
  </Loaded>
);

/** Resolves to the exports of libraries/`name`.js, each of which is a bundle of its own. */
export const loadLibrary = (name) => orAdvise(import(new URL(`${name}.js`, import.meta.url)));

/** As useLoad(), for loadLibrary(). */
export const useLibrary = (name) => useLoad(async (known) => known ?? loadLibrary(name), name);
