import { dirname, join, relative, resolve } from "node:path";
import type { BuildOptions, Plugin } from "esbuild";
import { sha256 } from "../../../node/releases/manifest/mod.ts";
import { DIST, ownInstallation, SOURCE_HASHES } from "../../../node/releases/program/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { finishChunks } from "./chunks.ts";
import { MAIN, outputFolder } from "./layout.ts";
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
 * Writes `dist/` in a copy of the program: the main isolate, and every Worker that it can start. The same source gives the
 * same bytes on every machine, which attestation relies on. The npm packages are those of the running program.
 */
export async function bundleModules(folder: string): Promise<void> {
  await ignoreErrno(["ENOENT"], Deno.remove(join(folder, DIST), { recursive: true }));
  await using stack = new AsyncDisposableStack();
  const work = await Deno.realPath(await Deno.makeTempDir({ prefix: "lux9-modules-" }));
  stack.defer(() => Deno.remove(work, { recursive: true }));
  const program = join(work, "lux9");
  await Deno.symlink(resolve(folder), program);
  const packages = await packagesPlugin(program, ownInstallation().packages, work);
  const esbuild = await import("esbuild");
  stack.defer(() => esbuild.stop());

  async function write(path: string, text: string): Promise<void> {
    await Deno.mkdir(dirname(join(folder, path)), { recursive: true });
    await Deno.writeTextFile(join(folder, path), text);
  }

  const sources = new Set(["deno.json", "deno.lock"]);
  // The set grows as the builds find Workers.
  const entries = new Set([MAIN]);
  for (const entry of entries) {
    const { outputFiles, metafile } = await esbuild.build({
      ...OPTIONS,
      absWorkingDir: work,
      entryPoints: { main: join(program, entry) },
      outdir: join(program, outputFolder(entry)),
      plugins: [packages, sourcePlugin(program, entry, entries)],
    });
    for (const [name, text] of finishChunks(outputFiles, metafile)) {
      await write(`${outputFolder(entry)}/${name}`, text);
    }
    for (const input of Object.keys(metafile.inputs)) {
      // The attributes of an import follow its path.
      if (input.startsWith("lux9/")) sources.add(relative("lux9", input.replace(/ with \{.*/, "")));
    }
  }
  // Released versions of `lux9 down` find a node's command after the argument that ends in /cli/main.ts.
  await write(`${DIST}/${MAIN}`, 'import "./main.js";\n');

  // This comes last: without it, the launcher ignores the folder.
  let hashes = "";
  for (const path of [...sources].sort()) {
    hashes += `${sha256(await Deno.readFile(join(folder, path)))}  ${path}\n`;
  }
  await write(SOURCE_HASHES, hashes);
}

/** Loads the program's own modules for the isolate of `entry`, and adds the Workers that they start to `entries`. */
function sourcePlugin(program: string, entry: string, entries: Set<string>): Plugin {
  return {
    name: "source",
    setup({ onLoad }) {
      onLoad({ filter: /\.ts$/ }, async (module) => {
        const path = relative(program, module.path);
        const { text, workers } = await relocate(path, await Deno.readTextFile(module.path), path === entry);
        for (const worker of workers) entries.add(worker);
        // Only in this form can esbuild leave out the unused parts of zod, such as its translations.
        return { contents: text.replace(/^import \{ z \}(?= from "zod")/m, "import * as z"), loader: "ts" };
      });
    },
  };
}
