/**
 * Checks that imports point one way, as import_rules.ts says: `deno task static imports`.
 *
 * Deno itself reads the imports (`deno info`), so types, re-exports and dynamic imports count like any other.
 */
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { exists, PROGRAM_ROOT as root } from "../os/mod.ts";
import { cyclesBetweenFiles, cyclesBetweenFolders } from "./import_cycles.ts";
import { LIMITS, ORDER, SIDE_DOORS, UNCHECKED, WITHOUT_FILE_CYCLES } from "./import_rules.ts";
import { brokenPaths } from "./paths_in_strings.ts";
import { sourceFiles } from "./source_files.ts";

/** One import as it stands in a file. Paths are relative to the repository's folder. */
export interface Import {
  readonly file: string;
  readonly line: number;
  readonly column: number;
  readonly specifier: string;
  /** The file that it names, or undefined for what is not in the repository. */
  readonly target?: string;
}

export interface Violation extends Import {
  readonly reason: string;
}

if (import.meta.main) {
  const files = await sourceFiles(root);
  const imports = await importsOf(root, files).catch((thrown) => {
    console.error(thrown instanceof Error ? thrown.message : thrown);
    Deno.exit(1);
  });
  const violations = [
    ...check(imports),
    ...files.flatMap((file) => brokenPaths(file, Deno.readTextFileSync(join(root, file)))),
  ];
  for (const { file, line, column, specifier, reason } of violations) {
    console.error(`${file}:${line}:${column}: import of "${specifier}": ${reason}`);
  }
  const cycles = checkCycles(imports);
  for (const cycle of cycles) {
    console.error(
      "These imports form a cycle; move what both need below them, or pass it in:",
    );
    for (const { file, line, column, target } of cycle) {
      console.error(`  ${file}:${line}:${column}: ${target}`);
    }
  }
  console.error(
    `${files.length} files, ${violations.length} imports that point the wrong way, ${cycles.length} cycles`,
  );
  Deno.exit(violations.length + cycles.length === 0 ? 0 : 1);
}

/** The imports that a rule forbids, each with the reason. */
export function check(imports: readonly Import[]): Violation[] {
  return imports.flatMap((found) => {
    const reason = reasonAgainst(found);
    return reason === undefined ? [] : [{ ...found, reason }];
  });
}

/** The cycles between folders of the product, and between the files of the folders in `WITHOUT_FILE_CYCLES`. */
export function checkCycles(imports: readonly Import[]): Import[][] {
  const shipped = imports.filter(({ file }) => !UNCHECKED.test(file));
  return [
    ...cyclesBetweenFolders(shipped),
    ...WITHOUT_FILE_CYCLES.flatMap((folder) => cyclesBetweenFiles(shipped, folder)),
  ];
}

function reasonAgainst({ file, specifier, target }: Import): string | undefined {
  if (target === undefined) return reasonAgainstForeign(specifier);
  if (UNCHECKED.test(file)) return undefined;
  if (UNCHECKED.test(target)) return `${target} is not shipped`;
  return againstOrder(file, target) ?? againstBase(file, target) ?? againstLimit(file, target) ??
    againstDoor(file, target);
}

function againstOrder(file: string, target: string): string | undefined {
  const order = [...ORDER, "docs"];
  const [from, to] = [file, target].map((path) => path.split("/")[0]);
  const unknown = [from, to].find((top) => !order.includes(top));
  if (unknown) return `${unknown} is not in ORDER of tools/import_rules.ts: add it there`;
  if (order.indexOf(to) <= order.indexOf(from)) return undefined;
  return `${from}/ comes before ${to}/: move the shared code down, or pass it in`;
}

/** A folder named base has the helpers that the features beside it share, so it must know none of them. */
function againstBase(file: string, target: string): string | undefined {
  const base = folderOf(file, "*/base");
  const sibling = base && folderOf(target, base.replace("/base", "/*"));
  if (!sibling || sibling === base) return undefined;
  return `${base} is shared by all features, and must not import the feature ${sibling}`;
}

function againstLimit(file: string, target: string): string | undefined {
  for (const [folders, allowed, reason] of LIMITS) {
    const own = folderOf(file, folders);
    if (own === undefined) continue;
    if (folderOf(target, `os lib ${own} ${allowed}`)) return undefined;
    return `${own} may import only ${`os lib ${allowed}`.trim()}: ${reason}`;
  }
}

/**
 * A part is a top folder with a mod.ts, or else a folder in a top folder or in a group of mesh/.
 * Other parts enter it by a mod.ts, or by a side door.
 * The files of node/, services/ and cli/ are loaded one by one, to keep a start short.
 */
function againstDoor(file: string, target: string): string | undefined {
  if (folderOf(target, "node services cli") || folderOf(file, "faces/page/worker")) return undefined;
  const part = ["*", "*/*", "mesh/*/*"].map((depth) => folderOf(target, depth))
    .find((folder) => folder && exists(`${root}/${folder}/mod.ts`));
  if (!part || folderOf(file, part) || target.endsWith("/mod.ts") || SIDE_DOORS.includes(target)) {
    return undefined;
  }
  return `${part} is entered by ${part}/mod.ts, so that the files behind it can change`;
}

/** The first of the folders, separated by spaces, that holds the file: `servers/mem` for `servers/*` and servers/mem/inode.ts. */
function folderOf(file: string, folders: string): string | undefined {
  return new RegExp(`^(${folders.replaceAll(" ", "|").replaceAll("*", "[^/]+")})/`).exec(file)?.[1];
}

/** Packages come by the names in deno.json, which pins each to one version. */
function reasonAgainstForeign(specifier: string): string | undefined {
  if (specifier.startsWith("node:")) return undefined;
  if (!/^[a-z]+:/.test(specifier)) return undefined;
  return "packages are named and pinned in deno.json, under imports, and imported by that name";
}

/** Asks Deno what the files import. A file that does not parse, or an import of nothing, is an error here. */
export async function importsOf(root: string, files: readonly string[]): Promise<Import[]> {
  const folder = await Deno.makeTempDir({ prefix: "lux9-imports-" });
  try {
    const entry = join(folder, "all.ts");
    const base = pathToFileURL(root + "/").href;
    await Deno.writeTextFile(entry, files.map((file) => `import ${JSON.stringify(base + file)};\n`).join(""));
    const { success, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
      args: ["info", "--json", "--config", join(root, "deno.json"), entry],
      env: { NO_COLOR: "1" },
    }).output();
    if (!success) throw new Error(`deno info: ${new TextDecoder().decode(stderr)}`);
    return parseInfo(JSON.parse(new TextDecoder().decode(stdout)), base, new Set(files));
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

interface Info {
  modules: { specifier: string; error?: string; dependencies?: Dependency[] }[];
}
interface Dependency {
  specifier: string;
  code?: Resolved;
  type?: Resolved;
}
interface Resolved {
  specifier?: string;
  error?: string;
  span: { start: { line: number; character: number } };
}

function parseInfo(info: Info, base: string, files: ReadonlySet<string>): Import[] {
  const imports: Import[] = [];
  for (const module of info.modules) {
    const file = module.specifier.startsWith(base) ? module.specifier.slice(base.length) : undefined;
    if (file === undefined) continue;
    if (module.error) throw new Error(`${file}: ${module.error}`);
    if (!files.has(file)) continue;
    for (const { specifier, code, type } of module.dependencies ?? []) {
      const resolved = code ?? type;
      if (!resolved) continue;
      const { line, character } = resolved.span.start;
      const target = resolved.specifier?.startsWith(base) ? resolved.specifier.slice(base.length) : undefined;
      imports.push({ file, line: line + 1, column: character + 1, specifier, target });
    }
  }
  return imports;
}
