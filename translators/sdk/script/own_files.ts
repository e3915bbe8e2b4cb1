/** Lets a package read its own files. Each package gets a made-up folder, and the bundle carries the files that it may read there. */
import { isUtf8 } from "node:buffer";
import { readdirSync, readFileSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { pathToFileURL } from "node:url";
import { statOf } from "../source_watch.ts";
import type { InstalledPackage } from "./module_graph.ts";
import { NODE_GLOBALS } from "./node_globals.ts";

const BYTES_MAX = 8 * 2 ** 20;
/** A package's data files are taken without being named if all of them together are this small. */
const UNNAMED_BYTES_MAX = 2 ** 20;
const NOT_DATA = /\.([cm]?[jt]sx?|map|md|markdown|flow|node|wasm)$/i;

/** For esbuild's option `define`. `withPlaces` replaces these marks. */
export const META_MARKS: Readonly<Record<string, string>> = Object.fromEntries(
  ["url", "dirname", "filename"].map((name) => [`import.meta.${name}`, `lux9$meta.${name}`]),
);
const PLACE = new RegExp(
  [NODE_GLOBALS.__dirname, NODE_GLOBALS.__filename, ...Object.values(META_MARKS)].map((mark) =>
    RegExp.escape(mark)
  )
    .join("|") + String.raw`|\b__require\.resolve\("(\.\.?/[^"\\]*)"\)`,
  "g",
);

/** Whether a line of a bundle asks where its file is. */
export function asksForPlace(line: string): boolean {
  return line.search(PLACE) >= 0;
}

interface OwnFile {
  readonly owner: InstalledPackage;
  /** Relative to the package's folder. */
  readonly path: string;
  readonly size: number;
}

/** A file that has code in the bundle. */
export interface Source {
  readonly owner: InstalledPackage;
  readonly path: string;
}

export class OwnFiles {
  readonly #folders = new Map<string, string>();
  readonly #listed: OwnFile[] = [];
  readonly #taken = new Set<OwnFile>();

  /** `readers` has the packages that use `node:fs`, each with its lines that ask for their place. */
  constructor(readers: readonly (readonly [InstalledPackage, readonly string[]])[]) {
    const named: OwnFile[] = [];
    const unnamed: OwnFile[] = [];
    for (const [owner, lines] of readers) {
      const files = filesOf(owner, "");
      const words = new Set(lines.flatMap((line) => line.split(/["'`/]/)));
      const data = files.filter(({ path }) => !NOT_DATA.test(path));
      this.#listed.push(...files);
      named.push(
        ...files.filter(({ path }) => words.has(basename(path)) || words.has(basename(path, ".js"))),
        ...data.filter(({ path }) =>
          dirname(path).split("/").some((name) => name !== "." && words.has(name))
        ),
      );
      if (data.reduce((sum, { size }) => sum + size, 0) <= UNNAMED_BYTES_MAX) unnamed.push(...data);
    }
    let bytes = 0;
    for (const file of new Set([...named, ...unnamed])) {
      // A dot file, such as .npmrc, may hold a secret.
      if (bytes + file.size > BYTES_MAX || basename(file.path).startsWith(".")) continue;
      bytes += file.size;
      this.#taken.add(file);
    }
  }

  /** The real paths of the files that the bundle carries. */
  get paths(): string[] {
    return [...this.#taken].map(({ owner, path }) => join(owner.folder, path));
  }

  /** Tells each file of a bundle its place. `sources` has the inputs, with undefined for those of no package. It adds no line. */
  withPlaces(bundle: string, sources: ReadonlyMap<string, Source | undefined>): string {
    let source: Source | undefined;
    return bundle.split("\n").map((line) => {
      if (line.startsWith("// ") && sources.has(line.slice(3))) source = sources.get(line.slice(3));
      return line.replace(PLACE, (mark, required?: string) => {
        const place = this.#placeOf(source, mark, required);
        // Code may assign to `__dirname`, and a string cannot stand there.
        return place === undefined ? mark : `[${JSON.stringify(place)}][0]`;
      });
    }).join("\n");
  }

  /** Fills the table of node/fs.js.txt. This comes last, so that no other change of the bundle touches the files' text. */
  withContents(bundle: string): string {
    const entries = this.#listed.map((file) => {
      const place = join(this.#folderOf(file.owner), file.path);
      if (!this.#taken.has(file)) return [place, { size: file.size }];
      const bytes = readFileSync(join(file.owner.folder, file.path));
      const encoding = isUtf8(bytes) ? "utf8" : "base64";
      return [place, { size: bytes.length, [encoding]: bytes.toString(encoding) }];
    });
    const table = JSON.stringify(entries).replaceAll("\u2028", "\\u2028").replaceAll("\u2029", "\\u2029");
    return bundle.replace("lux9$files", () => table);
  }

  #placeOf(source: Source | undefined, mark: string, required: string | undefined): string | undefined {
    if (required !== undefined) {
      const found = source && ["", ".js", ".json", "/index.js"]
        .map((ending) => join(dirname(source.path), required + ending)).find((path) => statOf(path)?.isFile);
      return found && this.#madeUpPath({ owner: source.owner, path: found });
    }
    const file = source ? this.#madeUpPath(source) : "/script.js";
    if (mark.endsWith("url")) return pathToFileURL(file).href;
    return mark.endsWith("dirname") ? dirname(file) : file;
  }

  #madeUpPath({ owner, path }: Source): string {
    return join(this.#folderOf(owner), relative(owner.folder, path));
  }

  /** A second copy of a package gets a number. */
  #folderOf({ name, folder }: InstalledPackage): string {
    return this.#folders.getOrInsertComputed(folder, () => {
      const plain = `/node_modules/${name}`;
      return this.#folders.values().some((one) => one === plain) ? `${plain}~${this.#folders.size}` : plain;
    });
  }
}

/** It follows no link, and enters no other package and no hidden folder. */
function filesOf(owner: InstalledPackage, folder: string): OwnFile[] {
  const entries = readdirSync(join(owner.folder, folder), { withFileTypes: true });
  return entries.sort((a, b) => a.name < b.name ? -1 : 1).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isFile()) return [{ owner, path, size: Deno.lstatSync(join(owner.folder, path)).size }];
    return entry.isDirectory() && !/^(\.|node_modules$)/.test(entry.name) ? filesOf(owner, path) : [];
  });
}
