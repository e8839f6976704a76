// SPDX-License-Identifier: Apache-2.0
// A bundle of its own, loaded with the first graph.
export { default } from "uplot";
