import { run } from "../../interop/command.ts";
import { bundledLauncher } from "../bundled_launcher.ts";

/** Runs a script in `root`, and returns its time in seconds. In it, `lux9` runs `$LAUNCHER` for `$home`. */
export async function timed(root: string, script: string, env: Record<string, string>): Promise<number> {
  const LAUNCHER = await bundledLauncher();
  const beganMs = performance.now();
  const { code, stdout, stderr } = await run("bash", [
    "-euo",
    "pipefail",
    "-c",
    `cd "$0"; lux9() { "$LAUNCHER" "$@" --home "$home"; }; ${script}`,
    root,
  ], { env: { LAUNCHER, ...env }, timeoutMs: 1_800_000 });
  if (code !== 0) throw new Error(`${script}: ${stdout}${stderr}`);
  return (performance.now() - beganMs) / 1000;
}
