import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { join } from "node:path";
import { Option } from "commander";
import type { Command } from "../base/command_line/command.ts";
import { ask } from "../../faces/client/control/mod.ts";
import { Exit } from "../base/exit.ts";
import { attestationLines, requireOption } from "./attestation_lines.ts";
import { meshStatusOf } from "../../services/jobs/mesh/order_mesh.ts";
import { withMesh } from "./with_mesh.ts";
import { onPath } from "../base/on_path.ts";
import { printJson, printLines, visible } from "../base/output.ts";
import { type ConnectAndJsonOptions, withConnectOptions } from "../base/connect.ts";
import type { Attestation } from "../../services/mesh/mod.ts";
import { DRY_RUN, dryRunNeeds, would } from "../base/command_line/dry_run.ts";
import { checkAdmin } from "./check_admin.ts";

interface Options extends ConnectAndJsonOptions {
  require?: Attestation["level"];
  pin?: boolean;
  unpin?: boolean;
  save?: string;
}

export function define(command: Command): void {
  withConnectOptions(command)
    .argument("[node]", "a node of the mesh (default: this one)")
    .addOption(requireOption("fail below this level"))
    .option("--pin", "trust the TPM that answers now; for admins")
    .addOption(new Option("--unpin", "forget the node's TPM; for admins").conflicts("pin"))
    .option("--save <folder>", "keep the report, and the quote for tpm2_checkquote")
    .option("--json", "as JSON")
    .option(...DRY_RUN)
    .details(`
The node answers a nonce with the hashes of its release, configuration, servers
and modules. The level is TPM if its pinned TPM has signed that answer, and
self-reported otherwise. The exit code is 1 if a check has failed.
An image also proves its boot, releases and servers. --pin approves the boot
and the servers that it has started.

Examples:
  lux9 attest beta
  lux9 attest beta --require tpm --save evidence
  lux9 attest beta --pin`)
    .action(attest);
}

async function attest(node: string | undefined, options: Options): Promise<void> {
  const { json, require, pin, unpin, save, ...connectOptions } = options;
  dryRunNeeds("--unpin", unpin, connectOptions);
  if (connectOptions.dryRun) {
    await checkAdmin(connectOptions, node === undefined ? [] : [node]);
    return would([`forget any pinned TPM of ${node ?? "this node"}`], json);
  }
  const found: Attestation = await withMesh(connectOptions, async (tree) => {
    // It also explains a node that is in no mesh.
    const { node: self } = await meshStatusOf(tree);
    const words = [node ?? self, ...pin ? ["pin"] : unpin ? ["unpin"] : []];
    return JSON.parse(await ask(tree, words, "/mesh/attest"));
  });
  if (save !== undefined) await onPath(save, () => saveEvidence(found, save));
  if (json) printJson(found);
  else printLines(attestationLines(found));
  const problems = [
    ...found.problems,
    ...require === "tpm" && found.level !== "tpm" ? ["its level is not TPM"] : [],
  ];
  if (problems.length > 0) throw new Exit("failed", visible(`${found.node} fails: ${problems.join("; ")}`));
}

async function saveEvidence(
  { evidence: { report, quote, log }, tpm }: Attestation,
  folder: string,
): Promise<void> {
  const text = (contents: string) => new TextEncoder().encode(contents);
  const files = {
    "report.json": text(report),
    "report.sha256": quote && new Uint8Array(createHash("sha256").update(report).digest()),
    "key.pem": quote && text(tpm.keyPem!),
    "quote.msg": quote && Uint8Array.fromHex(quote.message),
    "quote.sig": quote && Uint8Array.fromHex(quote.signature),
    "quote.pcrs": quote && Uint8Array.fromHex(quote.pcrs.join("")),
    "firmware.log": log?.firmware ? Buffer.from(log.firmware, "base64") : undefined,
    "programs.json": log && text(JSON.stringify(log.programs)),
  };
  await Deno.mkdir(folder, { recursive: true });
  for (const [name, bytes] of Object.entries(files)) {
    if (bytes) await Deno.writeFile(join(folder, name), bytes);
  }
}
