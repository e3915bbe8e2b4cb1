/** Reads the instances and aliases of a component: "Instance Definitions" in the component model's Binary.md. */
import { readLeb128, sectionsOf } from "./binary.ts";

const NESTED_COMPONENT_SECTION = 4;
const INSTANCE_SECTION = 5;
const ALIAS_SECTION = 6;

/** A second byte follows this sort. */
const CORE_SORT = 0;
const COMPONENT_SORT = 4;
const INSTANTIATE = 0;
const OUTER_ALIAS = 2;
/** A name of this form has options, which are newer than WASI 0.2. */
const NAME_WITH_OPTIONS = 2;

const PASSES = "The component passes components between its parts: build it for the world wasi:cli/command";
const UNREADABLE = "The component has an instance or an alias that is not of WASI 0.2: build it for WASI 0.2";

/**
 * Why a valid component might instantiate one of its parts within that same part, if it might. Wasmtime before 51.0.1 then
 * confuses their resources, and panics (RUSTSEC-2026-0646). A part can reach itself only as an argument or as the export of
 * an instance, since an outer alias names an earlier definition. Compilers use neither.
 */
export function findPassedComponent(component: Uint8Array): string | undefined {
  for (const { id, body } of sectionsOf(component)) {
    let problem: string | undefined;
    if (id === NESTED_COMPONENT_SECTION) problem = findPassedComponent(body);
    if (id === INSTANCE_SECTION) problem = findInInstances(new Cursor(body));
    if (id === ALIAS_SECTION) problem = findInAliases(new Cursor(body));
    if (problem !== undefined) return problem;
  }
}

function findInInstances(cursor: Cursor): string | undefined {
  for (let instances = cursor.number(); instances > 0; instances--) {
    if (cursor.isAtEnd) return UNREADABLE;
    const hasArguments = cursor.number() === INSTANTIATE;
    if (hasArguments) cursor.number(); // The component's index.
    for (let items = cursor.number(); items > 0; items--) {
      if (cursor.isAtEnd) return UNREADABLE;
      if (!hasArguments && cursor.number() >= NAME_WITH_OPTIONS) return UNREADABLE;
      cursor.skipName();
      if (cursor.sort() === COMPONENT_SORT) return PASSES;
      cursor.number(); // The item's index.
    }
  }
}

function findInAliases(cursor: Cursor): string | undefined {
  for (let aliases = cursor.number(); aliases > 0; aliases--) {
    if (cursor.isAtEnd) return UNREADABLE;
    const sort = cursor.sort();
    const target = cursor.number();
    cursor.number(); // The instance's index, or the number of levels.
    if (target === OUTER_ALIAS) cursor.number();
    else if (sort === COMPONENT_SORT) return PASSES;
    else cursor.skipName();
  }
}

/** It reads zeros behind the end. */
class Cursor {
  #at = 0;

  constructor(readonly bytes: Uint8Array) {}

  get isAtEnd(): boolean {
    return this.#at >= this.bytes.length;
  }

  number(): number {
    const [value, end] = readLeb128(this.bytes, this.#at);
    this.#at = end;
    return value;
  }

  sort(): number {
    const sort = this.number();
    if (sort === CORE_SORT) this.number();
    return sort;
  }

  skipName(): void {
    const length = this.number();
    this.#at += length;
  }
}
