// Starts Swagger UI and authorizes later requests with the token from a sign-in response.
"use strict";

const SIGNS_IN = /\/(login|register|refresh)$/;

// The service's base URL, on its own host or under a path prefix. It is derived from this script's
// URL, because the page URL may or may not end with a slash.
const base = new URL("..", document.currentScript.src).href.replace(/\/$/, "");

const dark = window.matchMedia("(prefers-color-scheme: dark)");
const paint = () => document.documentElement.classList.toggle("dark-mode", dark.matches);
dark.addEventListener("change", paint);
paint();

function signIn(response) {
  if (response.ok && SIGNS_IN.test(new URL(response.url).pathname) && response.obj?.accessToken) {
    ui.preauthorizeApiKey("bearer", response.obj.accessToken);
    // Swagger UI persists a token automatically only if it was entered in the Authorize dialog.
    ui.authActions.persistAuthorizationIfNeeded();
  }
  return response;
}

// Swagger UI prefills fields with their examples, so a search would apply every filter by default.
// Show the examples in the parameter descriptions instead.
function inlineExamples(spec) {
  const operations = Object.values(spec.paths).flatMap((path) => Object.values(path));
  for (const parameter of operations.flatMap((operation) => operation.parameters ?? [])) {
    if (parameter.in !== "query" || !("example" in parameter)) continue;
    const example = [parameter.example].flat().join(",");
    if (example !== "") parameter.description += ` Example: \`${example}\``;
    delete parameter.example;
  }
  return spec;
}

let ui;
fetch(`${base}/openapi.json`)
  .then((response) => response.json())
  .then((spec) => {
    ui = SwaggerUIBundle({
      spec: { ...inlineExamples(spec), servers: [{ url: base }] },
      domNode: document.getElementById("viewer"),
      deepLinking: true,
      displayRequestDuration: true,
      filter: false,
      persistAuthorization: true,
      tryItOutEnabled: true,
      validatorUrl: null,
      responseInterceptor: signIn,
    });
    window.ui = ui;
  });
