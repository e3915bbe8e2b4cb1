import { host } from "../host.ts";

export interface Zlib {
  readonly err: number;
  readonly msg: string;
  readonly ended: boolean;
  onData(bytes: Uint8Array): void;
  push(bytes: Uint8Array, isLast: boolean): void;
}

interface Libraries {
  url: Pick<typeof globalThis, "URL" | "URLSearchParams">;
  idna: { toASCII(domain: string, options: object): string | null };
  streams: Pick<typeof globalThis, "ReadableStream" | "TransformStream">;
  zlib: Record<"Deflate" | "Inflate", new (options: { windowBits: number; raw: boolean }) => Zlib>;
  hashes: Record<string, (bytes: Uint8Array) => Uint8Array>;
}

/** In the order of tools/gallery/js_libraries.ts. */
const NAMES: readonly (keyof Libraries)[] = ["url", "idna", "streams", "zlib", "hashes"];
const loaded: Partial<Libraries> = {};

/** An npm package. It is parsed at its first use, so that other runs pay nothing for it. */
export function library<Name extends keyof Libraries>(name: Name): Libraries[Name] {
  if (loaded[name]) return loaded[name]!;
  const module = { exports: {} as Libraries[Name] };
  host.library(NAMES.indexOf(name))(module, () => ({ toASCII }));
  return loaded[name] = module.exports;
}

/** The one import of `url`. By the URL Standard, plain ASCII only needs lower case, which saves loading the tables. */
function toASCII(domain: string, options: object): string | null {
  return /[^ -~]|(^|\.)xn--/i.test(domain) ? library("idna").toASCII(domain, options) : domain.toLowerCase();
}
