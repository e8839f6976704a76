// SPDX-License-Identifier: Apache-2.0
// lint.sh installs the packages of package-lock.json in build/lint.
import { createRequire } from "node:module";

const require = createRequire(new URL("../../build/lint/", import.meta.url));
const js = require("@eslint/js");
const globals = require("globals");

export default [
  js.configs.recommended,
  {
    files: ["**/*.{js,jsx,mjs}"],
    languageOptions: { globals: globals.browser, parserOptions: { ecmaFeatures: { jsx: true } } },
  },
  // Tests run in Node.js, and pass functions to the browser.
  { files: ["tests/**"], languageOptions: { globals: globals.node } },
];
