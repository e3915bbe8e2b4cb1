import type { Change, Config } from "../../../node/config/mod.ts";
import { NineError } from "../../../os/mod.ts";
import type { LastCopyGuard } from "./last_copy_guard.ts";

/** Judges the entries that `apply` or `rollback` would change like the matching commands. The warnings become lines of the plan. */
export async function configWarnings(guard: LastCopyGuard, now: Config, next: Config): Promise<Change[]> {
  const commands: { key: "shares" | "subscriptions"; words: string[] }[] = [];
  for (const { volume, with: nodes, require } of next.shares ?? []) {
    const before = now.shares?.find((one) => one.volume === volume);
    const terms: string[] = [];
    if (nodes && nodes.join() !== before?.with?.join()) terms.push(`with=${nodes.join()}`);
    if (require && require !== before?.require) terms.push(`require=${require}`);
    if (terms.length > 0) commands.push({ key: "shares", words: ["share", volume, ...terms] });
  }
  for (const { volume } of now.shares ?? []) {
    if (!next.shares?.some((one) => one.volume === volume)) {
      commands.push({ key: "shares", words: ["unshare", volume] });
    }
  }
  for (const { volume, paused } of next.subscriptions ?? []) {
    const wasPaused = now.subscriptions?.find((one) => one.volume === volume)?.paused;
    if (paused && !wasPaused) commands.push({ key: "subscriptions", words: ["pause", volume] });
  }
  const warnings: Change[] = [];
  for (const { key, words } of commands) {
    for (const { text, isRefused } of await guard.preview({ kind: "mesh", words })) {
      if (isRefused) throw new NineError("EBUSY", `${key}: ${text}`);
      warnings.push({ key, action: "change", text: `warning: ${text}` });
    }
  }
  return warnings;
}
