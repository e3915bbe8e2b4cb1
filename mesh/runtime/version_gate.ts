import { isTooOld, PREVIOUS_VERSION } from "../../lib/previous_release.ts";
import { NineError } from "../../os/mod.ts";
import { type Key, RULE_SET } from "../membership/mod.ts";
import { type About, presentAbilities } from "./member_protocol.ts";
import type { StoredMembership } from "./stored_membership.ts";

export interface VersionGateOptions {
  readonly kept: StoredMembership;
  about(key: Key): Pick<About, "abilities" | "version"> | undefined;
  /** The rule set that each member was ready for when it was last seen. It outlasts a restart. */
  remembered(): Readonly<Record<Key, number>>;
  remember(ruleSets: Record<Key, number>): void;
}

/**
 * Keeps a mesh to this release and the previous one, and lets it use new rules only when all members know them.
 *
 * No other code allows for older peers. A refused node stays a member, and exchanges only the membership, so that a
 * revocation still reaches it. After its upgrade it sends the changes that it has made meanwhile.
 */
export class VersionGate {
  readonly #options: VersionGateOptions;

  constructor(options: VersionGateOptions) {
    this.#options = options;
  }

  get ruleSet(): number {
    const { kept } = this.#options;
    return kept.operations.size === 0 ? 1 : kept.membership.ruleSet;
  }

  /** Whether a member's version is new enough; undefined until it has told its version. */
  admits(key: Key): boolean | undefined {
    const about = this.#options.about(key);
    return about && !isTooOld(about.version);
  }

  /** Why a member that is not admitted is refused, and the remedy. */
  refusalOf(key: Key): string {
    return `It runs Lux9 ${
      this.#options.about(key)?.version
    }, and this node needs ${PREVIOUS_VERSION} or later. ` +
      "Install the new version over it: it keeps its membership and its unsent changes";
  }

  /** Remembers the versions of the members that are online, so that an upgraded laptop need not be awake for a command. */
  noteVersions(): void {
    const { kept, about } = this.#options;
    this.note(kept.members.flatMap(({ key }): [Key, number][] => {
      const told = about(key);
      return told ? [[key, isReady(told.abilities) ? RULE_SET : 1]] : [];
    }));
  }

  note(ruleSets: readonly (readonly [Key, number])[]): void {
    const known = this.#options.remembered();
    if (ruleSets.every(([key, ruleSet]) => known[key] === ruleSet)) return;
    this.#options.remember({ ...known, ...Object.fromEntries(ruleSets) });
  }

  /** Throws EPERM, naming the nodes, unless every member can follow the new rules. `action` begins the message. */
  checkAllUpgraded(action: string): void {
    if (this.ruleSet === RULE_SET) return;
    this.noteVersions();
    const { kept, about, remembered } = this.#options;
    const obstacles = kept.members.flatMap(({ key, name }) => {
      const abilities = key === kept.key ? presentAbilities() : about(key)?.abilities;
      if (isReady(abilities) || remembered()[key] >= RULE_SET) return [];
      if (abilities) {
        return [`${name} ${this.admits(key) === false ? "runs an older version" : "has an update on trial"}`];
      }
      return [
        key in remembered()
          ? `${name} was not ready for that when it was last online`
          : `${name} has not been online since this node was upgraded or joined`,
      ];
    });
    if (obstacles.length === 0) return;
    throw new NineError(
      "EPERM",
      `${action} needs every member upgraded, but ${
        obstacles.join("; ")
      }. Upgrade and start these nodes, or revoke those that are gone`,
    );
  }
}

function isReady(abilities: readonly string[] = []): boolean {
  return abilities.includes("settled");
}
