import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import type { Browser, HTTPCredentials } from "playwright-core";
import { slowness, until } from "../../support/slowness.ts";
import type { Lab } from "../lab.ts";
import { Person } from "./person.ts";
import { launch } from "./visit.ts";

const WAIT_MS = 30_000;

/** The browser's side of getting_in_slow_test.ts. Each visit has its own cookies. */
export class Visitor {
  private constructor(readonly browser: Browser, readonly lab: Lab, readonly token: string) {}

  static async start(stack: AsyncDisposableStack, lab: Lab, host: string, token: string): Promise<Visitor> {
    const context = await launch(stack, lab.chromium, "desktop", [
      "--ignore-certificate-errors",
      `--host-resolver-rules=MAP ${host} 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE 127.0.0.1`,
    ]);
    return new Visitor(context.browser()!, lab, token);
  }

  async works(url: string, events: string, login: HTTPCredentials): Promise<void> {
    await using me = await this.#person();
    const { page } = me;
    let heard = "none";
    const network = await page.context().newCDPSession(page);
    await network.send("Network.enable");
    network.on("Network.webSocketFrameReceived", () => heard = "socket");
    network.on("Network.eventSourceMessageReceived", () => heard = "stream");
    const folder = `/data/${crypto.randomUUID()}`;
    await this.lab.put(`${folder}/first.txt`, "");
    // In the address, the password is given once. Playwright's own option would answer every further prompt too.
    await page.goto(`${url.replace("//", `//${login.username}:${login.password}@`)}/healthz`);
    await this.#signIn(me, `${url}/#/files${folder}`);
    await me.sees("first.txt");
    await until(`events come by ${events}`, () => heard === events, WAIT_MS);
    await this.lab.put(`${folder}/second.txt`, "");
    await me.sees("second.txt");
    assert.equal(heard, events);

    // 2.7 MB, where the proxies allow 1 MB.
    const text = Array.from({ length: 400_000 }, (_, i) => i).join("\n");
    await page.locator("input[type=file]:not([webkitdirectory])").first()
      .setInputFiles({ name: "large.txt", mimeType: "text/plain", buffer: Buffer.from(text) });
    await until(
      "the upload arrives",
      async () => await this.lab.read(`${folder}/large.txt`) === text,
      WAIT_MS,
    );
  }

  async reads(url: string, text: RegExp): Promise<void> {
    await using me = await this.#person();
    await me.page.goto(url);
    assert.match(await me.page.locator("body").innerText(), text);
    if (await me.page.locator(".start-failure").count() > 0) await checkBothSizes(me, "start-failure");
  }

  async findsNoWayIn(): Promise<void> {
    await using me = await this.#person();
    await this.#signIn(me, `${this.lab.url}/#/devices`);
    await me.press("Add a device");
    await me.sees("0.0.0.0:8443,mesh-ca");
    await checkBothSizes(me, "devices-loopback");
  }

  async addsAndRevokes(): Promise<void> {
    await using me = await this.#person();
    await using phone = await this.#person();
    await this.#signIn(me, `${this.lab.url}/#/devices`);
    await me.press("Add a device");
    await me.find("textbox", "Name").fill("Ada's <phone>");
    await checkBothSizes(me, "devices-name");
    await me.press("Show QR code");
    await me.find("img", /QR code/).evaluate((picture: HTMLImageElement) => picture.decode());
    await checkBothSizes(me, "devices-code");
    await phone.page.goto(await me.page.locator(".copyable code").innerText());
    await me.sees("Ada's <phone> is signed in");
    await phone.page.evaluate(() =>
      fetch("api/v1/links", {
        method: "POST",
        headers: { "content-type": "application/json" },
        body: '{"path": "/data"}',
      })
    );
    await me.sees("1 link");
    await checkBothSizes(me, "devices");
    await me.press("Revoke Ada's <phone>");
    await me.sees("The link to /data");
    await checkBothSizes(me, "devices-revoke");
    await me.press("Revoke");
    await phone.sees("Sign in to Lux9");
    assert.deepEqual(JSON.parse(await this.lab.lux9("share-link", "ls", "--json")), []);
  }

  async #signIn(me: Person, url: string): Promise<void> {
    await me.page.goto(url);
    await me.page.getByLabel("Token").fill(this.token);
    await me.press("Sign in");
  }

  async #person(): Promise<Person & AsyncDisposable> {
    const page = await this.browser.newPage({ locale: "en-GB" });
    page.setDefaultTimeout(WAIT_MS * slowness());
    return Object.assign(new Person(page, this.lab, "desktop"), {
      [Symbol.asyncDispose]: () => page.close(),
    });
  }
}

async function checkBothSizes(me: Person, state: string): Promise<void> {
  for (const [width, colorScheme] of [[375, "dark"], [1280, "light"]] as const) {
    await me.page.setViewportSize({ width, height: 760 });
    await me.page.emulateMedia({ colorScheme });
    await me.check(`${state}-${width}`);
  }
}
