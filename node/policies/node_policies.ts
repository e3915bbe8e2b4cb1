import { pathOf, type User } from "../../9p/mod.ts";
import { type Auditor, namesOf, type Namespace } from "../../namespace/mod.ts";
import { NineError, Subscribers } from "../../os/mod.ts";
import {
  type FolderView,
  may,
  Policy,
  type Roles,
  type Rule,
  type Subject,
  withCopyPaths,
} from "../../policies/mod.ts";
import type { PolicyFile } from "../../policies/text/mod.ts";
import { Serial } from "../../lib/async/serial.ts";
import { LingeringDenials } from "./lingering_denials.ts";
import { MACHINE_STORE, volumeStore } from "./origins.ts";
import type { Config } from "../config/mod.ts";
import {
  configByHolders,
  configForReaders,
  nodesIn,
  presentNames,
  type RightHolders,
  ruleByHolders,
} from "./right_holders.ts";

/** Policy files by name. */
export type PolicyFiles = ReadonlyMap<string, PolicyFile>;

type PolicyTexts = ReadonlyMap<string, string | Uint8Array>;

/** The facts about the mesh that rules need. */
export interface MeshFacts {
  readonly roles: Roles;
  /** The names that present and former members have or had. */
  readonly names: ReadonlySet<string>;
  /** The shared volumes by their names on this node, each with the other members that may have a replica. */
  readonly shared: ReadonlyMap<string, ReadonlyMap<string, "read" | "write">>;
}

/** A folder of the machine, by its real path, and the directory of the tree that it is synced with. */
export interface SyncedFolder {
  readonly folder: string;
  readonly path: string;
  readonly sends: boolean;
}

export const NO_MESH: MeshFacts = { roles: new Map(), names: new Set(), shared: new Map() };

/** The rules that are in force on a node: those of `/policies`, and the final ones of `/agreed/policies`. */
export class NodePolicies {
  /** Other files are in force. */
  readonly changed = new Subscribers();
  /** The rules of a file that is new or changed. The write waits for the listeners. */
  readonly written = new Subscribers<[rules: readonly Rule[]]>();
  /** A refusal that no request reports. */
  readonly refused = new Subscribers<[user: string, path: string, reason: string]>();
  /** A written name stands for another member than before, or the readers are others, so `inForce` gives another result. */
  readonly holdersChanged = new Subscribers();
  /** Throws if a text for `/agreed/policies` has a denial that would protect nothing. The service of `/policies` sets it. */
  checkAgreed: (name: string, text: Uint8Array) => Promise<void> = () => Promise.resolve();
  /** Whether the ignore files of these folders keep a path out of its volume. The service of the folders sets it. */
  isKeptOut: (names: readonly string[], folders: readonly SyncedFolder[]) => Promise<boolean> = () =>
    Promise.resolve(false);
  #folders: readonly SyncedFolder[] = [];
  #holders: RightHolders = new Map();
  #renamed: RightHolders = new Map();
  #readers: readonly string[] = [];
  #configs = new WeakMap<Config, Config>();
  #local: PolicyFiles = new Map();
  #agreed: PolicyFiles = new Map();
  #granted: readonly Rule[] = [];
  #mesh: MeshFacts = NO_MESH;
  #policy: Policy;
  readonly #lingering = new LingeringDenials(() => {
    this.renew();
    this.changed.emit();
  });
  readonly #agreeing = new Serial();
  /** Members call again and again: each refusal of a sync is reported once for a policy. */
  readonly #refusedSyncs = new Set<string>();

  constructor(
    readonly namespace: Namespace,
    readonly auditor: Auditor,
    readonly owner: User,
    readonly isControl: (top: string) => boolean,
  ) {
    this.#policy = this.compile(this.#local);
    namespace.remounted.subscribe(() => {
      if (this.#folders.length > 0) this.#renewCopyPaths();
    });
  }

  get policy(): Policy {
    return this.#policy;
  }
  get local(): PolicyFiles {
    return this.#local;
  }
  get agreed(): PolicyFiles {
    return this.#agreed;
  }
  get mesh(): MeshFacts {
    return this.#mesh;
  }
  get folders(): readonly SyncedFolder[] {
    return this.#folders;
  }

  /** The policy that these files would make, once the denials of removed files have ended. */
  compile(local: PolicyFiles, agreed: PolicyFiles = this.#agreed, lingering: readonly Rule[] = []): Policy {
    const rulesOf = (files: PolicyFiles) =>
      [...files.keys()].sort().flatMap((name) => files.get(name)!.rules);
    const written = [...rulesOf(local), ...rulesOf(agreed), ...lingering].map((rule) =>
      this.withCopyPaths(rule)
    );
    return new Policy(
      [...written.map((rule) => ruleByHolders(rule, this.#holders, this.#renamed)), ...this.#granted],
      this.#mesh.roles,
      this.isControl,
    );
  }

  /** The rule, extended over the copies that these folders make of its files. The served folders at `unmounted` do not count. */
  withCopyPaths(
    rule: Rule,
    folders: readonly SyncedFolder[] = this.#folders,
    unmounted: readonly string[] = [],
  ): Rule {
    if (folders.length === 0) return rule;
    const { aliases } = this.namespace;
    const served = aliases.mountsOf(MACHINE_STORE).filter(({ point }) => !unmounted.includes(pathOf(point)))
      .map(({ point, root }): FolderView => ({ tree: point, disk: root, kind: "served" }));
    const synced = folders.map(({ folder, path, sends }): FolderView => ({
      tree: namesOf(path),
      disk: namesOf(folder),
      kind: sends ? "synced" : "received",
    }));
    return withCopyPaths(rule, [...served, ...synced], (names) => aliases.ofPath(names));
  }

  setFolders(folders: readonly SyncedFolder[]): void {
    this.#folders = folders;
    this.#renewCopyPaths();
  }

  /** Clients drop their caches at a new policy, so an equal one is not put in force. */
  #renewCopyPaths(): void {
    const isCurrent = (rule: Rule) =>
      String(this.withCopyPaths({ ...rule, copyPaths: undefined }).copyPaths) === String(rule.copyPaths);
    if (!this.#policy.rules.every(isCurrent)) this.renew();
  }

  /** The deny rules of the `removed` files stay in force for a moment. */
  setLocal(files: PolicyFiles, removed: PolicyFiles = new Map()): void {
    this.#lingering.update("/policies", files, removed);
    this.#local = files;
    this.renew();
    this.changed.emit();
  }

  /** The rules that follow from the grants of servers. */
  setGranted(rules: readonly Rule[]): void {
    if (JSON.stringify(rules) === JSON.stringify(this.#granted)) return;
    this.#granted = rules;
    this.renew();
  }

  /**
   * Puts all final texts of `/agreed/policies` in force, by name. EINVAL, with nothing changed, if one is not valid.
   * The deny rules of the files that are gone now, and of the `removedEarlier` ones, stay in force for a moment.
   */
  setAgreed(texts: PolicyTexts, removedEarlier: PolicyTexts = new Map()): Promise<void> {
    return this.#agreeing.run(async () => {
      if (texts.size === 0 && removedEarlier.size === 0 && this.#agreed.size === 0) return;
      const { isPolicyName, parsePolicy }: typeof import("../../policies/text/mod.ts") = await import(
        import.meta.resolve("../../policies/text/mod.ts")
      );
      const parseAll = (all: PolicyTexts) =>
        [...all].filter(([name]) => isPolicyName(name))
          .map(([name, text]) => [name, parsePolicy(`/agreed/policies/${name}`, text, true)] as const);
      const before = this.#agreed;
      const earlier = [...before, ...parseAll(removedEarlier)];
      this.#agreed = new Map(parseAll(texts));
      const removed = new Map(earlier.filter(([name]) => !this.#agreed.has(name)));
      this.#lingering.update("/agreed/policies", this.#agreed, removed);
      this.renew();
      this.changed.emit();
      for (const [name, { rules }] of this.#agreed) {
        if (JSON.stringify(rules) !== JSON.stringify(before.get(name)?.rules)) {
          await this.written.emitAndWait(rules);
        }
      }
    });
  }

  setMesh(facts: MeshFacts): void {
    const { roles } = facts;
    const before = this.#mesh.roles;
    this.#mesh = { ...facts, roles: new Map(roles) };
    if (roles.size !== before.size || [...roles].some(([node, role]) => before.get(node) !== role)) {
      this.renew();
    }
  }

  /** The names of nodes as the policy files have them. */
  get writtenNodes(): string[] {
    const files = [...this.#local.values(), ...this.#agreed.values(), this.#lingering];
    return files.flatMap(({ rules }) => rules.flatMap(nodesIn));
  }

  setHolders(holders: RightHolders, renamed: RightHolders): void {
    if (JSON.stringify([...holders, ...renamed]) === JSON.stringify([...this.#holders, ...this.#renamed])) {
      return;
    }
    this.#renamed = renamed;
    this.#holders = holders;
    this.#configs = new WeakMap();
    this.renew();
    this.holdersChanged.emit();
  }

  /** The present names of the members with the role `reader`. */
  setReaders(readers: readonly string[]): void {
    if (String(readers) === String(this.#readers)) return;
    this.#readers = readers;
    this.#configs = new WeakMap();
    this.holdersChanged.emit();
  }

  /** The present name of the member that has the rights of a written name. */
  holderOf(written: string): string | undefined {
    return presentNames(this.#holders, written)[0];
  }

  /**
   * The configuration with the members' present names in `export` and `allow`, and without a reader's rights to change things.
   * Every check of those rights reads this.
   */
  inForce(config: Config): Config {
    return this.#configs.getOrInsertComputed(
      config,
      () => configForReaders(configByHolders(config, this.#holders), this.#readers),
    );
  }

  /** The paths of a volume's root. One that is mounted nowhere goes by `/vol/NAME`. */
  volumePaths(volume: string): (readonly string[])[] {
    const paths = this.namespace.aliases.inStore(volumeStore(volume), []);
    return paths.length > 0 ? paths : [["vol", volume]];
  }

  /** Whether this node may exchange a shared volume with a member. */
  maySync(node: string, volume: string): boolean {
    if (this.#policy.rules.length === 0) return true;
    const peer: Subject = { name: `node:${node}`, standing: "claimed", exports: [] };
    const paths = this.volumePaths(volume);
    const path = pathOf(paths[0]);
    const { effect, rule } = may(peer, "sync", () => path, this.#policy.at(paths));
    if (effect === "deny" && !this.#refusedSyncs.has(`${node} ${volume}`)) {
      this.#refusedSyncs.add(`${node} ${volume}`);
      this.refused.emit(peer.name, path, this.#refusal(peer, "sync", path, rule).message);
    }
    return effect !== "deny";
  }

  /** The rule by which a user may write this line to `/ctl`, or EACCES. Others than the owner need `bind` on each path. */
  checkControl([verb, ...words]: readonly string[], user: User): string {
    if (user.standing === "owner") return "owner";
    // A client that claims the owner's name has opened /ctl by its permission bits.
    const ownsCtl = user.name === this.owner.name;
    const paths = verb === "bind" || verb === "unmount"
      ? words.filter((word) => !/^-[abc]+$/.test(word))
      : [];
    if (!ownsCtl && (paths.length === 0 || paths.some((path) => namesOf(path).includes("..")))) {
      throw this.#refusal(user, "write", "/ctl", "a rule allows only bind and unmount, of paths without ..");
    }
    let allowing = "owner";
    for (const path of paths.filter((path) => path.startsWith("/"))) {
      const position = this.#policy.at(this.namespace.aliases.ofPath(namesOf(path)));
      const { effect, rule, isWritten } = may(user, "bind", () => path, position);
      if (effect === "allow") allowing = rule;
      else if (isWritten || !ownsCtl) throw this.#refusal(user, "bind", path, rule);
    }
    return allowing;
  }

  #refusal({ name }: Subject, action: string, path: string, rule: string): NineError {
    this.auditor.record({ user: name, action, path, effect: "deny", rule });
    return new NineError("EACCES", `${name} may not ${action} ${path}: ${rule}`);
  }

  /** Compiles the files anew, and so forgets every cached verdict. */
  renew(): void {
    this.#policy = this.compile(this.#local, this.#agreed, this.#lingering.rules);
    this.#refusedSyncs.clear();
    this.namespace.enforce(this.#policy);
  }
}
