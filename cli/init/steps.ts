import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { pause } from "../../lib/async/pause.ts";
import { httpAddedIn } from "../../node/config/mod.ts";
import { exists, LAUNCHER } from "../../os/mod.ts";
import { Exit } from "../exit.ts";
import { freePath, meshSyncWords } from "../folders/default_place.ts";
import { writeOutput } from "../output.ts";
import { reach } from "../reach.ts";
import { printPhoneLink } from "./phone.ts";
import type { Wishes } from "./questions.ts";
import { shortPath } from "./short_path.ts";
import type { Survey } from "./survey.ts";
import { commandSystemd, installUnit } from "./unit.ts";

/** A line of the plan. */
export interface Step {
  readonly text: string;
  run(): Promise<void>;
  /** At a terminal, the next step waits for Enter after this line. */
  readonly pause?: string;
}

const [PAGE_PORT, PHONE_PORT] = [8090, 8443];
const START_MS = 60_000;
const LOOK_MS = 100;

/** The steps that work on a home without a node come first. Most run the command that a user would. */
export function stepsFor(found: Survey, wishes: Wishes): Step[] {
  const { home, listeners, address, unit } = found;
  const steps: Step[] = [];
  const add = (text: string, run: Step["run"]) => steps.push({ text, run });
  const paths = [...found.takenPaths];

  for (const folder of wishes.serve) {
    const at = freePath(`/files/${basename(folder)}`, paths);
    add(`Serve ${shortPath(folder)} at ${at}`, () => lux9(home, ["serve", folder, at]));
  }
  if (wishes.page) {
    const listener = `127.0.0.1:${freePort("127.0.0.1", PAGE_PORT)}`;
    add(`Serve the web page at http://${listener}`, () => addListener(home, listener));
  }
  let phonePort = listeners.find(({ tls, hostname, port }) =>
    tls.by === "mesh" && port > 0 && ["0.0.0.0", "::", address].includes(hostname)
  )?.port;
  if (wishes.phone && phonePort === undefined) {
    const listener = `0.0.0.0:${phonePort = freePort("0.0.0.0", PHONE_PORT)},mesh-ca`;
    add(
      `Serve the page by HTTPS on port ${phonePort} in all networks; it needs a token`,
      () => addListener(home, listener),
    );
  }
  const { mesh } = wishes;
  if (mesh && "found" in mesh) {
    const words = ["mesh", "init", mesh.found, "--name", mesh.node];
    steps.push({
      text: `Found the mesh ${mesh.found} as ${mesh.node}`,
      run: () => lux9(home, words, { isShown: true }),
      // Later output would push the key off the screen.
      pause: "Press Enter when you have written the key down.",
    });
  } else if (mesh) {
    // Other users can read a program's arguments.
    const input = mesh.invitation;
    add(`Join the mesh as ${mesh.node}`, () => lux9(home, ["join", "-", "--name", mesh.node], { input }));
  }
  if (wishes.login && unit) {
    add(
      unit.text === undefined
        ? `Enable ${shortPath(unit.path)} as it is`
        : `Write and enable ${shortPath(unit.path)}`,
      () => installUnit(unit),
    );
  }
  if (!found.isRunning && unit && (wishes.login || unit.isEnabled)) {
    add("Start the node by systemd", () => startUnit(home, unit.name));
  } else if (!found.isRunning) add("Start the node in the background", () => lux9(home, ["up", "--detach"]));
  for (const folder of wishes.sync) {
    const name = basename(folder);
    if (found.isInMesh || mesh) {
      add(
        `Keep ${shortPath(folder)} in sync with the mesh's volume ${name}`,
        () => syncInMesh(home, folder),
      );
    } else {
      const at = freePath(`/data/${name}`, paths);
      add(`Keep ${shortPath(folder)} in sync with ${at}`, () => lux9(home, ["folder", "add", folder, at]));
    }
  }
  if (wishes.phone) {
    add("Show the QR code for the phone", () => printPhoneLink(home, `https://${address}:${phonePort}`));
  }
  return steps;
}

function freePort(hostname: string, first: number): number {
  for (let port = first;; port++) {
    try {
      Deno.listen({ hostname, port }).close();
      return port;
    } catch (thrown) {
      if (!(thrown instanceof Deno.errors.AddrInUse)) throw thrown;
    }
  }
}

function addListener(home: string, listener: string): Promise<void> {
  const file = join(home, "lux9.yaml");
  return lux9(home, ["apply", "-"], {
    input: httpAddedIn(exists(file) ? readFileSync(file, "utf8") : "", listener),
  });
}

async function startUnit(home: string, name: string): Promise<void> {
  await commandSystemd("start", name);
  for (const untilMs = performance.now() + START_MS; performance.now() < untilMs; await pause(LOOK_MS)) {
    await using tree = await reach({ home }).catch(() => undefined);
    // The socket opens before the HTTP listeners, which make the authority.
    if (tree && await isStarted(tree)) return;
  }
  throw new Exit("failed", `The node has not started: see journalctl --user -u ${name}`);
}

async function isStarted(tree: Awaited<ReturnType<typeof reach>>): Promise<boolean> {
  const rows: { kind: string; state: string }[] = JSON.parse(await tree.readText("/proc.json"));
  return rows.every(({ kind, state }) => kind !== "service" || state === "running");
}

async function syncInMesh(home: string, folder: string): Promise<void> {
  await using tree = await reach({ home });
  await lux9(home, await meshSyncWords(tree, folder));
}

/** Its errors and its progress line go to the terminal. */
async function lux9(
  home: string,
  words: readonly string[],
  { input, isShown }: { input?: string; isShown?: boolean } = {},
): Promise<void> {
  const child = new Deno.Command("/bin/sh", {
    args: [LAUNCHER, ...words, "--home", home],
    stdin: input === undefined ? "null" : "piped",
    stdout: "piped",
  }).spawn();
  // A command that ends without reading has printed why.
  if (input !== undefined) await new Blob([input]).stream().pipeTo(child.stdin).catch(() => {});
  const output = await new Response(child.stdout).bytes();
  if (isShown) writeOutput(output);
  if (!(await child.status).success) throw new Exit("failed", `lux9 ${words[0]} failed`);
}
