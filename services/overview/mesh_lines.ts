import { gapText } from "../../lib/stages/mod.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";
import { counted } from "../../lib/text/counted.ts";
import type { MeshStatus, VolumeStatus } from "../mesh/mod.ts";
import { type Level, levelBehind, type Line, worst } from "./line.ts";

type Here = NonNullable<VolumeStatus["here"]>;
type Copy = Here["copies"][number];
const command = "lux9 mesh status";

/** A line for each other member, and for each shared volume that is not whole and running here. */
export function meshLines(mesh: MeshStatus, now: Date): Line[] {
  const own = mesh.state === "running"
    ? mesh.members.find(({ way }) => way === "self")?.trouble
    : `this node is ${mesh.state}`;
  return [
    ...mesh.volumes.flatMap(({ name, here }) => here && volumeLine(name, here) || []),
    ...mesh.waiting?.map(({ volume: name, reason: text }): Line => ({
      kind: "volume",
      name,
      level: "attention",
      text,
      command,
    })) ?? [],
    ...own
      ? [
        {
          kind: "node",
          name: mesh.node,
          level: "attention",
          text: own,
          command: mesh.state === "paused" ? "lux9 mesh resume" : command,
        } as const,
      ]
      : [],
    ...mesh.members.filter(({ way }) => way !== "self").map((member) => nodeLine(member, mesh, now)),
  ];
}

function volumeLine(
  name: string,
  { state, isPaused, reason, bytes = 0, bytesAll, contents, missing }: Here,
): Line | undefined {
  const line = (level: Level, text: string): Line => ({ kind: "volume", name, level, text, command });
  if (isPaused) return line("attention", "paused");
  if (state === "alone") return line("attention", "no longer shared with this node");
  if (state === "arriving") {
    return {
      ...line("working", `arriving, ${reason ?? `${bytesText(bytes)} so far`}`),
      progress: { bytes, bytesAll },
    };
  }
  if (contents !== "on-demand" && missing?.files) {
    return line("working", `lacks ${bytesText(missing.bytes)} of contents`);
  }
}

function nodeLine(
  { name, way, since, trouble }: MeshStatus["members"][number],
  mesh: MeshStatus,
  now: Date,
): Line {
  const copies = mesh.volumes.flatMap(({ name: volume, here, holders }) => {
    if (here?.state !== "whole" || !holders.includes(name)) return [];
    const copy: Copy = here.copies.find(({ node }) => node === name) ??
      { node: name, state: way === "away" ? "away" : "unchecked" };
    const [level, text] = judge(copy, here);
    return [{ copy, here, level, text: `${volume} ${text}` }];
  });
  const level = worst(copies.map(({ level }) => level));
  const texts = copies.length > 0 ? copies.map(({ text }) => text) : ["no volume in common"];
  const bytes = copies.flatMap(({ here }) => here.transfers ?? []).filter(({ node }) => node === name)
    .reduce((sum, { sent, received }) => sum + (sent.bytesSoFar ?? 0) + (received.bytesSoFar ?? 0), 0);
  const times = copies.map(({ copy, level }) => level === "ok" ? now.toISOString() : copy.equalAt ?? "");
  return {
    ...{ kind: "node", name, level, succeeded: times.sort()[0] || undefined },
    text: [way === "away" && "away", ...texts, way !== "away" && trouble].filter(Boolean).join("; "),
    ...level !== "ok" && { command },
    ...level === "working" && { progress: { bytes } },
    ...way === "away" && {
      awaySince: since,
      isSent: copies.every(({ copy, here }) =>
        copy.behind === 0 && !copy.missing?.files && !here.unsent?.files
      ),
    },
  };
}

function judge(copy: Copy, here: Here): [Level, string] {
  const { node, state, lacks, reason } = copy;
  const lacking = lacks?.files ? `${counted(lacks.files, "file")} (${bytesText(lacks.bytes)})` : undefined;
  if (copy.isPaused) return ["attention", "is paused there"];
  if (state === "away") return ["unknown", lacking ? `may lack ${lacking}` : "is not confirmed"];
  if (state === "unchecked") return ["unknown", "has not answered yet"];
  if (state === "failed") return ["attention", `cannot be synced${reason ? `: ${reason}` : ""}`];
  const gap = here.gaps?.find((gap) => (gap.node ?? node) === node && gap.state !== "behind");
  if (gap) return [levelBehind(gap), `waits, as ${gapText(gap)}`];
  if (copy.contents === "on-demand" && copy.hasSameRecords && state !== "equal" && copy.missing?.files) {
    return ["unknown", "is kept on demand there, and lacks contents"];
  }
  if (state !== "equal" || copy.contents === "whole" && copy.missing?.files) {
    return ["working", lacking ? `lacks ${lacking}` : "is catching up"];
  }
  if (copy.isOutdated || copy.hasUnknownFolders) {
    return ["unknown", "has the same records, but that version does not report its folders"];
  }
  return ["ok", copy.contents === "on-demand" ? "is in sync, with contents on demand" : "is in sync"];
}
