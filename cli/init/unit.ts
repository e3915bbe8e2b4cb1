import { createHash } from "node:crypto";
import { accessSync, constants, mkdirSync, readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { dataFolder, userFolder } from "../../node/users/mod.ts";
import { exists, isWithin, LAUNCHER, replaceFile } from "../../os/mod.ts";
import { Exit } from "../base/exit.ts";
import { absolute } from "../base/machine_paths.ts";
import { versionsFolder } from "../../node/home/folder.ts";
import { findTool, type Outcome, run } from "../base/system_tools.ts";

/** The systemd unit for a home: the user's, or the system's from the Debian package. */
export interface Unit {
  readonly name: string;
  readonly path: string;
  /** The text to write; absent if the file has it, or is the user's own. */
  readonly text?: string;
  readonly isEnabled: boolean;
  readonly isSystem?: boolean;
}

/** The home folder of the Debian package's user. */
export const PACKAGE_FOLDER = "/var/lib/lux9";
export const PACKAGE_UNIT = "/lib/systemd/system/lux9.service";
const PACKAGE_HOME = `${PACKAGE_FOLDER}/.local/share/lux9`;

const MARK = "# Written by lux9 init, which leaves this file alone if you remove this line.";
/** A service does not get the environment of the shell. */
const PASSED_VARIABLES = ["LUX9_DENO", "LUX9_WASMTIME", "XDG_CACHE_HOME"];
const SYSTEM_PATH = ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"];

/** Undefined where the user has no service manager, as in a container. */
export async function unitFor(home: string): Promise<Unit | undefined> {
  const path = unitPath(home);
  if (path === undefined || !findTool("systemctl")) return undefined;
  const unit = { path, name: basename(path), isSystem: path === PACKAGE_UNIT };
  if ((await systemctl(unit, "show-environment")).code !== 0) return undefined;
  const isEnabled = exists(path) && (await systemctl(unit, "is-enabled", unit.name)).code === 0;
  const before = exists(path) ? readFileSync(path, "utf8") : MARK;
  // The launcher that handed this command to an update: its keeper can go back when that update does not even load.
  const installed = new RegExp(`^${Deno.pid}:(.*)`, "s").exec(Deno.env.get("LUX9_FOLLOWED") ?? "")?.[1];
  const text = unitText(installed ?? LAUNCHER, home, before);
  return { ...unit, isEnabled, ...before.startsWith(MARK) && before !== text && { text } };
}

/** The enabled unit that `up` and `down` use. A user's own unit may run those commands itself, so it does not count. */
export async function managedUnit(home: string): Promise<Unit | undefined> {
  const path = unitPath(home);
  if (path === undefined || !isReadable(path)) return undefined;
  if (path !== PACKAGE_UNIT && !readFileSync(path, "utf8").startsWith(MARK)) return undefined;
  const unit = await unitFor(home);
  return unit?.isEnabled ? unit : undefined;
}

function isReadable(path: string): boolean {
  try {
    accessSync(path, constants.R_OK);
    return true;
  } catch {
    return false;
  }
}

function unitPath(home: string): string | undefined {
  if (home === PACKAGE_HOME && exists(PACKAGE_UNIT)) return PACKAGE_UNIT;
  const user = userFolder();
  if (user === undefined) return undefined;
  const suffix = home === join(dataFolder()!, "lux9")
    ? ""
    : `-${createHash("sha256").update(home).digest("hex").slice(0, 8)}`;
  return join(
    absolute("XDG_CONFIG_HOME") ?? join(user, ".config"),
    "systemd",
    "user",
    `lux9${suffix}.service`,
  );
}

export async function installUnit(unit: Unit): Promise<void> {
  if (unit.text !== undefined) {
    mkdirSync(dirname(unit.path), { recursive: true });
    await replaceFile(unit.path, unit.text);
  }
  await systemctl(unit, "daemon-reload");
  await commandUnit(unit, "enable");
}

export async function commandUnit(unit: Unit, verb: string): Promise<void> {
  const { code, text } = await systemctl(unit, verb, unit.name);
  if (code === 0) return;
  const [scope, advice] = unit.isSystem ? ["", ". Run it as root"] : [" --user", ""];
  throw new Exit("failed", `systemctl${scope} ${verb} ${unit.name} failed: ${text}${advice}`);
}

/** Whether the user's services run without a login: see `UserStopDelaySec` in logind.conf(5). */
export async function lingers(): Promise<boolean> {
  return (await loginctl("show-user", `${Deno.uid()}`, "--property=Linger", "--value"))?.text === "yes";
}

/** False if the machine's policy refuses. */
export async function enableLinger(): Promise<boolean> {
  return (await loginctl("--no-ask-password", "enable-linger"))?.code === 0;
}

async function loginctl(...words: string[]): Promise<Outcome | undefined> {
  const tool = findTool("loginctl");
  return tool === undefined ? undefined : await run(tool, words);
}

/** `before` is the unit's present text. Its PATH only grows, since a login, ssh and Ansible each have another one. */
export function unitText(launcher: string, home: string, before = ""): string {
  const variables = PASSED_VARIABLES.flatMap((name) =>
    Deno.env.get(name) ? [`Environment=${quoted(`${name}=${Deno.env.get(name)}`)}\n`] : []
  );
  const kept = /^Environment="PATH=(.*)"$/m.exec(before)?.[1].split(":") ?? [];
  const added = escaped(Deno.env.get("PATH") ?? "").split(":").filter((one) =>
    one.startsWith("/") && !kept.includes(one)
  );
  variables.push(`Environment="PATH=${[...new Set([...added, ...kept, ...SYSTEM_PATH])].join(":")}"\n`);
  // Later updates remove the folder of this version.
  const isUpdate = isWithin(launcher, versionsFolder(home));
  if (isUpdate) launcher = join(versionsFolder(home), "current/lux9");
  // systemd refuses a program whose path has quotes, and expands $ only in its arguments.
  const program = /^[\w/.+-]+$/.test(launcher) ? [launcher] : ["/bin/sh", launcher];
  const words = [...program, "up", "--home", home].map((word) => quoted(word.split("$").join("$$")));
  const start = isUpdate && /^ExecStart=(?!.*\/versions\/\d)(.*)$/m.exec(before)?.[1] || words.join(" ");
  return `${MARK}\n${serviceText(start, variables.join(""), "default.target")}`;
}

export function packageUnitText(launcher: string): string {
  return serviceText(
    `${launcher} up --home ${PACKAGE_HOME}`,
    "User=lux9\nWorkingDirectory=~\n",
    "multi-user.target",
    // A user's unit cannot name the system's units, and need not: user@.service stops before the network as a whole.
    "# The node stops before the network does, so that it can send its last changes.\nAfter=network.target nss-lookup.target\n",
  );
}

function serviceText(start: string, settings: string, target: string, order = ""): string {
  return `[Unit]
Description=Lux9 node
${order}
[Service]
ExecStart=${start}
Restart=on-failure
RestartSec=2
${settings}# For the limits of servers: the node gets a cgroup to divide, and survives when one of them runs out of memory.
Delegate=yes
Environment=LUX9_CGROUPS=1
OOMPolicy=continue
# Only the node gets SIGTERM. It stops its servers itself.
KillMode=mixed

[Install]
WantedBy=${target}
`;
}

/** A word in the syntax of systemd.syntax(7), in which % begins a specifier. */
function quoted(word: string): string {
  return /^[\w/.=+-]+$/.test(word) ? word : `"${escaped(word)}"`;
}

function escaped(word: string): string {
  return word.replace(/["\\]/g, "\\$&").replaceAll("%", "%%")
    // deno-lint-ignore no-control-regex
    .replace(/[\0-\x1f\x7f]/g, (control) => `\\x${control.charCodeAt(0).toString(16).padStart(2, "0")}`);
}

export function systemctl({ isSystem }: Pick<Unit, "isSystem">, ...words: string[]): Promise<Outcome> {
  return run(findTool("systemctl")!, [isSystem ? "--no-ask-password" : "--user", ...words]);
}
