import { collect } from "../../base/command_line/arguments.ts";
import type { Command } from "../../base/command_line/command.ts";
import { LIMITS } from "../../../lib/supervisor/confine/schema.ts";
import { asUsage, Exit } from "../../base/exit.ts";
import { homeOf, USUAL_HOME } from "../../base/home.ts";
import type { Image } from "./oci/mod.ts";
import { lastWords, runSandboxed } from "./run_sandboxed.ts";
import { parseBind } from "./tree_bind.ts";
import { treePath } from "../../base/paths/locate.ts";

interface Options {
  readonly home?: string;
  readonly bind?: string[];
  readonly env?: string[];
  readonly chdir?: string;
  readonly user?: string;
  readonly image?: string;
  readonly net?: boolean;
  readonly memory?: string;
  readonly processes?: number;
  readonly cpu?: number;
}

export function define(command: Command): void {
  command
    .usage("[options] [--] <command...>")
    .argument("<command...>", "what to run")
    .option("--bind <path[:target][:ro]>", "show a folder or file of the tree; repeatable", collect)
    .option("-C, --chdir <dir>", "where it starts (default: the first bind's target)")
    .option("-e, --env <name[=value]>", "set a variable, or pass yours on; repeatable", collect)
    .option("--user <name>", "its user in the tree, whom policies hold (default: you)")
    .option("--image <source@digest>", "an OCI image instead of this machine's programs")
    .option("--net", "share this machine's network")
    .option("--memory <size>", "the most memory, as 512M")
    .option("--processes <count>", "the most processes and threads", Number)
    .option("--cpu <percent>", "the most processor time, in percent of a core", Number)
    .option("--home <dir>", `the data directory of the node ${USUAL_HOME}`)
    .details(`
The program sees its binds, the system's programs read-only, and an empty /tmp
and data directory. It needs bubblewrap, and no root. The exit code is the command's.

Examples:
  lux9 exec --bind /data/project:/src -- make
  lux9 exec --bind /data/photos:/in:ro --memory 1G -- du -sh /in`)
    .action(exec);
}

async function exec(words: string[], options: Options): Promise<void> {
  const { home, user, memory, processes, cpu } = options;
  const treeBinds = asUsage(() => (options.bind ?? []).map(parseBind));
  for (const [i, bind] of treeBinds.entries()) {
    // Parsed again, since a mount point may stand for the tree's root.
    const path = await treePath(bind.path, { home }, { changes: !bind.readOnly });
    if (path !== bind.path) {
      treeBinds[i] = asUsage(() => parseBind(`${path}:${bind.target}:${bind.readOnly ? "ro" : "rw"}`));
    }
  }
  const limits = LIMITS.safeParse({ memory, processes, cpu });
  if (!limits.success) {
    const [{ path, message }] = limits.error.issues;
    throw new Exit("usage", `--${String(path[0])}: ${message}`);
  }
  const image = options.image === undefined ? undefined : await unpacked(options.image, homeOf(home));
  const env = (options.env ?? []).flatMap((entry) => {
    const [, name, value = Deno.env.get(name)] = /^([^=]+)(?:=(.*))?$/s.exec(entry) ?? refuseVariable(entry);
    return value === undefined ? [] : [[name, value]];
  });
  await runSandboxed({
    home,
    user,
    treeBinds,
    limits: limits.data,
    hasNetwork: options.net,
    image: image?.root,
    command: lastWords(words.length),
    env: { ...image?.env, ...Object.fromEntries(env) },
    cwd: options.chdir,
  });
}

async function unpacked(text: string, home: string): Promise<Image> {
  const oci: typeof import("./oci/mod.ts") = await import(import.meta.resolve("./oci/mod.ts"));
  return await oci.unpackedImage(asUsage(() => oci.parseReference(text)), Deno.cwd(), home);
}

function refuseVariable(entry: string): never {
  throw new Exit("usage", `--env takes NAME or NAME=VALUE, not ${JSON.stringify(entry)}`);
}
