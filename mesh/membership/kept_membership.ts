import { Subscribers } from "../../os/mod.ts";
import { NineError, reasonOf } from "../../os/mod.ts";
import {
  type Body,
  type Key,
  type Member,
  type Membership,
  type Operation,
  type OperationId,
  Operations,
  type Received,
  type Signer,
  signerOf,
} from "../member/mod.ts";
import type { MeshFolder } from "./mesh_folder.ts";

/** What others said is written this much later, ms. */
const KEEP_MS = 500;

/** What the members have agreed on, kept in the home: what this node says is on disk before anybody is told. */
export class KeptMembership {
  readonly #folder: MeshFolder;
  readonly #operations: Operations;
  readonly #signer: Signer;
  readonly secret: string;
  /** What was wrong with the file, for people. */
  readonly trouble: string | undefined;
  #keeping: ReturnType<typeof setTimeout> | undefined;
  #writing: Promise<void> = Promise.resolve();
  /** The operations could not be saved. The next operation tries again. */
  readonly saveFailed = new Subscribers<[reason: string]>();
  /** Operations were added, by this node or from a peer. */
  readonly added = new Subscribers<[added: readonly Operation[], isOwn: boolean]>();

  /** Throws ENOENT where the home is in no mesh, unless it is to be in a new one, or in that of the given id. */
  constructor(folder: MeshFolder, joining?: "new" | OperationId) {
    this.#folder = folder;
    this.#operations = new Operations(joining === "new" ? undefined : joining);
    const { operations, damage } = folder.operations();
    if (operations.length === 0 && joining === undefined) {
      throw new NineError("ENOENT", damage ?? "This home is in no mesh: lux9 mesh init NAME founds one");
    }
    let trouble = damage;
    for (const bytes of operations) {
      try {
        this.#operations.add(bytes);
      } catch (thrown) {
        trouble ??= `An operation of the mesh that was kept is not valid: ${reasonOf(thrown)}`;
      }
    }
    this.trouble = trouble;
    this.secret = folder.secret();
    this.#signer = signerOf(this.secret);
  }

  get key(): Key {
    return this.#signer.key;
  }

  /** To be read only. */
  get operations(): Operations {
    return this.#operations;
  }

  get membership(): Membership {
    return this.#operations.membership;
  }

  /** This node; undefined before it is let in. */
  get self(): Member | undefined {
    if (this.#operations.size === 0) return undefined;
    return this.membership.members.get(this.key) ?? this.#operations.annulled(this.key);
  }

  /** Those that belong to the mesh now, the most senior first. */
  get members(): Member[] {
    return [...this.membership.members.values()].filter(({ removed }) => removed === undefined);
  }

  /** The member of that name. ENOENT with those that there are. */
  named(name: string): Member {
    const found = this.members.find((one) => one.name === name);
    if (found !== undefined) return found;
    const names = this.members.map(({ name }) => name).join(", ");
    throw new NineError("ENOENT", `The mesh has no member ${JSON.stringify(name)}; it has ${names}`);
  }

  /** Says something to the mesh as this node, or as whoever else signs. Throws EACCES where it may not. */
  write(body: Body, signer: Signer = this.#signer): void {
    const written = this.#operations.write(body, signer, Math.floor(Date.now() / 1000));
    // Whoever forgets what it said, and says something else, is taken for two.
    this.keep();
    this.added.emit(written, true);
  }

  /** Takes what another node says; EPROTO for what no member says. */
  receive(message: Uint8Array): Received {
    const received = this.#operations.receive(message);
    if (received.added.length > 0) {
      this.#keepSoon();
      this.added.emit(received.added, false);
    }
    return received;
  }

  /** All that is known is on disk when it returns. Who has not been let in is in no mesh yet. */
  keep(): void {
    if (this.self !== undefined) this.#folder.keep(this.#operations);
  }

  /** Writes what is not on disk yet. */
  async close(): Promise<void> {
    clearTimeout(this.#keeping);
    if (this.#keeping !== undefined) await this.#keepLater();
    await this.#writing;
  }

  /** Others have it, too, and much of it comes at once. */
  #keepSoon(): void {
    if (this.self === undefined) return;
    this.#keeping ??= setTimeout(() => void this.#keepLater(), KEEP_MS);
  }

  #keepLater(): Promise<void> {
    this.#keeping = undefined;
    return this.#writing = this.#writing.then(() => this.#folder.keepLater(this.#operations)).catch((
      thrown,
    ) => this.saveFailed.emit(reasonOf(thrown)));
  }

  hello(): Uint8Array {
    return this.#operations.hello();
  }

  /** Messages with these operations; with all where none are given. */
  tell(operations: Iterable<Operation> = this.#operations): Uint8Array[] {
    return this.#operations.tell(operations);
  }

  /** Messages for one that asks why this node does not connect with it. */
  tellWhy(key: Key): Uint8Array[] {
    return this.#operations.tellWhy(key);
  }
}
