import { execFileSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { ok } from "../../support/lux9_command.ts";
import type { VaultNode } from "../vault_node.ts";

export function shellIn(cwd: string): (script: string) => string {
  return (script) => execFileSync("sh", ["-ec", script], { cwd, encoding: "utf8" });
}

/** The trimmed texts of the regular files below a folder, by their paths. */
export function textsIn(folder: string): Record<string, string> {
  const files = readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((path) => Deno.lstatSync(`${folder}/${path}`).isFile);
  return Object.fromEntries(files.map((path) => [path, Deno.readTextFileSync(`${folder}/${path}`).trim()]));
}

/** The texts that the node's vault restores as the latest state of a volume. */
export async function latest({ home, usb, key }: VaultNode, volume: string): Promise<Record<string, string>> {
  const to = await Deno.makeTempDir({ dir: `${home}/a` });
  await ok("vault", "restore", volume, usb, ...key, "--to", to, "--home", home);
  return textsIn(to);
}
