/** The steps on a host, each a script in its ssh session. They need sh, head, tar and gzip there. */
import { parse } from "yaml";
import { z } from "zod";
import { quoteForSh } from "../../lib/text/shell_word.ts";
import { pollUntil, retry } from "../../lib/async/poll.ts";
import { isTooOld } from "../../lib/previous_release.ts";
import { compareVersions, VERSION_TEXT } from "../../node/releases/manifest/mod.ts";
import type { HomeFiles } from "../init/repeated_config.ts";
import type { Architecture } from "../machine/architectures.ts";
import { VERSION } from "../version.ts";
import type { Host } from "./fleet.ts";
import { HostFailure, type SshSession } from "./ssh_session.ts";

const HOME = '"${XDG_DATA_HOME:-$HOME/.local/share}/lux9"';
const PROGRAM = '"$HOME/.local/lib/lux9"';

const REPORT = z.object({
  steps: z.array(z.string()),
  pending: z.array(z.string()),
  notes: z.array(z.string()),
  startsAt: z.string().optional(),
  mesh: z.string().optional(),
  id: z.string().optional(),
  node: z.string().optional(),
  key: z.string().optional(),
  isCopy: z.boolean().optional(),
});
export type InitReport = z.output<typeof REPORT>;

const WAITING = z.array(z.object({ volume: z.string(), reason: z.string() })).default([]);
const MESH_STATUS = z.object({ waiting: WAITING, waitingShares: WAITING, overruledShares: WAITING });
const MESH_VIEW = z.object({
  addresses: z.array(z.string().regex(/^tcp![\w.:%-]{1,280}!\d{1,5}$/)).max(256),
  members: z.array(z.object({ name: z.string(), way: z.string(), address: z.string().optional() })),
});
const PUBLISHERS = z.object({ translatorsFrom: z.array(z.string()).default([]) });
const STATUS = z.looseObject({ version: z.string() });
const SERVERS = z.array(
  z.object({ name: z.string(), state: z.string(), restarts: z.number(), trouble: z.string().optional() }),
);
/** As `stat -f` names them. */
const NETWORK_FILE_SYSTEMS = ["nfs", "cifs", "smb2", "ceph", "afs", "lustre", "gpfs"];
const SERVER_START_MS = 30_000;
const FOLDER_START_MS = 10_000;
const LISTEN_MS = 10_000;
const BUSY_MS = 120_000;
const LOOK_MS = 1000;

export interface Probed {
  readonly arch: Architecture;
  readonly isInstalled: boolean;
  /** The version of the host's commands, if it is too old for a mesh with this one. */
  readonly outdatedVersion: string | undefined;
  /** The data directory is locked, and not by a process of this host. */
  readonly isHomeLockedElsewhere: boolean;
  /** The data directory is on a network file system. */
  readonly isHomeOnNetwork: boolean;
}

export async function probe(host: SshSession): Promise<Probed> {
  const [system, ...facts] = (await host.run([
    "uname -sm",
    `[ ! -x ${PROGRAM}/lux9 ] || echo installed`,
    // The launcher answers with the version that an update has brought into the home.
    `echo "version $(${PROGRAM}/lux9 --version 2>/dev/null </dev/null)"`,
    `lock=${HOME}/lock`,
    'runs() { kill -0 "$(cat "$lock")" 2>/dev/null; }',
    // The holder is looked for again, since a node may have started meanwhile. A host without flock says nothing.
    '[ ! -s "$lock" ] || runs || flock -n -s -E 75 "$lock" true 2>/dev/null || [ $? != 75 ] || runs || echo locked',
    `stat -f -c %T ${HOME} 2>/dev/null || :`,
  ])).split("\n");
  const arch = /^Linux (x86_64|aarch64)$/.exec(system)?.[1] as Architecture | undefined;
  if (arch === undefined) throw new Error(`Lux9 runs on Linux x86_64 and aarch64, and this is ${system}`);
  const version =
    VERSION_TEXT.safeParse(facts.find((fact) => fact.startsWith("version "))?.split(" ")[1]).data;
  return {
    arch,
    isInstalled: facts.includes("installed"),
    outdatedVersion: version && isTooOld(version) ? version : undefined,
    isHomeLockedElsewhere: facts.includes("locked"),
    isHomeOnNetwork: facts.some((fact) => NETWORK_FILE_SYSTEMS.includes(fact)),
  };
}

/** Throws if no program can run from where Lux9 would be installed. This spares the upload. */
export async function checkMayExecute(host: SshSession): Promise<void> {
  const answer = await host.run([
    'mkdir -p "$HOME/.local/lib"',
    `trial=${PROGRAM}.trial.$$`,
    `trap 'rm -f "$trial"' EXIT`,
    'echo "#!/bin/sh" >"$trial"',
    'chmod u+x "$trial"',
    '"$trial" 2>/dev/null || echo refused',
  ]);
  if (answer === "") return;
  throw new Error(
    "Programs cannot run from ~/.local/lib, because that disk is mounted noexec. Mount it with the option exec, " +
      "or make ~/.local/lib a link to a folder on another disk",
  );
}

/** What to type after `ssh HOST`, whose PATH usually lacks `~/.local/bin`. */
export async function commandOn(host: SshSession): Promise<string> {
  const answer = await host.run([
    `same() { [ "$1" -ef ${PROGRAM}/lux9 ]; }`,
    'if same "$(command -v lux9 || :)"; then echo path; elif same "$HOME/.local/bin/lux9"; then echo link; fi',
  ]);
  if (answer === "path\n") return "lux9";
  return answer === "link\n" ? ".local/bin/lux9" : ".local/lib/lux9/lux9";
}

/** The path of the Deno that the host's Lux9 runs with, looked up in the places of the launcher. */
export async function denoOn(host: SshSession): Promise<string | undefined> {
  const places = [
    '"${LUX9_DENO-}"',
    `${PROGRAM}/.lux9/deno-[0-9]*/deno`,
    '"${XDG_CACHE_HOME:-$HOME/.cache}"/lux9/deno-[0-9]*/deno',
    '"$(command -v deno || :)"',
  ];
  const found = await host.run([`for one in ${places.join(" ")}; do [ ! -x "$one" ] || echo "$one"; done`]);
  return found.split("\n")[0] || undefined;
}

/** The program appears whole or not at all. It takes the place of an installed one, whose node it stops first. */
export async function install(host: SshSession, archive: string): Promise<void> {
  const file = await Deno.open(archive);
  await host.run([
    `rm -rf ${PROGRAM}.part.*`,
    `part=${PROGRAM}.part.$$ link="$HOME/.local/bin/lux9"`,
    `trap 'rm -rf "$part"' EXIT`,
    'mkdir -p "$part" "$HOME/.local/bin"',
    'tar -xzf - -C "$part"',
    '"$part"/lux9/.lux9/deno-[0-9]*/deno --version',
    'sync -f "$part"',
    `[ -e "$link" ] || ln -sf ${PROGRAM}/lux9 "$link"`,
    `if [ -x ${PROGRAM}/lux9 ]; then "$part/lux9/lux9" down </dev/null; mv -T ${PROGRAM} "$part/old"; fi`,
    `mv -T "$part/lux9" ${PROGRAM}`,
  ], { size: (await file.stat()).size, stream: () => file.readable });
}

/** Runs `lux9 init`, which only plans unless `applies`. The invitation passes through pipes alone. */
export async function init(
  host: SshSession,
  { name, yaml }: Pick<Host, "name" | "yaml">,
  applies: boolean,
  invitation = "",
): Promise<InitReport> {
  const flags = `${applies ? "--yes" : ""} ${invitation && `--join - --name ${name} --wait 30s`}`;
  const output = await host.run([
    "read -r invitation",
    "sent=$(mktemp)",
    'config="$sent"',
    `trap 'rm -f "$sent"' EXIT`,
    // Without --config, init would add the folders and the page of a desktop.
    `own=${HOME}/lux9.yaml`,
    yaml === undefined ? '[ ! -e "$own" ] || config="$own"' : 'cat >"$config"',
    'export PATH="$PATH:$HOME/.local/bin"',
    `echo "$invitation" | ${PROGRAM}/lux9 init --json --config "$config" ${flags}${
      applies ? "" : " || [ $? = 2 ]"
    }`,
  ], new Blob([`${invitation}\n${yaml ?? ""}`]));
  // An unknown flag has the same exit code as a plan.
  if (output.trim() === "") {
    throw new Error(
      "The Lux9 in ~/.local/lib/lux9 does not know these options of init: run lux9 down there, and move that folder away",
    );
  }
  return REPORT.parse(JSON.parse(output));
}

export function homeFilesOn(host: SshSession): HomeFiles {
  return {
    read: (path) => host.run([`[ ! -e ${HOME}/${path} ] || cat ${HOME}/${path}`]),
    async write(path, text) {
      const commands = [`file=${HOME}/${path}`, "umask 77", 'cat >"$file.new"', 'mv "$file.new" "$file"'];
      await host.run(commands, new Blob([text]));
    },
  };
}

/** The name has been checked, and needs no quotes. */
export async function putPolicy(
  host: SshSession,
  { name, text }: { name: string; text: string },
): Promise<void> {
  await host.run([`${PROGRAM}/lux9 put - /policies/${name}`], new Blob([text]));
}

/** The nodes whose translators the host takes. */
export async function publishersOn(host: SshSession): Promise<string[]> {
  return PUBLISHERS.parse(parse(await homeFilesOn(host).read("lux9.yaml")) ?? {}).translatorsFrom;
}

export async function trustPublisher(host: SshSession, node: string): Promise<void> {
  await host.run([`${PROGRAM}/lux9 translator trust ${quoteForSh(node)} </dev/null`]);
}

/** Where the host's node listens, and how it reaches the other members. */
export async function meshViewOn(host: SshSession): Promise<z.output<typeof MESH_VIEW>> {
  // A node that has just started lists its addresses a moment later.
  return await pollUntil(
    { timeoutMs: LISTEN_MS, intervalMs: LOOK_MS },
    async () => MESH_VIEW.parse(await askNode(host, "cat /mesh/status.json")),
    ({ addresses, members }) => addresses.length > 0 || members.some(({ way }) => way === "direct"),
  );
}

/** A line for each subscription and share of the host's `lux9.yaml` that is not in force. */
export async function waitingLines(host: SshSession): Promise<string[]> {
  const { waiting, waitingShares, overruledShares } = MESH_STATUS.parse(
    await askNode(host, "cat /mesh/status.json"),
  );
  return [
    ...waiting.map(({ volume, reason }) => `Waiting to subscribe to ${volume}: ${reason}`),
    ...overruledShares.map(({ volume, reason }) =>
      `The volume ${volume}: ${reason}. Edit the entry, or run lux9 apply there`
    ),
    ...waitingShares.map(({ volume, reason }) => `Waiting to share ${volume}: ${reason}`),
  ];
}

/** A line for each server, folder or other part of the host's node that does not work. */
export async function errorLines(host: SshSession): Promise<string[]> {
  const servers = await startedServers(host);
  const status = await settledStatus(host);
  return [
    // The status names a server only from its third crash on.
    ...servers.filter(({ state, trouble }) => !trouble && state !== "running" && state !== "resting")
      .map(({ name }) => `The server ${name} does not run: see lux9 server logs ${name} there`),
    ...Object.entries(status).filter(([key]) => key.endsWith("Trouble")).map(([key, text]) =>
      `${key}: ${text}`
    ),
  ];
}

/** A line if the host's node is older than this program. A node that already ran keeps its version, even after `install`. */
export async function versionLines(host: SshSession): Promise<string[]> {
  const { version } = await statusOf(host);
  if (compareVersions(version, VERSION) >= 0) return [];
  return [`The node still runs ${version}, not ${VERSION}: to upgrade it, see lux9 help update`];
}

async function statusOf(host: SshSession): Promise<z.output<typeof STATUS>> {
  return STATUS.parse(await askNode(host, "cat /status.json"));
}

/** A new folder is in trouble until its Worker runs and its subscribed volume has arrived. */
async function settledStatus(host: SshSession): Promise<z.output<typeof STATUS>> {
  return await pollUntil(
    { timeoutMs: FOLDER_START_MS, intervalMs: LOOK_MS },
    () => statusOf(host),
    (status) => status.folderTrouble === undefined,
  );
}

/** Waits for the first start of each server, which `lux9 apply` does not. */
async function startedServers(host: SshSession): Promise<z.output<typeof SERVERS>> {
  return await pollUntil(
    { timeoutMs: SERVER_START_MS, intervalMs: LOOK_MS },
    async () => SERVERS.parse(await askNode(host, "server ls --json")),
    (servers) => !servers.some(({ state, restarts }) => state === "starting" && restarts === 0),
  );
}

/** Repeats a command that only reads, since a first start can keep a slow host's node from answering in time. */
async function askNode(host: SshSession, command: string): Promise<unknown> {
  const answer = await retry(
    { timeoutMs: BUSY_MS, intervalMs: LOOK_MS },
    () => host.run([`${PROGRAM}/lux9 ${command}`]),
    (thrown) => thrown instanceof HostFailure && thrown.isNodeUnreachable,
  );
  return JSON.parse(answer);
}
