import { STALL_MS } from "../../../lib/stages/mod.ts";
import { commandOf } from "../../../lib/text/lux9_command.ts";
import type { Facts } from "../facts.ts";
import type { Line } from "../line.ts";

/** A line for each volume that cannot pass its changes on to copies and vaults. */
export function volumeLines({ health }: Facts): Line[] {
  return (health?.volumes ?? []).flatMap(({ name, hasStuckWrites, isBlocked }): Line[] => {
    const line = (text: string, command: string): Line[] => [
      { kind: "volume", name, level: "attention", text, command },
    ];
    if (isBlocked) {
      return line(
        `has made no progress for more than ${STALL_MS / 1000} s, so no copy or vault gets its changes. ` +
          "Check its disk, and those of its thin folders",
        "lux9 ps",
      );
    }
    if (!hasStuckWrites) return [];
    return line(
      "cannot record writes to damaged or missing contents, so no copy or vault gets them",
      commandOf("volume", "verify", name),
    );
  });
}
