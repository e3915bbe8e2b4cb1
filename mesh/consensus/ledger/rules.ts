import type { Crypto } from "../dag/mod.ts";
import type { Ledger, Member } from "./ledger.ts";

/** The ledger's questions to other parts. Every answer depends on the arguments alone. */
export interface Rules {
  readonly crypto: Crypto;
  /** Which offered membership operations are new and valid after those of the log, and who the members are then. */
  membership(log: readonly string[], offered: readonly string[]): {
    readonly added: readonly string[];
    readonly members: ReadonlyMap<string, Member>;
  };
  /** The fault of a policy file, whose `data` is base64, under that rule set. */
  policyFault(path: string, data: string, ruleSet: number): string | undefined;
}

/** The context in which a change is applied. */
export interface Context {
  readonly rules: Rules;
  readonly era: string;
  /** The state of the last checkpoint, which says who may do what. */
  readonly last: Ledger;
  /** Of the next checkpoint. */
  readonly height: number;
}

/** Who made a change, and with which key. */
export interface Origin {
  readonly author: string;
  readonly key: string;
}
