import { z } from "zod";
import type { FolderStatus } from "./sync/mod.ts";

const ABSOLUTE = z.string().max(4095).regex(/^(\/(?!\.\.?(\/|$))[^/\0]+)+$/, {
  error: "write an absolute path, without . or .. and without a slash at its end",
});

/** `folders` of lux9.yaml. */
export const FOLDERS = z.lazy(() =>
  z.array(z.strictObject({
    folder: ABSOLUTE,
    path: ABSOLUTE,
    direction: z.enum(["both", "receive-only", "send-only"]).optional(),
    paused: z.boolean().optional(),
  })).max(256)
).optional();

export type FolderEntry = NonNullable<z.output<typeof FOLDERS>>[number];

/** An entry of `/folders.json`. */
export type FolderRow = FolderStatus & Pick<Required<FolderEntry>, "folder" | "path" | "direction">;
