import { createHash } from "node:crypto";
import { NineError, reasonOf } from "../../../../os/mod.ts";
import { signingKey } from "../../../../lib/signing/mod.ts";
import { identityOf } from "../../format/mod.ts";
import {
  checkNoOtherSource,
  type Claim,
  claimOf,
  guestRefusal,
  type Head,
  longestRetention,
  mayAdminister,
  type Memory,
  paperSuspects,
  regression,
  unreadyNodes,
  withoutGuestSettings,
} from "../../head/mod.ts";
import { writeCheckpoint } from "../checkpoint.ts";
import { admit } from "../conversation.ts";
import { mergeState } from "./merge_state.ts";
import { mayHaveForked, unmergedAt } from "./rollback.ts";
import { type Outcome, runSession } from "../session.ts";
import { sweep } from "../../store/mod.ts";
import {
  checkNoOlderWriter,
  olderWriters,
  unitedCatalog,
  withClaim,
  withClaimsOf,
  without,
} from "../claims.ts";
import { CatalogIndex, Damaged, findHead, type FoundHead, Objects, OpenVault } from "../../objects/mod.ts";
import { ArchiveTable } from "../../archive/mod.ts";
import { Archiver } from "../archiver.ts";
import type { UpdateHost, UpdateJob } from "./update_job.ts";
import {
  continued,
  hasPaperKeyOf,
  hasUnwantedChanges,
  isCheckpointDue,
  isTrusted,
  mayGetFormat4,
  newHead,
} from "./update_rules.ts";

/** After a longer exchange, the state with which it began gets a restore point of its own. */
const LONG_EXCHANGE_MS = 10_000;
const SESSIONS_MAX = 6;
const SERIALS_UNSEEN_MAX = 10_000_000;
/** Equals no digest of snapshots, so a checkpoint is due. */
const SNAPSHOTS_UNKNOWN = "unknown";
const UNTRUSTED = "The vault was last changed by a node that may not change the volume now";

/** Brings a replica and a locked vault to the same state, and repairs the vault if the replica can. */
export async function update(job: UpdateJob, host: UpdateHost): Promise<void> {
  const identities = [...job.secrets.map(identityOf), ...job.paperKey ? [job.paperKey] : []];
  if (job.audit === Infinity) CatalogIndex.remove(job.work);
  await using run = new Update(job, host);
  try {
    await run.run(await findHead(host.store, identities));
  } catch (thrown) {
    // On a full disk, each attempt would otherwise leave less room for the next.
    await run.removeUncommitted().catch(() => {});
    // SQLITE_CORRUPT. The table is only a copy, which the next update builds again.
    if ((thrown as { errcode?: number }).errcode === 11 || thrown instanceof SyntaxError) {
      ArchiveTable.remove(job.work);
    }
    throw thrown;
  }
}

class Update implements AsyncDisposable {
  #vault: OpenVault | undefined;
  /** The catalog has the parts of two heads, and may name packs that are gone. */
  #isUnited = false;
  readonly #objects: Objects;
  readonly #keys: string[];
  readonly #mayWrite: boolean;
  /** This node is a guest in somebody else's vault, so it at most adds changes. */
  #isGuest = false;
  #memory: Memory;
  /** The head must be written even if nothing else has changed. */
  #isHeadDue = false;
  /** The vault's present state is unusable, and this node's last trusted head stands in for it. */
  #isRebuilt = false;
  #archiver: Archiver | undefined;
  /** A head that this update does not go on from, and whose restore points it keeps. */
  #passedOver: { readonly head: Head; readonly isForeign: boolean } | undefined;

  constructor(readonly job: UpdateJob, readonly host: UpdateHost) {
    this.#objects = new Objects(host.store, job.work);
    this.#keys = job.secrets.map((secret) => signingKey(secret).publicKey.toHex());
    this.#mayWrite = !job.isReadOnly && (job.members?.writers.includes(this.#keys[0]) ?? true);
    this.#memory = job.memory;
  }

  async run(found: FoundHead): Promise<void> {
    const { job } = this;
    const seen = this.#memory.head;
    const starting = await this.#startingHead(found);
    await this.#checkRights(starting);
    const overrules = hasUnwantedChanges(job, starting);
    let head = this.#withSource(this.#withOwnFacts(await this.#withClaims(starting, seen)), overrules);
    // The next head may take over packs and points from either of these.
    if (seen?.format === 4 || found.opened?.head.format === 4) head = { ...head, format: 4 };
    // A vault with older states gets its restore points first.
    if (head.archive || !head.checkpoint) head = this.#withFormat(head, !seen && !found.opened);
    const readers = this.#readersFor(head);
    const digest = readersDigest(readers);
    const paper = job.replacesPaper ? job.paper! : head.paper;
    if (paper !== head.paper && !this.#mayWrite) {
      throw new NineError(
        "EACCES",
        "This node only reads the volume, so it cannot replace the paper key: run this on a node that may change the volume",
      );
    }
    const isRekeyed = paper !== head.paper ||
      digest !== readersDigest(head.readers) && digest !== this.#memory.readers;
    this.#isHeadDue ||= isRekeyed;
    const isShared = job.members && true;
    const vault = this.#vault = new OpenVault(this.#objects, { ...head, paper, readers, isShared }, {
      secret: job.secrets[0],
      key: this.#keys[0],
      onCommit: (head, headName) => {
        this.#isHeadDue = false;
        return this.#remember({ head, headName, readers: digest });
      },
    });
    // A first upload that is interrupted goes on without the command that knew the paper key.
    if (head.serial === 0 && !this.#passedOver) await vault.commit({});
    if (job.onlyBegins) return;
    // A long rebuild writes heads that name lost objects. If it is interrupted, the next update must not rely on them.
    if (this.#isRebuilt || this.#isUnited) await this.#remember({ damaged: this.#memory.damaged ?? [] });
    const audit = job.audit ?? (this.#memory.damaged ? 0 : undefined);
    const unused = audit === undefined
      ? undefined
      : await vault.audit(audit, new Set([...this.#memory.damaged ?? [], ...head.damaged ?? []]));
    if (audit === undefined) {
      for (const name of head.damaged ?? []) this.#objects.damage.set(name, "missing");
    }
    // With the catalog here, a claim outlasts a vault that loses this head.
    if (this.#claim(head)) await vault.chunks();
    if (this.#mayWrite) await this.#openArchive(vault);
    if (overrules) await this.#overrule(vault);
    if (job.prunes && !this.#archiver) {
      throw new NineError(
        "EPROTO",
        "The vault keeps no restore points yet: lux9 vault ls names the step to take",
      );
    }
    // A rebuild may fail, and the objects of the head that is still in force are not known here.
    if (
      unused && this.#mayWrite && !this.#isRebuilt && !this.#passedOver && this.#objects.damage.size === 0 &&
      !head.claims?.some(({ isStale }) => isStale)
    ) {
      await sweep(this.host.store, unused);
    }
    const by = found.opened?.by;
    const isEven = !this.#isRebuilt && !overrules && head.checkpoint !== undefined &&
      await this.#exchange(vault, by !== undefined && job.members?.writers.includes(by) ? by : undefined);
    await this.#remember({ unmerged: undefined });
    await this.#finish(vault, isEven);
    await this.#remember({
      wasSource: job.isSource || undefined,
      readers: digest,
      damaged: undefined,
      isFreeing: undefined,
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#archiver?.[Symbol.dispose]();
    await this.#vault?.[Symbol.asyncDispose]();
  }

  async removeUncommitted(): Promise<void> {
    if (this.#vault?.isInDoubt === false) await this.#remember({ isFreeing: undefined });
    for (const name of this.#objects.uncommitted) await this.host.store.remove(name);
  }

  /** The head with this node's mark as the source of a backup folder, or without a mark. */
  #withSource(head: Head, overrules: boolean): Head {
    const { isSource, takesOver, node, volume: { incarnation } } = this.job;
    const hasTakenOver = takesOver || head.source?.key === this.#keys[0] && head.source.hasTakenOver;
    const source = isSource ? { key: this.#keys[0], incarnation, node, hasTakenOver } : undefined;
    this.#isHeadDue ||= source?.incarnation !== head.source?.incarnation;
    if (!overrules) return { ...head, source };
    // As a reader, an older release would store its changes again after each update. A claimant needs its contents.
    const hasOtherClaims = head.claims?.some(({ by }) => by !== incarnation);
    return { ...head, source, writers: [], readers: hasOtherClaims ? head.readers : [] };
  }

  /** Prepares the checkpoint that replaces another machine's state with that of the backup folder. */
  async #overrule(vault: OpenVault): Promise<void> {
    const text = "Another machine has stored changes in this backup, which were not applied here";
    const advice =
      "To sync the two machines, run lux9 vault add VOLUME VAULT --two-way here, and then add the vault there again";
    if (!this.#mayCheckpoint(vault.head)) throw new NineError("EPERM", `${text}. ${advice}`);
    // An intermediate head would put this node's mark on the other machine's records.
    vault.savesProgress = false;
    this.#archiver?.distrustLaterPoints();
    const kept = this.#archiver ? ", and lux9 vault history lists the other states as untrusted" : "";
    await this.host.notice(`${text}. This machine's folder becomes the latest state again${kept}. ${advice}`);
  }

  /** Notes whether this node is a guest in the vault, and then refuses all requests but an exchange. */
  async #checkRights(head: Head): Promise<void> {
    const { members, isReadOnly, replacesPaper, paper, prunes, upgrades, forgets, compresses } = this.job;
    const guests = members?.guests ?? [];
    this.#isGuest = isReadOnly ? guests.includes(this.#keys[0]) : !mayAdminister(head, this.#keys, guests);
    await this.#remember({ isGuest: this.#isGuest || undefined });
    const administers = replacesPaper && paper !== head.paper || prunes || upgrades ||
      forgets !== undefined ||
      compresses !== undefined && compresses !== (head.compresses ?? false);
    if (this.#isGuest && administers) throw guestRefusal();
  }

  get #isWritingMember(): boolean {
    return this.#mayWrite && !this.job.members?.guests?.includes(this.#keys[0]);
  }

  /** Writes a checkpoint if one is needed or due, and otherwise a head that is due. */
  async #finish(vault: OpenVault, isEven: boolean): Promise<void> {
    const { volume } = this.job;
    // The loss of objects that a rebuild no longer needs is no news.
    const known = new Set(vault.head.damaged);
    const isDamageKnown = known.symmetricDifference(this.#objects.damage).size === 0;
    const damage = this.#isRebuilt || isDamageKnown ? undefined : this.#objects.damageText;
    if (damage !== undefined) {
      await this.host.notice(damage);
      await this.#remember({ damaged: [...this.#objects.damage.keys()] });
    }
    const isNeeded = !isEven || damage !== undefined;
    const archiver = this.#archiver;
    // The checkpoint of an earlier format has no spare.
    const isRaised = archiver !== undefined && !vault.head.checkpoint?.rows[0].spare;
    if (
      this.#mayCheckpoint(vault.head) &&
      (isNeeded || isRaised || this.#isUnited || !isDamageKnown || archiver?.isThinningDue ||
        isCheckpointDue(this.job, this.#memory, vault.head))
    ) {
      await archiver?.record({ bringsContents: true });
      if (this.job.forgets) archiver?.forgetHolder(this.job.forgets);
      await archiver?.reportForgottenPurges();
      archiver?.thin(this.job.prunes?.points);
      if (this.#claim(vault.head)) await this.#remember({ isFreeing: true });
      const { replica, pass } = this.host;
      const { hasUnreadable } = await writeCheckpoint(vault, {
        ...volume,
        replica,
        archiver,
        forgetsDamaged: this.job.prunes?.forgetsDamaged,
        ...(!volume.isWhole || volume.isThin) && { pass },
      });
      if (damage !== undefined && vault.head.damaged === undefined && vault.head.lacking.length === 0) {
        await this.host.notice(`${damage}. That is repaired now`);
      } else if (damage !== undefined && !vault.head.claims && vault.head.lacking.length === 0) {
        await this.host.notice(
          `${damage}. The present state is stored again, but earlier restore points have lost contents. ` +
            "Put the objects back from a copy, or give them up with lux9 vault prune --damaged",
        );
      }
      return await this.#remember({
        snapshots: volume.snapshots,
        hasUnreadable,
        thinned: volume.thinned,
        lastPurge: volume.lastPurge,
      });
    }
    // The date belongs to the state, so it stays while the vault lacks changes.
    const date = isEven ? {} : { time: vault.head.time };
    if (this.#mayWrite && this.#isHeadDue && !this.#isRebuilt) await vault.commit(date);
    if (!isNeeded) return;
    throw new NineError(
      "EAGAIN",
      "The vault waits for a node that may change the volume and has all its contents",
    );
  }

  #mayCheckpoint(head: Head): boolean {
    // Before format 3, a checkpoint replaces the vault's history with that of its writer.
    if (this.#isGuest && !head.archive) return false;
    return this.#mayWrite && (this.job.volume.isWhole || this.#isCache || head.checkpoint === undefined);
  }

  /** The head with this node's retention, and with the news that this node reads formats 3 and 4. */
  #withOwnFacts(head: Head): Head {
    const { volume, prunes, upgrades, readiness } = this.job;
    if (prunes && prunes.paper !== head.paper) {
      throw new NineError("EACCES", "This paper key does not open the vault");
    }
    if ((prunes || upgrades) && !this.#mayCheckpoint(head)) {
      throw new NineError(
        "EACCES",
        "Run this on a node that may change the volume, and has all its contents or a bound",
      );
    }
    if (!this.#mayWrite) return head;
    const retention = this.#isGuest
      ? head.retention
      : longestRetention(volume.retention, prunes?.shortens ? undefined : head.retention);
    const own = readiness.isOnTrial ? [] : [...this.#keys, volume.key];
    const ready = head.archive ? undefined : [...new Set([...head.ready ?? [], ...own])];
    const readyFor4 = head.format >= 4 ? undefined : [...new Set([...head.readyFor4 ?? [], ...own])];
    this.#isHeadDue ||= JSON.stringify([retention, ready ?? head.ready, readyFor4 ?? []]) !==
      JSON.stringify([head.retention, head.ready, head.readyFor4 ?? []]);
    return { ...head, retention, ready, readyFor4 };
  }

  /** The head with format 4 if every node that is concerned would read that, and with the choice of compression. */
  #withFormat(head: Head, isNewVault = false): Head {
    if (!this.#mayWrite || this.#isGuest || head.format < 4 && !mayGetFormat4(this.job, head)) return head;
    const compresses = (this.job.compresses ?? head.compresses ?? isNewVault) || undefined;
    this.#isHeadDue ||= head.format < 4 || compresses !== head.compresses;
    return { ...head, format: 4, readyFor4: undefined, compresses };
  }

  /** Opens the vault's restore points, or begins them if every node that is concerned would understand that. */
  async #openArchive(vault: OpenVault): Promise<void> {
    const { job, host } = this;
    const isNew = vault.head.archive === undefined;
    if (isNew && !this.#mayRaiseFormat(vault.head)) {
      if (this.#passedOver === undefined || this.#memory.head !== undefined) return;
      throw new NineError(
        "EPROTO",
        `${UNTRUSTED}, and its states would be lost: get them with lux9 vault restore --to, and use another folder as the vault`,
      );
    }
    // A new disk in the place of a lost one begins its own history.
    if (this.#isRebuilt && await vault.isEmpty()) vault.head = { ...vault.head, archive: undefined };
    const archiver = this.#archiver = await Archiver.open(vault, {
      ...job.volume.isThin && { pass: host.pass },
      folder: job.volume.folder,
      work: job.work,
      node: job.node,
      key: this.#keys[0],
      memory: this.#memory,
      folders: job.folders,
      onlyAdds: this.#isGuest,
      nowMs: host.nowMs,
      remember: (changes) => this.#remember(changes),
      notice: host.notice,
    });
    vault.savesProgress = this.#passedOver === undefined;
    try {
      if (isNew) await archiver.recover();
    } catch (thrown) {
      if (job.upgrades || this.#passedOver) throw thrown;
      // A home without room for the recovery must still be backed up.
      archiver[Symbol.dispose]();
      this.#archiver = undefined;
      return await host.notice(
        `The vault keeps its format, as its earlier states could not be read: ${reasonOf(thrown)}`,
      );
    }
    vault.objects.hasSpares = true;
    vault.head = this.#withFormat(vault.head);
    if (this.#passedOver === undefined) return;
    const { head, isForeign } = this.#passedOver;
    if (await archiver.adopt(head, { isForeign }) > 0 && isForeign) {
      await host.notice(
        `${UNTRUSTED}. Its states stay in the vault: lux9 vault history marks them as untrusted. Files that only that node had are missing here until you get them with lux9 vault restore --at ID --to FOLDER`,
      );
    }
  }

  #mayRaiseFormat(head: Head): boolean {
    const { readiness, upgrades, audit } = this.job;
    if (this.#passedOver?.head.archive) return true;
    // The update that set format 4 was interrupted before its first point, or is this one.
    if (head.format >= 4) return this.#mayCheckpoint(head);
    if (readiness.isOnTrial || !this.#mayCheckpoint(head)) return false;
    // The recovery takes a while, so one that fails is not tried again after every change.
    const isTimely = audit !== undefined || head.checkpoint === undefined || this.#isRebuilt;
    return upgrades === true || isTimely && unreadyNodes(head, readiness, 3).length === 0;
  }

  get #isCache(): boolean {
    return this.job.volume.isBounded || typeof this.job.claim === "object";
  }

  #claim(head: Head | undefined): Claim | undefined {
    return claimOf(head, this.job.volume.incarnation);
  }

  /** The head with the claims that the job asks for. */
  async #withClaims(found: Head, seen: Head | undefined): Promise<Head> {
    if (!this.#mayWrite) return found;
    const { claim, forgets, volume: { incarnation } } = this.job;
    const writers = this.#keys.filter((key, i) =>
      i === 0 || found.lineage.some(([writer]) => writer === key)
    );
    let head: Head = { ...found, upgraded: [...new Set([...found.upgraded ?? [], ...writers])] };
    this.#isHeadDue ||= olderWriters(found).some((key) => writers.includes(key));
    if (forgets !== undefined) head = without(head, forgets, incarnation);
    if (claim !== "none" && this.#hasLostClaim(head)) {
      if (!this.#claim(head)) {
        await this.host.notice("Another node had removed this node's claim, so evicted history may be gone");
      }
      this.#isUnited = true;
      head = withClaim({ ...head, catalog: unitedCatalog(head, seen!) }, incarnation, {
        ...this.#claim(seen)!,
        released: [],
        isStale: undefined,
      });
    } else if (typeof claim === "object" && (this.#claim(head)?.isStale ?? !this.#claim(head))) {
      if (!claim.isForced) checkNoOlderWriter({ ...head, readers: this.#readersFor(head) });
      head = withClaim(head, incarnation, {
        name: claim.name,
        time: Math.floor(Date.now() / 1000),
        released: [],
      });
    } else if (claim === "none" && this.#claim(head)) head = withClaim(head, incarnation, undefined);
    this.#isHeadDue ||= forgets !== undefined || head.claims !== found.claims;
    return head;
  }

  #hasLostClaim(head: Head): boolean {
    return this.#claim(this.#memory.head) !== undefined && (this.#claim(head)?.isStale ?? !this.#claim(head));
  }

  /** Keeps the packs that claimants of another state rely on. */
  #unite(head: Head, other: Head): Head {
    const united = withClaimsOf(head, other, this.job.volume.incarnation);
    this.#isUnited ||= united !== head;
    return united;
  }

  /** Decides which head to go on from, and reports one that is damaged, old or signed by the wrong key. */
  async #startingHead({ opened, name, isDamaged, loss }: FoundHead): Promise<Head> {
    const { job, host } = this;
    const seen = this.#memory.head;
    if (name !== undefined && opened === undefined) {
      throw new NineError(
        "EACCES",
        job.paperKey
          ? "This paper key does not open the vault"
          : job.members
          ? "The vault is not sealed for this node yet: run lux9 vault sync on a node that uses it, or add it with --key"
          : "The vault is not sealed for this node: add it with --key, which asks for the paper key. If a mesh still uses it, join that and subscribe instead",
      );
    }
    if (opened === undefined) {
      this.#isHeadDue = true;
      if (seen === undefined && !isDamaged && job.paper !== undefined) return newHead(job.volume, job.paper);
      const text = `The vault's head is ${isDamaged ? "damaged" : "missing"}`;
      if (seen === undefined) {
        throw new NineError("EIO", `${text}: a node that has used the vault can repair it`);
      }
      await host.notice(text);
      this.#isRebuilt = true;
      return this.#unite(seen, seen);
    }
    const { head, by } = opened;
    if (head.volume !== job.volume.id) {
      throw new NineError("EINVAL", "The vault has another volume in this one's place");
    }
    // A head that a member does not trust must not stop its backup.
    const isUntrusted = job.members && seen && !isTrusted(job, seen, head, by);
    // A source that comes back after a takeover goes on, unless the present one has shut it out.
    const isBack = job.isSource && this.#memory.wasSource && head.source?.hasTakenOver &&
      head.readers.includes(this.#keys[0]);
    if (!job.takesOver && !isUntrusted && !isBack) checkNoOtherSource(head, this.#keys);
    if (isDamaged) await host.notice(loss ?? "One of the two copies of the vault's head is damaged");
    const old = regression(head, seen);
    if (old !== undefined) await host.notice(old);
    this.#isHeadDue = isDamaged || old !== undefined;
    if (name !== this.#memory.headName && !this.#keys.includes(by) && !isTrusted(job, seen, head, by)) {
      return await this.#withoutTrust(head, by);
    }
    if (head.isShared && !job.members && job.paperKey && !this.#keys.includes(by)) {
      const text = `A mesh stored this volume. If its nodes still use the vault, they will ${
        head.archive
          ? "keep this node's changes only as untrusted restore points"
          : "drop this node's changes from it"
      }: then use lux9 join and lux9 subscribe instead`;
      // The mesh may be lost, and only the user can know that.
      if (!job.isWithoutMesh) {
        throw new NineError("EPERM", `${text}. If the mesh is gone, pass --without-mesh`);
      }
      await host.notice(text);
    }
    // An old head may be sealed for a paper key, or a reader, that has been replaced since.
    if (old !== undefined) {
      // The log brings the later changes again, but only a checkpoint brings the snapshots.
      await this.#remember({ snapshots: SNAPSHOTS_UNKNOWN });
      if (seen!.archive) this.#passedOver = { head: seen!, isForeign: false };
      const retention = seen!.retention ? longestRetention(seen!.retention, head.retention) : head.retention;
      const { paper, readers, compresses } = seen!;
      return this.#unite(
        { ...head, ...continued(head, seen!), paper, readers, compresses, retention },
        seen!,
      );
    }
    return await this.#trusting(head, by, name);
  }

  /** Goes on from the vault's present head, but not with a paper key or a shorter retention from a guest. */
  async #trusting(found: Head, by: string, name: string | undefined): Promise<Head> {
    const { job, host } = this;
    const seen = this.#memory.head;
    const head = seen && this.#isWritingMember
      ? withoutGuestSettings(found, by, seen, job.members?.guests ?? [])
      : found;
    if (head !== found) {
      this.#isHeadDue = true;
      await host.notice(
        `A guest has ${
          head.paper === found.paper ? "shortened the vault's retention" : "replaced the vault's paper key"
        }, ` +
          "and this node puts the earlier one back. Check with lux9 vault history that no restore point is missing",
      );
    }
    if (seen !== undefined && seen.paper !== head.paper) {
      await host.notice("Another node has changed the vault's paper key");
    }
    // The last head with the claim names the packs that the replica relies on.
    if (
      name !== this.#memory.headName && !(this.#mayWrite && job.claim !== "none" && this.#hasLostClaim(head))
    ) await this.#remember({ head, headName: name, unmerged: unmergedAt(head, this.#memory, this.#keys[0]) });
    return head;
  }

  /**
   * The writer has lost its right, as by a revocation. The replica takes the records that still count, which are signed by
   * their authors. Nothing else of the head is used: its catalog and checkpoint may be made up. But with claims its packs
   * may have the only copy of those records' contents, so they stay. So do its restore points, marked as foreign.
   */
  async #withoutTrust(head: Head, by: string): Promise<Head> {
    const mayBeginAnew = this.#mayWrite && hasPaperKeyOf(this.job, head.paper);
    const { retention, compresses } = head;
    const seen = this.#memory.head ??
      (mayBeginAnew ? { ...newHead(this.job.volume, head.paper), retention, compresses } : undefined);
    if (seen === undefined) {
      throw new NineError(
        "EACCES",
        `${UNTRUSTED}: a node that has used the vault before must come online. If none is left, add the vault with --key on a node that may change the volume`,
      );
    }
    await this.host.notice(UNTRUSTED);
    this.#passedOver = { head, isForeign: true };
    await using vault = new OpenVault(new Objects(this.host.store), head);
    if (this.job.members) {
      await runSession(vault, head, this.host.replica, { stores: false, peer: by }).catch((thrown) =>
        // A made-up log must not stop the backup for good.
        this.host.notice(`Not all changes of the vault's untrusted state could be read: ${reasonOf(thrown)}`)
      );
    }
    this.#isRebuilt = true;
    // Other nodes may have seen this head, so the next one follows it. But a made-up serial must not use up the numbers.
    const isPlausible = [head.serial, ...head.lineage.map(([, serial]) => serial)]
      .every((serial) => serial < seen.serial + SERIALS_UNSEEN_MAX);
    return this.#unite(isPlausible ? { ...seen, ...continued(head, seen) } : seen, head);
  }

  /** Outside a mesh, a change of the paper key leaves only this node. Any other reader could put the old key back. */
  #readersFor(head: Head): string[] {
    const { members, replacesPaper, paper } = this.job;
    const dropsReaders = replacesPaper && paper !== head.paper;
    // A guest's own policies must not shut the owner out.
    const kept = this.#isGuest ? head.readers.filter((key) => members!.writers.includes(key)) : [];
    return [...new Set([...members?.readers ?? (dropsReaders ? [] : head.readers), ...kept, ...this.#keys])]
      .sort();
  }

  /** Returns whether the vault's log now has all of the replica's records, or needs none of them. */
  async #exchange(vault: OpenVault, peer: string | undefined): Promise<boolean> {
    const { job, host } = this;
    for (const key of this.#mayWrite ? vault.head.writers : []) {
      if (key === job.volume.key || this.#memory.admitted.includes(key)) continue;
      await admit(host.replica, key);
      await this.#remember({ admitted: [...this.#memory.admitted, key] });
    }
    // A tree that still lacks the changes of other writers was never the vault's state.
    const isOwnHead = vault.head.lineage.some(([key, serial]) =>
      key === this.#keys[0] && serial === vault.head.serial
    );
    const start = { seq: job.volume.seq, timeMs: host.nowMs() };
    const unmerged = unmergedAt(vault.head, this.#memory, this.#keys[0]);
    let isMerged = false;
    const merge = async () => {
      isMerged = true;
      await mergeState(
        vault,
        host.replica,
        `${job.work}/merge`,
        job.volume.isWhole && !job.volume.isThin,
        unmerged,
      ).catch(
        (thrown) => {
          if (!(thrown instanceof Damaged)) throw thrown;
        },
      );
    };
    if (this.#memory.unmerged && await mayHaveForked(host.replica, vault.head, unmerged)) await merge();
    let refusal: string | undefined;
    for (let sessions = 0; sessions < SESSIONS_MAX; sessions++) {
      const outcome = await runSession(vault, vault.head, host.replica, {
        stores: this.#mayWrite,
        peer,
        ...(this.#isCache || job.volume.isThin) && { pass: host.pass },
      })
        .catch((thrown): Outcome => {
          // The checkpoint may still have the changes of a damaged bundle.
          if (thrown instanceof Damaged) return { kind: "apart" };
          throw thrown;
        });
      if (outcome.kind === "done") {
        const archiver = this.#archiver;
        await archiver?.record({
          earlier: isOwnHead && host.nowMs() - start.timeMs > LONG_EXCHANGE_MS ? start : undefined,
        });
        if (outcome.changes || archiver?.isChanged) await (archiver ?? vault).commit(outcome.changes ?? {});
        else await archiver?.remember();
        if (outcome.refusal === undefined) return true;
        // A record may have come before the one that admits its author.
        if (outcome.refusal === refusal) break;
        refusal = outcome.refusal;
      } else if (outcome.kind === "behind" || outcome.kind === "apart" && isMerged) return false;
      else if (outcome.kind === "apart") await merge();
    }
    throw new NineError(
      "EIO",
      `The volume does not take the vault's changes: ${refusal ?? "it keeps changing its author"}`,
    );
  }

  async #remember(changes: Partial<Memory>): Promise<void> {
    const memory = { ...this.#memory, ...changes };
    const { members, papers = { hasRetired: false }, replacesPaper, paper } = this.job;
    if (memory.head && this.#isWritingMember && (members || memory.paperSuspects)) {
      const known = replacesPaper ? { ...papers, own: paper } : papers;
      memory.paperSuspects = paperSuspects(memory.head, this.#memory, members?.guests ?? [], known);
    }
    if (JSON.stringify(memory) !== JSON.stringify(this.#memory)) {
      await this.host.remember(this.#memory = memory);
    }
  }
}

function readersDigest(keys: readonly string[]): string {
  return createHash("sha256").update(keys.toSorted().join()).digest("hex");
}
