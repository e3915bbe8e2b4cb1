import { type Address, formatAddress } from "../../9p/mod.ts";
import { closeInheritedOnExec } from "../../os/libc/mod.ts";
import { Exit } from "../base/exit.ts";
import type { MountOptions } from "./options.ts";
import { LAUNCHER } from "../../os/mod.ts";

/** The command that makes this mount, whatever the defaults are. */
export function fuseCommand(address: Address, folder: string, options: MountOptions): string[] {
  const words = [LAUNCHER, "mount", "--with", options.with ?? "fuse", "--addr", formatAddress(address)];
  if (options.aname !== undefined) words.push("--aname", options.aname);
  if (options.wait !== undefined) words.push("--wait", options.wait);
  if (options.allowOther) words.push("--allow-other");
  if (options.allowStale) words.push("--allow-stale");
  if (options.containLinks !== undefined) {
    words.push(options.containLinks ? "--contain-links" : "--no-contain-links");
  }
  if (options.readOnly) words.push("--read-only");
  if (options.foreground) words.push("--foreground");
  return [...words, folder];
}

export function mountInBackground(
  address: Address,
  folder: string,
  options: MountOptions,
): Promise<void> {
  return startDaemon(fuseCommand(address, folder, { ...options, foreground: true }), folder);
}

/** Starts the daemon in a session of its own, and resolves when it has mounted. `input` is its standard input. */
export async function startDaemon(args: string[], folder: string, input?: string): Promise<void> {
  closeInheritedOnExec();
  const child = new Deno.Command("/bin/sh", {
    args,
    stdin: input === undefined ? "null" : "piped",
    stdout: "piped",
    stderr: "piped",
    detached: true,
  }).spawn();
  // A daemon that has ended early says why below.
  if (input !== undefined) await new Blob([input]).stream().pipeTo(child.stdin).catch(() => {});
  // It prints one line, when it has mounted.
  const output = child.stdout.getReader();
  if ((await output.read()).done) {
    const said = (await child.stderr.text()).trim().split(/^lux9: /m).at(-1);
    throw new Exit("failed", said || `The daemon for ${folder} ended with code ${(await child.status).code}`);
  }
  await Promise.all([output.cancel(), child.stderr.cancel()]);
  child.unref();
}
