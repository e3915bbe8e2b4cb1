import { fetchesByItself } from "../../../../lib/contents/mod.ts";
import { signingKey } from "../../../../lib/signing/mod.ts";
import { type Claim, claimOf, type Head, type Memory, paperSuspects } from "../../head/mod.ts";
import { Objects, type OpenVault } from "../../objects/mod.ts";
import type { Archiver } from "../archiver/archiver.ts";
import type { UpdateHost, UpdateJob } from "./update_job.ts";

/** The facts and open resources that the steps of one update share. */
export class UpdateState implements AsyncDisposable {
  vault: OpenVault | undefined;
  /** The catalog has the parts of two heads, and may name packs that are gone. */
  hasMergedCatalog = false;
  readonly objects: Objects;
  readonly keys: string[];
  readonly mayWrite: boolean;
  /** This node is a guest in somebody else's vault, so it at most adds changes. */
  isGuest = false;
  memory: Memory;
  /** The head must be written even if nothing else has changed. */
  isHeadDue = false;
  /** The vault's present state is unusable, and this node's last trusted head stands in for it. */
  isRebuilt = false;
  archiver: Archiver | undefined;
  /** A head that this update does not go on from, and whose restore points it keeps. */
  passedOver: { readonly head: Head; readonly isForeign: boolean } | undefined;

  constructor(readonly job: UpdateJob, readonly host: UpdateHost) {
    this.objects = new Objects(host.store, job.work);
    this.keys = job.secrets.map((secret) => signingKey(secret).publicKey.toHex());
    this.mayWrite = !job.isReadOnly && (job.members?.writers.includes(this.keys[0]) ?? true);
    this.memory = job.memory;
  }

  get isWritingMember(): boolean {
    return this.mayWrite && !this.job.members?.guests?.includes(this.keys[0]);
  }

  get isCache(): boolean {
    return this.job.volume.isBounded || typeof this.job.claim === "object";
  }

  mayCheckpoint(head: Head): boolean {
    // Before format 3, a checkpoint replaces the vault's history with that of its writer.
    if (this.isGuest && !head.archive) return false;
    return this.mayWrite &&
      (fetchesByItself(this.job.volume) || this.isCache || head.checkpoint === undefined);
  }

  claim(head: Head | undefined): Claim | undefined {
    return claimOf(head, this.job.volume.incarnation);
  }

  hasLostClaim(head: Head): boolean {
    return this.claim(this.memory.head) !== undefined && (this.claim(head)?.isStale ?? !this.claim(head));
  }

  async remember(changes: Partial<Memory>): Promise<void> {
    const memory = { ...this.memory, ...changes };
    const { members, papers = { hasRetired: false }, replacesPaper, paper } = this.job;
    if (memory.head && this.isWritingMember && (members || memory.paperSuspects)) {
      const known = replacesPaper ? { ...papers, own: paper } : papers;
      memory.paperSuspects = paperSuspects(memory.head, this.memory, members?.guests ?? [], known);
    }
    if (JSON.stringify(memory) !== JSON.stringify(this.memory)) {
      await this.host.remember(this.memory = memory);
    }
  }

  async removeUncommitted(): Promise<void> {
    if (this.vault?.isInDoubt === false) await this.remember({ isFreeing: undefined });
    // A pack that is still on its way would arrive after its removal. Its failure is the update's, or follows from that.
    await this.objects.written().catch(() => {});
    for (const name of this.objects.uncommitted) await this.host.store.remove(name);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.archiver?.[Symbol.dispose]();
    await this.vault?.[Symbol.asyncDispose]();
  }
}
