import { NineError } from "../../os/mod.ts";
import { type Key, RULE_SET } from "../membership/mod.ts";
import { type About, presentAbilities } from "./member_protocol.ts";
import type { StoredMembership } from "./stored_membership.ts";

/** Why a member is refused, as `lux9 mesh peers` shows it. */
export const OUTDATED =
  "It runs an older lux9, which does not know rules that this mesh uses, such as guests or renamed nodes. It is refused until you upgrade lux9 there";

export interface VersionGateOptions {
  readonly kept: StoredMembership;
  about(key: Key): Pick<About, "abilities"> | undefined;
  /** The rule set that each member was ready for when it was last seen. It outlasts a restart. */
  remembered(): Readonly<Record<Key, number>>;
  remember(ruleSets: Record<Key, number>): void;
}

/** Lets a mesh use new rules only when all members know them, and from then on tells which members do not. */
export class VersionGate {
  readonly #options: VersionGateOptions;

  constructor(options: VersionGateOptions) {
    this.#options = options;
  }

  get ruleSet(): number {
    const { kept } = this.#options;
    return kept.operations.size === 0 ? 1 : kept.membership.ruleSet;
  }

  /** Whether a member knows the rules in use; undefined until it has told its version. */
  admits(key: Key): boolean | undefined {
    if (this.ruleSet === 1) return true;
    const about = this.#options.about(key);
    return about && (about.abilities?.includes("rules2") ?? false);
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
      if (abilities?.includes("rules2")) return [`${name} has an update on trial`];
      return [
        key in remembered()
          ? `${name} runs an older version`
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
  return abilities.includes("rules2") && abilities.includes("settled");
}
