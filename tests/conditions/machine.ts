import assert from "node:assert/strict";
import { type ScriptShell, scriptShell } from "../install/script_shell.ts";
import { which } from "../interop/command.ts";
import { exists } from "../../os/mod.ts";
import { MOUNTS } from "../support/privileges.ts";
import { WASMTIME } from "../support/skip.ts";

/** Starts the machine of machine.sh. */
export function testMachine(folder: string): ScriptShell {
  return scriptShell("../conditions/machine.sh", folder);
}

/** The reason to skip a test that needs the machine and these programs. */
export function whyNoMachine(...programs: string[]): string | undefined {
  const lacking = ["unshare", "ip", "setpriv", "fusermount3", ...programs].find((program) => !which(program));
  if (lacking) return `needs ${lacking}`;
  if (!exists("/dev/fuse")) return "needs /dev/fuse";
  return [MOUNTS, WASMTIME].find((one) => !one.isThere())?.reason;
}

/** Returns the script's output. */
export async function mustPass(shell: ScriptShell, script: string): Promise<string> {
  const { exit, printed } = await shell.run(script);
  // Excerpts of a log often show only the end of a message, so its last line repeats what failed.
  const lastLines = printed.trimEnd().split("\n").slice(-8).join(" | ");
  assert.ok(exit === 0, `${printed.slice(-4000)}\nExit code ${exit} after: ${lastLines}`);
  return printed;
}
