import { RULE_SET, type Support, supportText } from "../ledger/mod.ts";
import { NineError } from "../../os/mod.ts";
import type { Entry, Host } from "./types.ts";

/** A version that says nothing about rule sets knows the first. */
const FIRST: Support = { ruleSet: 1, signature: "" };

/** Which rule set each member supported when it was last heard. The journal keeps it, so a member need not be there to count. */
export class Supports {
  readonly #host: Host;
  readonly #heard = new Map<string, Support>();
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
  }

  /** Takes what a peer's `hello` says. Returns the journal's entry if that is new. Throws EPROTO. */
  hear(member: string, said: Support | undefined): Entry | undefined {
    const support = said ?? FIRST;
    if (support.ruleSet === this.#heard.get(member)?.ruleSet) return undefined;
    if (said && !this.#host.rules.crypto.verify(member, supportText(said.ruleSet), said.signature)) {
      throw new NineError("EPROTO", "Its support for a rule set is forged");
    }
    this.set(member, support);
    return { kind: "support", member, support };
  }
}
