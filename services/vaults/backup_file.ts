import { createHash } from "node:crypto";
import { z } from "zod";
import { NineError, reasonOf, replaceFile } from "../../os/mod.ts";
import { SOURCE_FOLDER } from "./backup/source_folders.ts";
import { MEMORY } from "./head/mod.ts";
import { FOLDER } from "./store/mod.ts";

const BACKUP = z.object({
  /** The volume's name here, and its id. */
  volume: z.string(),
  id: z.string(),
  /** The replica's name in claims, as of the last update. */
  incarnation: z.string().optional(),
  place: z.union([
    z.object({ path: z.string() }),
    z.object({ node: z.string() }),
    z.object({ bucket: z.string() }),
  ]),
  /** The volume's folder in the vault. */
  folder: z.string().regex(FOLDER),
  /** Removed by the user. The file stays, so that the node does not find the vault again by itself. */
  isRemoved: z.boolean().optional(),
  /** In a bucket: this node renews the Object Lock, and has last extended it to this time. */
  renewsLocks: z.boolean().optional(),
  lockedUntilMs: z.number().optional(),
  /** This node has taken over another machine's backup, and the volume's next folder becomes the backup folder. */
  awaitsFolder: z.boolean().optional(),
  /** The folders whose scan must end before the vault gets its first restore point. */
  awaitedScans: z.array(z.string()).optional(),
  /** The synced folders that send to the volume, and those that did until they were lost. */
  sources: z.array(SOURCE_FOLDER).optional(),
  /** When the vault was last reached, to within a day. Seconds since 1970. */
  seen: z.number().optional(),
  /** For a folder: its mount point, the file systems that have had it there, and whether the last has the volume's files too. */
  disk: z.object({ mount: z.string(), ids: z.array(z.string()), hasFiles: z.boolean() }).optional(),
  memory: MEMORY,
  /** While the vault lacks contents: whether only history needs them, and the digest of the list that was judged. */
  lacking: z.object({ digest: z.string(), isOnlyHistory: z.boolean() }).optional(),
  /** For a thin volume: records of the replica whose trees this vault has as restore points. */
  storedRecords: z.object({ incarnation: z.string(), records: z.array(z.number()) }).optional(),
  /** The memories of other disks that take turns at this path, the latest first. */
  otherDisks: z.array(MEMORY).optional(),
  /** The link that leads to the same store. Without proof, this vault is away and its last head was found there. */
  sameAs: z.object({ link: z.string(), isProven: z.boolean() }).optional(),
  /** A head that is known to be in a true copy too, so that finding it there means no move. */
  copiedHead: z.string().optional(),
  /** The last time that the vault lost, changed or withheld something. Seconds since 1970. */
  incident: z.object({
    time: z.number(),
    text: z.string(),
    /** It came from adding the vault with the paper key outside a mesh, and ends when the node shares the volume. */
    isOutsider: z.boolean().optional(),
    /** A reader has reported it, and no update has looked at the objects yet. */
    isUnconfirmed: z.boolean().optional(),
  }).optional(),
});

/** A volume in a vault, as this node stores it in `vaults/links/NAME/link.json`. It has keys of the vault. */
export type BackupFile = z.infer<typeof BACKUP>;

export function backupName({ place, folder }: Pick<BackupFile, "place" | "folder">): string {
  return createHash("sha256").update(JSON.stringify([place, folder])).digest("hex").slice(0, 16);
}

export async function readBackup(work: string): Promise<BackupFile> {
  const text = await Deno.readTextFile(`${work}/link.json`);
  try {
    return BACKUP.parse(JSON.parse(text));
  } catch (thrown) {
    const reason = thrown instanceof z.ZodError ? thrown.issues[0].message : reasonOf(thrown);
    throw new NineError("EINVAL", `${work}/link.json is damaged (${reason}): run lux9 vault add again`);
  }
}

export function writeBackup(work: string, file: BackupFile): Promise<void> {
  return replaceFile(`${work}/link.json`, JSON.stringify(file));
}
