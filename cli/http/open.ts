import type { Command } from "../base/command_line/command.ts";
import type { Tree } from "../../9p/mod.ts";
import { SETUP_MINUTES, Tokens } from "../../faces/access/mod.ts";
import { httpFolder } from "../../node/home/mod.ts";
import { NineError } from "../../os/mod.ts";
import { homeOf } from "../base/home.ts";
import { note, print } from "../base/output.ts";
import { connectToNode } from "../base/connect.ts";
import type { ProcStatus } from "../../services/proc/mod.ts";
import { requestGrant } from "../../services/setup/grant_socket.ts";
import { listenersOf, switchLoopbackListener } from "./listeners.ts";

interface Options {
  readonly home?: string;
  readonly print?: boolean;
  readonly off?: boolean;
}

const TICKET_MS = 120_000;

export function define(command: Command): void {
  command
    .option("--home <dir>", "the node's data directory")
    .option("--print", "only print the link")
    .option("--off", "close the listener that this command has made")
    .details(`
The link signs you in as the node's owner. It works once, within two minutes.
For ${SETUP_MINUTES} minutes, that browser may also set up folders, backups and a mesh.
If the node serves no HTTP, it starts to do so on 127.0.0.1. It keeps that
address after a restart, until you run lux9 open --off.

Examples:
  lux9 open
  BROWSER=firefox lux9 open
  lux9 open --print`)
    .action(open);
}

async function open(options: Options): Promise<void> {
  await using tree = await connectToNode(options);
  if (options.off) return await turnOff(tree);
  const home = homeOf(options.home);
  const url = await webAddress(tree);
  // Another program may have the port now, and would get the ticket. A mount of the user's may hide this file.
  const row = await tree.readFile("/proc/http/status.json")
    .then((bytes): ProcStatus => JSON.parse(new TextDecoder().decode(bytes))).catch(() => undefined);
  if (row?.trouble && row.state !== "running") {
    throw new NineError("ECONNREFUSED", `The Worker for HTTP ${row.trouble}: see lux9 ps`);
  }
  const expires = new Date(Date.now() + TICKET_MS).toISOString();
  const tokens = new Tokens(httpFolder(home));
  async function link(uid?: number): Promise<string> {
    const { token, text } = await tokens.create({ kind: "ticket", name: "lux9 open", expires, uid });
    if (!await requestGrant(home, token.hash) && uid === undefined) {
      note("This sign-in cannot set up the node. To change that, restart it: lux9 down && lux9 up --detach");
    }
    // Browsers do not send the fragment.
    return `${url}/#ticket=${text}`;
  }
  print(await link());
  if (options.print) return;
  const hasDisplay = Deno.env.get("DISPLAY") || Deno.env.get("WAYLAND_DISPLAY");
  const browser = Deno.env.get("BROWSER") || hasDisplay && "xdg-open";
  // Other users can read a program's arguments, so this ticket works only for a process of this user.
  if (browser && launch(browser, await link(Deno.uid()!))) {
    note("If no browser opens, use this link within two minutes");
  } else note("Open this link in a browser within two minutes");
}

async function webAddress(tree: Tree): Promise<string> {
  const { http = [] } = await listenersOf(tree);
  if (http.length > 0) return http.find((url) => url.startsWith("http:")) ?? http[0];
  await switchLoopbackListener(tree, true);
  const { http: [url] = [], httpWaiting = "see lux9 status" } = await listenersOf(tree);
  if (url === undefined) {
    throw new NineError("ECONNREFUSED", `The node's HTTP listener is not open: ${httpWaiting}`);
  }
  note(`The node now serves the web UI at ${url}, for this machine only. To end that: lux9 open --off`);
  return url;
}

async function turnOff(tree: Tree): Promise<void> {
  const { httpLoopbackPort } = await listenersOf(tree);
  if (httpLoopbackPort !== undefined) await switchLoopbackListener(tree, false);
  print(
    httpLoopbackPort === undefined
      ? "lux9 open has made no listener"
      : `Closed port ${httpLoopbackPort}. Share links and offline folders that use it no longer reach the node`,
  );
  const { http = [] } = await listenersOf(tree);
  if (http.length > 0) note(`The node still serves ${http.join(", ")}, as http in lux9.yaml or --http says`);
}

function launch(browser: string, link: string): boolean {
  try {
    new Deno.Command(browser, { args: [link], stdin: "null", stdout: "null", stderr: "null", detached: true })
      .spawn().unref();
    return true;
  } catch {
    return false;
  }
}
