import type { Key, Member } from "../membership/mod.ts";
import type { Peer } from "../network/connections/mod.ts";
import type { VersionGate } from "./version_gate.ts";

/** Notices when a member's name or the verdict on its version changes, since a session acts under those with which it began. */
export class MemberChanges {
  readonly #versions: VersionGate;
  readonly #onRefused: (name: string, reason: string) => void;
  #known = new Map<Key, { readonly name: string; readonly isAdmitted: boolean | undefined }>();

  constructor(versions: VersionGate, onRefused: (name: string, reason: string) => void) {
    this.#versions = versions;
    this.#onRefused = onRefused;
  }

  /** Whether a verdict has changed since the last `renew`. */
  get isStale(): boolean {
    return this.#known.entries().some(([key, { isAdmitted }]) => isAdmitted !== this.#versions.admits(key));
  }

  /** The streams of the members in `cut` must end. The `upgraded` ones were refused, and are admitted now. */
  renew(members: readonly Member[]): { cut: Set<Key>; upgraded: Member[] } {
    const before = this.#known;
    this.#known = new Map();
    const cut = new Set<Key>();
    const upgraded: Member[] = [];
    for (const member of members) {
      const { key, name } = member;
      const former = before.get(key);
      const isAdmitted = this.#versions.admits(key);
      this.#known.set(key, { name, isAdmitted });
      const isNewlyRefused = isAdmitted === false && former?.isAdmitted !== false;
      if (isNewlyRefused) this.#onRefused(name, this.#versions.refusalOf(key));
      if (isNewlyRefused || former && former.name !== name) cut.add(key);
      if (isAdmitted && former?.isAdmitted === false) upgraded.push(member);
    }
    return { cut, upgraded };
  }

  /** A member with an older version stays linked, so that its upgrade is noticed. For all parts of the node it is away. */
  shown(peer: Peer): Peer {
    if (this.#known.get(peer.key)?.isAdmitted !== false) return peer;
    const reason = this.#versions.refusalOf(peer.key);
    return { ...peer, way: "away", isNeighbour: false, isUnchecked: undefined, reason };
  }
}
