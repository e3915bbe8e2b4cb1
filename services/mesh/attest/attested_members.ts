import { within } from "../../../lib/async/pause.ts";
import type { Attestation } from "../../../mesh/attestation/reports/mod.ts";
import type { MeshStatus } from "../../../mesh/control/mod.ts";
import { accessTo, type AttestationLevel, type Key, type Member } from "../../../mesh/membership/mod.ts";
import type { MeshPart, RunningMesh } from "../../../mesh/runtime/mod.ts";
import type { PeerStream } from "../../../mesh/network/connections/mod.ts";
import { backOffMs, Errno, errnoOf, reasonOf, Subscribers } from "../../../os/mod.ts";
import type { ExportConfig } from "../../../node/config/mod.ts";
import type { Attester } from "./attester.ts";

/** A member that must meet a level is asked again after this time, and sooner after a failure. */
const RENEW_MS = 5 * 60_000;
const RETRY = { firstMs: 1000, lastMs: RENEW_MS };
/** A member keeps its level through this many attempts that do not reach it. */
const MISSES_MAX = 3;
/** How long a member's connection waits for its first attestation. */
const FIRST_MS = 10_000;

export interface AttestedMembersOptions {
  readonly mesh: Pick<RunningMesh, "kept" | "peer" | "settings">;
  exports(): readonly ExportConfig[];
  /** Loads the code that measures and judges, which most nodes never need. */
  attester(): Promise<Pick<Attester, "attest" | "answer" | "shortfall">>;
  onError(node: string, reason: string): void;
}

/** A member's attestation since it last connected, restarted or was pinned. */
interface AttestationState {
  readonly pinnedKey: string | undefined;
  /** Why it does not meet each level; undefined before the first result. */
  shortfalls?: Readonly<Record<AttestationLevel, string | undefined>>;
  first?: Promise<unknown>;
  failures: number;
  misses: number;
  timer?: ReturnType<typeof setTimeout>;
}

/** Answers challenges, and keeps attesting the members of which an export or a share requires a level. */
export class AttestedMembers implements MeshPart {
  /** The answers of `meets` may have changed. */
  readonly judged = new Subscribers();
  readonly #options: AttestedMembersOptions;
  readonly #states = new Map<Key, AttestationState>();
  #isClosed = false;

  constructor(options: AttestedMembersOptions) {
    this.#options = options;
  }

  meets(key: Key, level: AttestationLevel): boolean {
    const shortfalls = this.#states.get(key)?.shortfalls;
    return shortfalls !== undefined && shortfalls[level] === undefined;
  }

  get unmet(): Required<MeshStatus>["unattested"] {
    return this.#requirements().flatMap(({ member, level, of }) => {
      const reason = this.#states.get(member.key)?.shortfalls?.[level];
      return reason === undefined ? [] : [{ node: member.name, level, of, reason }];
    });
  }

  /** Sends a new challenge. Its result also counts for the requirements. */
  async attest(member: Member, wantsFiles: boolean): Promise<Attestation> {
    const state = this.#states.get(member.key);
    const attester = await this.#options.attester();
    try {
      const attestation = await attester.attest(member, wantsFiles);
      if (state) state.misses = 0;
      this.#record(member, state, (level) => attester.shortfall(attestation, level));
      return attestation;
    } catch (thrown) {
      const isForgiven = state?.shortfalls && errnoOf(thrown) !== Errno.EPROTO &&
        ++state.misses <= MISSES_MAX;
      this.#record(member, state, (level) => isForgiven ? state.shortfalls![level] : reasonOf(thrown));
      throw thrown;
    }
  }

  /** Resolves when a member that has just come was attested, or after some seconds. Undefined if nothing is to wait for. */
  pending(key: Key): Promise<unknown> | undefined {
    const { first, shortfalls } = this.#states.get(key) ?? {};
    return first && !shortfalls ? within(FIRST_MS, first) : undefined;
  }

  /** Without this, a member would find its exports missing for a moment after each restart. */
  delay({ key, kind }: PeerStream): Promise<unknown> | undefined {
    return kind === "attest" ? undefined : this.pending(key);
  }

  /** Also to be called when the exports have changed. */
  changed(): void {
    if (this.#isClosed) return;
    const { mesh } = this.#options;
    const wanted = new Map(
      this.#requirements().filter(({ member }) => (mesh.peer(member.key)?.way ?? "away") !== "away")
        .map(({ member }) => [member.key, member]),
    );
    for (const [key, { pinnedKey }] of this.#states) {
      if (!wanted.has(key) || wanted.get(key)!.tpm?.key !== pinnedKey) this.#forget(key);
    }
    for (const [key, member] of wanted) {
      if (this.#states.has(key)) continue;
      const state: AttestationState = { pinnedKey: member.tpm?.key, failures: 0, misses: 0 };
      this.#states.set(key, state);
      state.first = this.#renew(key);
    }
  }

  met(): void {
    this.changed();
  }

  lost({ key }: Member): void {
    this.#forget(key);
  }

  restarted(key: Key): void {
    this.#forget(key);
  }

  take({ kind, duplex }: PeerStream, member: Member): boolean {
    if (kind !== "attest" || member.role === "relay") return false;
    this.#options.attester().then((attester) => attester.answer(duplex, member)).catch((thrown) => {
      duplex.close();
      this.#options.onError(member.name, `Its challenge was not answered: ${reasonOf(thrown)}`);
    });
    return true;
  }

  close(): void {
    this.#isClosed = true;
    for (const key of this.#states.keys()) this.#forget(key);
  }

  async #renew(key: Key): Promise<void> {
    const member = this.#options.mesh.kept.membership.members.get(key);
    // The failure is in the member's standing.
    if (member) await this.attest(member, false).catch(() => {});
  }

  #record(
    member: Member,
    state: AttestationState | undefined,
    shortfall: (level: AttestationLevel) => string | undefined,
  ) {
    // An answer from before a restart or a new pin says nothing about the member as it is now.
    if (state === undefined || this.#states.get(member.key) !== state) return;
    const before = JSON.stringify(state.shortfalls);
    state.shortfalls = { "self-reported": shortfall("self-reported"), tpm: shortfall("tpm") };
    const unmet = this.unmet.filter(({ node }) => node === member.name);
    state.failures = unmet.length > 0 || state.misses > 0 ? state.failures + 1 : 0;
    clearTimeout(state.timer);
    const waitMs = state.failures > 0 ? backOffMs(RETRY, state.failures) : RENEW_MS;
    state.timer = setTimeout(() => void this.#renew(member.key), waitMs);
    if (before === JSON.stringify(state.shortfalls)) return;
    for (const { node, of, level, reason } of unmet) {
      this.#options.onError(
        node,
        `${node} does not get ${of}, which requires the level ${level}: ${reason}`,
      );
    }
    this.judged.emit();
  }

  #forget(key: Key): void {
    clearTimeout(this.#states.get(key)?.timer);
    if (this.#states.delete(key)) this.judged.emit();
  }

  #requirements(): { member: Member; level: AttestationLevel; of: string }[] {
    const { mesh: { kept, settings }, exports } = this.#options;
    const others = () => kept.members.filter(({ key }) => key !== kept.key);
    const ofExports = exports().flatMap(({ path: of, to, require: level }) =>
      level ? others().filter(({ name }) => to.includes(name)).map((member) => ({ member, level, of })) : []
    );
    const ofShares = Object.keys(settings.copies).flatMap((id) => {
      const shared = kept.membership.volumes.get(id);
      if (shared?.require === undefined) return [];
      const { require: level, name: of, sharer } = shared;
      return others().filter((member) => member.key !== sharer && accessTo(shared, member))
        .map((member) => ({ member, level, of }));
    });
    return [...ofExports, ...ofShares];
  }
}
