import { fileURLToPath } from "node:url";

/** At this size Automerge fails for one document. Without it, the whole server would run out of memory. */
export const AUTOMERGE_BYTES_MAX = 512 << 20;

export interface BuiltInPackages {
  readonly imports: Record<string, string>;
  /** The process must be able to read these. */
  readonly folders: string[];
}

/** The installation's npm packages that the server `documents` imports. A server's own cache has none of them. */
export function documentPackages(): BuiltInPackages {
  const imports = {
    "@automerge/automerge": import.meta.resolve("@automerge/automerge"),
    "@scure/base": import.meta.resolve("@scure/base"),
    "cborg": import.meta.resolve("cborg"),
  };
  // Deno keeps a package in a folder that is named after its version.
  const folders = Object.values(imports).map((url) =>
    /^.*\/\d+\.\d+\.\d+(?=\/)/.exec(fileURLToPath(url))![0]
  );
  return { imports, folders };
}
