import vue from "eslint-plugin-vue";
import typescript from "typescript-eslint";

// Matches an import path that leaves the shared code: another folder of `@/`, an absolute path, or
// a path that climbs to anything but the translation files.
const FEATURE_PATH = /^@\/(?!(api|kit|languages)\/)|^\/|\.\.(?!\/languages\/)(\/|$)/;
const IMPORTS =
  "ImportDeclaration, ImportExpression, TSImportType, ExportAllDeclaration, ExportNamedDeclaration";
const GLOB_IMPORT = "CallExpression[callee.object.type='MetaProperty']";
const NO_FEATURE =
  "api/ and kit/ import only from @/api, @/kit and @/languages. Pass a feature in as an argument or with configureApi.";

export default typescript.config(
  { ignores: ["dist", "src/api/types"] },
  ...typescript.configs.strict,
  ...vue.configs["flat/recommended"],
  {
    files: ["**/*.vue"],
    languageOptions: { parserOptions: { parser: typescript.parser } },
  },
  {
    rules: {
      // User-visible text must come from the translation files.
      "vue/no-bare-strings-in-template": [
        "error",
        {
          allowlist: ["·", "–", "—", "/", "+", "×", "%", "(", ")", ",", ".", ":", "★"],
        },
      ],
      "vue/no-v-html": "error",
      "vue/component-api-style": ["error", ["script-setup"]],
      "vue/define-props-destructuring": "error",
      "vue/no-unused-refs": "error",
      // Prettier handles formatting.
      "vue/max-attributes-per-line": "off",
      "vue/singleline-html-element-content-newline": "off",
      "vue/html-self-closing": "off",
      "vue/html-indent": "off",
      "vue/html-closing-bracket-newline": "off",
      "vue/first-attribute-linebreak": "off",
      "vue/multiline-html-element-content-newline": "off",
    },
  },
  {
    files: ["src/**"],
    ignores: ["src/kit/storage.ts"],
    rules: {
      "no-restricted-globals": [
        "error",
        { name: "localStorage", message: "It can be blocked. Use deviceStorage." },
        { name: "sessionStorage", message: "It can be blocked. Use tabStorage." },
      ],
    },
  },
  {
    files: ["src/api/**", "src/kit/**"],
    rules: {
      // `no-restricted-imports` does not check dynamic imports, import types or glob imports.
      "no-restricted-syntax": [
        "error",
        {
          selector: `:matches(${IMPORTS}) > Literal.source[value=${FEATURE_PATH}]`,
          message: NO_FEATURE,
        },
        { selector: `${GLOB_IMPORT} Literal[value=${FEATURE_PATH}]`, message: NO_FEATURE },
        {
          selector: `ImportExpression[source.type!='Literal'], ${GLOB_IMPORT} TemplateLiteral`,
          message: "Use a string literal as the path, so that the import can be checked.",
        },
      ],
    },
  },
);
