/**
 * Drives WebKit and Firefox with Selenium.
 *
 * Playwright can drive only its own patched builds of these engines, which no distribution has.
 */
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { createServer, request as forward } from "node:http";
import { connect, type AddressInfo, type Socket } from "node:net";
import { test as base, expect } from "@playwright/test";
import { Builder, By, type WebDriver, type WebElement } from "selenium-webdriver";

export const ENGINES = ["WebKit", "Firefox"] as const;
// Both browsers widen the window to their minimum, which is still below the phone breakpoint.
const PHONE = { width: 390, height: 844 };
// A driver and its browser form a process group, which one signal ends.
const OWN_GROUP = { stdio: "ignore", detached: true } as const;

/** An HTTP proxy that can cut a browser off. WebDriver has no offline mode. */
class Network {
  private isOffline = false;
  private readonly sockets = new Set<Socket>();
  private readonly server = createServer((request, response) => {
    const { hostname, port, pathname, search } = new URL(request.url ?? "");
    if (!isLocal(hostname)) return void response.destroy();
    const { method, headers } = request;
    const upstream = forward({ host: "127.0.0.1", port, path: pathname + search, method, headers });
    upstream.on("error", () => response.destroy());
    upstream.on("response", (reply) => {
      reply.pipe(response.writeHead(reply.statusCode ?? 502, reply.rawHeaders));
    });
    request.pipe(upstream);
  })
    .on("connection", (socket) => {
      if (this.isOffline) return void socket.destroy();
      this.sockets.add(socket.on("close", () => this.sockets.delete(socket)));
    })
    // WebSockets go through a tunnel.
    .on("connect", (request, socket) => {
      const { hostname, port } = new URL(`http://${request.url}`);
      if (!isLocal(hostname)) return void socket.destroy();
      const upstream = connect(Number(port), "127.0.0.1");
      upstream.on("error", () => socket.destroy());
      socket.on("error", () => upstream.destroy()).on("close", () => upstream.destroy());
      socket.write("HTTP/1.1 200 OK\r\n\r\n");
      socket.pipe(upstream).pipe(socket);
    });

  /** Starts the proxy and returns its host and port. */
  async start(): Promise<string> {
    await once(this.server.listen(0, "127.0.0.1"), "listening");
    return `127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  setOffline(isOffline: boolean): void {
    this.isOffline = isOffline;
    if (isOffline) for (const socket of this.sockets) socket.destroy();
  }

  stop(): void {
    this.setOffline(true);
    this.server.close();
  }
}

function isLocal(hostname: string): boolean {
  return /(^|\.)localhost$/.test(hostname);
}

/**
 * Clicks an element unless another one covers it. Runs in the page.
 *
 * WebDriver clicks at coordinates that it has measured earlier, and misses if the layout shifts.
 */
function clickIfUncovered(element: HTMLElement): boolean {
  element.scrollIntoView({ block: "center", behavior: "instant" });
  const { x, y, width, height } = element.getBoundingClientRect();
  const isUncovered = element.contains(document.elementFromPoint(x + width / 2, y + height / 2));
  // Return first, because a navigation would abort the script.
  if (isUncovered) setTimeout(() => element.click());
  return isUncovered;
}

/** A browser window. Its actions wait for their element, as Playwright's do. */
export class Phone {
  constructor(
    readonly driver: WebDriver,
    readonly network: Network,
    private readonly baseUrl?: string,
  ) {}

  async open(path: string): Promise<void> {
    await this.driver.get(new URL(path, this.baseUrl).href);
    await this.expectTrue("document.querySelector('#prerendered') === null");
  }

  /** Closes the tab, and opens a page in a new one. */
  async reopen(path: string): Promise<void> {
    const oldTab = await this.driver.getWindowHandle();
    await this.driver.switchTo().newWindow("tab");
    const newTab = await this.driver.getWindowHandle();
    await this.driver.switchTo().window(oldTab);
    await this.driver.close();
    await this.driver.switchTo().window(newTab);
    await this.open(path);
  }

  /** Taps the first visible link or button whose text or label starts with `name`. */
  async tap(name: string): Promise<void> {
    const hasName = `starts-with(normalize-space(), "${name}") or starts-with(@aria-label, "${name}")`;
    await this.use(By.xpath(`//*[self::a or self::button][${hasName}]`), async (element) => {
      expect(await this.driver.executeScript(clickIfUncovered, element), name).toBe(true);
    });
  }

  /** Types into the field whose label starts with `label`. */
  async type(label: string, text: string): Promise<void> {
    const hasLabel = `@id = //label[starts-with(normalize-space(), "${label}")]/@for`;
    const field = By.xpath(`//input[${hasLabel} or starts-with(@aria-label, "${label}")]`);
    await this.use(field, (element) => element.sendKeys(text));
  }

  async expectText(text: string | RegExp): Promise<void> {
    await expect(async () => {
      expect(await this.driver.executeScript("return document.body.innerText")).toMatch(text);
    }).toPass({ timeout: 30_000 });
  }

  /** Waits until the service worker has cached the app. */
  async expectInstalled(): Promise<void> {
    await this.expectTrue("navigator.serviceWorker.controller !== null");
  }

  /** Waits until a JavaScript expression is true in the page. */
  async expectTrue(expression: string): Promise<void> {
    const evaluate = () => this.driver.executeScript(`return ${expression}`);
    await expect.poll(evaluate, { message: expression, timeout: 60_000 }).toBe(true);
  }

  async screenshot(): Promise<Buffer> {
    return Buffer.from(await this.driver.takeScreenshot(), "base64");
  }

  /** Runs an action on the first visible match, and retries while the page is changing. */
  async use(locator: By, action: (element: WebElement) => Promise<unknown>): Promise<void> {
    await expect(async () => {
      for (const element of await this.driver.findElements(locator)) {
        if (await element.isDisplayed()) return action(element);
      }
      throw new Error(`no visible element matches ${locator}`);
    }).toPass({ timeout: 30_000 });
  }
}

async function freePort(): Promise<number> {
  const server = createServer();
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  await once(server.close(), "close");
  return port;
}

/** Starts an engine's WebDriver server, and returns the capabilities for a session on it. */
async function startDriver(engine: string, port: number, processes: ChildProcess[]) {
  if (engine === "Firefox") {
    processes.push(spawn("geckodriver", [`--port=${port}`], OWN_GROUP));
    const prefs = {
      "network.proxy.allow_hijacking_localhost": true,
      "network.proxy.testing_localhost_is_secure_when_hijacked": true,
    };
    return { browserName: "firefox", "moz:firefoxOptions": { args: ["-headless"], prefs } };
  }
  const display = spawn("Xvfb", ["-displayfd", "1", "-screen", "0", "1440x1000x24"], {
    detached: true,
  });
  processes.push(display);
  const [number] = await once(display.stdout, "data");
  const env = {
    ...process.env,
    DISPLAY: `:${String(number).trim()}`,
    // Xvfb has no GPU, and emulating one is slower than painting without compositing.
    WEBKIT_DISABLE_COMPOSITING_MODE: "1",
  };
  processes.push(spawn("WebKitWebDriver", [`--port=${port}`], { ...OWN_GROUP, env }));
  return { browserName: "MiniBrowser" };
}

/** A test whose `phone` is a new browser of the `engine` option. */
export const test = base.extend<{ engine: (typeof ENGINES)[number]; phone: Phone }>({
  engine: ["WebKit", { option: true }],
  async phone({ engine, baseURL }, use, testInfo) {
    const network = new Network();
    const processes: ChildProcess[] = [];
    let driver: WebDriver | undefined;
    try {
      const address = await network.start();
      const port = await freePort();
      const capabilities = await startDriver(engine, port, processes);
      const server = `http://127.0.0.1:${port}`;
      await expect(() => fetch(`${server}/status`)).toPass({ timeout: 30_000 });
      const proxy = { proxyType: "manual", httpProxy: address, sslProxy: address };
      driver = await new Builder()
        .usingServer(server)
        .withCapabilities({ ...capabilities, proxy })
        .build();
      await driver.manage().window().setRect(PHONE);
      const phone = new Phone(driver, network, baseURL);
      await use(phone);
      if (testInfo.status !== testInfo.expectedStatus) {
        await writeFile(testInfo.outputPath("engine.png"), await phone.screenshot());
      }
    } finally {
      // WebKit's driver never ends a session whose first tab was closed.
      if (engine === "Firefox") await driver?.quit().catch(() => undefined);
      for (const { pid } of processes.toReversed()) if (pid) process.kill(-pid);
      network.stop();
    }
  },
});
