import type { Duplex } from "../../../9p/mod.ts";
import {
  answerChallenge,
  type AnsweringNode,
  type Attestation,
  type Challenge,
  challenge,
  type Evidence,
  evidenceFor,
  judge,
  type Measurements,
  reportOf,
  shortfall,
  type SignedRelease,
} from "../../../mesh/attestation/reports/mod.ts";
import type { Key, Member } from "../../../mesh/membership/mod.ts";
import type { RunningMesh } from "../../../mesh/runtime/mod.ts";
import { errnoOf, NineError, reasonOf } from "../../../os/mod.ts";

/** The first answer of a node hashes all files of its program, which takes long on a small machine. */
const ANSWER_MS = 120_000;
const ANSWERS_AT_ONCE_MAX = 4;

export interface AttesterOptions extends Pick<AnsweringNode, "holdBootLog"> {
  readonly mesh: RunningMesh;
  /** The path of this node's TPM. */
  tpm(): string | undefined;
  measure(options: { wantsFiles: boolean; wantsNames: boolean }): Promise<Measurements>;
  signedRelease(version: string, arch: string, isFresh: boolean): Promise<SignedRelease>;
}

/** Both ends of an attestation, for a node in its mesh. */
export class Attester {
  readonly shortfall = shortfall;
  /** How many challenges of each member are being answered. */
  readonly #answering = new Map<Key, number>();

  constructor(readonly options: AttesterOptions) {}

  /** Throws if the member gives no valid answer. It may be this node. */
  async attest(member: Member, wantsFiles: boolean): Promise<Attestation> {
    const { mesh, signedRelease } = this.options;
    const nonce = crypto.getRandomValues(new Uint8Array(32)).toHex();
    try {
      const evidence = await this.#ask(member, { nonce, wantsFiles, wantsLog: true });
      const { version, arch } = reportOf(evidence).release;
      const signed = await signedRelease(version, arch, wantsFiles);
      const signedInLog = await this.#signedInLog(evidence, arch, new Map([[version, signed]]));
      return judge(evidence, {
        mesh: mesh.kept.membership.id,
        member: { ...member, isForked: member.isForked || mesh.twins.has(member.key) },
        nonce,
        signed,
        signedInLog,
        nameOf: (key) => mesh.nameOf(key),
      });
    } catch (thrown) {
      throw new NineError(
        errnoOf(thrown),
        `${member.name} did not attest: ${mesh.withNames(reasonOf(thrown))}`,
      );
    }
  }

  answer(duplex: Duplex, asker: Member): Promise<void> {
    return answerChallenge(duplex, async (asked) => {
      const count = this.#answering.get(asker.key) ?? 0;
      if (count >= ANSWERS_AT_ONCE_MAX) {
        throw new NineError("EBUSY", `it is answering ${count} challenges of this node already`);
      }
      this.#answering.set(asker.key, count + 1);
      try {
        return await this.#evidence(asked, asker.role === "admin");
      } finally {
        this.#answering.set(asker.key, this.#answering.get(asker.key)! - 1);
      }
    });
  }

  async #signedInLog(
    { log }: Evidence,
    arch: string,
    found: Map<string, SignedRelease>,
  ): Promise<typeof found> {
    let misses = 0;
    for (const { kind, name = "" } of log?.programs ?? []) {
      if (kind !== "release" || found.has(name)) continue;
      const ofRepository = found.values().find((one) => "reason" in one);
      found.set(name, ofRepository ?? await this.options.signedRelease(name, arch, false));
      // Each lookup reads the repository. Only the image's own release may be unsigned, so a second miss decides.
      if (found.get(name)!.state === "unsigned" && ++misses > 1) break;
    }
    return found;
  }

  async #ask({ key }: Member, asked: Challenge): Promise<Evidence> {
    const { mesh } = this.options;
    if (key === mesh.kept.key) return await this.#evidence(asked, true);
    const signal = AbortSignal.timeout(ANSWER_MS);
    return await challenge(await mesh.connect(key, "attest", signal), asked, signal);
  }

  async #evidence(asked: Challenge, wantsNames: boolean): Promise<Evidence> {
    const { mesh: { kept }, tpm, measure, holdBootLog } = this.options;
    const evidence = await evidenceFor(asked, {
      mesh: kept.membership.id,
      node: kept.key,
      tpm: tpm(),
      holdBootLog,
      measure: (wantsFiles) => measure({ wantsFiles: wantsFiles && wantsNames, wantsNames }),
    });
    if (wantsNames || !evidence.log) return evidence;
    const programs = evidence.log.programs.map((one) =>
      one.kind === "release" ? one : { ...one, name: undefined }
    );
    return { ...evidence, log: { ...evidence.log, programs } };
  }
}
