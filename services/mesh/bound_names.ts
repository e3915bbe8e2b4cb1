import { NineError, reasonOf } from "../../9p/mod.ts";
import type { MeshStatus } from "../../mesh/control/mod.ts";
import { bindNames, type NameBindings, renamedTo, rightHolders } from "../../mesh/membership/mod.ts";
import { MeshFolder, type MeshPart, type StoredMembership } from "../../mesh/runtime/mod.ts";
import type { Config } from "../../node/config/mod.ts";
import type { ServiceContext } from "../../node/service/declaration.ts";

/** Keeps the rights in lux9.yaml and in policies with the keys that they were written for, whatever happens to the names. */
export class BoundNames implements MeshPart {
  readonly #policies: ServiceContext["policies"];
  readonly #kept: StoredMembership;
  readonly #folder: MeshFolder;
  readonly #onError: (reason: string) => void;
  readonly close: () => void;
  #config: Config;
  #bindings: NameBindings = new Map();
  #saved = "";

  constructor(
    { home, config, policies }: ServiceContext,
    kept: StoredMembership,
    onError: (reason: string) => void,
  ) {
    this.#policies = policies;
    this.#kept = kept;
    this.#folder = MeshFolder.of(home);
    this.#onError = onError;
    this.#config = config;
    try {
      this.#bindings = this.#folder.nameBindings();
      this.#saved = JSON.stringify([...this.#bindings]);
    } catch (thrown) {
      onError(
        `mesh/names.json cannot be read, so rights go to the nodes that have the names now: check lux9 mesh allowed (${
          reasonOf(thrown)
        })`,
      );
    }
    this.close = policies.changed.subscribe(() => this.changed());
    this.changed();
  }

  configure(config: Config): void {
    this.#config = config;
    this.changed();
  }

  changed(): void {
    const { export: exports = [], allow = {}, shares = [] } = this.#config;
    const written = [
      ...exports.flatMap(({ to }) => to),
      ...Object.keys(allow),
      ...shares.flatMap((share) => share.with ?? []),
      ...this.#policies.writtenNodes,
    ];
    this.#bindings = bindNames(this.#bindings, written, this.#kept.membership);
    this.#policies.setHolders(
      rightHolders(this.#bindings, this.#kept.membership),
      renamedTo(this.#kept.membership),
    );
    this.#policies.setReaders(
      this.#kept.members.flatMap(({ name, role }) => role === "reader" ? [name] : []),
    );
    const text = JSON.stringify([...this.#bindings]);
    if (text === this.#saved) return;
    try {
      this.#folder.saveNameBindings(this.#bindings);
      this.#saved = text;
    } catch (thrown) {
      // The bindings hold while the node runs, and the next change tries again.
      this.#onError(reasonOf(thrown));
    }
  }

  get reused(): Required<MeshStatus>["reusedNames"] {
    return this.#kept.members
      .filter(({ key, name, only }) =>
        key !== this.#kept.key && !only && (this.#bindings.get(name) ?? key) !== key
      )
      .map(({ name }) => ({ name, holder: this.#policies.holderOf(name) }));
  }

  /** Passes all rights that are written for a name to the member that has this name now. */
  inherit(name: string): void {
    const { key } = this.#kept.named(name);
    if (!this.reused.some((one) => one.name === name)) {
      throw new NineError(
        "ENOENT",
        `No rights were written here for an earlier node called ${name}: see lux9 mesh allowed`,
      );
    }
    const bindings = new Map(this.#bindings).set(name, key);
    this.#folder.saveNameBindings(bindings);
    this.#bindings = bindings;
    this.changed();
  }

  /** Throws unless a right that is written for this name would go to the member that has it. */
  checkMayGrant(name: string): void {
    if (this.#kept.named(name).only) {
      throw new NineError(
        "EINVAL",
        `${name} is a guest, which gets nothing but its volume: revoke it, and invite it as a member`,
      );
    }
    const holder = this.#policies.holderOf(name);
    if (holder === name) return;
    throw new NineError(
      "EINVAL",
      `${name} is ambiguous: here that name stands for ${
        holder ? `the node that is called ${holder} now` : "an earlier node"
      }. ` +
        `Give the new one another name with lux9 mesh rename, or pass it those rights with lux9 mesh allow ${name} --inherit`,
    );
  }

  /** The names under which a member's rights may be written. Entries that no member holds go by the typed name. */
  writtenNames(name: string): string[] {
    const others = [...this.#bindings.keys()].filter((one) =>
      one !== name && this.#policies.holderOf(one) === name
    );
    if ((this.#policies.holderOf(name) ?? name) === name) return [name, ...others];
    // This throws for a former name, and says the present one.
    this.#kept.named(name);
    return others;
  }
}
