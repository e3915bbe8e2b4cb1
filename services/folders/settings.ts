import { normalize } from "node:path";
import { z } from "zod";
import { EXCLUSIONS_MAX, INCLUSIONS_MAX } from "../../lib/backup_exclusions.ts";
import { withUserFolder } from "../../node/users/mod.ts";
import type { FolderStatus, IgnoredNames, OutsideLink } from "./sync/mod.ts";

const ABSOLUTE = z.string().max(4095).regex(/^(\/(?!\.\.?(\/|$))[^/\0]+)+$/, {
  error: "write an absolute path, without . or .. and without a slash at its end",
});

const FOLDER = z.string().max(4095).regex(/^~?(\/(?!\.\.?(\/|$))[^/\0]+)+$/, {
  error: "write an absolute path or one that begins with ~/, without . or .. and without a slash at its end",
}).transform(expandedFolder).pipe(ABSOLUTE);

const RELATIVE = z.string().max(4095).refine((path) => ABSOLUTE.safeParse(`/${path}`).success, {
  error: "write a path from the top of the folder, without . or .. and without a slash at either end",
});

const PATTERN = z.string().max(4095).regex(/^[^\0\r\n]+$/, { error: "write one line, as in .gitignore" });

export const FOLDER_ENTRY = z.lazy(() =>
  z.strictObject({
    folder: FOLDER,
    path: ABSOLUTE,
    direction: z.enum(["both", "receive-only", "send-only"]).optional(),
    paused: z.boolean().optional(),
    thin: z.boolean().optional(),
    allowPlainCopy: z.boolean().optional(),
    backup: z.strictObject({
      exclude: z.array(PATTERN).max(EXCLUSIONS_MAX).optional(),
      excludeCaches: z.boolean().optional(),
      includeIgnored: z.array(RELATIVE).max(INCLUSIONS_MAX).optional(),
      twoWay: z.boolean().optional(),
    }).optional(),
  })
);

/** `folders` of lux9.yaml. */
export const FOLDERS = z.lazy(() => z.array(FOLDER_ENTRY).max(256)).optional();

export type FolderEntry = NonNullable<z.output<typeof FOLDERS>>[number];

/** An entry of `/folders.json`. */
export type FolderRow =
  & Omit<FolderStatus, "ignoredBelow" | "outsideLinks">
  & Pick<Required<FolderEntry>, "folder" | "path" | "direction">
  & Pick<FolderEntry, "thin" | "backup">
  & {
    /** The first of the names that the folder's own ignore rules keep out. */
    readonly ignored?: Omit<IgnoredNames, "dir">;
    /** Of a backup folder: the names that only the ignore rules of a synced folder in it keep out. `dir` is that folder. */
    readonly ignoredByInner?: readonly IgnoredNames[];
    /** Of a backup folder: the exclusions whose brackets keep them from matching the path that they spell out. */
    readonly missedExclusions?: readonly string[];
    /** Of a folder with a vault: its symlinks to the user's files and directories that no backup has. */
    readonly linkedFolders?: readonly OutsideLink[];
    /** Of a folder with a vault: how many of its `problems` are mounts that are empty, caches, or backed up by themselves. */
    readonly harmlessMounts?: number;
    /** The absolute paths by which the user has named it, and that now lead to a directory that no backup has. */
    readonly redirectedPaths?: readonly OutsideLink[];
    /** It has changes to pass on, and has made no progress for as long as a wait allows. */
    readonly isStalled?: boolean;
  };

/** The absolute path of an entry's `folder`. It is normalized because HOME may end with a slash. */
export function expandedFolder(written: string): string {
  return normalize(withUserFolder(written));
}
