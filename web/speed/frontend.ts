/** Serves a checkout's web app in front of the API of a running installation. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { expect } from "@playwright/test";

export const ROOT = join(import.meta.dirname, "../..");

/** Returns an unused TCP port. */
export async function freePort(): Promise<number> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  await once(server.close(), "close");
  return port;
}

/** Starts a checkout's frontend service, behind a proxy that sends API requests to `gateway`. */
export async function startFrontend(checkout: string, gateway: string) {
  const port = await freePort();
  const service = `http://127.0.0.1:${port}`;
  const proxy = createServer((incoming, outgoing) => {
    const url = new URL(incoming.url ?? "/", incoming.url?.startsWith("/api/") ? gateway : service);
    const headers = { ...incoming.headers, host: url.host };
    const forwarded = request(url, { method: incoming.method, headers }, (response) => {
      response.pipe(outgoing.writeHead(response.statusCode ?? 502, response.headers));
    });
    incoming.pipe(forwarded.on("error", () => outgoing.destroy()));
  }).listen(0, "127.0.0.1");
  await once(proxy, "listening");
  const host = `localhost:${(proxy.address() as AddressInfo).port}`;
  const env = {
    PORT: String(port),
    HOST: host,
    EVENTS_URL: `${gateway}/api/events`,
    USERS_URL: `${gateway}/api/users`,
    TICKETING_URL: `${gateway}/api/ticketing`,
    // The public pages verify no tokens, so they do not need the real Keycloak.
    KEYCLOAK_URL: gateway,
    TOKEN_ISSUER: gateway,
    LOG_LEVEL: "error",
  };
  const python = join(ROOT, ".venv/bin/python");
  const child = spawn(python, ["-m", "services", "run", "frontend"], {
    cwd: checkout,
    env,
    stdio: "inherit",
  });
  const stop = () => {
    child.kill();
    proxy.close().closeAllConnections();
  };
  process.once("exit", stop);
  await expect(() => fetch(`${service}/health/live`)).toPass({ timeout: 60_000 });
  return { url: `http://${host}`, stop };
}
