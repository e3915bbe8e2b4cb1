import { gapText, needsAttention, needsVault } from "../../lib/stages/mod.ts";
import { visible } from "../base/output.ts";
import { counted } from "../../lib/text/counted.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";
import type { VolumeStatus } from "../../services/mesh/mod.ts";

type Here = NonNullable<VolumeStatus["here"]>;
type Copy = Here["copies"][number];
type Amount = NonNullable<Here["unsent"]>;

/** More absent copies than this are counted instead of named. */
const NAMED_MAX = 3;

/** A shared volume in `lux9 mesh status`. The word "equal" stands in it only where that is true. */
export function volumeRow({ name, holders, here, access, require }: VolumeStatus): string[] {
  const missing = access === undefined ? "not shared with this node" : `not here: lux9 subscribe ${name}`;
  const copies = `${holders.length === 1 ? "1 replica" : `${holders.length} replicas`}: ${
    holders.join(", ")
  }`;
  return [
    name,
    here === undefined ? missing : hereText(here),
    copies + (require ? `; requires ${require}` : ""),
  ].map(visible);
}

function hereText(here: Here): string {
  const { state, at, copies, reason, bytes = 0, bytesAll, conflicts = 0, isEqual, hasLocalFiles } = here;
  const why = reason === undefined ? "" : ` (${reason})`;
  if (state === "arriving") {
    if (here.isPaused) return "paused before its first copy was complete";
    const part = bytesAll
      ? ` ${Math.floor(bytes / bytesAll * 100)} %, ${bytesText(bytes)} of ${bytesText(bytesAll)}`
      : "";
    return `arriving${part}${why}`;
  }
  if (state === "alone") return `${at.join(" ")} no longer shared with this node`;
  const how = isEqual ? ["equal"] : shortfalls(here);
  const notes = [
    ...here.evictsTo
      ? [`with a cache limit, and the rest in ${here.evictsTo === "vault" ? "a vault" : "a whole replica"}`]
      : [],
    ...needsVault(here, here)
      ? [`evicted contents come only from their vault: lux9 vault add ${here.name} VAULT`]
      : [],
    ...copies.filter((copy) => needsVault(copy, here)).map(({ node }) =>
      `${node} needs the vault for evicted contents`
    ),
    ...here.isThin ? ["thin"] : [],
    ...copies.filter(({ isThin }) => isThin).map(({ node }) => `thin on ${node}`),
    ...here.isReceiveOnly ? ["receive-only"] : [],
    ...copies.filter(({ isReceiveOnly }) => isReceiveOnly).map(({ node }) => `receive-only on ${node}`),
    ...isEqual ? copies.filter(({ isPaused }) => isPaused).map(({ node }) => `paused on ${node}`) : [],
    ...isEqual && [here, ...copies].some(({ missing }) => missing?.files) ? [completeText(here)] : [],
    ...hasLocalFiles ? ["local folders are on this node only"] : [],
    ...conflicts > 0 ? [`${counted(conflicts, "conflict")}: lux9 conflicts ls`] : [],
  ];
  return `${at.join(" ")} ${[...how, ...notes].join(", ")}${why}`;
}

/** The reasons why a copy is not equal to the others. */
export function shortfalls(here: Here): string[] {
  const { copies, unsent, missing, complete = [], gaps = [], isPaused } = here;
  const connected = copies.filter(({ state }) => state !== "away");
  const unchecked = copies.filter(({ state }) => state === "unchecked");
  const absent = copies.filter(({ state, lacks, isPaused }) => state === "away" && lacks?.files && !isPaused);
  const unnamed = absent.length > NAMED_MAX ? absent : [];
  const isKept = connected.some(({ node }) => complete.includes(node));
  // A peer counts as complete if it has the files that this node knows of.
  const isBehind = gaps.length > 0 || connected.some(({ behind = 0, unsent }) => behind < 0 || unsent?.files);
  return [
    ...isPaused ? ["paused"] : [],
    ...gaps.map((gap) =>
      gapText(gap) + (needsAttention(gap) ? ` (see lux9 folder ls${gap.node ? " there" : ""})` : "")
    ),
    ...copies.length === 0 ? ["no other node has a replica"] : [],
    ...!isPaused && copies.length > 0 && connected.length === 0 ? ["no other replica is connected"] : [],
    ...unsent?.files ? [`${amountText(unsent)} not sent yet`] : [],
    ...copies.filter((copy) => !unnamed.includes(copy)).flatMap((copy) =>
      copyShortfalls(copy, isKept, isPaused)
    ),
    ...unnamed.length > 0 ? [absentText(unnamed, isPaused)] : [],
    ...unchecked.length === 1 ? [`${unchecked[0].node} has not answered yet`] : [],
    ...unchecked.length > 1 ? [`${unchecked.length} replicas have not answered yet`] : [],
    ...missing?.files && !isKept ? [`the contents of ${amountText(missing)} are not here`] : [],
    ...here.complete === undefined || isBehind ? [] : [completeText(here)],
  ];
}

function copyShortfalls(copy: Copy, isKept: boolean, isPausedHere = false): string[] {
  const { node, state, behind = 0, lacks, unsent, missing, reason, hasSameRecords } = copy;
  const lacking = lacks?.files ? ` and lacks ${amountText(lacks)}` : "";
  // A copy that is not connected may have got the files from other copies since its last news.
  const mayLack = lacks?.files ? `may lack ${amountText(lacks)}` : "";
  if (copy.isPaused) return [`${node} has paused it${mayLack && ` and ${mayLack}`}`];
  if (state === "unchecked") return [];
  if (isPausedHere) return mayLack ? [`${node} ${mayLack}`] : [];
  if (state === "away") return mayLack ? [`${node} is away and ${mayLack}`] : [];
  const found = [
    ...behind > 0 ? [`${node} is ${counted(behind, "record")} behind${lacking}`] : [],
    ...behind < 0 ? [`${counted(-behind, "record")} behind ${node}`] : [],
    ...behind === 0 && state === "differs" && !hasSameRecords ? [`differs from ${node}`] : [],
    ...behind === 0 && (state === "exchanging" || state === "failed") ? [`${state} with ${node}`] : [],
    ...unsent?.files ? [`${node} has not sent ${amountText(unsent)}`] : [],
    ...missing?.files && !isKept ? [`${node} lacks the contents of ${amountText(missing)}`] : [],
  ];
  if (found.length === 0 && missing === undefined) found.push(`${node} has not confirmed its contents`);
  if (reason !== undefined && found.length > 0) found[0] += ` (${reason})`;
  return found;
}

function absentText(copies: readonly Copy[], isPausedHere = false): string {
  const most = (of: keyof Amount) => Math.max(...copies.map(({ lacks }) => lacks![of]));
  const amount = amountText({ files: most("files"), bytes: most("bytes") });
  return `${copies.length} replicas ${isPausedHere ? "" : "are away and "}may lack up to ${amount}`;
}

function completeText({ complete = [] }: Here): string {
  return complete.length === 0
    ? "no connected node has all contents"
    : `all contents are on ${
      [complete.slice(0, -1).join(", "), complete.at(-1)].filter(Boolean).join(" and ")
    }`;
}

export function amountText({ files, bytes }: Amount): string {
  return `${counted(files, "file")} (${bytesText(bytes)})`;
}
