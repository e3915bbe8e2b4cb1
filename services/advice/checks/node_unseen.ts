import type { VolumeHealth } from "../health.ts";
import { type Check, DAY_MS, spanText } from "./check.ts";

const UNSEEN_MS = 7 * DAY_MS;

export const nodeUnseen: Check = {
  name: "node-unseen",
  rule: "This node has not seen a member of its mesh for a week, counted across restarts.",
  sources: ["/health.json"],
  find({ health: { mesh, volumes }, nowMs }) {
    if (!mesh?.away || mesh.isPaused) return [];
    const unseen = mesh.away.filter(({ sinceMs }) => nowMs - sinceMs >= UNSEEN_MS);
    const exposed = volumes.filter((volume) => hasNoCopyWithout(volume, unseen.map(({ name }) => name)));
    return unseen.map(({ name, sinceMs }) => {
      const atRisk = exposed.filter(({ keptBy }) => keptBy?.includes(name)).map((volume) => volume.name);
      const risk = atRisk.length > 0 ? `, which leaves ${atRisk.join(", ")} without a second copy` : "";
      return {
        subject: name,
        isHarmless: atRisk.length === 0,
        summary: `${name} has not been seen for ${spanText(nowMs - sinceMs)}${risk}`,
        evidence: [`There was no contact after ${new Date(sinceMs).toISOString()}`],
        explains: atRisk.map((volume) => `only-copy:${volume}`),
        remedy: {
          argv: ["lux9", "up", "--detach"],
          on: name,
          effect:
            `Starts it. If it runs, lux9 mesh peers says why it is not reached. If it is gone for good: lux9 mesh revoke ${name}`,
        },
      };
    });
  },
};

function hasNoCopyWithout(volume: VolumeHealth, unseen: readonly string[]): boolean {
  const { names, keptBy = [], gaps, otherCopies } = volume;
  // A copy with a gap is not among `otherCopies` anyway.
  const counted = keptBy.filter((name) =>
    unseen.includes(name) && !gaps.some((gap) => (gap.node ?? gap.name) === name)
  );
  const own = gaps.some(({ stage }) => stage === "volume") ? 0 : 1;
  return names > 0 && own + otherCopies - counted.length < 2;
}
