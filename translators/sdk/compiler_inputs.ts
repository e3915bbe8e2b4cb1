/** Asks the compilers which local files a build has read. A search of the sources cannot know workspaces or computed paths. */
import { dirname, extname, join, resolve } from "node:path";
import { concatenate } from "../../lib/concatenate.ts";
import { exists, ignoreErrno, NineError } from "../../os/mod.ts";
import type { RunTool } from "./script/bundler_deno.ts";
import { foldersUpFrom } from "./script/project_packages.ts";

const GO_FILES = ["GoFiles", "SFiles", "CFiles", "HFiles", "EmbedFiles"];
/** A module that has no version, or whose replacement has none, is a folder of this machine. */
const GO_TEMPLATE = "{{if .Module}}{{if not (or .Module.Replace .Module).Version}}{{$folder := .Dir}}" +
  GO_FILES.map((field) => `{{range .${field}}}{{$folder}}/{{.}}\n{{end}}`).join("") + "{{end}}{{end}}";
/** They apply to all sources in their folder and below it. */
const CARGO_SETTINGS = [
  "Cargo.toml",
  "Cargo.lock",
  ".cargo/config.toml",
  ".cargo/config",
  "rust-toolchain.toml",
];
const GO_SETTINGS = ["go.mod", "go.work"];

/** Call it after the command has written `output`. A folder in the result stands for the names in it. */
export async function compilerInputs(folder: string, output: string, run: RunTool): Promise<string[]> {
  // Cargo also lists the files that the build itself has generated.
  const listed = (await dependencyFile(folder, output)).filter((path) => !/\/build\/[^/]+\/out\//.test(path));
  const go = await goFiles(folder, run);
  return [
    ...listed,
    ...settingsAbove(listed.filter((path) => path.endsWith(".rs")), CARGO_SETTINGS),
    ...go,
    // Go compiles every file of a package's folder, so a new file counts too.
    ...new Set(go.map((path) => dirname(path))).difference(new Set([folder])),
    ...settingsAbove(go, GO_SETTINGS),
  ];
}

/** Cargo, and a C compiler with -MD, leave a rule in Make's syntax beside their output. */
async function dependencyFile(folder: string, output: string): Promise<string[]> {
  const path = `${output.slice(0, output.length - extname(output).length)}.d`;
  const text = await ignoreErrno(["ENOENT", "EISDIR"], Deno.readTextFile(resolve(folder, path))) ?? "";
  const [, inputs = ""] = /:\s(.*)/.exec(text.replaceAll("\\\n", " ")) ?? [];
  return (inputs.match(/(?:\\ |\S)+/g) ?? []).map((word) => resolve(folder, word.replaceAll("\\ ", " ")));
}

async function goFiles(folder: string, run: RunTool): Promise<string[]> {
  const isGo = Deno.readDirSync(folder).some(({ name }) => name === "go.mod" || name.endsWith(".go"));
  if (!isGo) return [];
  const pieces: Uint8Array[] = [];
  const command = ["go", "list", "-e", "-deps", "-f", GO_TEMPLATE, "./..."];
  await run(command, { GOOS: "wasip1", GOARCH: "wasm" }, (bytes) => pieces.push(bytes)).catch((thrown) => {
    // A command that builds in a container needs no Go here.
    if (!(thrown instanceof NineError && thrown.code === "ENOENT")) throw thrown;
  });
  return new TextDecoder().decode(concatenate(pieces)).split("\n").filter((line) => line.startsWith("/"));
}

function settingsAbove(files: readonly string[], names: readonly string[]): string[] {
  return [...new Set(files.flatMap((file) => foldersUpFrom(dirname(file))))]
    .flatMap((folder) => names.map((name) => join(folder, name))).filter((path) => exists(path));
}
