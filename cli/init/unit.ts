import { createHash } from "node:crypto";
import { mkdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { userFolder } from "../../node/users/mod.ts";
import { exists, LAUNCHER, replaceFile } from "../../os/mod.ts";
import { Exit } from "../exit.ts";
import { absolute } from "../machine_paths.ts";
import { homeOf } from "../home.ts";
import { findTool, type Outcome, run } from "../system_tools.ts";

/** The user's systemd unit for a home. */
export interface Unit {
  readonly name: string;
  readonly path: string;
  /** The text to write; absent if the file has it, or is the user's own. */
  readonly text?: string;
  readonly isEnabled: boolean;
}

const MARK = "# Written by lux9 init, which leaves this file alone if you remove this line.";
/** A service does not get the environment of the shell. */
const PASSED_VARIABLES = ["LUX9_DENO", "LUX9_WASMTIME", "XDG_CACHE_HOME"];

/** Undefined where the user has no service manager, as in a container. */
export async function unitFor(home: string): Promise<Unit | undefined> {
  const user = userFolder();
  if (user === undefined || !findTool("systemctl")) return undefined;
  if ((await userSystemctl("show-environment")).code !== 0) return undefined;
  const suffix = home === homeOf(undefined)
    ? ""
    : `-${createHash("sha256").update(home).digest("hex").slice(0, 8)}`;
  const name = `lux9${suffix}.service`;
  const path = join(absolute("XDG_CONFIG_HOME") ?? join(user, ".config"), "systemd", "user", name);
  const [before, text] = [exists(path) ? readFileSync(path, "utf8") : MARK, unitText(LAUNCHER, home)];
  const isEnabled = exists(path) && (await userSystemctl("is-enabled", name)).code === 0;
  return { name, path, isEnabled, ...before.startsWith(MARK) && before !== text && { text } };
}

export async function installUnit({ name, path, text }: Unit): Promise<void> {
  if (text !== undefined) {
    mkdirSync(dirname(path), { recursive: true });
    await replaceFile(path, text);
  }
  await commandSystemd("daemon-reload");
  await commandSystemd("enable", name);
}

export async function commandSystemd(...words: string[]): Promise<void> {
  const { code, text } = await userSystemctl(...words);
  if (code !== 0) throw new Exit("failed", `systemctl --user ${words.join(" ")} failed: ${text}`);
}

export function unitText(launcher: string, home: string): string {
  const variables = PASSED_VARIABLES.flatMap((name) =>
    Deno.env.get(name) ? [`Environment=${quoted(`${name}=${Deno.env.get(name)}`)}\n`] : []
  );
  // systemd refuses a program whose path has quotes, and expands $ only in its arguments.
  const program = /^[\w/.+-]+$/.test(launcher) ? [launcher] : ["/bin/sh", launcher];
  const words = [...program, "up", "--home", home].map((word) => quoted(word.split("$").join("$$")));
  return `${MARK}
[Unit]
Description=Lux9 node

[Service]
ExecStart=${words.join(" ")}
Restart=on-failure
RestartSec=2
${
    variables.join("")
  }# For the limits of servers: the node gets a cgroup to divide, and survives when one of them runs out of memory.
Delegate=yes
Environment=LUX9_CGROUPS=1
OOMPolicy=continue
# Only the node gets SIGTERM. It stops its servers itself.
KillMode=mixed

[Install]
WantedBy=default.target
`;
}

/** A word in the syntax of systemd.syntax(7), in which % begins a specifier. */
function quoted(word: string): string {
  if (/^[\w/.=+-]+$/.test(word)) return word;
  const escaped = word.replace(/["\\]/g, "\\$&").replaceAll("%", "%%")
    // deno-lint-ignore no-control-regex
    .replace(/[\0-\x1f\x7f]/g, (control) => `\\x${control.charCodeAt(0).toString(16).padStart(2, "0")}`);
  return `"${escaped}"`;
}

function userSystemctl(...words: string[]): Promise<Outcome> {
  return run(findTool("systemctl")!, ["--user", ...words]);
}
