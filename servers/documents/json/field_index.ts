import { canonical, type Json } from "./json.ts";

const CANDIDATES_MAX = 8;

/** Finds the likely matches of an item in a list that is too long to compare it with every item. */
export class FieldIndex {
  readonly #holders = new Map<string, number[]>();

  constructor(items: readonly Json[]) {
    for (const [i, item] of items.entries()) {
      for (const field of fieldsOf(item)) this.#holders.getOrInsert(field, []).push(i);
    }
  }

  /** The indexes of a few items that share its rarest fields, such as a name. */
  candidatesFor(item: Json): number[] {
    const rarestFirst = fieldsOf(item).map((field) => this.#holders.get(field) ?? []).sort((a, b) =>
      a.length - b.length
    );
    return [...new Set(rarestFirst.values().flatMap((holders) => holders).take(CANDIDATES_MAX))];
  }
}

function fieldsOf(item: Json): string[] {
  return typeof item === "object" && item !== null ? Object.entries(item).map(canonical) : [];
}
