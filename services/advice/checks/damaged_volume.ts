import { shellWord } from "../../../lib/text/shell_word.ts";
import { type Check, counted } from "./check.ts";

export const damagedVolume: Check = {
  name: "damaged-volume",
  rule: "The last lux9 volume verify found damage in the volume's own files.",
  sources: ["/health.json"],
  find: ({ health }) =>
    health.volumes.flatMap(({ name, damage }) => {
      if (damage === undefined) return [];
      const subject = `${name}:${damage.digest}`;
      return [{
        subject,
        summary:
          `The volume ${name} is damaged. Repair it from another replica with lux9 sync OTHER --heal and verify it again, ` +
          `or accept the damage with lux9 advise --mute ${shellWord(`damaged-volume:${subject}`)}`,
        evidence: [
          `The last check found ${counted(damage.problems, "problem")}`,
          "Without another replica, restore the files from a vault, and erase their damaged versions with lux9 volume purge",
        ],
        remedy: {
          argv: ["lux9", "volume", "verify", name],
          effect: "Lists the damage, and ends this finding if there is none any more.",
        },
      }];
    }),
};
