/** Mounting by the kernel's v9fs. */
import { lookup } from "node:dns/promises";
import { resolve } from "node:path";
import { kernelHas9p } from "./kernel_has_9p.ts";
import type { Address } from "../../9p/mod.ts";
import { processClaim } from "../../node/users/mod.ts";
import { Exit } from "../base/exit.ts";
import { waitForMount } from "./mounts.ts";
import { shellWord } from "../base/output.ts";
import { findTool, runDaemon } from "../base/system_tools.ts";
import { fuseMissing } from "./fuse_missing.ts";
import { attachName, type MountOptions } from "./options.ts";
import { ownerOf } from "./owner.ts";

/** A way to mount: a program and its arguments. */
export interface Way {
  readonly name: string;
  readonly program: string;
  readonly args: readonly string[];
}

/** How long a mount may take to appear, ms. */
const MOUNT_MS_MAX = 10_000;

export async function mountBy(way: Way, folder: string): Promise<void> {
  const { code, text } = await runDaemon(way.program, way.args);
  if (code !== 0) {
    throw new Exit("failed", `${way.name} could not mount ${folder}: ${text || `exit code ${code}`}`);
  }
  if (!await waitForMount(folder, true, MOUNT_MS_MAX)) {
    const said = text === "" ? "" : `: ${text}`;
    throw new Exit(
      "failed",
      `${way.name} reported success, but ${folder} is not mounted after ${MOUNT_MS_MAX / 1000} s${said}`,
    );
  }
}

/** The command that mounts by v9fs. Throws if a prerequisite is missing. */
export async function v9fsCommand(address: Address, folder: string, options: MountOptions): Promise<Way> {
  const v9fs: Way = {
    name: "v9fs",
    program: findTool("mount") ?? "mount",
    args: await v9fsArgs(address, folder, options),
  };
  const { has, why } = await kernelHas9p();
  const byHand = `sudo ${[v9fs.program, ...v9fs.args].map(shellWord).join(" ")}`;
  if (has && Deno.uid() === 0) return v9fs;
  const noFuse = fuseMissing();
  const rootless = noFuse ?? "Leave out --with v9fs: FUSE works here";
  if (has) {
    throw new Exit("failed", `Mounting with v9fs needs root: ${byHand}\nWithout root: ${rootless}`);
  }
  const cannot = noFuse
    ? `This machine cannot mount 9P: ${why}, and FUSE is not ready`
    : `v9fs cannot mount here: ${why}`;
  throw new Exit(
    "failed",
    `${cannot}.\n${rootless}\n` +
      `Or install a kernel with 9p (Debian: apt-get install linux-image-amd64), then run: ${byHand}`,
  );
}

/** The options of mount(8) for v9fs. `access=any`: the session's user does everything, as with 9pfuse. A number admits only that user. */
async function v9fsArgs(address: Address, folder: string, options: MountOptions): Promise<string[]> {
  const { aname } = options;
  const [source, transport] = address.net === "unix"
    ? [resolve(address.path), ["trans=unix"]]
    : [await numeric(address.host), ["trans=tcp", `port=${address.port}`]];
  // mount(8) splits its options at commas, and v9fs knows no way to write one.
  if (aname?.includes(",")) {
    throw new Exit("usage", `--aname ${aname}: v9fs does not accept a name with a comma`);
  }
  const name = attachName(options);
  const tree = name === undefined ? [] : [`aname=${name}`];
  const { uid } = ownerOf(address);
  const all = [
    ...transport,
    "version=9p2000.L",
    `uname=${processClaim().uname}`,
    `access=${uid === Deno.uid() ? "any" : uid}`,
    "msize=131096",
    // How long it sleeps, in seconds, before it asks again for a lock that the node says others still hold.
    "locktimeout=1",
    ...tree,
  ];
  return ["-t", "9p", "-o", all.join(","), source, folder];
}

/** The kernel takes no names of hosts, and before 6.13 IPv4 alone. */
async function numeric(host: string): Promise<string> {
  try {
    return (await lookup(host, { order: "ipv4first" })).address;
  } catch {
    return host;
  }
}
