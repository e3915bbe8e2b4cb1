import { dirname, join, relative, resolve } from "node:path";
import type { BuildOptions, Plugin } from "esbuild";
import { sha256 } from "../../../node/releases/manifest/mod.ts";
import { DIST, ownInstallation, SOURCE_HASHES } from "../../../node/releases/program/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { finishChunks } from "./chunks.ts";
import { MAIN, outputFolder, TO_ROOT } from "./layout.ts";
import { packagesPlugin } from "./packages.ts";
import { relocate } from "./relocate.ts";

const OPTIONS = {
  bundle: true,
  // A command loads only the chunks that it needs. With one file for all, `lux9 ls` takes three times as long.
  splitting: true,
  format: "esm",
  target: "esnext",
  platform: "node",
  conditions: ["deno"],
  preserveSymlinks: true,
  // Ignores any tsconfig.json above the work folder.
  tsconfigRaw: {},
  // Names stay, for stack traces, and so that an edit does not rename the variables of other modules.
  minifyWhitespace: true,
  sourcemap: "external",
  sourcesContent: false,
  chunkNames: "[hash]",
  metafile: true,
  write: false,
  logLevel: "silent",
} satisfies BuildOptions;

/**
 * Writes `dist/` in a copy of the program: the main isolate, and every Worker and confined process that it can start. The same
 * source gives the same bytes on every machine, which attestation relies on. The npm packages are those of the running program.
 */
export async function bundleModules(folder: string): Promise<void> {
  await ignoreErrno(["ENOENT"], Deno.remove(join(folder, DIST), { recursive: true }));
  await writeModules(folder, join(folder, DIST), TO_ROOT);
}

/** Bundles the program in `folder` into `output`. The modules find that folder by the URL `root`. */
export async function writeModules(folder: string, output: string, root: string): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const work = await Deno.realPath(await Deno.makeTempDir({ prefix: "lux9-modules-" }));
  stack.defer(() => Deno.remove(work, { recursive: true }));
  const program = join(work, "lux9");
  await Deno.symlink(resolve(folder), program);
  // Each file is read once, so that the hashes are of the bundled bytes even if the source changes meanwhile.
  const sources = new Map<string, Promise<Uint8Array>>();
  const read = (path: string) => sources.getOrInsertComputed(path, () => Deno.readFile(join(folder, path)));
  await Promise.all(["deno.json", "deno.lock"].map(read));
  const packages = await packagesPlugin(program, ownInstallation().packages, work);
  const esbuild = await import("esbuild");
  stack.defer(() => esbuild.stop());

  async function write(path: string, text: string): Promise<void> {
    await Deno.mkdir(dirname(join(output, path)), { recursive: true });
    await Deno.writeTextFile(join(output, path), text);
  }

  // The set grows as the builds find Workers.
  const entries = new Set([MAIN]);

  /** Loads the program's own modules for the isolate of `entry`. */
  const sourcePlugin = (entry: string): Plugin => ({
    name: "source",
    setup({ onLoad }) {
      onLoad({ filter: /^/, namespace: "file" }, async (module) => {
        const path = relative(program, module.path);
        if (path.startsWith("../")) return undefined;
        const bytes = await read(path);
        if (!path.endsWith(".ts")) return { contents: bytes, loader: "default" };
        const { text, workers } = await relocate(path, new TextDecoder().decode(bytes), path === entry, root);
        for (const worker of workers) entries.add(worker);
        // Only in this form can esbuild leave out the unused parts of zod, such as its translations.
        return { contents: text.replace(/^import \{ z \}(?= from "zod")/m, "import * as z"), loader: "ts" };
      });
    },
  });

  for (const entry of entries) {
    const { outputFiles, metafile } = await esbuild.build({
      ...OPTIONS,
      absWorkingDir: work,
      entryPoints: { main: join(program, entry) },
      outdir: join(program, DIST, outputFolder(entry)),
      plugins: [packages, sourcePlugin(entry)],
    });
    for (const [name, text] of finishChunks(outputFiles, metafile, root)) {
      await write(`${outputFolder(entry)}/${name}`, text);
    }
  }
  // Released versions of `lux9 down` find a node's command after the argument that ends in /cli/main.ts.
  await write(MAIN, 'import "./main.js";\n');

  // This comes last: without it, the launcher ignores the folder.
  let hashes = "";
  for (const path of [...sources.keys()].sort()) hashes += `${sha256(await read(path))}  ${path}\n`;
  await write(SOURCE_HASHES, hashes);
}
