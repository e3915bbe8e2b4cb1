import { Buffer } from "node:buffer";
import { NineError } from "../../../os/mod.ts";
import type { Member } from "../../membership/mod.ts";
import {
  type BootLog,
  type BootPart,
  eventDigest,
  type FirmwareEvent,
  parseFirmwareLog,
  PCR_COUNT,
  type ProgramEvent,
  PROGRAMS_PCR,
  replay,
} from "../tpm/mod.ts";
import type { Evidence } from "./report.ts";
import { compareRelease, type ReleaseComparison, type SignedRelease } from "./signed_release.ts";

/** The PCRs that measure code. The others hold settings, which a firmware changes by itself. */
const CODE_PCRS = new Map([
  [0, "firmware"],
  [2, "firmware's drivers"],
  [4, "boot loader or kernel"],
  [8, "boot loader's commands"],
  [9, "command line or initramfs"],
]);
const NEEDED_PARTS = ["kernel", "command line", "initramfs"] as const;

/** The log of an image, which has matched its quote. */
export interface MeasuredBoot {
  /** Whether the pin covers boot and servers. One that release 16372cea has stored does not. */
  readonly isPinned: boolean;
  /** With any of these, nothing vouches for the first process. */
  readonly unmeasured: readonly BootPart[];
  readonly events: readonly MeasuredEvent[];
}

interface MeasuredEvent extends Omit<ProgramEvent, "kind"> {
  readonly kind: BootPart | ProgramEvent["kind"];
  readonly pcr: number;
  readonly comparison:
    | ReleaseComparison
    | "pinned"
    | "not-pinned"
    | "pcr-differs"
    | "in-initramfs"
    | "in-release";
}

/** Compares an image's log with its pin and the signed releases. The caller has checked the quote. Throws EPROTO for a false log. */
export function judgeBoot(
  { quote, log }: Evidence,
  { name: node, tpm }: Pick<Member, "name" | "tpm">,
  signed: ReadonlyMap<string, SignedRelease>,
): { measured?: MeasuredBoot; problems: string[] } {
  if (quote === undefined) return { problems: [] };
  const pin = tpm?.servers && tpm.key === quote.key ? tpm : undefined;
  const advice = `If that is intended: lux9 attest ${node} --pin`;
  if (log === undefined) {
    return { problems: pin ? [`it was pinned with a log of its boot, and gave none. ${advice}`] : [] };
  }
  const hasChanged = (pcr: number) => pin !== undefined && pin.pcrs[pcr] !== quote.pcrs[pcr];
  function compare(event: ProgramEvent, index: number): MeasuredEvent["comparison"] {
    if (event.kind === "built-in") return "in-release";
    if (event.kind === "server") return pin?.servers?.includes(event.digest) ? "pinned" : "not-pinned";
    const comparison = compareRelease(event, signed.get(event.name ?? "") ?? { state: "unsigned" });
    // An image outlives the signature of the release that it was built with.
    return index === 0 && comparison !== "equal" ? "in-initramfs" : comparison;
  }
  const events: MeasuredEvent[] = [
    ...checkLog(log, quote.pcrs).flatMap(({ part, pcr, digest }): MeasuredEvent[] =>
      part
        ? [{
          kind: part,
          pcr,
          digest,
          comparison: !pin ? "not-pinned" : hasChanged(pcr) ? "pcr-differs" : "pinned",
        }]
        : []
    ),
    ...log.programs.map((event, index) => ({
      ...event,
      pcr: PROGRAMS_PCR,
      comparison: compare(event, index),
    })),
  ];
  const named = (...comparisons: MeasuredEvent["comparison"][]) =>
    events.filter(({ comparison }) => comparisons.includes(comparison))
      .map(({ kind, name, digest }) => `the ${kind} ${name ?? digest.slice(0, 16)}`);
  const changes = [
    ...[...CODE_PCRS].filter(([pcr]) => hasChanged(pcr)).map(([pcr, part]) => `its ${part} (PCR ${pcr})`),
    ...pin ? named("not-pinned") : [],
  ];
  const unmeasured = NEEDED_PARTS.filter((part) => !events.some(({ kind }) => kind === part));
  return {
    measured: { isPinned: pin !== undefined, unmeasured, events },
    problems: [
      ...named("differs", "unsigned", "unreadable").map((release) =>
        `since its boot it has started ${release}, which matches no signed release`
      ),
      ...changes.length > 0
        ? [`it has started code that is not pinned: ${changes.join(", ")}. ${advice}`]
        : [],
    ],
  };
}

/** Replays the PCRs whose events are shown, and returns the firmware's events. */
function checkLog({ firmware, programs }: BootLog, pcrs: readonly string[]): FirmwareEvent[] {
  function check(pcr: number, value: string | undefined, digests: readonly string[]): void {
    if (replay(digests) === value) return;
    throw new NineError(
      "EPROTO",
      `The log does not lead to the quoted PCR ${pcr}: events were altered or left out`,
    );
  }
  check(PROGRAMS_PCR, pcrs[PCR_COUNT], programs.map(eventDigest));
  const events = firmware === undefined ? [] : parseFirmwareLog(Buffer.from(firmware, "base64"));
  for (const [pcr, own] of Map.groupBy(events, ({ pcr }) => pcr)) {
    if (own.some(({ part }) => part)) check(pcr, pcrs[pcr], own.map(({ digest }) => digest));
  }
  return events;
}
