import { Option } from "commander";
import { parseDocument } from "yaml";
import type { Command } from "../../base/command_line/command.ts";
import { whereWords } from "../../../services/jobs/where_words.ts";
import type { Tree } from "../../../9p/mod.ts";
import { rightsOf, withdrawnIn } from "../../../node/config/mod.ts";
import { Errno, errnoOf, ignoreErrno, isWithin, NineError } from "../../../os/mod.ts";
import { Exit } from "../../base/exit.ts";
import { requireOption, unattestedText } from "../attestation_lines.ts";
import { meshStatusOf, orderMesh, readMesh } from "../../../services/jobs/mesh/order_mesh.ts";
import { withMesh } from "../with_mesh.ts";
import { note, print, printJson, printLines, shellWord, visible } from "../../base/output.ts";
import { askIn } from "../../policies/ask.ts";
import { type ConnectAndJsonOptions, type ConnectOptions, withConnectOptions } from "../../base/connect.ts";
import type { AllowedNode } from "../../../services/mesh/mod.ts";
import type { Explanation } from "../../../services/policies/mod.ts";
import { DRY_RUN, would } from "../../base/command_line/dry_run.ts";
import { orderTerms } from "../../../services/jobs/mesh/order_terms.ts";
import { deniedIn, mergedRights } from "../../../services/mesh/export_edits.ts";
import { dataDirectoryPaths, ownerOnlyWarnings, uncheckedWarning } from "./owner_only_files.ts";

interface Options extends ConnectOptions {
  inherit?: boolean;
  write?: boolean;
  compute?: boolean;
  require?: AllowedNode["paths"][number]["require"] | false;
  net?: string[];
  listen?: string[];
  cpu?: boolean;
  dev?: string[];
}

export function defineAllow(command: Command): void {
  withConnectOptions(command)
    .argument("<node>", "a node of the mesh")
    .argument("[path]", "a path in the tree of this node")
    .option("--write", "it may change files there, or write to the device")
    .option("--no-write", "it may no longer do that")
    .option("--compute", "it may run translators on them, by /x and recipes")
    .option("--no-compute", "it may no longer run them")
    .addOption(requireOption("only while it attests at this level"))
    .option("--no-require", "require no attestation any more")
    .option("--net <host:port>", "it may connect from this machine to there", collect)
    .option("--listen <host:port>", "it may listen there, for forward --reverse", collect)
    .option("--cpu", "it may run any program on this machine, confined")
    .option("--dev <name>", "it may read this device", collect)
    .addOption(
      new Option("--inherit", "it gets the rights of an earlier node with its name").conflicts([
        "write",
        "compute",
        "require",
        "net",
        "listen",
        "cpu",
        "dev",
      ]),
    )
    .details(`
The other node finds the path at /n/NODE/PATH. It reads there whatever the
owner of this node reads. No path includes the network, the processor or a
device. What is allowed stands in lux9.yaml, under export and allow.
Allowing a path or a device again changes only the rights that you name.
For a folder that is not in the tree yet, use lux9 serve --allow.

A host is a name, an address, a range like 10.0.0.0/24, or *. A port may be a
range like 8000-8099, or *. The host * leaves out loopback and link-local.

Examples:
  lux9 mesh allow beta /data
  lux9 mesh allow beta /photos --write
  lux9 ls /n/alpha/data                 on beta
  lux9 mount alpha:/photos ~/photos     on beta
  lux9 mesh allow beta --net 127.0.0.1:5432 --net '10.0.0.0/24:*'
  lux9 mesh allow beta --cpu
  lux9 mesh allow beta --dev meter`)
    .action((node: string, path: string | undefined, options: Options) => allow(node, path, options));
}

/** Gives a node the rights of the options, and tells the user of them by `say`. */
export async function allow(
  node: string,
  typed: string | undefined,
  options: Options,
  say = print,
): Promise<void> {
  if (options.inherit) {
    if (typed !== undefined) {
      throw new Exit("usage", "--inherit passes on all rights of that name, and takes no path");
    }
    return await withMesh(options, (tree) => inherit(tree, node));
  }
  const path = withoutEndSlash(typed);
  const { net, listen, cpu, dev } = options;
  const grants = grantWords(path, options);
  if (path === undefined && (options.compute !== undefined || options.write !== undefined && !dev)) {
    throw new Exit(
      "usage",
      options.compute !== undefined ? "--compute needs a path" : "--write needs a path, or --dev",
    );
  }
  if (path === undefined && options.require !== undefined) throw new Exit("usage", "--require needs a path");
  const all: AllowedNode[] = JSON.parse(await withMesh(options, (tree) => readMesh(tree, "allowed.json")));
  const present = all.find((one) => one.node === node);
  const entries = present?.paths.filter((one) => one.path === path) ?? [];
  const before = entries.length > 0 ? mergedRights(entries) : undefined;
  const write = options.write ?? before?.write;
  const compute = options.compute ?? before?.compute;
  const require = (options.require ?? before?.require) || undefined;
  const words = path === undefined ? ["grant", node, ...grants] : ["allow", node, path];
  let reading: Explanation | undefined;
  let isMissing = false;
  let exposed: string[] = [];
  const unattested = await withMesh(options, async (tree) => {
    const named = { write: options.write, compute: options.compute, require: options.require };
    await orderTerms(tree, words, named);
    if (path !== undefined) {
      // The entry is saved, so a node that cannot answer must not fail the command.
      const explain = { who: `node:${node}`, may: "read", path };
      reading = await askIn<Explanation>(tree, { explain }).catch(() => undefined);
      isMissing = await tree.stat(path).then(() => false, (thrown) => errnoOf(thrown) === Errno.ENOENT);
      if (!isMissing && (require || reading?.effect !== "deny")) {
        const closed = await dataDirectoryPaths(tree, options);
        exposed = await ownerOnlyWarnings(tree, node, path, closed).catch(
          () => [uncheckedWarning(node, path)],
        );
      }
    }
    return require &&
      (await meshStatusOf(tree)).unattested?.find((one) => one.node === node && one.of === path);
  });
  const devices = Object.fromEntries(
    dev?.map((name) => [name, (write ?? present?.dev?.[name] === "write") ? "write" : "read"] as const) ?? [],
  );
  const paths = path === undefined
    ? []
    : [{ path, write: write === true, compute: compute === true, require }];
  for (const line of sentences({ node, paths, net, listen, cpu, dev: devices })) say(line);
  for (const line of exposed) note(visible(line));
  if (isMissing) note(visible(missingText(node, path!, options)));
  if (unattested) note(unattestedText(unattested));
  else if (!require && reading?.effect === "deny") {
    note(visible(`The entry has no effect on reading ${path} yet: ${reading.rule}`));
  }
  if (cpu) {
    note(
      `Any program: lux9 mesh deny ${visible(node)} --cpu${
        whereWords(options)
      } ends its jobs and takes this back`,
    );
  }
}

/** People who know sshfs give a folder of the machine. An export never serves one by itself. */
function missingText(node: string, path: string, options: Options): string {
  const missing = `The tree of this node has no ${path} yet`;
  if (!isFolderOfMachine(path) || options.addr !== undefined) return `${missing}: see lux9 ls /`;
  // The path stays the same, so that the entry that was just saved applies.
  const serve = `lux9 serve ${shellWord(path)} ${shellWord(path)}${whereWords(options)}`;
  return `${missing}, so ${node} sees nothing. To serve this machine's folder there: ${serve}`;
}

function isFolderOfMachine(path: string): boolean {
  try {
    return Deno.statSync(path).isDirectory;
  } catch {
    // A folder that this user cannot see is none to serve.
    return false;
  }
}

async function inherit(tree: Tree, node: string): Promise<void> {
  await orderMesh(tree, ["inherit", node]);
  const all: AllowedNode[] = JSON.parse(await readMesh(tree, "allowed.json"));
  print(visible(`${node} has the rights that lux9.yaml and the policies give to that name`));
  printLines(all.filter((one) => one.node === node).flatMap(sentences));
}

export function defineDeny(command: Command): void {
  withConnectOptions(command)
    .argument("<node>", "a node of the mesh")
    .argument("[path]", "the path that it was allowed")
    .option("--net [host:port]", "these addresses to connect to, or all", collect)
    .option("--listen [host:port]", "these addresses to listen on, or all", collect)
    .option("--cpu", "running programs")
    .option("--dev [name]", "this device, or all", collect)
    .option(...DRY_RUN)
    .details(`
It holds at once, for open files, connections and running jobs too.

Examples:
  lux9 mesh deny beta /data
  lux9 mesh deny beta --net 127.0.0.1:5432
  lux9 mesh deny beta --net --cpu`)
    .action(deny);
}

async function deny(node: string, typed: string | undefined, options: Options): Promise<void> {
  const path = withoutEndSlash(typed);
  const grants = grantWords(path, options);
  const words = path === undefined ? ["withdraw", node, ...grants] : ["deny", node, path];
  let noEntry: unknown;
  const all: AllowedNode[] = await withMesh(options, async (tree) => {
    await (options.dryRun ? checkDeny(tree, node, path, options) : orderMesh(tree, words)).catch((thrown) => {
      if (errnoOf(thrown) !== Errno.ENOENT) throw thrown;
      noEntry = thrown;
    });
    if (path !== undefined) await noteShares(tree, node, path);
    return JSON.parse(await ignoreErrno(["ENOENT"], tree.readText("/mesh/allowed.json")) ?? "[]");
  });
  const left = all.find((one) => one.node === node);
  const paths = path === undefined
    ? []
    : left?.paths.filter((one) => !options.dryRun || one.path !== path) ?? [];
  const wider = sentences({ node, paths: paths.filter((one) => isWithin(path!, one.path)) });
  const taken = visible(path ?? grants.map((word) => `--${word.replace("=", " ")}`).join(" "));
  if (wider.length > 0) {
    const entry = noEntry
      ? `There is no entry for ${taken}`
      : `The entry for ${taken} ${options.dryRun ? "would be" : "is"} removed`;
    throw new Exit(
      "failed",
      `${entry}, but a wider one includes it: ${wider.join("; ")}. Deny that too`,
    );
  }
  if (noEntry) throw noEntry;
  if (options.dryRun) return would([`take ${taken} from ${node}`]);
  print(`${visible(node)} may no longer use ${taken}`);
  // Whether another range has these addresses can depend on name lookups, so all are named.
  const ranges = { net: options.net && left?.net, listen: options.listen && left?.listen };
  for (
    const line of sentences({
      node,
      ...ranges,
      paths: paths.filter((one) => isWithin(one.path, path!)),
    })
  ) {
    note(`Another entry stays: ${line}`);
  }
}

/** Tries the node's edit on a copy of lux9.yaml, and throws ENOENT as the node would. */
async function checkDeny(
  tree: Tree,
  node: string,
  path: string | undefined,
  options: Options,
): Promise<void> {
  const { members, reusedNames = [] } = await meshStatusOf(tree);
  const names = [
    node,
    ...members.find(({ name }) => name === node)?.formerNames ?? [],
    ...reusedNames.filter(({ holder }) => holder === node).map(({ name }) => name),
  ];
  const text = await tree.readText("/configuration/running.yaml");
  if (path === undefined) {
    const [net, listen, dev] = [options.net, options.listen, options.dev]
      .map((value) => value && (Array.isArray(value) ? value.flatMap((one) => one.split(",")) : []));
    const written = names.find((name) => parseDocument(text).hasIn(["allow", name])) ?? node;
    withdrawnIn(text, written, { net, listen, dev, cpu: options.cpu });
  } else if (deniedIn(text, names, path) === undefined) {
    throw new NineError("ENOENT", `${node} has no entry for ${path}: lux9 mesh allowed lists the entries`);
  }
}

/** A node gets the files of a shared volume without any entry. */
async function noteShares(tree: Tree, node: string, path: string): Promise<void> {
  const { members, volumes } = await meshStatusOf(tree);
  const role = members.find(({ name }) => name === node)?.role;
  if (role === undefined || role === "relay" || role === "vault" || role === "guest") return;
  for (const { here, sharer, with: nodes } of volumes) {
    const at = here?.at.find((at) => isWithin(path, at) || isWithin(at, path));
    if (at === undefined || node === sharer || nodes?.includes(node) === false) continue;
    note(
      visible(
        `The volume ${
          here!.name
        } at ${at} stays shared with ${node}: lux9 share --with on ${sharer} changes that`,
      ),
    );
  }
}

export function defineAllowed(command: Command): void {
  withConnectOptions(command)
    .option("--json", "as JSON")
    .details("\nExamples:\n  lux9 mesh allowed")
    .action(async ({ json, ...options }: ConnectAndJsonOptions) => {
      const nodes: AllowedNode[] = await withMesh(options, async (tree) => {
        const nodes = JSON.parse(await readMesh(tree, "allowed.json"));
        await noteClosedServers(tree, nodes);
        return nodes;
      });
      if (json) printJson(nodes);
      else if (nodes.length > 0) printLines(nodes.flatMap(sentences));
      else print("No other node may use anything of this one: lux9 mesh allow changes that");
    });
}

/** An export gives nothing of a hosted server that is not open to peers. */
async function noteClosedServers(tree: Tree, nodes: readonly AllowedNode[]): Promise<void> {
  const mounts: { path: string; members: { label: string }[] }[] = JSON.parse(
    await ignoreErrno(["ENOENT", "EACCES"], tree.readText("/ns.json")) ?? "[]",
  );
  for (const path of new Set(nodes.flatMap(({ paths }) => paths.map(({ path }) => path)))) {
    const [inner] = mounts.filter((one) => isWithin(path, one.path)).sort((a, b) =>
      b.path.length - a.path.length
    );
    for (const mount of mounts.filter((one) => one === inner || isWithin(one.path, path))) {
      // These are not opened by `openTo`.
      if (/^\/(srv|dev|net|cpu)(\/|$)/.test(mount.path)) continue;
      const server = /^srv:(\S+)$/.exec(mount.members[0]?.label)?.[1];
      if (server === undefined) continue;
      note(
        visible(
          `The server ${server} at ${mount.path} is closed to peers, although ${path} is allowed: lux9 server set ${server} --open-to peers opens it`,
        ),
      );
    }
  }
}

function sentences({ node, paths, ...allowance }: AllowedNode): string[] {
  const onPaths = paths.map(({ path, write, compute, require }) =>
    `${["read", ...write ? ["change"] : [], ...compute ? ["compute with"] : []].join(" and ")} ${path}` +
    (require ? ` while it attests as ${require}` : "")
  );
  return [...onPaths, ...rightsOf(allowance)].map((right) => visible(`${node} may ${right}`));
}

/** The options as words of `/mesh/ctl`. A flag without a value is `true`. */
function grantWords(path: string | undefined, options: Options): string[] {
  const words = (["net", "listen", "cpu", "dev"] as const).flatMap((kind) => {
    const value = options[kind];
    return value === undefined ? [] : Array.isArray(value) ? [`${kind}=${value}`] : [kind];
  });
  if ((path === undefined) === (words.length === 0)) {
    throw new Exit("usage", "Give either a path, or some of --net, --listen, --cpu and --dev");
  }
  return words;
}

/** Completion ends the name of a directory with a slash. */
function withoutEndSlash(path: string | undefined): string | undefined {
  return path?.replace(/(?<=[^/])\/+$/, "");
}

function collect(value: string, earlier: string[] | true | undefined): string[] | true {
  if (value === "") throw new Exit("usage", "An address or a device's name is empty");
  return earlier === true || [...earlier ?? [], value];
}
