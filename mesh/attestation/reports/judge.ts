import { NineError } from "../../../os/mod.ts";
import type { AttestationLevel, Member, OperationId } from "../../membership/mod.ts";
import { checkQuote, PCR_COUNT, publicKeyPem } from "../tpm/mod.ts";
import { type Evidence, quotedHash, type Report, reportOf } from "./report.ts";
import { judgeBoot, type MeasuredBoot } from "./judge_boot.ts";
import { compareRelease, type ReleaseComparison, type SignedRelease } from "./signed_release.ts";

const PATHS_SHOWN_MAX = 20;

/** The result of `lux9 attest`. */
export interface Attestation
  extends Pick<Report, "nonce" | "runtime" | "configuration" | "servers" | "modules"> {
  readonly node: string;
  /** `tpm` only with a valid quote by the pinned key. */
  readonly level: AttestationLevel;
  /** With any of these, the node meets no requirement. */
  readonly problems: readonly string[];
  readonly release: Omit<Report["release"], "files"> & {
    readonly comparison: ReleaseComparison;
    /** Why it was not compared. */
    readonly reason?: string;
    /** The first of the paths that are altered, missing or added. */
    readonly differing?: readonly string[];
  };
  readonly tpm: {
    readonly state: "verified" | "absent" | "failed" | "not-pinned" | "other-key";
    /** The key that made the quote. */
    readonly keyPem?: string;
    /** The admin that pinned a key; absent if the key was pinned at joining, or none is. */
    readonly pinnedBy?: string;
    /** The PCRs whose values are not those at the time of pinning. Only if the state is `verified`. */
    readonly changedPcrs?: readonly number[];
    readonly trouble?: string;
  };
  /** Only of an image with a TPM. */
  readonly boot?: MeasuredBoot;
  readonly evidence: Evidence;
}

export interface Expected {
  readonly mesh: OperationId;
  readonly member: Pick<Member, "key" | "name" | "tpm" | "isForked">;
  readonly nonce: string;
  readonly signed: SignedRelease;
  /** The signed releases of the versions that the log names. */
  readonly signedInLog?: ReadonlyMap<string, SignedRelease>;
  nameOf(key: string): string;
}

/** Says how much the evidence proves. Throws EPROTO if it is malformed, forged, replayed or another node's. */
export function judge(evidence: Evidence, expected: Expected): Attestation {
  const { member, signed } = expected;
  const { mesh, node, release: { files, ...release }, ...report } = reportOf(evidence);
  if (report.nonce !== expected.nonce) {
    throw new NineError("EPROTO", "The report answers another nonce: it was replayed");
  }
  if (mesh !== expected.mesh || node !== member.key) {
    throw new NineError("EPROTO", "The report is of another node");
  }
  if (evidence.quote) checkQuote(evidence.quote, quotedHash(evidence.report));

  const tpm = judgeTpm(evidence, expected);
  const comparison = compareRelease(release, signed);
  const boot = judgeBoot(evidence, member, expected.signedInLog ?? new Map());
  const differing = comparison === "differs" && signed.state === "signed" && files && signed.files &&
    fewestDiffering(files, signed.files, signed.sourceOnly?.files);
  const named = `${release.version} for ${release.arch}`;
  const problems = [
    comparison === "differs" && `its files differ from the signed release ${named}`,
    // Otherwise a node could avoid the comparison by naming any version.
    signed.state === "unsigned" && `it runs ${named}, which is not among the signed releases`,
    signed.state === "unreadable" && `the signed releases cannot be verified here: ${signed.reason}`,
    signed.state === "signed" && signed.isWithdrawn && `it runs ${named}, which was withdrawn`,
    comparison === "equal" && release.changedSinceStart > 0 &&
    "its files were changed after it started, so it may run other code: restart it",
    tpm.state === "other-key" &&
    `its quote is not by the pinned key. If its TPM was replaced: lux9 attest ${member.name} --pin`,
    member.tpm && !evidence.quote &&
    `it has a pinned TPM, and gave no quote. If its TPM is gone for good: lux9 attest ${member.name} --unpin`,
    member.isForked && `two data directories use its key: lux9 invite --replace ${member.name}`,
    ...boot.problems,
  ].filter((problem) => typeof problem === "string");
  return {
    node: member.name,
    level: tpm.state === "verified" ? "tpm" : "self-reported",
    problems,
    release: {
      ...release,
      comparison,
      ..."reason" in signed && { reason: signed.reason },
      ...differing && { differing },
    },
    ...report,
    tpm,
    ...boot.measured && { boot: boot.measured },
    evidence,
  };
}

/** Why an attestation does not meet a required level; undefined if it does. */
export function shortfall(
  { node, level, problems, tpm }: Pick<Attestation, "node" | "level" | "problems" | "tpm">,
  required: AttestationLevel,
): string | undefined {
  if (problems.length > 0) return problems.join("; ");
  if (level === "tpm" || required === "self-reported") return undefined;
  if (tpm.state === "not-pinned") {
    return `its TPM is not pinned: lux9 attest ${node} --pin on an admin pins it`;
  }
  return tpm.trouble ?? "it uses no TPM: mesh.tpm in its lux9.yaml names one";
}

function judgeTpm(
  { quote, tpmTrouble }: Evidence,
  { member: { tpm: pin }, nameOf }: Expected,
): Attestation["tpm"] {
  const pinned = pin?.by === undefined ? {} : { pinnedBy: nameOf(pin.by) };
  if (quote === undefined) {
    return tpmTrouble === undefined
      ? { state: "absent", ...pinned }
      : { state: "failed", trouble: tpmTrouble, ...pinned };
  }
  const known = { keyPem: publicKeyPem(quote.key), ...pinned };
  if (pin === undefined) return { state: "not-pinned", ...known };
  if (pin.key !== quote.key) return { state: "other-key", ...known };
  const changedPcrs = quote.pcrs.slice(0, PCR_COUNT).flatMap((value, pcr) =>
    value === pin.pcrs[pcr] ? [] : [pcr]
  );
  return { state: "verified", ...known, changedPcrs };
}

type Files = readonly { path: string; sha256: string }[];

/** Compares with the nearer form of the release, so that a checkout is not said to lack every bundled module. */
function fewestDiffering(files: Files, whole: Files, sourceOnly: Files = whole): string[] {
  const fromWhole = differingPaths(files, whole);
  const fromSource = differingPaths(files, sourceOnly);
  return (fromSource.length < fromWhole.length ? fromSource : fromWhole).slice(0, PATHS_SHOWN_MAX);
}

function differingPaths(...lists: Files[]): string[] {
  const [ours, theirs] = lists.map((files) => new Map(files.map(({ path, sha256 }) => [path, sha256])));
  return [...new Set([...ours.keys(), ...theirs.keys()])]
    .filter((path) => ours.get(path) !== theirs.get(path)).sort();
}
