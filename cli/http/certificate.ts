import type { Command } from "../base/command_line/command.ts";
import { fingerprintOf, issue } from "../../faces/certificates/mod.ts";
import { authorityIn } from "../../services/http/certificates/mod.ts";
import { httpFolder } from "../../node/home/mod.ts";
import { NineError } from "../../os/mod.ts";
import { homeOf } from "../base/home.ts";
import { print, printJson } from "../base/output.ts";

export function define(command: Command): void {
  command
    .argument("[name...]", "the host names and IPv4 addresses of another node")
    .option("--home <dir>", "the data directory of the node that listens with mesh-ca")
    .option("--json", "as JSON")
    .details(`
Without names it prints the authority's fingerprint and certificate. With names it writes NAME.pem, a key and a
certificate for two years, so that your devices need to trust only one authority for the whole mesh.

Examples:
  lux9 certificate
  lux9 certificate beta.local 192.168.1.7`)
    .action(certificate);
}

async function certificate(
  names: readonly string[],
  { home, json }: { home?: string; json?: boolean },
): Promise<void> {
  const authority = await authorityIn(httpFolder(homeOf(home)));
  if (!authority) {
    throw new NineError(
      "ENOENT",
      'This node has no authority: to make one, add http: ["0.0.0.0:8443,mesh-ca"] to lux9.yaml, and run lux9 apply',
    );
  }
  if (names.length === 0) {
    const fingerprint = fingerprintOf(authority.cert);
    if (json) return printJson({ name: authority.name, fingerprint, certificate: authority.cert });
    return print(`${authority.name}\nSHA-256 ${fingerprint}\n${authority.cert.trim()}`);
  }
  const { cert, key } = await issue(authority, names.map((name) => name.toLowerCase()));
  const file = `${names[0]}.pem`;
  await Deno.writeTextFile(file, cert + key, { mode: 0o600, createNew: true });
  if (json) return printJson({ file });
  print(
    `Move ${file} to that node, and restart it there: lux9 down && lux9 up --http 0.0.0.0:8443,cert=${file},key=${file}`,
  );
}
