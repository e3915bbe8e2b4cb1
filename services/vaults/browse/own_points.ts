import type { FileServer, User } from "../../../9p/mod.ts";
import { ignoreErrno, joinPath } from "../../../os/mod.ts";
import type { Backup } from "../backup/backup.ts";
import { backupName } from "../backup_file.ts";
import type { Backups } from "../backups.ts";
import type { Folders } from "./browse_nodes.ts";
import { pointTree, type PointTreeOptions } from "./point_tree.ts";
import { PointsWorker } from "./points_worker.ts";
import { sealedFiles } from "./sealed_files.ts";
import { Access, accessAt } from "../../../policies/mod.ts";

/** So many characters fit a file name in any script. */
const NAME_LENGTH_MAX = 72;

/** A node's `/restore-points/VAULT/VOLUME`. The node opens its vaults with its own keys. */
export class OwnPoints {
  readonly server: FileServer<object>;
  readonly #workers = new Map<Backup, PointsWorker>();

  private constructor(
    readonly backups: Backups,
    readonly stopped: AbortSignal,
    owned: PointTreeOptions["owned"],
    readonly placesOf: (volume: string) => readonly string[],
  ) {
    this.server = pointTree(
      () => new Map(this.#vaults().keys().map((vault) => [vault, this.#volumesIn(vault)])),
      { owned, accessTo: (path, { user }) => this.#accessTo(path, user) },
    );
  }

  static async open(
    backups: Backups,
    stopped: AbortSignal,
    owned: PointTreeOptions["owned"],
    placesOf: OwnPoints["placesOf"],
  ): Promise<OwnPoints> {
    const points = new OwnPoints(backups, stopped, owned, placesOf);
    // A crash leaves indexes there.
    await ignoreErrno(["ENOENT"], Deno.remove(points.#scratch, { recursive: true }));
    return points;
  }

  async stop(): Promise<void> {
    await Promise.all(this.#workers.values().map((worker) => worker[Symbol.asyncDispose]()));
  }

  /** A token sees a file of a restore point if its scopes cover the same path of the volume in the tree. */
  #accessTo(path: string, { standing, scopes }: User): number {
    if (standing !== "owner") return Access.NONE;
    if (scopes === undefined) return Access.READ;
    if (path === "") return Access.PASS;
    const [, vault, volume, , ...names] = path.split("/");
    const levels = (this.#vaults().get(vault) ?? [])
      .filter(({ file }) => volume === undefined || volume === file.volume)
      .flatMap(({ file }) => this.placesOf(file.volume))
      .map((place) => accessAt(scopes, joinPath(place, ...names)));
    return Math.max(Access.NONE, ...levels);
  }

  get #scratch(): string {
    return `${this.backups.host.folder}/browsing`;
  }

  /** The backups by the directory of their vault, as `media-usb` for /media/usb. */
  #vaults(): Map<string, Backup[]> {
    const { active } = this.backups;
    for (const [backup, worker] of this.#workers) {
      if (!active.includes(backup) && this.#workers.delete(backup)) void worker[Symbol.asyncDispose]();
    }
    return Map.groupBy(active, ({ name, file: { place } }) => {
      const plain = directoryName(name);
      const isAmbiguous = active.some((other) => other.name !== name && directoryName(other.name) === plain);
      return isAmbiguous ? `${plain}-${backupName({ place, folder: "" })}` : plain;
    });
  }

  #volumesIn(vault: string): Folders {
    return () => {
      const backups = this.#vaults().get(vault) ?? [];
      return new Map(backups.map((backup) => {
        const { volume, folder } = backup.file;
        const isAmbiguous = backups.some((other) => other !== backup && other.file.volume === volume);
        return [isAmbiguous ? folder : volume, this.#workerOf(backup)];
      }));
    };
  }

  #workerOf(backup: Backup): PointsWorker {
    const { access } = backup;
    return this.#workers.getOrInsertComputed(backup, () =>
      new PointsWorker({
        ...sealedFiles(() => access.peek(this.stopped)),
        access: async () => ({
          secrets: await access.secrets(),
          seen: backup.file.memory.head,
          writers: access.members()?.writers,
        }),
        onDamage: (damage) => backup.incidents.noteDamage(damage),
        scratch: async () => {
          await Deno.mkdir(this.#scratch, { recursive: true, mode: 0o700 });
          return await Deno.makeTempDir({ dir: this.#scratch });
        },
      }, () => backup.file.memory.headName));
  }
}

function directoryName(vault: string): string {
  return vault.split(/:?\/+/).filter(Boolean).join("-").slice(-NAME_LENGTH_MAX).toWellFormed() || "root";
}
