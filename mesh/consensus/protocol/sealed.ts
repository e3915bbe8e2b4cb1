import type { Certificate, Voter } from "../finality/mod.ts";
import type { Ledger } from "../ledger/mod.ts";
import type { Era } from "./types.ts";

/** All that a node keeps of what is final. */
export interface Sealed {
  readonly era: Era;
  readonly height: number;
  readonly ledger: Ledger;
  /** The certificates of the heights that changed voters. They lead from the era's start to `certificate`. */
  readonly terms: readonly Certificate[];
  /** Of `height`; undefined at the era's start. */
  readonly certificate: Certificate | undefined;
}

export function startOf(era: Era, ledger: Ledger): Sealed {
  return { era, height: era.height, ledger, terms: [], certificate: undefined };
}

/** `ledger` is the state of the last certificate. */
export function advanced(from: Sealed, certificates: readonly Certificate[], ledger: Ledger): Sealed {
  const certificate = certificates.at(-1) ?? from.certificate;
  const terms = from.terms.concat(certificates.filter(({ checkpoint }) => checkpoint.voters));
  return { era: from.era, height: certificate?.checkpoint.height ?? from.height, ledger, terms, certificate };
}

/** The voters after so many changes of voters; undefined if the node has not come that far. */
export function votersOfTerm({ era, terms }: Sealed, term: number): readonly Voter[] | undefined {
  return term === 0 ? [{ member: era.voter, key: era.voter }] : terms[term - 1]?.checkpoint.voters;
}

/** The certificates that prove the state to a peer at this height. */
export function proofAfter({ terms, certificate }: Sealed, height: number): Certificate[] {
  const all = !certificate || certificate.checkpoint.voters ? terms : [...terms, certificate];
  return all.filter(({ checkpoint }) => checkpoint.height > height);
}
