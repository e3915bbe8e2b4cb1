import { Subscribers } from "../../os/mod.ts";
import { errnoOf, NineError, reasonOf } from "../../os/mod.ts";
import {
  accessTo,
  type Body,
  type Key,
  type Member,
  type Membership,
  type Operation,
  type OperationId,
  Operations,
  type Received,
  type SharedVolume,
  type Signer,
  signerOf,
} from "../membership/mod.ts";
import type { MeshFolder } from "./mesh_folder.ts";
import { findMember } from "../../lib/text/mesh_names.ts";

/** Operations from peers are saved after this delay, in one batch. */
const SAVE_MS = 500;
const RETRY_MS = 2000;

/** The mesh's operations, stored in the home. This node's own operation is on disk before any peer hears of it. */
export class StoredMembership {
  readonly #folder: MeshFolder;
  /** Callers must not change them. */
  readonly operations: Operations;
  readonly #signer: Signer;
  readonly secret: string;
  /** The file's damage, for the log. */
  readonly lastError: string | undefined;
  #saving: ReturnType<typeof setTimeout> | undefined;
  #writing: Promise<void> = Promise.resolve();
  /** This node's operations that are in force here, and are announced once they are saved. */
  readonly #unsaved: Operation[] = [];
  #isClosed = false;
  /** The operations could not be saved. It is tried again. */
  readonly saveFailed = new Subscribers<[reason: string]>();
  /** Operations were added, by this node or from a peer. */
  readonly added = new Subscribers<[added: readonly Operation[], isOwn: boolean]>();

  /** Throws ENOENT if the home is in no mesh, unless it is founding one or joining the one with that id. */
  constructor(folder: MeshFolder, joining?: "new" | OperationId) {
    this.#folder = folder;
    this.operations = new Operations(joining === "new" ? undefined : joining);
    const { operations, damage } = folder.operations();
    if (operations.length === 0 && joining === undefined) {
      throw new NineError(
        "ENOENT",
        damage ?? "This data directory is in no mesh: lux9 mesh init NAME founds one",
      );
    }
    let error = damage;
    for (const bytes of operations) {
      try {
        this.operations.add(bytes);
      } catch (thrown) {
        error ??= `An operation of the mesh that was kept is not valid: ${reasonOf(thrown)}`;
      }
    }
    this.lastError = error;
    this.secret = folder.secret();
    this.#signer = signerOf(this.secret);
  }

  get key(): Key {
    return this.#signer.key;
  }

  get membership(): Membership {
    return this.operations.membership;
  }

  /** This node as a member; undefined before it is admitted. */
  get self(): Member | undefined {
    if (this.operations.size === 0) return undefined;
    return this.membership.members.get(this.key) ?? this.operations.annulled(this.key);
  }

  /** The current members, the most senior first. */
  get members(): Member[] {
    return [...this.membership.members.values()].filter(({ removed }) => removed === undefined);
  }

  membersWithAccess(shared: SharedVolume): Member[] {
    return this.members.filter((member) => accessTo(shared, member));
  }

  /** Finds a member by name. Throws ENOENT with the names that exist. */
  named(name: string): Member {
    return findMember(this.members, name);
  }

  /** Signs and adds an operation, by default with this node's key. Throws EACCES if the signer may not. */
  write(body: Body, signer: Signer = this.#signer): void {
    this.writeAll([body], signer);
  }

  /** Writes operations that belong together: they are saved and announced at once. */
  writeAll(bodies: readonly Body[], signer: Signer = this.#signer): void {
    const now = Math.floor(Date.now() / 1000);
    // A node that lost an operation in a crash and signed another in its place would look like a fork.
    for (const body of bodies) this.#unsaved.push(...this.operations.write(body, signer, now));
    try {
      this.save();
    } catch (thrown) {
      if (!this.#folder.exists) throw thrown;
      this.#saveSoon(RETRY_MS);
      // A removed member loses its connections to this node all the same.
      this.added.emit([], true);
      throw new NineError(
        errnoOf(thrown),
        `It holds only on this node, and a restart would undo it: ${
          reasonOf(thrown)
        }. A running node keeps trying to save it`,
      );
    }
  }

  /** Takes a peer's message. Throws EPROTO for an invalid one. */
  receive(message: Uint8Array): Received {
    return this.#keep(this.operations.receive(message));
  }

  /** Takes the bytes of one operation. An invalid one is among `refused`. */
  receiveOne(bytes: Uint8Array): Received {
    return this.#keep(this.operations.receiveOne(bytes));
  }

  #keep(received: Received): Received {
    if (received.added.length > 0) {
      this.#saveSoon();
      this.added.emit(received.added, false);
    }
    return received;
  }

  /** Saves all operations durably. Does nothing before the node is admitted, as the home is in no mesh until then. */
  save(): void {
    if (this.self !== undefined) this.#folder.save(this.operations, this.membership.ruleSet);
    if (this.#unsaved.length > 0) this.added.emit(this.#unsaved.splice(0), true);
  }

  /** Saves the operations that are not on disk yet. */
  async close(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#saving);
    if (this.#saving !== undefined) await this.#saveLater();
    await this.#writing;
  }

  /** Received operations can wait: peers have them too, and they come in bursts. */
  #saveSoon(ms = SAVE_MS): void {
    if (this.self === undefined) return;
    this.#saving ??= setTimeout(() => void this.#saveLater(), ms);
  }

  #saveLater(): Promise<void> {
    this.#saving = undefined;
    // Only `save` uses the home's reserve, and announces this node's operations.
    const save = () =>
      this.#unsaved.length > 0
        ? this.save()
        : this.#folder.saveLater(this.operations, this.membership.ruleSet).catch(() => this.save());
    return this.#writing = this.#writing.then(save).catch((thrown) => {
      this.saveFailed.emit(reasonOf(thrown));
      if (!this.#isClosed) this.#saveSoon(RETRY_MS);
    });
  }

  /** Packs these operations, by default all, into messages. */
  tell(operations: Iterable<Operation> = this.operations): Uint8Array[] {
    return this.operations.tell(operations);
  }
}
