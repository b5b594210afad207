// The rules of ESLint.  mk/lint-new names the folder of these modules in NODE_PATH.
const js = require("@eslint/js");
const globals = require("globals");

module.exports = [
	js.configs.recommended,
	{ languageOptions: { globals: globals.browser } },
	{ files: ["tests/**", "**/*.cjs"], languageOptions: { globals: globals.node } },
];
