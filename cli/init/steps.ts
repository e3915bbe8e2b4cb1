import { WOULD_BE_REFUSED } from "./repeated_config.ts";
import { proxyVariable } from "../../lib/io/http_client.ts";
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { pause } from "../../lib/async/pause.ts";
import { DECLARATION_NAME, httpAddedIn } from "../../node/config/mod.ts";
import { errnoName, errnoOf, exists, LAUNCHER, reasonOf } from "../../os/mod.ts";
import { requestWith } from "../configuration/request.ts";
import { Exit } from "../base/exit.ts";
import { freePath, meshSyncWords } from "../../services/jobs/folders/default_place.ts";
import { parseInvitation } from "../../mesh/membership/mod.ts";
import { joinMesh } from "../mesh/joining.ts";
import { otherNameText } from "../../services/jobs/mesh/join_mesh.ts";
import { note, print, shellWord, visible } from "../base/output.ts";
import { changeLines } from "../../services/configuration/descriptions.ts";
import type { Answer } from "../../services/configuration/requests.ts";
import { startUnit } from "./start_unit.ts";
import { connectToNode } from "../base/connect.ts";
import { childFolder } from "../base/system_tools.ts";
import { printPhoneLink } from "./phone.ts";
import type { InitChoices } from "./questions.ts";
import { shortPath } from "./short_path.ts";
import type { Survey } from "./survey.ts";
import { enableLinger, installUnit } from "./unit.ts";
import { runAttached } from "../base/command_line/attached.ts";

/** A line of the plan. */
export interface Step {
  readonly text: string;
  /** Resolves to false if it changed nothing. */
  run(): Promise<unknown>;
  /** At a terminal, the next step waits for Enter after this line. */
  readonly pause?: string;
}

/** The outcome, as `--json` prints it. */
export interface Report {
  readonly steps: string[];
  readonly notes: string[];
  /** The entries of `--config` that were withdrawn on this node, and stay so. */
  readonly withheld?: readonly string[];
  /** The folders, servers and other entries that were set on this node, and stay although `--config` lacks them. */
  readonly kept?: readonly string[];
  invitation?: "used" | "unused";
  recovery?: string;
  /** Absent if nothing starts the node again. */
  startsAt?: "boot" | "login";
}

const PAGE_PORT = 8090;
const PHONE_PORT = 8443;
const RETRY_MS = 2000;
/** Waiting for the inviter does not mend these. */
const FINAL_ERRORS = ["EACCES", "EBUSY", "EEXIST", "EINVAL", "ENOSPC", "EROFS"];

/** The steps that work on a home without a node come first. Most run the command that a user would. */
export function stepsFor(
  found: Survey,
  choices: InitChoices,
  report: Report,
  isJson = false,
  onConfigured: () => Promise<void> | void = () => {},
): Step[] {
  const { home, listeners, address, unit } = found;
  const steps: Step[] = [];
  const add = (text: string, run: Step["run"]) => steps.push({ text, run });
  const paths = [...found.takenPaths];
  const starter = choices.login || unit?.isEnabled ? unit : undefined;
  const start = () => starter ? startUnit(home, starter) : lux9(home, ["up", "--detach"]);
  if (starter) report.startsAt = found.needsLinger ? "login" : "boot";

  if (choices.config !== undefined) {
    add("Apply the configuration", async () => {
      const { changes, warnings } = await declare(home, "apply", choices.config!);
      await onConfigured();
      report.notes.push(...changeLines(changes), ...warnings);
      if (!changes.some(({ needsRestart }) => needsRestart)) return;
      report.notes.push("A change needs a restart of the node: see lux9 plan");
    });
  }
  for (const folder of choices.serve) {
    const at = freePath(`/files/${basename(folder)}`, paths);
    add(`Serve ${shortPath(folder)} at ${at}`, () => lux9(home, ["serve", folder, at]));
  }
  if (choices.page) {
    const listener = `127.0.0.1:${freePort("127.0.0.1", PAGE_PORT)}`;
    add(`Serve the web page at http://${listener}`, () => addListener(home, listener));
  }
  let phonePort = listeners.find(({ tls, hostname, port }) =>
    tls.by === "mesh" && port > 0 && ["0.0.0.0", "::", address].includes(hostname)
  )?.port;
  if (choices.phone && phonePort === undefined) {
    const listener = `0.0.0.0:${phonePort = freePort("0.0.0.0", PHONE_PORT)},mesh-ca`;
    add(
      `Serve the page by HTTPS on port ${phonePort} in all networks; it needs a token`,
      () => addListener(home, listener),
    );
  }
  const { mesh } = choices;
  if (mesh && "found" in mesh) {
    const words = ["mesh", "init", mesh.found, "--name", mesh.node];
    steps.push({
      text: `Found the mesh ${mesh.found} as ${mesh.node}`,
      async run() {
        if (isJson) report.recovery = JSON.parse(await lux9(home, [...words, "--json"])).recovery;
        else print((await lux9(home, words)).trimEnd());
      },
      // Later output would push the key off the screen.
      pause: "Press Enter when you have written the key down.",
    });
  } else if (mesh) {
    add(`Join the mesh as ${mesh.node}`, async () => {
      const join = () => joinWithin(mesh.waitSec ?? 0, home, mesh.invitation, mesh.node);
      const node = await join().catch(async (thrown) => {
        // The volumes of a cloned disk get their new keys while no node runs.
        if (errnoName(errnoOf(thrown)) !== "EBUSY" || !found.standing?.isCopy || !found.isRunning) {
          throw thrown;
        }
        await lux9(home, ["down"]);
        return await join().finally(start);
      });
      report.invitation = "used";
      if (node !== mesh.node) report.notes.push(`Joined as ${node}. ${otherNameText(mesh.node, node)}`);
    });
  }
  if (choices.login && unit) {
    add(
      unit.text === undefined
        ? `Enable ${shortPath(unit.path)} as it is`
        : `Write and enable ${shortPath(unit.path)}`,
      async () => {
        await installUnit(unit);
        const variable = proxyVariable();
        if (variable === undefined) return;
        report.notes.push(
          `The service does not get ${variable} from this shell. If buckets or notifications need that proxy, set outbound.proxy in lux9.yaml`,
        );
      },
    );
  }
  if (starter && found.needsLinger) {
    add("Turn lingering on, so that the node outlasts a logout", async () => {
      if (await enableLinger()) return report.startsAt = "boot";
      report.notes.push(
        `Lingering was refused, so the node stops at logout: run sudo loginctl enable-linger ${Deno.uid()}`,
      );
      return false;
    });
  }
  if (!found.isRunning) add(`Start the node ${starter ? "by systemd" : "in the background"}`, start);
  else if (choices.login) {
    report.notes.push("The unit takes effect at the next start: lux9 down, then lux9 up --detach");
  }
  for (const folder of choices.sync) {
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
  const { vault } = choices;
  if (vault !== undefined) {
    steps.push({
      text: `Back up the synced folders to ${shortPath(vault)}`,
      run: () => backUp(home, choices.sync, vault),
      pause: "Press Enter when you have written the paper key down.",
    });
  }
  if (choices.phone) {
    add("Show the QR code for the phone", () => printPhoneLink(home, `https://${address}:${phonePort}`));
  }
  return steps;
}

/** The changes that `config` would make. */
export async function plannedChanges(home: string, config: string): Promise<string[]> {
  try {
    const { changes, warnings } = await declare(home, "plan", config);
    return [...changeLines(changes), ...warnings];
  } catch (thrown) {
    return [`${WOULD_BE_REFUSED}${reasonOf(thrown)}`];
  }
}

function declare(home: string, verb: "plan" | "apply", text: string): Promise<Answer> {
  return requestWith({ home }, [verb], DECLARATION_NAME, new TextEncoder().encode(text));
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

function addListener(home: string, listener: string): Promise<Answer> {
  const file = join(home, "lux9.yaml");
  return declare(home, "apply", httpAddedIn(exists(file) ? readFileSync(file, "utf8") : "", listener));
}

/** Waits for an inviter that is not up yet. Returns the node's name. */
async function joinWithin(seconds: number, home: string, invitation: string, name: string): Promise<string> {
  const untilMs = performance.now() + seconds * 1000;
  for (let isFirst = true;; isFirst = false) {
    // Throws once it has expired.
    parseInvitation(invitation, Date.now() / 1000);
    try {
      return (await joinMesh({ home }, invitation, name)).node;
    } catch (thrown) {
      if (FINAL_ERRORS.includes(errnoName(errnoOf(thrown))) || performance.now() >= untilMs) throw thrown;
      if (isFirst) note(`Waiting up to ${seconds} s. ${reasonOf(thrown)}`);
      await pause(RETRY_MS);
    }
  }
}

/** The commands print to the terminal, so that the user sees the paper key even if the upload fails. */
async function backUp(home: string, folders: readonly string[], vault: string): Promise<void> {
  const retries = [];
  for (const folder of folders) {
    const words = ["vault", "add", folder, vault, "--home", home];
    if (await runAttached("/bin/sh", [LAUNCHER, ...words]) === 0) continue;
    retries.push(`lux9 ${words.map((word) => shellWord(word)).join(" ")}`);
  }
  if (retries.length === 0) return;
  throw new Exit("failed", visible(`The backup is not complete. To finish it: ${retries.join("; ")}`));
}

async function syncInMesh(home: string, folder: string): Promise<void> {
  await using tree = await connectToNode({ home });
  await lux9(home, await meshSyncWords(tree, folder));
}

/** Returns its output. Its errors and its progress line go to the terminal. */
async function lux9(
  home: string,
  words: readonly string[],
): Promise<string> {
  const child = new Deno.Command("/bin/sh", {
    args: [LAUNCHER, ...words, "--home", home],
    cwd: childFolder(),
    stdin: "null",
    stdout: "piped",
  }).spawn();
  const output = await new Response(child.stdout).text();
  if (!(await child.status).success) throw new Exit("failed", `lux9 ${words[0]} failed`);
  return output;
}
