import type { MeshHealth } from "../health.ts";
import type { Check, Problem } from "./check.ts";

export const lostQuorum: Check = {
  name: "lost-quorum",
  rule: "The mesh uses /agreed, and this node reaches too few voters for anything to become final.",
  sources: ["/health.json"],
  find({ health: { mesh } }) {
    if (!mesh?.quorum?.isLost || mesh.isPaused) return [];
    const { needed, missing, needsReset } = mesh.quorum;
    const names = missing.join(", ");
    return [{
      isUrgent: true,
      summary: needsReset
        ? "The mesh has lost its quorum for good, as too many voters have left it or lost their keys"
        : `The mesh has no quorum without ${names}`,
      evidence: [
        `It takes ${needed} of the voters ${mesh.voters?.join(", ")}`,
        "Locks, jobs that run once, changes of /agreed and updates wait",
      ],
      explains: ["lone-voter", ...missing.map((name) => `node-unseen:${name}`)],
      remedy: needsReset ? resetIn(mesh) : {
        argv: ["lux9", "mesh", "voters"],
        effect:
          `Shows who is missing. Start or reconnect ${names}. Only if that is impossible, add --reset on an admin.`,
      },
    }];
  },
};

function resetIn({ role, others }: MeshHealth): Problem["remedy"] {
  const argv = ["lux9", "mesh", "voters", "--reset"];
  const effect = "Goes on from the last checkpoint, with the node that runs it as the only voter.";
  if (role === "admin") return { argv, effect };
  const admin = others.find((other) => other.role === "admin");
  if (admin) return { argv, effect, on: admin.name };
  return {
    argv: [...argv, "--recovery"],
    effect: `${effect} No admin is left, so it reads the recovery key.`,
  };
}
