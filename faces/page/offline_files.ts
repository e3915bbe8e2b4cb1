import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { stripTypeScriptTypes } from "node:module";
import { dirname, join, relative } from "node:path";
import { GALLERY, galleryFolder } from "../../translators/gallery/mod.ts";
import { parseManifest } from "../../translators/manifest/mod.ts";
import { PROGRAM_ROOT } from "../../os/mod.ts";

export interface OfflineFile {
  readonly type: string;
  readonly etag: string;
  read(): string | Uint8Array<ArrayBuffer>;
}

const ENTRY = "faces/page/worker/main.ts";
/** These folders also have code for Deno. A browser gets a mod.ts that exports only the files named here. */
const SLIM_DOORS: Readonly<Record<string, readonly string[]>> = {
  "9p/mod.ts": ["9p/interface/mod.ts"],
  "9p/interface/mod.ts": [
    "os/mod.ts",
    "9p/qid.ts",
    "9p/server/file_server.ts",
    "9p/server/dialects/names.ts",
  ],
  "os/mod.ts": ["os/errno.ts", "os/error.ts"],
  "state/tree/mod.ts": ["state/tree/mergeable.ts"],
  "translators/manifest/mod.ts": ["translators/manifest/name.ts"],
};

/**
 * The files that the page needs only for pinned folders, by their paths below /app/: its Worker with all that it imports,
 * the built-in translators, and `offline.json`, which lists them.
 */
export function offlineFiles(): Map<string, OfflineFile> {
  const files = new Map<string, OfflineFile>();
  const add = (name: string, type: string, text: string) =>
    files.set(name, { type, etag: `"${hashOf(text)}"`, read: () => text });
  for (const [path, code] of workerModules()) add(`lux9/${path}`, "text/javascript; charset=utf-8", code);
  const manifests = GALLERY.map((name) => parseManifest(readFileSync(`${galleryFolder(name)}/manifest.yaml`)))
    .filter(({ tree }) => !tree);
  for (const name of GALLERY.filter((name) => manifests.some((one) => one.name === name))) {
    const read = () => Deno.readFileSync(`${galleryFolder(name)}/module.wasm`);
    files.set(`translators/${name}.wasm`, { type: "application/wasm", etag: `"${hashOf(read())}"`, read });
  }
  const version = hashOf([...files.values()].map(({ etag }) => etag).join());
  return add(
    "offline.json",
    "application/json",
    JSON.stringify({ version, files: [...files.keys()], manifests }),
  );
}

/** JavaScript, by the paths of its sources in the program. */
function workerModules(): Map<string, string> {
  const modules = new Map([[ENTRY, ""]]);
  for (const path of modules.keys()) {
    const code =
      SLIM_DOORS[path]?.map((file) => `export * from "./${relative(dirname(path), file)}";\n`).join("") ??
        // This mode also rewrites parameter properties, and drops imports of types alone.
        stripTypeScriptTypes(readFileSync(join(PROGRAM_ROOT, path), "utf8"), {
          mode: "transform" as "strip",
        });
    modules.set(path, code);
    for (const [, specifier] of code.matchAll(/(?:^|\*\/ )(?:import|export)\b[^;=(]*?"([^"]+)";$/gm)) {
      if (!specifier.startsWith(".")) {
        throw new Error(
          `${path} imports ${specifier}, which a browser does not have`,
        );
      }
      const imported = join(dirname(path), specifier);
      if (!modules.has(imported)) {
        modules.set(imported, "");
      }
    }
  }
  return modules;
}

function hashOf(contents: string | Uint8Array): string {
  return createHash("sha256").update(contents).digest("base64url");
}
