import { BLOCK_BYTES, SMALL_PATCH_BLOCKS } from "../../entry.ts";
import { LONG_BYTES } from "../../pending/long_jobs.ts";

/** The facts about a file of the folder that are known without any further work. */
export interface SendFacts {
  readonly isSymlink: boolean;
  readonly size: number;
  /** The number of its hard links in the folder. */
  readonly nlink: number;
  /** False if it must reach the tree together with other files, as the files of a database must. */
  readonly isAlone: boolean;
  /** All its bytes have been read. */
  readonly isInMemory: boolean;
  /** The number of blocks that differ from the base, if these blocks were kept. */
  readonly changedBlocks: number | undefined;
  /** The tree's file that it replaces. */
  readonly replaced: { readonly nlink: number; readonly equalsBase: boolean } | undefined;
}

/** The questions that cost time or have an effect. Each is asked at most once, and only if its answer matters. */
export interface SendQuestions<Link, ThinSource, Spool> {
  /** Another hard link of the file that the tree has already. Asking waits for all queued changes. */
  linkInTree(): Promise<Link | undefined>;
  /** Where the volume finds the bytes, if they stay in a thin folder. Asking marks the path for a later check. */
  thinSource(): ThinSource | undefined;
  /** Whether the volume reads some contents from this path of a thin folder. */
  hasThinContents(): Promise<boolean>;
  /** Whether an earlier pass has begun a long job that sends this file. */
  hasLongJob(): boolean;
  /** Whether the volume's cache takes the file without waiting for an upload. Asking counts the file against that room. */
  fitsCache(): Promise<boolean>;
  /** The spool that the queued files share, if this one belongs there. Asking may open it. */
  sharedSpool(): Promise<Spool | undefined>;
}

export type SendMethod<Link, ThinSource, Spool> =
  | { readonly kind: "hard link"; readonly link: Link }
  | { readonly kind: "symlink" }
  /** The tree gets only the list of chunks, and the bytes stay in the folder. */
  | { readonly kind: "chunk list"; readonly thinSource: ThinSource }
  /** The changed blocks are written into the tree's file. */
  | { readonly kind: "patch" }
  | { readonly kind: "shared spool"; readonly spool: Spool }
  /** The bytes travel in the change itself. */
  | { readonly kind: "inline" }
  /** A hidden file in the tree is filled, and then renamed. A long job does that outside the pass. */
  | {
    readonly kind: "temporary file";
    readonly thinSource: ThinSource | undefined;
    readonly isLongJob: boolean;
  };

/** Chooses how a file gets into the tree: by the first method that fits, from the cheapest to the most general. */
export async function chooseSendMethod<Link, ThinSource, Spool>(
  file: SendFacts,
  ask: SendQuestions<Link, ThinSource, Spool>,
): Promise<SendMethod<Link, ThinSource, Spool>> {
  const link = file.nlink > 1 ? await ask.linkInTree() : undefined;
  if (link) return { kind: "hard link", link };
  if (file.isSymlink) return { kind: "symlink" };

  const isLarge = file.size > LONG_BYTES;
  const mayBeLongJob = file.isAlone && file.nlink === 1;
  const thinSource = file.isAlone ? ask.thinSource() : undefined;
  if (thinSource) {
    if (isLarge) return { kind: "temporary file", thinSource, isLongJob: mayBeLongJob };
    return { kind: "chunk list", thinSource };
  }

  // In a thin folder, the old bytes around a patch are gone. A patch would also change the file's other names.
  const mayPatch = file.changedBlocks !== undefined && !await ask.hasThinContents() &&
    file.replaced?.nlink === 1 && file.replaced.equalsBase;
  const isSmallEdit = mayPatch
    ? file.changedBlocks <= SMALL_PATCH_BLOCKS
    : file.replaced !== undefined && file.size <= BLOCK_BYTES;
  // Within the pass, a file that waits for a slow vault would hold up all later edits.
  if (mayBeLongJob && !isSmallEdit && !isLarge && (ask.hasLongJob() || !await ask.fitsCache())) {
    return { kind: "temporary file", thinSource, isLongJob: true };
  }
  if (mayPatch) return { kind: "patch" };

  const spool = file.isAlone && !isLarge ? await ask.sharedSpool() : undefined;
  if (spool) return { kind: "shared spool", spool };
  if (file.isInMemory) return { kind: "inline" };
  return { kind: "temporary file", thinSource, isLongJob: mayBeLongJob && isLarge };
}
