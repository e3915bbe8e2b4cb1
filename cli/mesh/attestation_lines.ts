import { Option } from "commander";
import { plural, table, visible } from "../output.ts";
import type { Attestation, MeshStatus } from "../../services/mesh/mod.ts";

/** As many as a server's version has. `--json` has all. */
const DIGITS = 16;

const COMPARISONS: Record<Attestation["release"]["comparison"], string> = {
  equal: "equal to the signed release",
  differs: "DIFFERS from the signed release",
  unsigned: "NOT among the signed releases",
  "no-releases": "not compared",
  unreadable: "not compared",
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
  ];
  return [
    visible(`${node}: level ${level === "tpm" ? "TPM" : level}`),
    ...table(rows.map((row) => row.map(visible))),
    ...[
      ...release.reason === undefined ? [] : [`${release.reason}.`],
      ...release.differing?.map((path) => `Differs: ${path}`) ?? [],
      ...release.changedSinceStart > 0
        ? [`${plural(release.changedSinceStart, "file")} of its program changed after it started.`]
        : [],
      ...tpmLines(found),
      `${node} computed these hashes itself: whoever controls its system can forge them.`,
    ].map(visible),
  ];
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
