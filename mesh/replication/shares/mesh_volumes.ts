import { guestRole } from "../../../policies/mod.ts";
import { setTimeout as sleep } from "node:timers/promises";
import { NineError, reasonOf, type RequestContext } from "../../../9p/mod.ts";
import {
  accessTo,
  type AttestationLevel,
  type Count,
  type Key,
  type Member,
  type OperationId,
  type SharedVolume,
  shareName,
  unsharing,
  volumeKeyStatement,
} from "../../membership/mod.ts";
import type { PeerStream } from "../../network/connections/mod.ts";
import { copyKey } from "../../../state/record/mod.ts";
import type { ContentsChoice } from "../../../state/worker/mod.ts";
import { chooseContents, takenWork, workOf } from "../anti_entropy/mod.ts";
import type { MeshPart, RunningMesh } from "../../runtime/mod.ts";
import { DeclaredShares } from "./declared_shares.ts";
import { DeclaredSubscriptions, type Subscription } from "./declared_subscriptions.ts";
import { isCopyHere, PendingVolume, type Wanted } from "./pending_volume.ts";
import { HeadsGossip } from "./heads_gossip.ts";
import { MeshVolume } from "./mesh_volume.ts";
import type { CopyStatus, VolumeStatus } from "./status.ts";
import { Transfers } from "./transfers.ts";
import type { VolumeHost } from "./volume_host.ts";
import { slowdown } from "../../../lib/time/slowdown.ts";
import { findShare } from "../../../lib/text/mesh_names.ts";
import {
  changedTerms,
  checkMayShare,
  checkMaySubscribe,
  shareStatus,
  type TermsChange,
} from "./share_terms.ts";
import { formerTerms } from "./former_terms.ts";

const GATHER_MS_PER_MEMBER = 40;
const GATHER_MS_MIN = 1000;

const OPENING_MS = 5000;
const LOOK_MS = 100;

export interface MeshVolumesOptions {
  readonly mesh: RunningMesh;
  readonly host: VolumeHost;
  /** Whether a member has attested at that level. `changed` is called when an answer changes. */
  meets(member: Key, level: AttestationLevel): boolean;
  /** Called for a failure in the background. `about` is a member's name, or "mesh". */
  onError(about: string, reason: string): void;
}

/** The volumes that the mesh shares, and this node's open and pending replicas of them. */
export class MeshVolumes implements MeshPart {
  readonly declared = new DeclaredSubscriptions({
    shareOf: (volume) => this.#named(volume).id,
    fulfil: (subscription) => this.#fulfil(subscription),
  });
  readonly shares: DeclaredShares = new DeclaredShares({
    mesh: () => this.#mesh,
    holderOf: (written) => this.#host.holderOf(written),
    volumeId: async (name) =>
      this.#host.has(name) ? String((await this.#host.store(name)).index.meta("volume")) : undefined,
    subscribe: (volume, as) => this.subscribe({ volume, as }),
    report: (message) => console.error(`lux9: ${message}`),
    share: (one) =>
      this.share(
        one.volume,
        { with: one.with ?? null, readOnly: one.readOnly ?? false, require: one.require ?? null },
        { isDeclared: true },
      ),
  });
  readonly #options: MeshVolumesOptions;
  #gathering: ReturnType<typeof setTimeout> | undefined;
  readonly #mesh: RunningMesh;
  readonly #host: VolumeHost;
  readonly #open = new Map<OperationId, MeshVolume>();
  readonly #pending = new Map<OperationId, PendingVolume>();
  /** The last `taken` operation that this node wrote for each share. */
  readonly #takenAnnounced = new Map<OperationId, string>();
  readonly #transfers = new Map<OperationId, Transfers>();
  readonly #heads: HeadsGossip;
  #isClosed = false;

  constructor(options: MeshVolumesOptions) {
    this.#options = options;
    this.#mesh = options.mesh;
    this.#host = options.host;
    this.#heads = new HeadsGossip({
      mesh: options.mesh,
      recipientsOf: (id) => this.#open.get(id)?.recipients ?? [],
      onHeads: (author, { share, has }) => this.#open.get(share)?.gossiped(author, has),
      onError: (reason) => options.onError("mesh", reason),
    });
    this.#tellPolicies();
  }

  /**
   * Shares a volume of this node, or changes the named terms of its share. A declared share is not refused for a denial,
   * because the same edit of its entry may take the volume from another node.
   */
  async share(name: string, change: TermsChange, { isDeclared = false } = {}): Promise<void> {
    const { kept } = this.#mesh;
    const store = await this.#host.store(name);
    const checkShare = isDeclared ? undefined : await this.#host.shareCheck?.();
    const volume = String(store.index.meta("volume"));
    const before = this.#volumesHere.find(([, own]) => own.name === name)?.[0];
    const present = before === undefined ? undefined : kept.membership.volumes.get(before);
    const last = present ?? formerTerms(kept, volume);
    const { others, isReadOnly, require } = changedTerms(last, change, (node) => kept.named(node).key);
    // Writing a list again would end the open invitations of guests.
    if (
      present && change.with === undefined && isReadOnly === present.isReadOnly && require === present.require
    ) {
      if (!isDeclared) checkMayShare(kept.membership, kept.self!, present);
      return;
    }
    const guest = kept.members.find(({ key, only }) =>
      only && only.share !== before && others?.includes(key)
    );
    if (guest) {
      throw new NineError(
        "EINVAL",
        `${guest.name} is a guest of another volume: leave it out, or revoke it and invite it as a member`,
      );
    }
    const terms = { sharer: kept.key, ...present, with: others && new Set(others), isReadOnly };
    checkShare?.(name, this.#accessesTo(terms));
    this.#claim(copyKey(store.index.meta("secret") as Uint8Array));
    kept.write({
      kind: "share",
      volume,
      name: shareName(kept.membership, name, before),
      isReadOnly,
      ...others !== undefined && { with: others },
      ...require && { require },
      ...before !== undefined && { changes: before },
    });
    if (before !== undefined) return;
    const { id } = [...kept.membership.volumes.values()].findLast((one) =>
      one.volume === volume && one.sharer === kept.key
    )!;
    this.#want(id, { name, contents: "whole" });
  }

  /** Throws if a node that is invited with this role, or as the guest of one share, would get round a denial of the policies. */
  async checkInvitation(role: string, only: OperationId | undefined): Promise<void> {
    if (role === "relay" || role === "vault") return;
    const { volumes } = this.#mesh.kept.membership;
    const accesses = new Map(this.#volumesHere.flatMap(([id, { name }]) => {
      const shared = volumes.get(id);
      if (!shared || (only ? id !== only : shared.with !== undefined)) return [];
      return [[name, role === "reader" || shared.isReadOnly ? "read" as const : "write" as const]];
    }));
    await this.#host.checkNewcomer?.(only ? guestRole(role) : role, accesses);
  }

  /** The replicas stay, but are no longer synchronized. */
  unshare(name: string): void {
    this.#mesh.kept.write(unsharing(this.#mesh.kept.membership, this.#named(name)));
  }

  /** Makes another member the owner of a share, which keeps its name and terms. */
  handOver(name: string, node: string): void {
    const { kept, versions } = this.#mesh;
    const share = this.find(name);
    const { key, role } = kept.named(node);
    if (role !== "admin" && role !== "member") {
      throw new NineError(
        "EINVAL",
        `Only a member or an admin can own a share, and ${node} is neither: see lux9 mesh role`,
      );
    }
    if (key === share.sharer) return;
    versions.checkAllUpgraded("Handing over a share");
    kept.write({ kind: "hand-over", share: share.id, member: key });
  }

  /** The share that a user means by this name, which may be that of its replica here. */
  find(typed: string): SharedVolume {
    const { kept: { membership: { volumes } }, settings: { copies } } = this.#mesh;
    const shares = [...volumes.values()].map(({ id, name, sharer }) => ({
      id,
      name,
      sharer: this.#mesh.nameOf(sharer),
      here: copies[id],
    }));
    return volumes.get(findShare(shares, typed).id)!;
  }

  /** Starts the first copy, and does not wait for it. `merge` is the new name of a local volume that is in the way. */
  async subscribe(
    subscription: Subscription & { merge?: string; namesFirst?: boolean; isThin?: boolean },
    by?: RequestContext,
  ): Promise<void> {
    const shared = this.#named(subscription.volume);
    const own = this.#mesh.settings.copies[shared.id];
    if (own !== undefined && subscription.isThin && !this.#host.has(own.name)) {
      // The first copy begins again.
      return this.#want(shared.id, { ...own, isThin: true }, () => this.#close(shared.id));
    }
    if (own !== undefined) {
      throw new NineError("EEXIST", `This node has ${shared.name} already, as its volume ${own.name}`);
    }
    checkMaySubscribe(this.#mesh.kept.membership, this.#mesh.kept.self!, shared);
    const { as: name = shared.name, contents = "whole" } = subscription;
    this.#host.checkName(name);
    const isHere = await isCopyHere(this.#host, name, shared.volume);
    if (!isHere && shared.holders.size === 0) {
      throw new NineError(
        "ENOENT",
        `No node has a replica of ${shared.name} any more. Run lux9 subscribe ${shared.name} on one that kept or restored its files, ` +
          `or lux9 unshare ${shared.name} on an admin. If a vault has it, lux9 vault restore brings it back`,
      );
    }
    if (isHere) await this.#applyToCopy(name, subscription);
    const [place] = isHere ? [] : await this.#host.makeRoom(name, subscription.merge, by);
    const at = subscription.at ?? place;
    this.#want(shared.id, {
      name,
      contents,
      isPaused: subscription.paused,
      isReceiveOnly: subscription.receiveOnly,
      ...at !== undefined && { at },
      ...subscription.namesFirst && { namesFirst: true },
      ...subscription.isThin && { isThin: true },
    });
  }

  /**
   * Makes the replica whole or on demand, which frees its contents. With `ifKept`, throws EBUSY unless another node has them
   * all.
   */
  async choose(name: string, contents: ContentsChoice, { ifKept }: { ifKept: boolean }): Promise<void> {
    await this.#choose(name, contents, ifKept ? "if-kept" : true);
    await this.#host.redeclare(name, { contents });
  }

  /** Pauses or resumes the replica, or makes it refuse or accept local changes. */
  async setMode(name: string, mode: Pick<Subscription, "paused" | "receiveOnly">): Promise<void> {
    const { id } = this.#named(name);
    if (this.#mesh.settings.copies[id] === undefined) {
      throw new NineError("ENOENT", `This node has no replica of ${name}: lux9 subscribe ${name} makes one`);
    }
    // First, as a declaration that could not be edited would undo the change at the next start.
    await this.#host.redeclare(name, mode);
    this.#setMode(id, mode);
  }

  #setMode(id: OperationId, { paused, receiveOnly }: Pick<Subscription, "paused" | "receiveOnly">): void {
    const own = this.#mesh.settings.copies[id];
    if (own === undefined) return;
    const isPaused = paused ?? !!own.isPaused;
    const isReceiveOnly = receiveOnly ?? !!own.isReceiveOnly;
    if (isPaused === !!own.isPaused && isReceiveOnly === !!own.isReceiveOnly) return;
    this.#want(id, { ...own, isPaused, isReceiveOnly }, () => {
      const copy = this.#open.get(id);
      if (copy !== undefined) copy.store.isReceiveOnly = isReceiveOnly;
      // A pending replica starts again with the new mode. A first copy resumes where it was.
      else this.#close(id);
    });
  }

  async #choose(name: string, contents: ContentsChoice, evicts: boolean | "if-kept"): Promise<void> {
    const { id } = this.#named(name);
    const own = this.#mesh.settings.copies[id];
    if (own === undefined) throw new NineError("ENOENT", `This node has no replica of ${name}`);
    if (!this.#host.has(own.name)) {
      // The first copy begins again.
      return this.#want(id, { ...own, contents }, () => contents !== own.contents && this.#close(id));
    }
    const copy = await this.#opened(id);
    if (copy === undefined) {
      throw new NineError("EAGAIN", `The replica of ${name} is not open: see lux9 mesh status`);
    }
    const choose = () => copy.choose(contents, contents === "on-demand" && evicts !== false);
    if (contents === "whole" || evicts !== "if-kept") await choose();
    else if (!await copy.ifKeptElsewhere(choose)) {
      throw new NineError("EBUSY", `No other node is known to have all of ${name}`);
    }
    if (this.#open.has(id)) this.#want(id, { ...own, contents });
  }

  /** `drop` deletes the replica. With `ifKept` as well, throws EBUSY unless another node has all its changes and contents. */
  async unsubscribe(
    name: string,
    how: { drop: boolean; ifKept: boolean },
    by: RequestContext,
  ): Promise<void> {
    const { id } = this.#named(name);
    const own = this.#mesh.settings.copies[id];
    if (own === undefined) throw new NineError("ENOENT", `This node has no replica of ${name}`);
    if (!how.drop) {
      this.#release(id);
      return await this.#host.redeclare(name, undefined);
    }
    const drop = async () => {
      this.#release(id);
      await this.#host.drop(own.name, by);
      await this.#host.redeclare(name, undefined);
    };
    // A first copy that is still arriving has no changes of its own.
    if (!how.ifKept || !this.#host.has(own.name)) return await drop();
    const copy = await this.#opened(id);
    if (await this.#host.hasLocalFiles(own.name) || !await copy?.ifKeptElsewhere(drop)) {
      throw new NineError("EBUSY", `No other node is known to have all of ${name}`);
    }
  }

  /** The version vector of a member's records in the open replicas: these stay valid after its removal. */
  countsOf(member: Key): Count[] {
    const authors = [...this.#open.values()].flatMap(({ store }) => store.index.authors());
    return workOf(this.#mesh.kept.membership, member, authors);
  }

  changed(): void {
    if (this.#isClosed) return;
    this.#tellPolicies();
    for (const [id, wanted] of this.#volumesHere) {
      if (this.#accessTo(id) !== undefined) this.#start(id, wanted);
      else this.#detach(id);
    }
    for (const copy of this.#open.values()) copy.renew();
    this.#announceTaken();
    this.declared.retry();
    this.shares.retry();
  }

  /** Each arrival moves the tree of holders, and new branches are dialled. So an overloaded node gathers arrivals. */
  met(): void {
    const gatherMs = (slowdown.factor - 1) * GATHER_MS_PER_MEMBER * this.#options.mesh.kept.members.length;
    if (gatherMs < GATHER_MS_MIN) {
      this.changed();
      return;
    }
    this.#gathering ??= setTimeout(() => {
      this.#gathering = undefined;
      this.changed();
    }, gatherMs).unref();
  }

  lost(): void {
    this.changed();
  }

  take({ kind, duplex }: PeerStream, member: Member): boolean {
    const copy = kind.startsWith("sync ") ? this.#open.get(kind.slice("sync ".length)) : undefined;
    copy?.meet(member, duplex).catch((thrown) => this.#options.onError(member.name, reasonOf(thrown)));
    return copy !== undefined;
  }

  status(isPassive = false): Promise<VolumeStatus[]> {
    const { membership, self } = this.#mesh.kept;
    return Promise.all([...membership.volumes.values()].map(async (shared) => ({
      ...shareStatus(membership, self, shared),
      ...await this.#here(shared.id, isPassive),
    })));
  }

  /** The open replica with that local name. */
  copyOf(name: string): MeshVolume | undefined {
    return this.#volumesHere.flatMap(([id, own]) => own.name === name && this.#open.get(id) || [])[0];
  }

  /** Whether a member meets the share's requirement. The sharer has the data anyway, and need not. */
  isAttested(id: OperationId, member: Key): boolean {
    const { require, sharer } = this.#mesh.kept.membership.volumes.get(id) ?? {};
    return require === undefined || member === sharer || this.#options.meets(member, require);
  }

  /** The status of a member's replicas, by the volume's name. */
  async copiesWith(node: string): Promise<Record<string, CopyStatus>> {
    return Object.fromEntries(
      (await this.status()).flatMap(({ name, here }) =>
        here?.copies.filter((copy) => copy.node === node).map((copy) => [name, copy]) ?? []
      ),
    );
  }

  close(): void {
    this.#isClosed = true;
    this.#heads[Symbol.dispose]();
    this.declared.set([]);
    this.shares.close();
    for (const id of [...this.#open.keys(), ...this.#pending.keys()]) {
      if (this.#accessTo(id) === undefined) this.#detach(id);
      else this.#close(id);
    }
  }

  /** Announces records that were accepted here from members who have since lost the right to write. */
  #announceTaken(): void {
    const { kept } = this.#mesh;
    for (const [id, { store }] of this.#open) {
      const shared = kept.membership.volumes.get(id);
      if (shared === undefined) continue;
      const [taken] = takenWork(kept.membership, shared, kept.key, store.index.authors());
      // Repeating it would not help, and a key may sign only a limited number of operations.
      if (taken === undefined || this.#takenAnnounced.get(id) === JSON.stringify(taken)) continue;
      this.#takenAnnounced.set(id, JSON.stringify(taken));
      // Writing calls `changed`, which goes on with the other volumes.
      return kept.write(taken);
    }
  }

  get #volumesHere(): [OperationId, Wanted][] {
    return Object.entries(this.#mesh.settings.copies);
  }

  /** A volume is being removed from this node. The other members keep their replicas. */
  removed(name: string): void {
    for (const [id, own] of this.#volumesHere) {
      // An unrelated volume of that name may be making room for a pending replica.
      if (own.name === name && this.#open.has(id)) this.#release(id);
    }
  }

  /** A declaration never frees contents. Its `as` counts only for a new replica. */
  async #fulfil(subscription: Subscription): Promise<void> {
    const { volume, contents, paused = false, receiveOnly = false } = subscription;
    const { id } = this.#named(volume);
    const own = this.#mesh.settings.copies[id];
    if (own === undefined) return await this.subscribe(subscription);
    this.#setMode(id, { paused, receiveOnly });
    await this.checkDeclaration(subscription);
    if (contents !== undefined && contents !== own.contents) await this.#choose(volume, contents, false);
  }

  /** Throws if the declaration contradicts the copy's bound. */
  async checkDeclaration({ volume, contents }: Subscription): Promise<void> {
    const shared = [...this.#mesh.kept.membership.volumes.values()].find(({ name }) => name === volume);
    const own = shared && this.#mesh.settings.copies[shared.id];
    if (
      own && contents === "whole" && this.#host.has(own.name) &&
      (await this.#host.store(own.name)).cache.isBounded
    ) {
      throw new NineError(
        "EINVAL",
        `lux9.yaml says "contents: whole", and this replica has a cache limit: remove that key, or run lux9 volume cache ${own.name} none`,
      );
    }
  }

  /** Ends the subscription. The replica stays as an ordinary volume. */
  #release(id: OperationId): void {
    const { kept } = this.#mesh;
    const { [id]: _, ...copies } = this.#mesh.settings.copies;
    this.#mesh.settings = { ...this.#mesh.settings, copies };
    this.#open.get(id)?.store.allow(undefined);
    this.#detach(id);
    this.#transfers.delete(id);
    if (kept.membership.volumes.get(id)?.holders.has(kept.key)) {
      kept.write({ kind: "copy", share: id, isHeld: false });
    }
  }

  /** Applies a subscription's options to a replica that is left from an earlier subscription. */
  async #applyToCopy(name: string, { at, contents }: Subscription): Promise<void> {
    const places = this.#host.placesOf(name);
    if (at !== undefined && places.length > 0 && !places.includes(at)) {
      throw new NineError(
        "EEXIST",
        `The volume ${name} is at ${
          places[0]
        } already: leave out --at, or name ${at} under "mounts" in lux9.yaml`,
      );
    }
    if (contents !== undefined) await chooseContents(await this.#host.store(name), contents);
  }

  /** The open replica. Waits briefly for a pending one, as just after the node's start. */
  async #opened(id: OperationId): Promise<MeshVolume | undefined> {
    for (let ms = 0; this.#pending.has(id) && ms < OPENING_MS; ms += LOOK_MS) await sleep(LOOK_MS);
    return this.#open.get(id);
  }

  async #here(id: OperationId, isPassive: boolean): Promise<Pick<VolumeStatus, "here">> {
    const own = this.#mesh.settings.copies[id];
    if (own === undefined) return {};
    const copy = this.#open.get(id);
    const { reason, progress, isStalled } = this.#pending.get(id) ?? {};
    const hasLocalFiles = copy !== undefined && await this.#host.hasLocalFiles(own.name);
    const report = await copy?.status(isPassive);
    const isWhole = report !== undefined && report.bytesAll === undefined;
    return {
      here: {
        name: own.name,
        at: this.#host.placesOf(own.name),
        ...report ?? { copies: [] },
        ...hasLocalFiles && { hasLocalFiles },
        ...own.isPaused && { isPaused: true },
        ...own.isReceiveOnly && { isReceiveOnly: true },
        transfers: this.#transfers.get(id)?.list() ?? [],
        state: this.#accessTo(id) === undefined ? "alone" : isWhole ? "whole" : "arriving",
        ...(reason ?? copy?.concern) !== undefined && { reason: reason ?? copy?.concern },
        ...isStalled && { isStalled },
        ...progress !== undefined && { bytes: progress.bytes, bytesAll: progress.bytesAll },
      },
    };
  }

  /** This node's access to a shared volume; undefined for none. */
  #accessTo(id: OperationId): ReturnType<typeof accessTo> {
    const { membership, self } = this.#mesh.kept;
    const shared = membership.volumes.get(id);
    return shared && self && accessTo(shared, self);
  }

  /** Saves a replica's settings, and applies them. `onSaved` runs in between, so that nothing changes on a full disk. */
  #want(id: OperationId, wanted: Wanted, onSaved?: () => void): void {
    // The node may have left the mesh while a declared subscription was being prepared.
    if (this.#isClosed) return;
    const { settings } = this.#mesh;
    this.#mesh.settings = { ...settings, copies: { ...settings.copies, [id]: wanted } };
    onSaved?.();
    this.changed();
  }

  #start(id: OperationId, wanted: Wanted): void {
    if (this.#open.has(id) || this.#pending.has(id)) return;
    const onError = (about: string, reason: string) =>
      this.#options.onError(about, `The volume ${wanted.name}: ${reason}`);
    const transfers = this.#transfers.get(id) ?? new Transfers();
    this.#transfers.set(id, transfers);
    const coming = new PendingVolume({
      ...this.#options,
      id,
      wanted,
      transfers,
      onError,
      claim: (secret) => this.#claim(copyKey(secret)),
      onOpen: (store) => {
        const { kept } = this.#mesh;
        if (!kept.membership.volumes.get(id)?.holders.has(kept.key)) {
          kept.write({ kind: "copy", share: id, isHeld: true });
        }
        if (this.#pending.get(id) !== coming) return;
        const maySync = ({ key, name }: Member) =>
          this.isAttested(id, key) && this.#host.maySync(name, wanted.name);
        const isPaused = () => this.#mesh.settings.copies[id]?.isPaused === true;
        const copy = new MeshVolume({
          id,
          mesh: this.#mesh,
          store,
          transfers,
          isPaused,
          maySync,
          onError,
          folders: async () => await this.#host.foldersOf?.(wanted.name) ?? [],
          onLocalChange: (has) => this.#heads.publish({ share: id, has }),
        });
        this.#open.set(id, copy);
        this.#pending.delete(id);
        copy.renew();
        this.declared.retry();
      },
    });
    this.#pending.set(id, coming);
    coming.run().catch((thrown) => onError("mesh", reasonOf(thrown)));
  }

  #tellPolicies(): void {
    const { kept } = this.#mesh;
    const { members, volumes } = kept.membership;
    this.#host.setMesh({
      roles: new Map(
        kept.members.map((
          { name, role, only },
        ) => [name, only ? guestRole(only.mayWrite ? "member" : "reader") : role]),
      ),
      names: new Set(members.values().flatMap(({ name, formerNames = [] }) => [name, ...formerNames])),
      shared: new Map(this.#volumesHere.map(([id, { name }]) => [name, this.#accessesTo(volumes.get(id))])),
    });
  }

  /** The access of each other member that has one, by its name. */
  #accessesTo(terms: Parameters<typeof accessTo>[0] | undefined): Map<string, "read" | "write"> {
    const { kept } = this.#mesh;
    return new Map(kept.members.flatMap((member) => {
      const access = terms && member.key !== kept.key && accessTo(terms, member);
      return access ? [[member.name, access] as const] : [];
    }));
  }

  /** Closes a replica that is on its own from now on. It receives nothing, so it accepts local changes again. */
  #detach(id: OperationId): void {
    const copy = this.#open.get(id);
    if (copy !== undefined) copy.store.isReceiveOnly = false;
    this.#close(id);
  }

  #close(id: OperationId): void {
    this.#pending.get(id)?.stop();
    this.#pending.delete(id);
    this.#open.get(id)?.close();
    this.#open.delete(id);
  }

  /** Claims a volume key, so that the records signed with it count as this member's. */
  #claim({ publicKey, sign }: ReturnType<typeof copyKey>): void {
    const { kept } = this.#mesh;
    const key = publicKey.toHex();
    if (kept.membership.volumeKeys.get(key) === kept.key) return;
    const proof = sign(volumeKeyStatement(kept.membership.id, kept.key));
    kept.write({ kind: "volume-keys", keys: [{ key, proof }] });
  }

  /** The shared volume of that name. Throws ENOENT with the names that exist. */
  #named(name: string): SharedVolume {
    const volumes = [...this.#mesh.kept.membership.volumes.values()];
    const found = volumes.find((one) => one.name === name);
    if (found !== undefined) return found;
    const names = volumes.map(({ name }) => name).join(", ");
    throw new NineError(
      "ENOENT",
      `The mesh shares no volume ${JSON.stringify(name)}; it shares ${names || "none"}`,
    );
  }
}
