import type { Author } from "../../tree/mod.ts";

/** A refused record. All records that depend on it are refused with it. */
export interface Refused {
  readonly author: Author;
  readonly number: number;
  readonly reason: string;
  /** The record may be accepted later, for example once its dependencies have arrived. */
  readonly isLater: boolean;
}
