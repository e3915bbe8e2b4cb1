import type { Command } from "../../base/command_line/command.ts";
import type { Tree } from "../../../9p/mod.ts";
import { type Kind, parseSetting, type Setting, SETTINGS } from "../../../services/quotas/settings.ts";
import { Errno, errnoOf, ignoreErrno, NineError, reasonOf } from "../../../os/mod.ts";
import { Exit } from "../../base/exit.ts";
import { onPath } from "../../base/on_path.ts";
import { print, printJson, table, visible, warn } from "../../base/output.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../../base/connect.ts";
import { bytesText } from "../../../lib/text/bytes_text.ts";

type Options = ConnectOptions & Partial<Record<Setting, string>> & { volume?: boolean; json?: boolean };

/** A folder of `/quota`: its name, and its `.json` files by their names. */
type Quota = { name: string; priority?: string } & Partial<Record<Limited, Use>>;
type Limited = Exclude<Setting, "priority">;
interface Use {
  readonly used: number;
  readonly limit: number | null;
}

const HELP = `
NAME is a user, a peer as node:NAME, or a server as srv:NAME. "none" lifts a
limit. The table shows use, and after "max" the limit. Requests, traffic and
translator time are totals since the node started. These limits do not slow the
mesh's exchange of shared volumes.

Examples:
  lux9 quota
  lux9 quota node:laptop --priority low --bandwidth 2MB
  lux9 quota alice --requests 200 --compute 10s --bytes 5GB
  lux9 quota alice --requests none
  lux9 quota --volume photos --bytes 100GB`;

export function define(command: Command): void {
  withConnectOptions(command)
    .argument("[name]", "whose use and limits to show or set (default: show all)")
    .option("--volume", "NAME is a volume")
    .option("--priority <class>", "high, normal or low")
    .option("--requests <count>", "limit the requests a second")
    .option("--bandwidth <size>", "limit the bytes read and written a second")
    .option("--compute <time>", "limit the translator time a minute")
    .option("--bytes <size>", "limit the bytes stored")
    .option("--files <count>", "limit the files stored")
    .option("--json", "as JSON")
    .details(HELP)
    .action(quota);
}

async function quota(name: string | undefined, options: Options): Promise<void> {
  const kind = options.volume ? "volumes" : "users";
  const settings = checkedSettings(name, kind, options);
  await using tree = await connectToNode(options);
  if (name !== undefined) await checkNode(tree, kind, name, settings);
  for (const setting of settings) {
    const path = `/quota/${kind}/${name}/${setting}`;
    await onPath(path, () => tree.writeFile(path, `${options[setting]}\n`));
  }
  const limitsStorage = [options.bytes, options.files].some((limit) =>
    limit !== undefined && limit !== "none"
  );
  if (limitsStorage && name?.startsWith("node:")) {
    warn(
      "--bytes and --files do not limit another node, because the files that it writes here count for this node's owner. Limit their volume with --volume",
    );
  }
  const found: Record<Kind, Quota[]> = { users: [], volumes: [] };
  if (name !== undefined) {
    found[kind] = [await onPath(`/quota/${kind}/${name}`, () => read(tree, kind, name))];
  } else {
    if (!options.volume) found.users = await readAll(tree, "users");
    found.volumes = await readAll(tree, "volumes");
  }
  if (options.json) return printJson(found);
  const kinds = (["users", "volumes"] as const).filter((one) => found[one].length > 0);
  if (kinds.length > 0) print(kinds.map((one) => tableOf(one, found[one])).join("\n\n"));
}

/** All are checked before the first is written, so that a mistake changes nothing. */
function checkedSettings(name: string | undefined, kind: Kind, options: Options): Setting[] {
  if (name !== undefined && /^\.{0,2}$|\//.test(name)) {
    throw new Exit("usage", `${JSON.stringify(name)} is not the name of a user or volume`);
  }
  const settings = SETTINGS.users.filter((setting) => options[setting] !== undefined);
  for (const setting of settings) {
    if (name === undefined) throw new Exit("usage", `--${setting} needs the name of a user or volume`);
    if (!SETTINGS[kind].includes(setting)) {
      throw new Exit("usage", `--${setting} is for users: a volume has --bytes and --files`);
    }
    try {
      parseSetting(options[setting]!, setting);
    } catch (thrown) {
      throw new Exit("usage", `--${setting}: ${reasonOf(thrown)}`);
    }
  }
  return settings;
}

/** Throws unless the node knows the name and all the settings. */
async function checkNode(tree: Tree, kind: Kind, name: string, settings: readonly Setting[]): Promise<void> {
  const folder = `/quota/${kind}/${name}`;
  const files = await onPath(folder, () => ignoreErrno(["ENOENT"], Array.fromAsync(tree.list(folder))));
  if (files) {
    const missing = settings.find((setting) => !files.some((file) => file.name === setting));
    if (missing) {
      throw new NineError("EOPNOTSUPP", `The running node is too old for --${missing}: upgrade it`);
    }
    return;
  }
  await onPath(`/quota/${kind}`, () => tree.stat(`/quota/${kind}`));
  throw new NineError(
    "ENOENT",
    kind === "volumes"
      ? `There is no volume ${visible(name)}: lux9 volume ls lists them`
      : `There is no user ${
        visible(name)
      } on the node's machine or in lux9.yaml: write a peer as node:NAME, a server as srv:NAME, and a volume with --volume`,
  );
}

/** Leaves out the users whose quota the caller may not read. */
async function readAll(tree: Tree, kind: Kind): Promise<Quota[]> {
  const entries = await onPath(`/quota/${kind}`, () => Array.fromAsync(tree.list(`/quota/${kind}`)));
  const quotas: Quota[] = [];
  for (const name of entries.map(({ name }) => name).sort()) {
    try {
      quotas.push(await onPath(`/quota/${kind}/${name}`, () => read(tree, kind, name)));
    } catch (thrown) {
      if (errnoOf(thrown) !== Errno.EACCES) throw thrown;
    }
  }
  return quotas;
}

async function read(tree: Tree, kind: Kind, name: string): Promise<Quota> {
  const folder = `/quota/${kind}/${name}`;
  const quota: Record<string, unknown> = {};
  for (const setting of SETTINGS[kind]) {
    const value = JSON.parse(new TextDecoder().decode(await tree.readFile(`${folder}/${setting}.json`)));
    quota[setting] = setting === "priority" ? value.priority : value;
  }
  return { name, ...quota };
}

const COLUMNS: Readonly<Record<Limited, { title: string; text: (amount: number) => string; per?: string }>> =
  {
    requests: { title: "REQUESTS", text: String, per: "/s" },
    bandwidth: { title: "TRAFFIC", text: bytesText, per: "/s" },
    compute: {
      title: "COMPUTE",
      text: (ms) => ms < 1000 ? `${ms} ms` : `${(ms / 1000).toFixed(1)} s`,
      per: "/min",
    },
    bytes: { title: "STORED", text: bytesText },
    files: { title: "FILES", text: String },
  };

function tableOf(kind: Kind, quotas: readonly Quota[]): string {
  function cell(quota: Quota, setting: Setting): string {
    if (setting === "priority") return quota.priority ?? "-";
    const use = quota[setting];
    if (use === undefined) return "-";
    const { text, per = "" } = COLUMNS[setting];
    return text(use.used) + (use.limit === null ? "" : `, max ${text(use.limit)}${per}`);
  }
  const settings = SETTINGS[kind];
  const titles = settings.map((setting) => setting === "priority" ? "PRIORITY" : COLUMNS[setting].title);
  const rows = quotas.map((quota) => [quota.name, ...settings.map((one) => cell(quota, one))].map(visible));
  return table([[kind === "users" ? "USER" : "VOLUME", ...titles], ...rows]).join("\n");
}
