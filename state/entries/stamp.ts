import { type Author, AUTHOR_DIGITS, digitsOf, numberOfDigits, parseAuthor } from "./id.ts";

/**
 * A Lamport timestamp: the writing replica's logical clock, and its author. No author uses a time twice, so a
 * stamp identifies a write. A write that causally follows another has the higher stamp.
 * https://lamport.azurewebsites.net/pubs/time-clocks.pdf
 */
export interface Stamp {
  /** 1 to 2^48 − 1. */
  readonly at: number;
  readonly author: Author;
}

/** A stamp as text, which identifies a version of a file's contents. */
export type VersionId = string & { readonly version: unique symbol };

export function versionId({ at, author }: Stamp): VersionId {
  return author + digitsOf(at) as VersionId;
}

export function parseVersionId(text: string): Stamp | undefined {
  const author = parseAuthor(text.slice(0, AUTHOR_DIGITS));
  const at = numberOfDigits(text.slice(AUTHOR_DIGITS));
  return author === undefined || at === undefined ? undefined : { at, author };
}

/** Negative if `a` is lower. */
export function compareStamps(a: Stamp, b: Stamp): number {
  return a.at - b.at || compareText(a.author, b.author);
}

/** By code units, the same on every machine; never by a locale. */
export function compareText(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/** Lexicographic order: a prefix comes first. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i++) if (a[i] !== b[i]) return a[i] - b[i];
  return a.length - b.length;
}
