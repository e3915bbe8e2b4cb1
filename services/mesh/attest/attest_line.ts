import { escapeJson } from "../../../lib/text/escape.ts";
import { splitWords } from "../../../lib/text/words.ts";
import type { StoredMembership } from "../../../mesh/runtime/mod.ts";
import { NineError } from "../../../os/mod.ts";
import type { AttestedMembers } from "./attested_members.ts";

/** Answers a line of `/mesh/attest` with an `Attestation` as JSON. */
export async function answerAttestLine(
  line: string,
  kept: StoredMembership,
  attested: AttestedMembers,
): Promise<string> {
  const [name, verb, ...rest] = splitWords(line);
  if (name === undefined || rest.length > 0 || ![undefined, "pin", "unpin"].includes(verb)) {
    throw new NineError("EINVAL", `${JSON.stringify(line)}: write NODE, NODE pin or NODE unpin`);
  }
  const member = kept.named(name);
  if (verb !== undefined && kept.self!.role !== "admin") {
    throw new NineError("EACCES", `Only an admin may ${verb} a TPM, and this node is a ${kept.self!.role}`);
  }
  if (verb === "unpin" && member.tpm) kept.write({ kind: "tpm", member: member.key });
  if (verb === "pin") {
    const { quote, log, tpmTrouble = "it uses no TPM: mesh.tpm in its lux9.yaml names one" } =
      (await attested.attest(member, false)).evidence;
    if (quote === undefined) throw new NineError("ENODEV", `${name} gave no quote: ${tpmTrouble}`);
    const servers = log?.programs.filter(({ kind }) => kind === "server").map(({ digest }) => digest).sort();
    // The last PCR of an image measures its programs, and changes with each update.
    const tpm = {
      key: quote.key,
      pcrs: log ? quote.pcrs.slice(0, -1) : quote.pcrs,
      ...servers && { servers },
    };
    // A key may write only so many operations.
    if (
      tpm.key !== member.tpm?.key || tpm.pcrs.join() !== member.tpm.pcrs.join() ||
      servers?.join() !== member.tpm.servers?.join()
    ) {
      kept.write({ kind: "tpm", member: member.key, tpm });
    }
  }
  return `${escapeJson(await attested.attest(kept.named(name), true), 2)}\n`;
}
