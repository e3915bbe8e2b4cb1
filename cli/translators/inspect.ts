import { z } from "zod";
import type { Command } from "../base/command_line/command.ts";
import { Errno, errnoOf, reasonOf } from "../../9p/mod.ts";
import { galleryFolder } from "../../translators/gallery/mod.ts";
import { MODULE_BYTES_MAX } from "../../translators/library/mod.ts";
import { NAME } from "../../translators/manifest/mod.ts";
import { folderOf, type Origin, originOf, type Status, statusOf } from "../../faces/client/modules/mod.ts";
import { isGalleryName } from "./modules/local_modules.ts";
import { type ModuleFiles, readModuleFiles, WASM } from "./modules/module_files.ts";
import { requestText } from "./modules/requests.ts";
import { wasmShape } from "./modules/wasm_shape.ts";
import { printJson, printTable, visible } from "../base/output.ts";
import {
  type ConnectAndJsonOptions,
  type ConnectOptions,
  connectToNode,
  withConnectOptions,
} from "../base/connect.ts";
import { durationText } from "../trace/latencies.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";

/** The report on a module. Grants and health are known only for an installed one. */
interface Inspected extends Omit<Status, "grants"> {
  readonly name: string;
  /** Only for an installed module. */
  readonly origin?: Origin;
  readonly grants?: Status["grants"];
  readonly stats?: Readonly<Record<string, number>>;
  /** The last lines of its log. */
  readonly log?: readonly string[];
  readonly imports?: readonly string[];
  /** Why the engine could not run it. */
  readonly problem?: string;
}

const LOG_LINES = 5;
const TEXT_BYTES_MAX = 1024 * 1024;
const MIB = 1024 * 1024;

export function defineInspect(command: Command): void {
  withConnectOptions(command)
    .argument(
      "<what>",
      "a module of the node, or the path of a folder or .wasm file (write ./NAME for one in this folder)",
    )
    .option("--json", "as JSON")
    .details(`
Shows the module's manifest, hash and size, the WASI functions that it imports, the permissions that it requests and
has, and its statistics since the node started. The module is not run.

Examples:
  lux9 translator inspect jq
  lux9 translator inspect ./module.wasm
  lux9 translator inspect --json jq | jq .stats`)
    .action(inspect);
}

async function inspect(what: string, { json, ...options }: ConnectAndJsonOptions): Promise<void> {
  const found = NAME.test(what)
    ? await inspectInstalled(what, options)
    : await inspectFiles(what, "not installed");
  if (json) return printJson(found);
  printTable(rowsOf(found));
}

async function inspectInstalled(name: string, options: ConnectOptions): Promise<Inspected> {
  await using tree = await connectToNode(options);
  let status: Status;
  try {
    status = await statusOf(tree, name);
  } catch (thrown) {
    if (errnoOf(thrown) !== Errno.ENOENT || !isGalleryName(name)) throw thrown;
    return await inspectFiles(galleryFolder(name), "not installed, comes with lux9");
  }
  const folder = await folderOf(tree, name);
  const bytes = await tree.readFile(`${folder}/${WASM}`, MODULE_BYTES_MAX);
  return {
    name,
    origin: originOf(folder),
    ...status,
    stats: parseStats(await tree.readText(`${folder}/stats.json`, TEXT_BYTES_MAX)),
    log: (await tree.readText(`${folder}/log`, TEXT_BYTES_MAX)).trimEnd().split("\n").filter((line) =>
      line !== ""
    ).slice(
      -LOG_LINES,
    ),
    ...await shapeOf(bytes.slice(), name),
  };
}

async function inspectFiles(path: string, state: string): Promise<Inspected> {
  const files: ModuleFiles = await readModuleFiles(path);
  const { name, hash, bytes, manifest } = files;
  const { version, description, parameters, limits, capabilities, input, output } = manifest;
  return {
    name,
    state,
    version,
    description,
    hash,
    size: bytes.byteLength,
    requests: capabilities,
    limits,
    input,
    ...(output === undefined ? {} : { output }),
    parameters,
    ...await shapeOf(bytes, path),
  };
}

async function shapeOf(
  bytes: Uint8Array<ArrayBuffer>,
  what: string,
): Promise<Pick<Inspected, "imports" | "problem">> {
  return await wasmShape(bytes, what).then(
    (shape) => shape ? { imports: shape.imports } : {},
    (thrown) => ({ problem: reasonOf(thrown) }),
  );
}

function parseStats(text: string): Record<string, number> {
  return z.record(z.string(), z.number()).parse(JSON.parse(text));
}

function rowsOf(found: Inspected): string[][] {
  const { fuel, memory, time, output } = found.limits;
  const rows: [string, string[]][] = [
    ["name", [visible(found.name)]],
    ["version", [visible(found.version)]],
    ["description", [visible(found.description) || "none"]],
    ...(found.origin === undefined ? [] : [["origin", [found.origin]] as [string, string[]]]),
    ["state", [visible(found.state)]],
    ["sha256", [visible(found.hash)]],
    ["size", [bytesText(found.size)]],
    ["reads", [found.input.map(visible).join(", ") || "not declared"]],
    ["writes", [visible(found.output ?? "not declared")]],
    [
      "parameters",
      found.parameters.length === 0 ? ["none declared"] : found.parameters.map(parameterText),
    ],
    ["limits", [
      `memory ${amount(memory)}, time ${durationText(time * 1000)}, output ${amount(output)}, ` +
      (fuel === undefined ? "fuel not counted" : `fuel ${fuel}`),
    ]],
    ["asks", found.requests.length === 0 ? ["nothing beyond its input"] : found.requests.map(requestText)],
    ["granted", grantsText(found)],
    ["imports", [found.imports?.map((name) => visible(name.split(".")[1])).join(", ") ?? "unknown"]],
    ...(found.problem === undefined ? [] : [["problem", [visible(found.problem)]] as [string, string[]]]),
    ...(found.stats === undefined ? [] : [["since start", [statsText(found.stats)]] as [string, string[]]]),
    ...(found.log?.length ? [["log", found.log.map(visible)] as [string, string[]]] : []),
  ];
  return rows.flatMap(([key, lines]) => lines.map((line, i) => [i === 0 ? key : "", line]));
}

function grantsText({ requests, grants }: Inspected): string[] {
  if (requests.length === 0) return ["nothing, and it requests nothing"];
  if (grants === undefined) return ["nothing: it is not installed"];
  return grants.length === 0
    ? ["nothing: lux9 translator allow NAME grants permissions"]
    : grants.map(requestText);
}

function parameterText({ name, type, default: value, description }: Status["parameters"][number]): string {
  const given = value === undefined ? "" : ` = ${visible(JSON.stringify(value))}`;
  return `${visible(name)}: ${visible(type)}${given}${description ? `  ${visible(description)}` : ""}`;
}

function statsText(stats: Readonly<Record<string, number>>): string {
  const { runs = 0, failures = 0, refused = 0, cached = 0, wallUs = 0, memoryBytesMax = 0 } = stats;
  // The engine cannot see the memory of a component.
  const memory = runs > 0 && memoryBytesMax === 0 ? "unknown" : `at most ${bytesText(memoryBytesMax)}`;
  return `${runs} runs, ${failures} failed, ${refused} refused, ${cached} from the cache; ` +
    `${durationText(wallUs)} in all, memory ${memory}`;
}

/** As manifests have it. */
function amount(bytes: number): string {
  return bytes % MIB === 0 ? `${bytes / MIB}MiB` : `${bytes}B`;
}
