import { bytesText } from "../../../lib/text/bytes_text.ts";
import { gapText, needsAttention } from "../../../lib/stages/mod.ts";
import type { Health, VolumeHealth } from "../health.ts";
import { capitalized, type Check, counted, type Problem } from "./check.ts";

export const onlyCopy: Check = {
  name: "only-copy",
  rule:
    "A volume has files, and fewer than two nodes, data directories or vaults are known to keep all of them.",
  sources: ["/health.json"],
  find: ({ health }) =>
    health.volumes.flatMap((volume) => {
      const { name, names, otherCopies, shared, cache } = volume;
      const contentBytes = volume.contentBytes + (volume.folderBytes ?? 0);
      const gaps = volume.gaps.filter(({ stage }) => stage !== "folder");
      const isWhole = !gaps.some(({ stage }) => stage === "volume");
      if (names === 0 || isWhole && contentBytes === 0 || otherCopies + Number(isWhole) >= 2) return [];
      if (volume.hasAllInFolders && otherCopies > 0) return [];
      // The user has ended its sync, and has the files in the folder.
      if (volume.leftBy?.isSpare && isWhole) return [];
      const size = `It has ${bytesText(contentBytes)} in ${counted(names, "file")}`;
      const count = isWhole || otherCopies > 0 ? "only one copy" : "no copy";
      if (cache?.bytesMax) return [boundedProblem(volume, cache.bytesMax)];
      return [{
        subject: name,
        summary: `The volume ${name} has ${count}${gaps.length > 0 ? " that is known to be complete" : ""}`,
        evidence: gaps.length > 0
          ? [`${size} in ${health.home}`, ...gaps.map((gap) => capitalized(gapText(gap)))]
          : [
            `${size}, and is stored only in ${health.home}${
              volume.folderBytes ? " and its thin folder" : ""
            }`,
            ...shared ? ["It is shared, but no other node has subscribed to it"] : [],
          ],
        remedy: repairFor(volume) ?? remedyFor(volume, health),
      }];
    }),
};

/** A bounded copy cannot become whole, so the remedy is a vault. */
function boundedProblem({ name, cache, gaps, hasAllInFolders }: VolumeHealth, bytesMax: number): Problem {
  const others = gaps.filter(({ stage }) => stage === "copy" || stage === "vault");
  return {
    subject: name,
    summary: `The volume ${name} has no backup: ${
      hasAllInFolders ? "its synced folder" : cache?.vault ?? "another node"
    } may have the only copy of its contents`,
    evidence: [
      `This node keeps at most ${bytesText(bytesMax)} of them`,
      ...others.map((gap) => capitalized(gapText(gap))),
    ],
    remedy: others.some((gap) => gap.stage === "vault" && needsAttention(gap))
      ? vaultSync(name)
      : vaultAdd(name),
  };
}

function vaultSync(name: string): Problem["remedy"] {
  return {
    argv: ["lux9", "vault", "sync", name],
    effect: "Updates the vault, once its disk or node is there.",
  };
}

/** Completes a copy that exists. */
function repairFor({ name, shared, gaps }: VolumeHealth): Problem["remedy"] | undefined {
  const partial = gaps.find(({ state }) => state === "on-demand");
  const effect = "Fetches all contents, and keeps them from then on.";
  if (gaps.some(({ stage, state }) => stage === "volume" && state === "incomplete")) {
    return {
      argv: ["lux9", "folder", "ls"],
      effect: "Shows whether the thin folder is synced, and how to bring a missing one back.",
    };
  }
  if (partial?.stage !== "volume" && gaps.some(({ stage }) => stage === "vault")) {
    return vaultSync(name);
  }
  if (partial && shared) {
    return { argv: ["lux9", "subscribe", shared.name, "--contents", "whole"], on: partial.node, effect };
  }
  if (partial?.stage !== "volume") return undefined;
  return {
    argv: ["lux9", "sync", "DIR", "--contents", "whole", "--volume", name],
    effect: `${effect} DIR is a data directory that has them.`,
  };
}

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
  return vaultAdd(name);
}

function vaultAdd(name: string): Problem["remedy"] {
  return {
    argv: ["lux9", "vault", "add", name, "DIR"],
    effect: "Keeps an encrypted copy in DIR, a folder on another disk, and prints its key.",
  };
}
