import { orAborted } from "../../../lib/async/or_aborted.ts";
import { ignoreErrno, NineError } from "../../../os/mod.ts";
import { secretInPem, signingKey } from "../../../lib/signing/mod.ts";
import type { VolumeStore } from "../../../state/volume/mod.ts";
import { type Claim, guestRefusal, type Head, mayAdminister } from "../head/mod.ts";
import { peekSignedHead } from "../peek_head.ts";
import { runJob, type UpdateJob } from "../job/mod.ts";
import { folderName, type VaultStore } from "../store/mod.ts";
import type { BackupFile } from "../backup_file.ts";
import { connect, membersOf, nameOf, shareOf } from "../locations.ts";
import type { VaultsHost } from "../vaults_host.ts";
import type { ReadRefusals } from "./read_refusals.ts";
import type { VaultReaderOptions } from "./vault_reader.ts";
import { explainAbsence } from "./vault_disk.ts";

/** The present facts of a backup. */
interface BackupFacts {
  readonly file: BackupFile;
  readonly name: string;
  readonly work: string;
  readonly isClaimed: boolean;
  readonly refusals?: ReadRefusals;
}

/** The keys and rights with which a backup opens its vault. */
export class VaultAccess {
  /** `homeSecret` opens vaults without a mesh. */
  constructor(
    readonly host: VaultsHost,
    readonly backup: BackupFacts,
    readonly homeSecret: () => Promise<Uint8Array>,
  ) {}

  /** Undefined unless the volume is shared. */
  members(): UpdateJob["members"] {
    const share = shareOf(this.host.mesh(), this.backup.file.volume);
    return share && membersOf(this.host, share, this.backup.file.volume);
  }

  /** A vault node cannot tell an upload from a purge, so it lets guests only read. */
  get isGuestOfNode(): boolean {
    return "node" in this.backup.file.place && this.host.mesh()?.kept.self?.only !== undefined;
  }

  /** Whether a holder of the volume that may write to a vault node is online. */
  isUploaderOnline(): boolean {
    const mesh = this.host.mesh();
    const holders = shareOf(mesh, this.backup.file.volume)?.holders;
    const { writers = [], guests = [] } = this.members() ?? {};
    return writers.some((key) =>
      holders?.has(key) && !guests.includes(key) && (mesh!.peer(key)?.way ?? "away") !== "away"
    );
  }

  /** Throws if this node is a guest, and the vault is somebody else's. */
  async checkMayAdminister(signal: AbortSignal): Promise<void> {
    if (this.isGuestOfNode) throw guestRefusal();
    const guests = this.members()?.guests;
    if (!guests?.includes(this.host.mesh()!.kept.key)) return;
    const { file } = this.backup;
    const secrets = await this.secrets();
    const head = (await peekSignedHead(this.host, file, { secrets }, signal))?.head ?? file.memory.head;
    const ownKeys = secrets.map((secret) => signingKey(secret).publicKey.toHex());
    if (head && !mayAdminister(head, ownKeys, guests)) throw guestRefusal();
  }

  mayWrite(): boolean {
    if (this.isGuestOfNode) return false;
    return this.members()?.writers.includes(this.host.mesh()!.kept.key) ?? true;
  }

  /** The first one signs. */
  async secrets(): Promise<Uint8Array[]> {
    const own = await this.homeSecret();
    const mesh = this.host.mesh();
    const member = mesh ? [secretInPem(mesh.kept.secret)] : [];
    return this.members() ? [...member, own] : [own, ...member];
  }

  checkShare(share: string | undefined): void {
    const { volume, place, folder } = this.backup.file;
    if (share === undefined || folderName(share) !== folder) {
      throw new NineError(
        "EACCES",
        `${volume} is no longer shared as it was stored: ${
          this.backup.isClaimed
            ? `lux9 share ${volume} or lux9 subscribe ${volume} brings its evicted contents back. ` +
              `So does lux9 vault add ${volume} DIR, with a copy of vaults/stored from the data directory of ${this.backup.name}`
            : "lux9 vault rm, and then add it again"
        }`,
      );
    }
    if (this.host.mesh()!.settings.copies[share].isPaused) {
      throw new NineError("ENOTCONN", `${volume} is paused here: lux9 mesh resume ${volume}`);
    }
    if (!this.host.volumes.maySync(nameOf(this.host, place), volume)) {
      throw new NineError("EACCES", `A policy does not let this node exchange ${volume} with the vault`);
    }
  }

  async heads(vault: VaultStore): Promise<string[]> {
    const { volume, place, folder } = this.backup.file;
    const heads = await ignoreErrno(["ENOENT"], vault.heads(folder));
    if (heads !== undefined) return heads;
    if ("path" in place) {
      const absent = await explainAbsence(this.backup.file, place.path);
      // The disk may have been mounted between the two looks.
      return await ignoreErrno(["ENOENT"], vault.heads(folder)) ?? Promise.reject(absent);
    }
    throw new NineError(
      "ENOENT",
      `The vault no longer has ${volume}: lux9 vault add stores it again, and lux9 vault rm forgets it`,
    );
  }

  async openToRead(store: VolumeStore, signal: AbortSignal): ReturnType<VaultReaderOptions["open"]> {
    const job = { secrets: await this.secrets(), work: this.backup.work };
    return { vault: await this.peek(signal), store, job, spare: this.host.spare };
  }

  /** Opens the vault for reading, without keeping writers out. */
  async peek(signal: AbortSignal): Promise<VaultStore> {
    const { volume, place, folder } = this.backup.file;
    const mesh = this.host.mesh();
    if ("node" in place) this.checkShare(shareOf(mesh, volume)?.id);
    const vault = await connect(this.host, place, signal);
    try {
      if ("path" in place) await this.heads(vault);
      await orAborted(vault.lock(folder, "peek"), signal);
    } catch (thrown) {
      vault.close();
      throw thrown;
    }
    return this.backup.refusals?.watch(vault) ?? vault;
  }

  /** The claims of other replicas in a locked vault. */
  async otherClaims(store: VaultStore, signal: AbortSignal): Promise<Claim[]> {
    let found: Pick<Head, "claims"> | undefined;
    for (const secret of await this.secrets()) {
      found ??= await ignoreErrno(["EIO"], runJob("describe", { secret }, { store, signal }));
    }
    return (found ?? this.backup.file.memory.head)?.claims?.filter(({ by }) =>
      by !== this.backup.file.incarnation
    ) ?? [];
  }
}
