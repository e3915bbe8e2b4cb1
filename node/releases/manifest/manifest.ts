import { z } from "zod";
import { FILE_LIST } from "./files.ts";
import { parseJson } from "./parse_json.ts";
import { VERSION_TEXT } from "./version.ts";

/** As `Deno.build.arch` and `uname -m` name them. */
export const ARCHES = ["x86_64", "aarch64"] as const;
export type Arch = typeof ARCHES[number];

/** An installed release has its manifest under this name. */
export const MANIFEST_FILE = "release.json";
export const MANIFEST_BYTES_MAX = 16 * 1024 * 1024;

/** Unknown fields and architectures pass, so that this version can read the repository of later ones. */
export const RELEASE_FACTS = z.object({
  version: VERSION_TEXT,
  arch: z.string().regex(/^[a-z0-9_]{1,16}$/),
  /** The storage format that the release writes. */
  storageFormat: z.number().int().min(1),
});

const MANIFEST = RELEASE_FACTS.extend({ files: FILE_LIST });

/** The signed description of a release. */
export type ReleaseManifest = Readonly<z.infer<typeof MANIFEST>>;

/** A release as its repository lists it. */
export interface Release extends Readonly<z.infer<typeof RELEASE_FACTS>> {
  /** The SHA-256 of its manifest. */
  readonly digest: string;
  /** Of all its files. */
  readonly bytes: number;
  /** By the publisher's clock. */
  readonly publishedMs: number;
  /** The publisher's reason, if it was withdrawn. */
  readonly withdrawn?: string;
}

export function parseManifest(text: Uint8Array | string, name = "The release's manifest"): ReleaseManifest {
  return parseJson(MANIFEST, text, name);
}
