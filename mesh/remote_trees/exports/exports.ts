import type { Export, User } from "../../../9p/mod.ts";
import { Subscribers } from "../../../os/mod.ts";

/** An entry of `export:`, with the names of the nodes that it is for. */
type ExportConfig = Export & { readonly to: readonly string[]; readonly require?: Level };
type Level = "self-reported" | "tpm";
type Meets = (node: string, level: Level) => boolean;

/** The paths that `allow:` opens, by the node's name. */
type Granted = ReadonlyMap<string, readonly Export[]>;

/** The current rights of other nodes, from `export:` and `allow:` in lux9.yaml. */
export class Exports {
  /** Emits when the rights of any node may have changed. */
  readonly changed = new Subscribers<[]>();
  #all: readonly ExportConfig[];
  #granted: Granted;
  #meets: Meets = () => false;
  #relays: ReadonlySet<string> = new Set();
  readonly #byNode = new Map<string, readonly Export[]>();

  constructor(all: readonly ExportConfig[], granted: Granted = new Map()) {
    this.#all = all;
    this.#granted = granted;
  }

  get all(): readonly ExportConfig[] {
    return this.#all;
  }

  /** Takes effect at once, on open connections too. */
  set(all: readonly ExportConfig[], granted: Granted = new Map()): void {
    this.#all = all;
    this.#granted = granted;
    this.#forgetAnswers();
  }

  /** Says which nodes meet a required level of attestation. Call it again whenever an answer changes. */
  setAttested(meets: Meets): void {
    this.#meets = meets;
    this.#forgetAnswers();
  }

  /** A relay gets no files, also if they were exported to it under an earlier role. */
  setRelays(names: readonly string[]): void {
    if (names.length === this.#relays.size && names.every((name) => this.#relays.has(name))) return;
    this.#relays = new Set(names);
    this.#forgetAnswers();
  }

  #forgetAnswers(): void {
    this.#byNode.clear();
    this.changed.emit();
  }

  /** The exports for the node of that name. */
  to(node: string): readonly Export[] {
    return this.#byNode.getOrInsertComputed(node, () => [
      ...this.#all.filter(({ to, require }) =>
        to.includes(node) && !this.#relays.has(node) && (!require || this.#meets(node, require))
      ),
      ...this.#granted.get(node) ?? [],
    ]);
  }

  /** The user for a connection whose other end has proven to be that node. */
  user(node: string): User {
    const all = () => this.to(node);
    return {
      name: `node:${node}`,
      groups: new Set(),
      standing: "claimed",
      // An own property, so that a copy of the user has the exports too.
      get exports() {
        return all();
      },
    };
  }
}
