import { z } from "zod";
import { ignoreErrno, NineError } from "../../../os/mod.ts";
import {
  FILE_LIST,
  FILE_PATH,
  parseJson,
  sha256,
  VERSION_TEXT,
} from "../../../node/releases/manifest/mod.ts";
import { RIGHTS } from "./rights.ts";

/** A fetched package has its manifest under this name. */
export const PACKAGE_FILE = "lux9-package.json";

export const FACTS = z.object({
  name: z.string().regex(/^[a-z][a-z0-9-]{0,31}$/, "must be lower-case letters, digits and -, at most 32"),
  version: VERSION_TEXT,
  kind: z.enum(["translator", "server", "driver"]),
  description: z.string().max(1000).default(""),
  /** As the holder of the registry's key states it. */
  publisher: z.string().max(100),
});

/** `package.yaml`, which the author of a server or driver writes. */
export const SERVER_PACKAGE = z.strictObject({
  ...FACTS.omit({ publisher: true }).shape,
  kind: z.enum(["server", "driver"]).default("server"),
  main: FILE_PATH.default("main.ts"),
  grants: RIGHTS.default({}),
});

export const PACKAGE = FACTS.extend({ main: FILE_PATH, grants: RIGHTS, files: FILE_LIST })
  .refine(({ main, files }) => files.some(({ path }) => path === main), "does not have its main file");

/** The signed manifest of a package. A translator's rights are those of its own manifest.yaml. */
export type Package = z.infer<typeof PACKAGE>;

/** A package as its registry lists it. */
export interface Listed extends z.infer<typeof FACTS> {
  /** The SHA-256 of its manifest. */
  readonly hash: string;
  readonly withdrawn?: string;
}

/** The manifest of a fetched package; undefined if the folder has none. */
export async function readPackage(folder: string, hash: string): Promise<Package | undefined> {
  const bytes = await ignoreErrno(["ENOENT"], Deno.readFile(`${folder}/${PACKAGE_FILE}`));
  if (!bytes) return undefined;
  if (sha256(bytes) !== hash) {
    throw new NineError("EPERM", `${folder} was altered: lux9 registry install repairs it`);
  }
  return parseJson(PACKAGE, bytes, `${folder}/${PACKAGE_FILE}`);
}
