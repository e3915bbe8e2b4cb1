import { accessSync, constants, existsSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Command } from "../base/command_line/command.ts";
import { isInMesh, volumesIn } from "../../node/home/mod.ts";
import { userFolder } from "../../node/users/mod.ts";
import { containerOf } from "../base/home_container.ts";
import { Exit } from "../base/exit.ts";
import { absolute } from "../base/machine_paths.ts";
import { homePath, isHome, USUAL_HOME } from "../base/home.ts";
import { isCommitted, readPlacements, restoreCommand } from "../sharing/placements/mod.ts";
import { realFolder } from "../../servers/host/mounts/mount_table.ts";
import { print, shellWord, table, visible } from "../base/output.ts";
import { findTool, run } from "../base/system_tools.ts";
import { connectToAnyVersion } from "../base/connect.ts";
import { isWithin, PROGRAM_ROOT } from "../../os/mod.ts";
import { DRY_RUN, would } from "../base/command_line/dry_run.ts";

/** A path and its description. */
type Item = readonly [path: string, what: string];

/** Where `npm install -g` has put the program, if it has. */
const NPM_PREFIX = /^(.+)\/lib\/node_modules\/lux9$/.exec(PROGRAM_ROOT)?.[1];

/** Files that the manual tells users to create in their home folder. */
const BY_HAND: readonly Item[] = [
  [".config/systemd/user/lux9.service", "systemctl --user disable lux9"],
  [".config/systemd/user/lux9-mount.service", "systemctl --user disable lux9-mount"],
  [".local/share/bash-completion/completions/lux9", "completions"],
  [".zfunc/_lux9", "completions"],
  [".config/fish/completions/lux9.fish", "completions"],
];

export function define(command: Command): void {
  command
    .option("--home <dir>", `the node's data directory ${USUAL_HOME}`)
    .option("--yes", "remove it; without this, the command only prints what it would do")
    .option(...DRY_RUN)
    .details(`
Your files always stay. Only Lux9 reads volumes: copy what you need with
lux9 get -a or lux9 volume export first.

Examples:
  lux9 uninstall
  lux9 uninstall --yes`)
    .action(uninstall);
}

async function uninstall(
  { home: option, yes, dryRun }: { home?: string; yes?: boolean; dryRun?: boolean },
): Promise<void> {
  const home = homePath(option);
  const removed = installed();
  const left = leftBehind(home);
  const obstacles = await obstaclesTo(home, removed);
  if ((yes || dryRun) && obstacles.length > 0) {
    throw new Exit("failed", `Nothing was removed. ${obstacles.join(". ")}`);
  }
  if (dryRun) return would(removed.map(([path]) => `remove ${path}`));
  if (yes) { for (const [path] of removed) await remove(path); }
  show(yes ? "Removed:" : "lux9 uninstall --yes removes:", removed);
  show("It leaves:", [...left, [
    "other data directories",
    "those of other users with their ~/.cache/lux9, and of --home",
  ]]);
  for (const obstacle of obstacles) print(visible(obstacle));
}

/** A checkout or an unpacked bundle may hold files of the user, so only its `.lux9` goes. */
function installed(): Item[] {
  const items: Item[] = [
    NPM_PREFIX ? [PROGRAM_ROOT, "the program"] : [join(PROGRAM_ROOT, ".lux9"), "Deno, packages and caches"],
  ];
  // The launcher's folder for a user who does not own the program.
  const caches = Deno.env.get("DENO_DIR");
  if (caches?.endsWith(`/lux9/deno-dir${PROGRAM_ROOT}`)) items.push([caches, "your caches"]);
  return items.filter(([path]) => existsSync(path));
}

function leftBehind(home: string): Item[] {
  const items: Item[] = [];
  if (isHome(home)) {
    items.push([
      home,
      `the node's data directory, with keys and volumes: ${volumesIn(home).join(", ") || "none"}`,
    ]);
  }
  const container = containerOf(home);
  if (container) items.push([container, "the encrypted files of the node's data directory"]);
  if (isInMesh(home)) {
    items.push([join(home, "mesh"), "the node stays in its mesh, unless lux9 mesh leave ends that"]);
  }
  if (!NPM_PREFIX) items.push([PROGRAM_ROOT, "the program's folder: delete it, and your links to it"]);
  const user = userFolder();
  if (user) {
    items.push([
      join(absolute("XDG_CACHE_HOME") ?? join(user, ".cache"), "lux9"),
      "caches, which you may delete",
    ]);
    items.push(...BY_HAND.map(([path, what]): Item => [join(user, path), what]));
  }
  if (existsSync("/etc/fstab") && /^[^#\n]*\sfuse\.lux9\s/m.test(Deno.readTextFileSync("/etc/fstab"))) {
    items.push(["/etc/fstab", "its lines of type fuse.lux9"]);
  }
  return items.filter(([path]) => existsSync(path));
}

async function obstaclesTo(home: string, removed: readonly Item[]): Promise<string[]> {
  const obstacles = readPlacements(home).filter(isCommitted).map((placement) =>
    `${placement.folder} needs Lux9: first run ${restoreCommand(placement)}`
  );
  await using tree = await connectToAnyVersion({ home }).catch(() => undefined);
  if (tree) obstacles.push(`A node runs on ${home}: stop it first`);
  if (PROGRAM_ROOT === "/usr/lib/lux9" && existsSync("/var/lib/dpkg/info/lux9.list")) {
    obstacles.push("dpkg installed Lux9: run sudo apt-get remove lux9 instead");
  }
  if (NPM_PREFIX && !findTool("npm")) {
    obstacles.push("npm installed Lux9, and is not on PATH: put it there");
  }
  for (const [path] of removed) {
    if (isWithin(realFolder(home), realFolder(path))) {
      obstacles.push(`${path} holds the node's data directory: move that first`);
    }
    try {
      accessSync(dirname(path), constants.W_OK);
    } catch {
      obstacles.push(`You may not remove ${path}: run sudo lux9 uninstall --yes --home ${shellWord(home)}`);
    }
  }
  return obstacles;
}

async function remove(path: string): Promise<void> {
  if (path !== PROGRAM_ROOT) return await Deno.remove(path, { recursive: true });
  const { code, text } = await run("npm", [
    "uninstall",
    "--global",
    "--offline",
    "--prefix",
    NPM_PREFIX!,
    "lux9",
  ]);
  if (code !== 0) throw new Exit("failed", `npm could not remove ${PROGRAM_ROOT}: ${text}`);
}

function show(title: string, items: readonly Item[]): void {
  print([title, ...table(items.map(([path, what]) => ["", visible(path), what]))].join("\n"));
}
