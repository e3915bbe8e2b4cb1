import type { Command } from "../base/command_line/command.ts";
import { pieces } from "../../9p/mod.ts";
import { auditFiles, verifyChain } from "../../node/audit/mod.ts";
import { auditFolder } from "../../node/home/mod.ts";
import { Exit } from "../base/exit.ts";
import { homeOf } from "../base/home.ts";
import { onPath } from "../base/on_path.ts";
import { print, printJson, warn } from "../base/output.ts";
import { counted } from "../../lib/text/counted.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";

const AUDIT = "/log/audit";

interface Options extends ConnectOptions {
  head?: string;
  json?: boolean;
}

const HELP = `
/log/audit tells who changed what, and who was refused by which rule. Whoever can write its files can also cut or rewrite the
whole chain: keep the head that verify prints on another machine, and check it later with --head.

Examples:
  lux9 audit verify
  lux9 audit verify --head "$(cat yesterday)"
  lux9 audit verify backup/*.jsonl`;

export function define(command: Command): void {
  withConnectOptions(command.details(HELP).command("verify"))
    .summary("check the hash chain of the audit log")
    .description("Check the hash chain of the audit log")
    .argument(
      "[file...]",
      "copies of the log, oldest first (default: the node's log, or its data directory's if it does not run)",
    )
    .option("--head <hash>", "a head that was printed earlier, which must be in the chain")
    .option("--json", "as JSON")
    .details(HELP)
    .action(verify);
}

async function verify(files: string[], { head, json, ...options }: Options): Promise<void> {
  if (head !== undefined && !/^[0-9a-f]{64}$/.test(head)) {
    throw new Exit("usage", "--head takes a hash of 64 hexadecimal digits");
  }
  const found = await verifyChain(files.length > 0 ? ofFiles(files) : ofNode(options), head);
  if (json) return printJson(found);
  if (found.head === null) return print("The audit log is empty");
  print(`intact: ${counted(found.records, "record")} in batches ${found.firstBatch} to ${found.lastBatch}`);
  print(`head: ${found.head}`);
  if (found.gaps > 0) {
    warn(`The log tells of ${counted(found.gaps, "gap")}: look for lostRecords and lostBytes in it`);
  }
}

async function* ofNode(options: ConnectOptions): AsyncGenerator<Uint8Array> {
  const stored = options.addr === undefined ? auditFiles(auditFolder(homeOf(options.home))) : [];
  await using tree = await connectToNode(options).catch((thrown) =>
    stored.length > 0 ? undefined : Promise.reject(thrown)
  );
  if (tree === undefined) return yield* ofFiles(stored);
  await using file = await onPath(AUDIT, () => tree.open(AUDIT));
  yield* pieces(file, { size: 0 });
}

async function* ofFiles(paths: readonly string[]): AsyncGenerator<Uint8Array> {
  for (const path of paths) yield* (await Deno.open(path)).readable;
}
