import type { Command } from "../../base/command_line/command.ts";
import type { Tree } from "../../../9p/mod.ts";
import { temporaryFolder } from "../../base/machine_paths.ts";
import { locate } from "../../base/paths/locate.ts";
import { onPath } from "../../base/on_path.ts";
import { print, printJson, visible } from "../../base/output.ts";
import { childFolder, findTool } from "../../base/system_tools.ts";
import { type ConnectAndJsonOptions, connectToNode, withConnectOptions } from "../../base/connect.ts";
import { bytesText } from "../../../lib/text/bytes_text.ts";
import { conflictAt, isThere, mayBeUnrelated } from "../../../faces/client/conflicts/mod.ts";

/** Larger files are not compared line by line. */
const COMPARED_BYTES_MAX = 1024 * 1024;

export function defineShow(command: Command): void {
  withConnectOptions(command)
    .argument("<path>", "the conflict file")
    .option("--json", "as JSON")
    .details("\nExamples:\n  lux9 conflicts show /data/plan.md.conflict-Qm4-1c2d3e4f")
    .action(show);
}

async function show(given: string, options: ConnectAndJsonOptions): Promise<void> {
  const { paths: [path], connectOptions } = await locate([given], options, { prefersHere: true });
  await using tree = await connectToNode(connectOptions);
  const { of, lost, by, node, ofNode, sec, size } = await onPath(path, () => conflictAt(tree, path));
  if (options.json) return printJson({ path, of, lost, by, node, ofNode, sec, size });
  const doubt = mayBeUnrelated(of) ? ", or comes from a folder that was removed" : "";
  print(`${visible(path)} lost its ${lost} to ${visible(of)}${doubt}`);
  print(`written ${new Date(sec * 1000).toISOString()} by ${by}, ${bytesText(size)}`);
  if (node !== undefined) print(`the conflict file was written on ${visible(node)}`);
  if (ofNode !== undefined) print(`the version that won was written on ${visible(ofNode)}`);
  if (!await onPath(of, () => isThere(tree, of))) return print(`${visible(of)} does not exist any more`);
  const texts = await Promise.all([of, path].map((each) => textOf(tree, each)));
  if (texts.includes(undefined)) return print("The files are not text, or too long to compare");
  await compare(texts as string[], [of, path]);
}

async function textOf(tree: Tree, path: string): Promise<string | undefined> {
  try {
    const bytes = await tree.readFile(path, COMPARED_BYTES_MAX);
    const text = new TextDecoder("utf-8", { fatal: true }).decode(bytes);
    return text.includes("\0") ? undefined : text;
  } catch {
    return undefined;
  }
}

/** By diff(1), where there is one. */
async function compare(texts: readonly string[], names: readonly string[]): Promise<void> {
  const diff = findTool("diff");
  if (diff === undefined) return;
  const folder = await Deno.makeTempDir({ dir: temporaryFolder(), prefix: "lux9-conflict-" });
  try {
    const files = texts.map((text, i) => {
      const file = `${folder}/${i}`;
      Deno.writeTextFileSync(file, text, { mode: 0o600 });
      return file;
    });
    const labels = names.flatMap((name) => ["--label", name]);
    const { stdout } = await new Deno.Command(diff, { args: ["-u", ...labels, ...files], cwd: childFolder() })
      .output();
    for (const line of new TextDecoder().decode(stdout).split("\n").slice(0, -1)) print(visible(line));
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}
