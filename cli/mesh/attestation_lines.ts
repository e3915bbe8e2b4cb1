import { Option } from "commander";
import { table, visible } from "../base/output.ts";
import { counted } from "../../lib/text/counted.ts";
import type { Attestation, MeshStatus } from "../../services/mesh/mod.ts";

/** As many as a server's version has. `--json` has all. */
const DIGITS = 16;

const COMPARISONS: Record<Required<Attestation>["boot"]["events"][number]["comparison"], string> = {
  equal: "equal to the signed release",
  differs: "DIFFERS from the signed release",
  unsigned: "NOT among the signed releases",
  "no-releases": "not compared",
  unreadable: "not compared",
  pinned: "as pinned",
  "not-pinned": "NOT pinned",
  "pcr-differs": "this PCR DIFFERS from the pin",
  "in-initramfs": "part of the initramfs",
  "in-release": "part of the release",
};

/** `--require LEVEL` of `attest`, `share` and `mesh allow`. */
export function requireOption(description: string): Option {
  return new Option("--require <level>", description).choices(["self-reported", "tpm"]);
}

export function unattestedText(
  { node, of, level, reason }: Required<MeshStatus>["unattested"][number],
): string {
  return visible(`${node} does not get ${of}, which requires the level ${level}: ${reason}`);
}

/** The output of `lux9 attest`. It names each check that was made, and each that was not. */
export function attestationLines(found: Attestation): string[] {
  const { node, level, release, runtime, configuration, servers, modules } = found;
  const short = (hash: string | undefined) => hash?.slice(0, DIGITS) ?? "-";
  const rows = [
    [`release ${release.version} ${release.arch}`, short(release.digest), COMPARISONS[release.comparison]],
    ["runtime", short(runtime), "not compared"],
    ["configuration", short(configuration), "not compared"],
    ...servers.map(({ name = "", code, digest, isRunning }) => [
      `server ${name}`,
      short(digest),
      {
        "built-in": "part of the release",
        copy: "not compared",
        "in-place": "a program of the machine, not hashed",
      }[code] +
      (isRunning ? "" : "; it does not run"),
    ]),
    ...modules.map((
      { name = "", sha256 },
    ) => [`module ${name}`, short(sha256), sha256 ? "not compared" : "cannot be loaded"]),
    ...found.boot?.events.map((
      { pcr, kind, name = "", digest, comparison },
    ) => [`PCR ${pcr}: ${kind} ${name}`, short(digest), COMPARISONS[comparison]]) ?? [],
  ];
  return [
    visible(`${node}: level ${level === "tpm" ? "TPM" : level}`),
    ...table(rows.map((row) => row.map(visible))),
    ...[
      ...release.reason === undefined ? [] : [`${release.reason}.`],
      ...release.differing?.map((path) => `Differs: ${path}`) ?? [],
      ...release.changedSinceStart > 0
        ? [`${counted(release.changedSinceStart, "file")} of its program changed after it started.`]
        : [],
      ...tpmLines(found),
      ...proofLines(found),
    ].map(visible),
  ];
}

function proofLines({ node, boot }: Attestation): string[] {
  const unproven = `${node} computed these hashes itself: whoever controls its system can forge them.`;
  if (boot === undefined) return [unproven];
  if (boot.unmeasured.length > 0) {
    return [`Its firmware did not measure: ${boot.unmeasured.join(", ")}. Boot it by UEFI.`, unproven];
  }
  return boot.isPinned
    ? [
      `The lines with a PCR were measured before they ran, and match the quote. ${node} computed the others itself.`,
    ]
    : [`Its boot and servers are not pinned: lux9 attest ${node} --pin on an admin pins them.`, unproven];
}

function tpmLines({ node, tpm: { state, pinnedBy, changedPcrs = [], trouble } }: Attestation): string[] {
  const pinned = pinnedBy === undefined ? "at joining" : `by ${pinnedBy}`;
  switch (state) {
    case "verified":
      return [
        `The TPM that was pinned ${pinned} has signed this answer.`,
        changedPcrs.length === 0
          ? "Its PCRs 0 to 9 are as they were then."
          : `It has booted differently since then: PCR ${changedPcrs.join(", ")} changed.`,
      ];
    case "not-pinned":
      return [
        `Its TPM is not pinned, so the quote proves nothing: lux9 attest ${node} --pin on an admin pins it.`,
      ];
    case "other-key":
      return [`The quote is NOT by the TPM that was pinned ${pinned}.`];
    case "failed":
      return [`${trouble}.`];
    case "absent":
      return ["It uses no TPM."];
  }
}
