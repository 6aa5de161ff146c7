import js from "@eslint/js";
import { defineConfig } from "eslint/config";
import globals from "globals";
import typescript from "typescript-eslint";

export default defineConfig(js.configs.recommended, typescript.configs.recommended, {
  languageOptions: { globals: { ...globals.node, ...globals.browser } },
  rules: {
    "no-cond-assign": ["error", "always"],
    "no-restricted-syntax": [
      "error",
      { selector: "SequenceExpression", message: "Write separate statements instead of the comma operator." },
      {
        selector: "AssignmentExpression[left.type='ArrayPattern'][right.type='ArrayExpression']",
        message: "Assign each value in a statement of its own.",
      },
      {
        selector: "VariableDeclarator[id.type='ArrayPattern'][init.type='ArrayExpression']",
        message: "Declare each value in a statement of its own.",
      },
    ],
  },
});
