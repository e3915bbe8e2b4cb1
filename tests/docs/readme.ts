/** The README's sessions, run with whichever `lux9` is first on a PATH. */
import { join } from "node:path";
import { findFusermount, fuseMissing } from "../../cli/mount/fuse_missing.ts";
import { WASMTIME } from "../support/skip.ts";
import { checkPage, type Need, type PageOptions } from "./page.ts";
import { rigMissing } from "../interop/fuse/rig.ts";

const needsOf = ({ uid }: ReadmeOptions): Need[] => [
  {
    pattern: /~\/tree/,
    missing: () => fuseMissing() ?? (uid && !isFuseForAll() ? "only root may use /dev/fuse" : undefined),
  },
  { pattern: /9pfuse/, missing: () => rigMissing("9pfuse") },
  { pattern: /\/x\/|\/loud/, missing: () => WASMTIME.isThere() ? undefined : WASMTIME.reason },
];

export interface ReadmeOptions extends Pick<PageOptions, "cwd" | "uid"> {
  readonly env: Readonly<Record<string, string>> & { readonly HOME: string };
}

export async function checkReadme(
  t: Deno.TestContext,
  options: ReadmeOptions,
  page: PageOptions["page"] = "README.md",
): Promise<void> {
  try {
    await checkPage(t, { ...options, page, needs: needsOf(options) });
  } finally {
    // Where a step failed between mount and umount.
    await new Deno.Command("umount", { args: [join(options.env.HOME, "tree")], stderr: "null" }).output();
  }
}

function isFuseForAll(): boolean {
  return (Deno.statSync("/dev/fuse").mode! & 0o006) === 0o006 && findFusermount() !== undefined;
}
