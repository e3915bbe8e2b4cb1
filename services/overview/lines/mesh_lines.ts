import { gapText, needsVault, STALL_MS } from "../../../lib/stages/mod.ts";
import { bytesText } from "../../../lib/text/bytes_text.ts";
import { counted } from "../../../lib/text/counted.ts";
import type { MeshStatus, VolumeStatus } from "../../mesh/mod.ts";
import { commandOf } from "../../../lib/text/lux9_command.ts";
import { type Delivery, type Level, levelBehind, type Line, worst } from "../line.ts";

type Here = NonNullable<VolumeStatus["here"]>;
type Copy = Here["copies"][number];
type Judgement = Pick<Line, "level" | "text" | "isSent" | "isPending">;
const command = "lux9 mesh status";
const STALLED = `has made no progress for more than ${STALL_MS / 1000} s`;

/** A line for each other member, and for each shared volume that is not whole and running here. `backedUp` names the volumes with a current vault. */
export function meshLines(
  mesh: MeshStatus,
  backedUp: readonly string[],
  now: Date,
  withVault: readonly string[] = [],
): Line[] {
  const own = mesh.state === "running"
    ? mesh.members.find(({ way }) => way === "self")?.trouble
    : `this node is ${mesh.state}`;
  return [
    ...mesh.volumes.flatMap(({ name, here }) =>
      here && volumeLine(name, here, withVault.includes(here.name)) || []
    ),
    ...mesh.waiting?.map(({ volume: name, reason: text }): Line => ({
      kind: "volume",
      name,
      level: "attention",
      text,
      command,
    })) ?? [],
    ...[...mesh.waitingShares ?? [], ...mesh.overruledShares ?? []].map(({ volume: name, reason }): Line => ({
      kind: "volume",
      name,
      level: "ok",
      isWarning: true,
      text: `is not shared as declared: ${reason}`,
      command,
    })),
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
    ...mesh.members.filter(({ way }) => way !== "self").map((member) =>
      nodeLine(member, mesh, backedUp, now)
    ),
  ];
}

function volumeLine(
  name: string,
  here: Here,
  hasVault: boolean,
): Line | undefined {
  const { state, isPaused, reason, bytes = 0, bytesAll, contents, missing } = here;
  const line = (level: Level, text: string): Line => ({ kind: "volume", name, level, text, command });
  if (isPaused) return line("attention", "paused");
  if (state === "alone") return line("attention", "no longer shared with this node");
  if (state === "arriving") {
    const isStalled = here.isStalled || here.copies.some((copy) => copy.isSilent);
    if (isStalled && !isTransferring(here)) {
      return {
        ...line("attention", `arriving, but ${STALLED}${reason ? `: ${reason}` : ""}`),
        isPending: true,
      };
    }
    return {
      ...line("working", `arriving, ${reason ?? `${bytesText(bytes)} so far`}`),
      progress: { bytes, bytesAll },
    };
  }
  if (!hasVault && needsVault(here, here)) {
    return {
      ...line(
        "attention",
        `lacks ${
          bytesText(missing!.bytes)
        } of contents, and a replica with a cache limit cannot send those that it has evicted`,
      ),
      command: `${
        commandOf("vault", "add", here.name, "VAULT", "--key", "FILE")
      } # the vault of that replica, and its paper key`,
      isPending: true,
    };
  }
  if (contents !== "on-demand" && missing?.files) {
    return line("working", `lacks ${bytesText(missing.bytes)} of contents`);
  }
}

function nodeLine(
  { name, way, since, trouble, isKeyShared }: MeshStatus["members"][number],
  mesh: MeshStatus,
  backedUp: readonly string[],
  now: Date,
): Line {
  // Only one of the two homes answers at a time, so nothing is known of the other's files.
  if (isKeyShared && trouble) {
    return { kind: "node", name, level: "attention", text: trouble, command, isSent: false };
  }
  const copies = mesh.volumes.flatMap(({ name: volume, here, holders }) => {
    if (here?.state !== "whole" || !holders.includes(name)) return [];
    const copy: Copy = here.copies.find(({ node }) => node === name) ??
      { node: name, state: way === "away" ? "away" : "unchecked" };
    const isKept = backedUp.includes(here.name) || !!here.complete?.some((node) => node !== mesh.node);
    const judged = way === "away" ? judgeAway(copy, here, isKept) : judge(copy, here, isKept);
    return [{ volume, copy, here, ...judged, text: `${volume} ${judged.text}` }];
  });
  // A transfer of one volume must not hide the doubt about another.
  const lasting = worst(copies.map(({ level }) => level).filter((level) => level !== "working"));
  const level = lasting === "ok" ? worst(copies.map(({ level }) => level)) : lasting;
  const isSource = mesh.volumes.some(({ here, holders }) =>
    here?.state === "arriving" && holders.includes(name)
  );
  const withoutCopies = isSource ? "has a volume that is arriving here" : "no volume in common";
  const texts = copies.length > 0 ? copies.map(({ text }) => text) : [withoutCopies];
  const bytes = copies.flatMap(({ here }) => here.transfers ?? []).filter(({ node }) => node === name)
    .reduce((sum, { sent, received }) => sum + (sent.bytesSoFar ?? 0) + (received.bytesSoFar ?? 0), 0);
  // `equalAt` covers only the records.
  const times = copies.map(({ copy, level }) =>
    level === "ok" && way !== "away" ? now.toISOString() : awaitedContents(copy) ? "" : copy.equalAt ?? ""
  );
  return {
    kind: "node",
    name,
    level,
    succeeded: times.sort()[0] || undefined,
    text: [
      way === "away" && "away",
      ...texts,
      way === "relayed" && "reached through a relay",
      way !== "away" && trouble,
    ].filter(Boolean).join("; "),
    ...level !== "ok" && { command },
    ...copies.some(({ level }) => level === "working") && { progress: { bytes } },
    ...level === "working" &&
      {
        deliveries: copies.map(({ volume, copy, here, level }) =>
          level === "ok" ? { volume, hasArrived: true } : deliveryOf(volume, copy, here, mesh.node)
        ),
      },
    ...way === "away" && { isAway: true, awaySince: since },
    isSent: copies.every(({ level, isSent }) => level === "ok" || isSent),
    isPending: mesh.state === "running" && copies.some(({ here, isPending }) => isPending && !here.isPaused),
  };
}

/** The conditions of the state `equal`, except that folders on either side may be busy. */
function deliveryOf(volume: string, copy: Copy, here: Here, ownName: string): Delivery {
  const isBusyThere = here.gaps?.some(({ node }) => node === copy.node);
  const hasArrived = copy.hasSameRecords === true && copy.contents !== undefined && !copy.lacksFiles &&
    !here.unsent?.files && !awaitedContents(copy) && !!here.complete?.some((node) => node !== ownName) &&
    (!isBusyThere || copy.folderProgress !== undefined);
  return { volume, hasArrived, folders: copy.folderProgress };
}

/** `isKept`: a vault or a connected node has all contents. A node's last statement covers only its records. */
function judgeAway(copy: Copy, here: Here, isKept: boolean): Judgement {
  const unknown = (text: string): Judgement => ({ level: "unknown", text, isPending: true });
  if (here.unsent?.files || !copy.wasComplete && copy.behind !== 0) {
    return unknown(`may lack ${lackingText(copy) ?? "the latest changes"}`);
  }
  const gap = here.gaps?.find(({ node, state }) => node === undefined && state !== "behind");
  if (gap) return { level: "unknown", text: `may lack changes, as ${gapText(gap)}` };
  if (copy.wasComplete) return { level: "ok", text: "had all changes when it left" };
  return isKept
    ? { level: "ok", text: "has not changed since it left" }
    : unknown("may lack the contents of the latest changes");
}

function judge(copy: Copy, here: Here, isKept: boolean): Judgement {
  const { node, state, reason, contents, hasSameRecords, missing } = copy;
  const pending = (level: Level, text: string): Judgement => ({ level, text, isPending: true });
  const why = reason ? `: ${reason}` : "";
  if (copy.isPaused) return { level: "attention", text: "is paused there" };
  if (state === "away") return pending("unknown", `is not exchanged${why}`);
  if (state === "unchecked") return pending("unknown", "has not answered yet");
  if (state === "failed") return pending("attention", `cannot be synced${why}`);
  if (copy.isSilent && !isTransferring(here, node)) {
    return pending("attention", `${STALLED}: see lux9 status here and there`);
  }
  const gaps = here.gaps?.filter((gap) => (gap.node ?? node) === node) ?? [];
  const gap = gaps.find(({ state }) => state !== "behind");
  if (gap) {
    const isPending = gap.state === "unknown" || !hasSameRecords || contents === "whole" && !!missing?.files;
    return { level: levelBehind(gap), text: `waits, as ${gapText(gap)}`, isPending };
  }
  const isAtRest = hasSameRecords && gaps.length === 0 && !here.unsent?.files && !copy.unsent?.files;
  if (copy.isThin && isAtRest && copy.lacksFiles) {
    return pending(
      "unknown",
      "is thin there, and its folder is not synced or lacks files: see lux9 status there",
    );
  }
  if (contents === "on-demand" && isAtRest && state !== "equal" && missing?.files) {
    if (copy.hasAllInFolders) {
      return { level: "ok", text: "has a cache limit there, and its folder has all files" };
    }
    return { level: isKept ? "ok" : "unknown", text: "is kept on demand there, and lacks contents" };
  }
  if (isAtRest && needsVault(copy, here)) {
    return pending(
      "unknown",
      `lacks ${lackingText(copy)}, and gets evicted ones only from their vault: see lux9 status there`,
    );
  }
  if (state !== "equal" || contents === "whole" && missing?.files) {
    const lacking = lackingText(copy);
    return pending("working", lacking ? `lacks ${lacking}` : "is catching up");
  }
  if (copy.isThin) return { level: "ok", text: "is in sync, in a thin folder" };
  return {
    level: "ok",
    text: contents === "on-demand" ? "is in sync, with contents on demand" : "is in sync",
  };
}

/** Whether bytes are flowing, with that node or with any. On a slow link, one message can take minutes. */
function isTransferring({ transfers = [] }: Here, node?: string): boolean {
  return transfers.some(({ node: other, sent, received }) =>
    other === (node ?? other) && sent.bytesPerSecond + received.bytesPerSecond > 0
  );
}

function lackingText(copy: Copy): string | undefined {
  const [files, contents] = [copy.lacks, awaitedContents(copy)].map((some) =>
    some?.files && `${counted(some.files, "file")} (${bytesText(some.bytes)})`
  );
  return [files, contents && `the contents of ${contents}`].filter(Boolean).join(" and ") || undefined;
}

/** The files whose names have arrived before their contents. */
function awaitedContents({ contents, missing }: Copy): Copy["missing"] {
  return contents === "whole" && missing?.files ? missing : undefined;
}
