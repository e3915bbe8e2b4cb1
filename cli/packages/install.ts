import { rm } from "node:fs/promises";
import { confirmed } from "../base/terminal/confirmed.ts";
import type { Command } from "../base/command_line/command.ts";
import { askServers, order } from "../../faces/client/control/mod.ts";
import { modulesOf, statusOf, TRANSLATORS_CTL } from "../../faces/client/modules/mod.ts";
import { exists, reasonOf, resolvePath } from "../../os/mod.ts";
import { compareVersions } from "../../node/releases/manifest/mod.ts";
import {
  addedRights,
  fetchPackage,
  findPackage,
  type Listed,
  readPackage,
  rightLines,
  type Rights,
  updatedRights,
} from "../../services/packages/registry/mod.ts";
import type { Verified } from "../../node/releases/repository/mod.ts";
import { Exit } from "../base/exit.ts";
import { checkForInstall } from "../translators/modules/installed.ts";
import { readModuleFiles } from "../translators/modules/module_files.ts";
import { print, visible, warn } from "../base/output.ts";
import { cleanPath } from "../base/tree_paths.ts";
import { type HomeOptions, type Installed, Registries, withHomeOption } from "./registries.ts";
import { packageFolder } from "../../node/config/schema/package_pins.ts";
import { DRY_RUN, would } from "../base/command_line/dry_run.ts";
import { localEngine } from "../translators/modules/engine.ts";
import { tryLoading } from "../translators/modules/try_loading.ts";
import { keyAndValue, more } from "../hosting/setting_flags.ts";

interface Options extends HomeOptions {
  readonly yes?: boolean;
  readonly at?: string;
  readonly device?: string;
  readonly option?: readonly string[];
}

interface Found {
  readonly registry: string;
  readonly verified: Verified;
  readonly listed: Listed;
}

export function defineInstall(command: Command): void {
  withHomeOption(command)
    .argument("[package]", "[REGISTRY/]NAME[@VERSION] (default: fetch all that lux9.yaml pins)")
    .option("--at <path>", "where to mount a server or driver (default: /NAME)")
    .option("--device <file>", "the device that a driver may use; it gets the path as its option device")
    .option("--option <key=value>", "pass a text to a server or driver, in its context's options", more)
    .option("-y, --yes", "grant the rights without asking")
    .option(...DRY_RUN)
    .details(`
The package is pinned by its hash in lux9.yaml, so lux9 rollback undoes an installation or an update.

Examples:
  lux9 registry install weather
  lux9 registry install lab/weather@1.0.0 --at /outside
  lux9 registry install gps --device /dev/ttyUSB0`)
    .action(install);
}

export function defineUpdate(command: Command): void {
  withHomeOption(command)
    .argument("[package...]", "installed packages (default: all)")
    .option("-y, --yes", "grant more rights without asking")
    .option(...DRY_RUN)
    .details(`
A package is updated only from the registry that it came from. A running server is swapped, and keeps its open files.

Examples:
  lux9 registry update
  lux9 registry update weather --yes`)
    .action(update);
}

async function install(wanted: string | undefined, options: Options): Promise<void> {
  await using node = await Registries.connect(options);
  if (wanted === undefined) return await each(node.installed, (one) => restore(node, one));
  const [, from, name, version] = /^(?:([a-z0-9-]+)\/)?([a-z0-9-]+)(?:@([\w.-]+))?$/.exec(wanted) ?? [];
  if (name === undefined) {
    throw new Exit("usage", `${visible(wanted)}: write NAME, NAME@VERSION or REGISTRY/NAME`);
  }
  const old = node.installed.find((one) => one.name === name);
  if (old && (from ?? old.registry) !== old.registry) {
    throw new Exit("failed", `${name} is installed from ${old.registry}: run lux9 registry rm ${name} first`);
  }
  const only = from ?? old?.registry;
  const found: Found[] = [];
  for (const registry of only ? [only] : await node.names()) {
    const verified = await node.open(registry);
    const listed = findPackage(verified, name, version);
    if (listed) found.push({ registry, verified, listed });
  }
  if (found.length === 0) {
    throw new Exit("failed", `No registry has ${wanted}: lux9 registry search lists the packages`);
  }
  if (found.length > 1) {
    throw new Exit(
      "failed",
      `Several registries have it: write ${found.map(({ registry }) => `${registry}/${name}`).join(" or ")}`,
    );
  }
  const { withdrawn, hash } = found[0].listed;
  if (withdrawn !== undefined) throw new Exit("failed", `${wanted} was withdrawn: ${visible(withdrawn)}`);
  if (options.option && found[0].listed.kind === "translator") {
    throw new Exit("usage", `${name} is a translator, which takes no --option`);
  }
  if (old && (options.at ?? options.device) !== undefined) {
    throw new Exit(
      "usage",
      `${name} is installed: change its path or device in lux9.yaml, and run lux9 apply`,
    );
  }
  if (old?.server && options.option) {
    throw new Exit("usage", `${name} is installed: change its options with lux9 server set ${name}`);
  }
  await (old?.hash === hash ? restore(node, old) : activate(node, found[0], old, options));
}

async function update(names: string[], options: Options): Promise<void> {
  await using node = await Registries.connect(options);
  const unknown = names.find((name) => !node.installed.some((one) => one.name === name));
  if (unknown) {
    throw new Exit("failed", `${visible(unknown)} is no installed package: lux9 registry ls lists them`);
  }
  await each(node.installed.filter(({ name }) => names.length === 0 || names.includes(name)), async (old) => {
    const { registry, name, version } = old;
    const verified = await node.open(registry);
    const listed = findPackage(verified, name);
    if (listed && compareVersions(listed.version, version) > 0) {
      return await activate(node, { registry, verified, listed }, old, options);
    }
    const { withdrawn } = findPackage(verified, name, version) ?? { withdrawn: "it is no longer signed" };
    if (withdrawn === undefined) return print(`${name} ${version} is up to date`);
    const advice = listed ? `install ${name}@${listed.version}` : `rm ${name}`;
    throw new Exit(
      "failed",
      `${name} ${version} was withdrawn (${visible(withdrawn)}): consider lux9 registry ${advice}`,
    );
  });
}

/** One failure does not keep the others back. */
async function each(all: readonly Installed[], act: (one: Installed) => Promise<void>): Promise<void> {
  if (all.length === 0) print("No package is installed");
  let hasFailed = false;
  for (const one of all) {
    await act(one).catch((thrown) => {
      hasFailed = true;
      warn(reasonOf(thrown));
    });
  }
  if (hasFailed) throw new Exit("failed", "");
}

/** Fetches a pinned package again, as on a new machine. */
async function restore(node: Registries, pin: Installed): Promise<void> {
  const { registry, name, version, hash, server } = pin;
  const verified = await node.open(registry);
  const listed = findPackage(verified, name, version);
  if (listed?.hash !== hash) {
    throw new Exit(
      "failed",
      `The registry ${registry} does not have ${name} ${version} with the pinned hash ${hash}`,
    );
  }
  if (node.isDry) return would([`fetch ${name} ${version} again`]);
  const folder = `${node.home}/${packageFolder(pin)}`;
  const wasThere = exists(folder);
  await fetchPackage(verified, listed, folder);
  if (server && !wasThere) await askServers(node.tree, ["start", name]);
  if (!server) await node.order("translator", name, packageFolder(pin));
  print(`${name} ${version} is installed`);
  const status = server ? undefined : await statusOf(node.tree, name);
  if (status && status.requests.length > status.grants.length) {
    print(`  It requests permissions beyond its input: lux9 translator allow ${name} shows them`);
  }
}

/** Shows the package as its verified files describe it, asks if it is new or wants more, and pins it. */
async function activate(
  node: Registries,
  found: Found,
  old: Installed | undefined,
  options: Options,
): Promise<void> {
  const { registry, verified, listed, listed: { name, version, kind, hash, publisher } } = found;
  const { tree, home } = node;
  const isTranslator = kind === "translator";
  if (old && isTranslator === !!old.server) {
    throw new Exit("failed", `${name} ${version} is now a ${kind}: remove it and install it anew`);
  }
  if (isTranslator && (options.at ?? options.device) !== undefined) {
    throw new Exit("usage", `${name} is a translator, which takes neither --at nor --device`);
  }
  const settings = options.option && Object.fromEntries(options.option.map(keyAndValue));
  if (node.isDry) {
    return would([
      old ? `replace ${name} ${old.version} by ${version}` : `install ${name} ${version} from ${registry}`,
    ]);
  }
  const pinned = packageFolder({ registry, name, version, hash });
  const folder = `${home}/${pinned}`;
  const wasThere = exists(folder);
  const { main, grants } = await fetchPackage(verified, listed, folder);
  const device = options.device && resolvePath(options.device);
  const at = cleanPath(options.at ?? `/${name}`);
  const before = old && await readPackage(`${home}/${packageFolder(old)}`, old.hash);
  let wanted: Rights = device
    ? { ...grants, devices: [...new Set([...grants.devices ?? [], device])] }
    : grants;
  let granted: Rights = old?.server?.grants ?? {};
  let moduleHash = "";
  try {
    if (isTranslator) {
      const files = await readModuleFiles(folder);
      if (files.name !== name) {
        throw new Exit("failed", `The package ${name} holds the translator ${files.name}`);
      }
      await checkForInstall(files, name);
      await using engine = localEngine(home);
      if (!options.dryRun) await tryLoading(files, engine);
      moduleHash = files.hash;
      wanted = reading(files.manifest.capabilities);
      if (old) granted = reading((await statusOf(tree, name)).grants);
    } else if (kind === "driver" && !old && !wanted.devices?.length && !wanted.connect?.length) {
      throw new Exit("usage", `${name} is a driver: name its device with --device`);
    }
    const added = addedRights(granted, wanted);
    print(
      `${name} ${old ? `${old.version} → ` : ""}${version}, a ${kind}${
        old || isTranslator ? "" : ` at ${visible(at)}`
      }`,
    );
    print(`  Publisher: ${visible(publisher)}, in the registry ${registry} (${verified.root})`);
    print(`  Hash:      ${hash}`);
    if (old?.server) wanted = updatedRights(granted, before?.grants ?? {}, wanted);
    const lines = rightLines(wanted).map((line) =>
      visible(line) + (old && added.includes(line) ? " (new)" : "")
    );
    print(`  Rights:    ${lines.join("\n             ") || "none"}`);
    if (isTranslator && (await modulesOf(tree)).get(name) === "built-in") {
      print(`  It replaces the built-in ${name}`);
    }
    if (!old) confirmed("Install it?", options.yes, `${name} was not installed`);
    else if (added.length > 0) {
      confirmed("Grant the new rights?", options.yes, `${name} wants more rights, and was not updated`);
    }
  } catch (thrown) {
    if (!wasThere) await rm(folder, { recursive: true });
    throw thrown;
  }

  if (!node.sources.has(registry)) await node.trust(registry, verified.root);
  const module = `${pinned}/${main}`;
  if (isTranslator) {
    await node.order("translator", name, pinned);
    if (wanted.tree?.length) await order(tree, ["allow", name, moduleHash], TRANSLATORS_CTL);
  } else if (old) {
    await node.order("server", name, JSON.stringify({ module, grants: wanted }));
  } else {
    const entry = { module, at, grants: wanted, options: device ? { ...settings, device } : settings };
    await askServers(tree, ["add", name, JSON.stringify(entry)]);
  }
  print(`${old ? "Updated" : "Installed"} ${name} ${version}`);
}

function reading(capabilities: readonly { read: string }[]): Rights {
  return { tree: capabilities.map(({ read }) => ({ path: read, write: false })) };
}
