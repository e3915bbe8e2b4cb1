import { fileURLToPath } from "node:url";

/** The modules of this folder; `deno task gallery` builds them. Each NAME/ holds module.wasm, manifest.yaml, its source and NOTICE. */
export const GALLERY = [
  "chart",
  "csv2json",
  "grep",
  "gunzip",
  "gzip",
  "head",
  "jq",
  "js",
  "json",
  "json2csv",
  "md2html",
  "pdf2text",
  "sha256",
  "sort",
  "sql",
  "sqlite",
  "tar",
  "template",
  "thumbnail",
  "toml2json",
  "unzstd",
  "wc",
  "xlsx",
  "yaml2json",
  "zip",
  "zstd",
] as const;

export type GalleryName = typeof GALLERY[number];

export function galleryFolder(name: GalleryName): string {
  return fileURLToPath(new URL(name, import.meta.url));
}
