/** Signing in through real proxies, and the Devices view. */
import { findTool } from "../../cli/base/system_tools.ts";
import { freePort } from "../../tools/test/free_port.ts";
import { HttpRig } from "../http/rig.ts";
import { skipUnless } from "../support/skip.ts";
import { labOf } from "./lab_of.ts";
import { HOST, LOGIN, type ProxySetup, startProxy } from "./proxies.ts";
import { browserTest, FOLDER } from "./tours.ts";

interface Case extends ProxySetup {
  readonly listener?: "plain" | "portless" | "below";
  /** The page cannot work, and says this. */
  readonly says?: RegExp;
  /** How changes reach the page. */
  readonly events?: "socket" | "stream" | "none";
}

const bare = (text: string) => text.replace(/(proxy_pass.*;)[^}]*/, "$1");
const CASES: Record<string, Case> = {
  "nginx as in the manual, with a password": { program: "nginx", hasPassword: true, events: "socket" },
  "nginx with only proxy_pass: a size limit, no Host, no WebSockets": {
    program: "nginx",
    edit: bare,
    events: "stream",
  },
  "nginx below a path, buffering all events": {
    program: "nginx",
    listener: "below",
    edit: (text) =>
      bare(text).replace("location / {", "location /files/ { proxy_ignore_headers X-Accel-Buffering;"),
    events: "none",
  },
  "Caddy as in the manual, with a password": { program: "caddy", hasPassword: true, events: "socket" },
  "Caddy with a size limit and no WebSockets": {
    program: "caddy",
    edit: (text) => text.replace("{", "{\nrequest_body {\nmax_size 1MB\n}\nrequest_header -Upgrade"),
    events: "stream",
  },
  "nginx on a port that the listener lacks": {
    program: "nginx",
    listener: "portless",
    says: /name=HOST:PORT/,
  },
  "nginx before a plain listener": { program: "nginx", edit: bare, listener: "plain", says: /behind-proxy/ },
  "Caddy before a plain listener": { program: "caddy", listener: "plain", says: /name=HOST.*behind-proxy/ },
};

browserTest("getting in", async (t) => {
  await using rig = await HttpRig.start({ data: "folder" });
  await using stack = new AsyncDisposableStack();
  const lab = labOf(findTool("chromium")!, rig);
  const { Visitor } = await import(new URL("getting_in.ts", FOLDER).href);
  const visitor = await Visitor.start(stack, lab, HOST, rig.token);
  await t.step("Devices says what to do on a node that serves only loopback", () => visitor.findsNoWayIn());

  const port = freePort();
  const ports = { plain: rig.port, right: freePort(), portless: freePort(), below: freePort() };
  const listeners = [
    `${ports.right},behind-proxy,name=${HOST}:${port}`,
    `${ports.portless},behind-proxy,name=${HOST}`,
    `${ports.below},behind-proxy,name=${HOST}:${port},path=/files`,
  ];
  const yaml = `${rig.node.home}/lux9.yaml`;
  Deno.writeTextFileSync(
    yaml,
    Deno.readTextFileSync(yaml).replace("http: [", `http: ["${listeners.join('", "')}", `),
  );
  await lab.lux9("apply");

  async function through(name: string, setup: Case, visit: (url: string) => Promise<void>): Promise<void> {
    const isInstalled = (tool: string) =>
      skipUnless(name, { reason: `${tool} is not on PATH`, isThere: () => findTool(tool) !== undefined });
    await t.step({
      name,
      ignore: ![setup.program, "openssl"].every(isInstalled),
      async fn() {
        await using _proxy = await startProxy(setup, port, ports[setup.listener ?? "right"]);
        await visit(`https://${HOST}:${port}${setup.listener === "below" ? "/files" : ""}`);
      },
    });
  }
  for (const [name, one] of Object.entries(CASES)) {
    await through(
      name,
      one,
      (url) => one.says ? visitor.reads(url, one.says) : visitor.works(url, one.events, LOGIN),
    );
  }
  await through("Devices adds a phone, and revokes it", { program: "nginx" }, () => visitor.addsAndRevokes());
});
