import vue from "eslint-plugin-vue";
import typescript from "typescript-eslint";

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
          allowlist: [
            "·",
            "–",
            "—",
            "/",
            "+",
            "×",
            "%",
            "(",
            ")",
            ",",
            ".",
            ":",
            "★",
            "EvenToNight",
          ],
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
);
