import js from "@eslint/js";
import globals from "globals";

export default [
  js.configs.recommended,
  { files: ["server/**"], languageOptions: { globals: globals.browser } },
  { files: ["chaos-tests/**"], languageOptions: { globals: globals.node } },
];
