/**
 * `lux9 volume verify` may run while the node is stopped, so it leaves its finding in a file in the volume's directory. The
 * node reports that until a later check finds no damage.
 */
import { hash } from "node:crypto";
import { ignoreErrnoSync } from "../../os/mod.ts";

export interface DamageNote {
  readonly problems: number;
  /** Tells this damage from other damage, so that muting one finding does not hide a later one. */
  readonly digest: string;
}

const FILE = "damage-found";

/** Records the problems of a check, or that there are none any more. */
export function noteDamage(volume: string, problems: readonly string[]): void {
  const path = `${volume}/${FILE}`;
  if (problems.length === 0) {
    if (damageNoteOf(volume)) Deno.removeSync(path);
    return;
  }
  Deno.writeTextFileSync(
    path,
    `${problems.length} ${hash("sha256", problems.join("\n"), "hex").slice(0, 8)}\n`,
  );
}

export function damageNoteOf(volume: string): DamageNote | undefined {
  // A note that another user has written may be unreadable, and one on a full disk may be empty. Both still mean damage.
  const text = ignoreErrnoSync(
    ["ENOENT"],
    () => ignoreErrnoSync(["EACCES"], () => Deno.readTextFileSync(`${volume}/${FILE}`)) ?? "",
  );
  if (text === undefined) return undefined;
  const [, problems = "1", digest = "unknown"] = /^([1-9]\d{0,8}) (\w{8})\n$/.exec(text) ?? [];
  return { problems: Number(problems), digest };
}
