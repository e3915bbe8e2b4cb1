/** Reads the canonical definitions of a component: "Canonical Definitions" in the component model's Binary.md. */
import { readLeb128, sectionsOf } from "./binary.ts";

const NESTED_COMPONENT_SECTION = 4;
const CANON_SECTION = 8;

const LIFT = 0;
const LOWER = 1;
const RESOURCE_NEW = 2;
const RESOURCE_DROP = 3;
const RESOURCE_REP = 4;

/** The options before `memory` are string encodings. From `memory` to `post-return`, each has an index. */
const MEMORY_OPTION = 3;
const POST_RETURN_OPTION = 5;

const OWN_RESOURCES =
  "The component creates resources of its own (resource.new), which the memory limit cannot cover: build it for the world wasi:cli/command, without exported resources";
const NEWER_FEATURES = "The component uses async or thread built-ins: build it for WASI 0.2";
const TRUNCATED = "The component is truncated within a definition: build it again";

/**
 * Why a valid component could take memory beyond its limit, if it could. Wasmtime keeps the handles that a component makes
 * for itself in the host's memory, where the store's limits do not apply. A command needs only the handles of WASI, which
 * the host counts.
 */
export function findUnboundedBuiltin(component: Uint8Array): string | undefined {
  for (const { id, body } of sectionsOf(component)) {
    let problem: string | undefined;
    if (id === NESTED_COMPONENT_SECTION) problem = findUnboundedBuiltin(body);
    if (id === CANON_SECTION) problem = findInSection(body);
    if (problem !== undefined) return problem;
  }
}

function findInSection(body: Uint8Array): string | undefined {
  let at = 0;
  function next(): number {
    const [value, end] = readLeb128(body, at);
    at = end;
    return value;
  }

  for (let definitions = next(); definitions > 0; definitions--) {
    const kind = body[at++];
    if (kind === RESOURCE_NEW) return OWN_RESOURCES;
    if (kind === LIFT || kind === LOWER) {
      next(); // A zero.
      next(); // The function's index.
      for (let options = next(); options > 0; options--) {
        if (at >= body.length) return TRUNCATED;
        const option = body[at++];
        if (option > POST_RETURN_OPTION) return NEWER_FEATURES;
        if (option >= MEMORY_OPTION) next();
      }
    } else if (kind !== RESOURCE_DROP && kind !== RESOURCE_REP) return NEWER_FEATURES;
    if (kind !== LOWER) next(); // The type's index.
  }
}
