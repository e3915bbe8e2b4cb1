import type { Ledger, Refusal } from "./ledger.ts";

/** The state after a change. A refused change can leave something too: its text beside the file. */
export interface Outcome {
  readonly ledger: Ledger;
  readonly refusal?: Refusal;
}

export function refuse(ledger: Ledger, code: Refusal["code"], reason: string): Outcome {
  return { ledger, refusal: { code, reason } };
}
