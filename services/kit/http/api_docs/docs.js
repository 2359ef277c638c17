// Opens Swagger UI on the document beside this page and keeps whoever signs in on it signed in.
"use strict";

const SIGNS_IN = /\/(login|register|refresh)$/;

// Where the service is: a host of its own, or below a prefix of the main host. This file is in its
// folder "docs", whether or not the page was asked for with a slash at the end.
const base = new URL("..", document.currentScript.src).href.replace(/\/$/, "");

const dark = window.matchMedia("(prefers-color-scheme: dark)");
const paint = () => document.documentElement.classList.toggle("dark-mode", dark.matches);
dark.addEventListener("change", paint);
paint();

function signIn(response) {
  if (response.ok && SIGNS_IN.test(new URL(response.url).pathname) && response.obj?.accessToken) {
    ui.preauthorizeApiKey("bearer", response.obj.accessToken);
    // Only what is typed into the viewer's own dialog is kept over pages by itself.
    ui.authActions.persistAuthorizationIfNeeded();
  }
  return response;
}

// The viewer types an example into its field, so that a search without changes would ask for all of
// them at once. They stand beside the fields instead.
function examplesInWords(spec) {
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
      spec: { ...examplesInWords(spec), servers: [{ url: base }] },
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
