import { RULE_SET, type Support, supportText } from "../ledger/mod.ts";
import { NineError } from "../../../os/mod.ts";
import { OTHERS_MAX } from "./messages.ts";
import type { Entry, Host } from "./types.ts";

/** A version that says nothing about rule sets knows the first. */
const FIRST: Support = { ruleSet: 1, signature: "" };

/** Which rule set each member supported when it was last heard. The journal keeps it, so a member need not be there to count. */
export class Supports {
  readonly #host: Host;
  readonly #heard = new Map<string, Support>();
  /** For each peer, the members whose support it has not been told yet. */
  readonly #untold = new Map<string, Set<string>>();
  readonly own: Support;

  constructor(host: Host) {
    this.#host = host;
    this.own = { ruleSet: RULE_SET, signature: host.identity.sign(supportText(RULE_SET)) };
  }

  get entries(): Entry[] {
    return [...this.#heard].map(([member, support]) => ({ kind: "support", member, support }));
  }

  /** Undefined for a member that this node has never heard. */
  of(member: string): Support | undefined {
    return member === this.#host.identity.key ? this.own : this.#heard.get(member);
  }

  set(member: string, support: Support): void {
    this.#heard.set(member, support);
    for (const untold of this.#untold.values()) untold.add(member);
  }

  met(peer: string): void {
    this.#untold.set(peer, new Set(this.#heard.keys()));
  }

  lost(peer: string): void {
    this.#untold.delete(peer);
  }

  hasNewsFor(peer: string): boolean {
    return Boolean(this.#untold.get(peer)?.size);
  }

  /** The next signed supports of other members for a peer's `hello`. They reach members that have no stream with the signer. */
  takeNewsFor(peer: string): (Support & { member: string })[] | undefined {
    const untold = this.#untold.get(peer);
    if (!untold?.size) return undefined;
    const members = [...untold].slice(0, OTHERS_MAX);
    for (const member of members) untold.delete(member);
    return members.map((member) => ({ member, ...this.#heard.get(member)! }))
      .filter(({ member, signature }) => member !== peer && signature !== "");
  }

  /** Like `hear` for a support that a peer passes on. A member's own word counts more, as it may have gone back to an earlier version. */
  hearOf(member: string, said: Support): Entry | undefined {
    if (this.#untold.has(member) && this.#heard.has(member) || this.#host.standing(member) !== "member") {
      return undefined;
    }
    return said.ruleSet > (this.of(member)?.ruleSet ?? 0) ? this.hear(member, said) : undefined;
  }

  /** Takes what a peer's `hello` says. Returns the journal's entry if that is new. Throws EPROTO. */
  hear(member: string, said: Support | undefined): Entry | undefined {
    const support = said ?? FIRST;
    if (support.ruleSet === this.#heard.get(member)?.ruleSet) return undefined;
    if (said && !this.#host.rules.crypto.verify(member, supportText(said.ruleSet), said.signature)) {
      throw new NineError("EPROTO", "A support for a rule set is forged");
    }
    this.set(member, support);
    return { kind: "support", member, support };
  }
}
