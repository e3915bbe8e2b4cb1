import type { Command } from "../base/command_line/command.ts";
import { reasonOf, type Tree } from "../../9p/mod.ts";
import { GALLERY, galleryFolder } from "../../translators/gallery/mod.ts";
import { modulesOf, type Origin, type Status, statusOf } from "../../faces/client/modules/mod.ts";
import { mapConcurrently } from "../../lib/async/slots.ts";
import { readModuleFiles } from "./modules/module_files.ts";
import { print, printJson, printTable, visible } from "../base/output.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";

interface Options extends ConnectOptions {
  gallery?: boolean;
  json?: boolean;
}

type Row = Pick<Status, "version" | "description" | "size" | "hash" | "state"> & {
  readonly name: string;
  readonly origin: Origin;
};

const ASKED_MAX = 16;

export function defineList(command: Command): void {
  withConnectOptions(command)
    .option("--gallery", "list the modules that come with lux9; needs no node")
    .option("--json", "as JSON")
    .details(
      "\nExamples:\n  lux9 translator ls\n  lux9 translator ls --gallery\n  lux9 translator ls --json | jq -r '.[].name'",
    )
    .action(list);
}

async function list({ gallery, json, ...options }: Options): Promise<void> {
  const rows = gallery ? await ofGallery() : await used(options);
  if (json) return printJson(rows);
  if (rows.length === 0) return print("No modules are installed: lux9 translator install adds one");
  const lines = rows.map((
    { name, version, origin, state, size, description },
  ) => [name, visible(version), bytesText(size), origin, visible(state), visible(description)]);
  printTable(lines, [2]);
}

async function used(options: ConnectOptions): Promise<Row[]> {
  await using tree = await connectToNode(options);
  const modules = await modulesOf(tree);
  return await mapConcurrently([...modules], ASKED_MAX, ([name, origin]) => row(tree, name, origin));
}

async function row(tree: Tree, name: string, origin: Origin): Promise<Row> {
  try {
    const { version, description, size, hash, state } = await statusOf(tree, name);
    return { name, origin, version, description, size, hash, state };
  } catch (thrown) {
    // A module whose manifest is wrong is there all the same.
    return { name, origin, version: "", description: reasonOf(thrown), size: 0, hash: "", state: "broken" };
  }
}

async function ofGallery(): Promise<Row[]> {
  return await Promise.all(GALLERY.map(async (name) => {
    const { manifest: { version, description }, bytes, hash } = await readModuleFiles(galleryFolder(name));
    return {
      name,
      origin: "built-in",
      version,
      description,
      size: bytes.byteLength,
      hash,
      state: "comes with lux9",
    };
  }));
}
