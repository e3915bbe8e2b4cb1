import { bytesText } from "../../../lib/bytes_text.ts";
import type { Health, VolumeHealth } from "../health.ts";
import { type Check, counted, type Problem } from "./check.ts";

export const onlyCopy: Check = {
  name: "only-copy",
  rule: "A volume has files, and no other node, home or vault has a copy of it.",
  sources: ["/health.json"],
  find: ({ health }) =>
    health.volumes.filter(({ names, contentBytes, otherCopies }) =>
      names > 0 && contentBytes > 0 && otherCopies === 0
    ).map((volume) => ({
      subject: volume.name,
      summary: `The volume ${volume.name} has only one copy`,
      evidence: [
        `It has ${bytesText(volume.contentBytes)} in ${
          counted(volume.names, "name")
        }, and is stored only in ${health.home}`,
        ...volume.shared ? ["It is shared, but no other node has subscribed to it"] : [],
      ],
      remedy: remedyFor(volume, health),
    })),
};

function remedyFor({ name, shared }: VolumeHealth, { mesh }: Health): Problem["remedy"] {
  if (shared?.candidates.length) {
    const [on] = shared.candidates;
    return { argv: ["lux9", "subscribe", shared.name], on, effect: `Keeps a copy on ${on}.` };
  }
  if (!shared && mesh && mesh.others.length > 0 && ["admin", "member"].includes(mesh.role)) {
    return {
      argv: ["lux9", "share", name],
      effect: "Offers it to all nodes of the mesh. Then one of them has to subscribe.",
    };
  }
  return {
    argv: ["lux9", "vault", "add", name, "DIR"],
    effect: "Keeps an encrypted copy in DIR, a folder on another disk, and prints its key.",
  };
}
