import { rm } from "node:fs/promises";
import type { Command } from "../base/command_line/command.ts";
import { askServers } from "../../faces/client/control/mod.ts";
import { reasonOf, resolvePath } from "../../os/mod.ts";
import { findPackage, packagesIn } from "../../services/packages/registry/mod.ts";
import { Exit } from "../base/exit.ts";
import { print, printJson, printTable, visible, warn } from "../base/output.ts";
import { fingerprintOf } from "../update/signing/mod.ts";
import { type HomeOptions, Registries, withHomeOption } from "./registries.ts";
import { REGISTRY_NAME } from "../../node/config/schema/package_pins.ts";
import { DRY_RUN, would } from "../base/command_line/dry_run.ts";

export function defineSearch(command: Command): void {
  withHomeOption(command)
    .argument("[word...]", "each must be in the name, kind or description (default: list all)")
    .option("--json", "as JSON")
    .details("\nExamples:\n  lux9 registry search weather\n  lux9 registry search driver --json")
    .action(search);
}

async function search(words: string[], options: HomeOptions): Promise<void> {
  await using node = await Registries.connect(options);
  const rows = [];
  let hasFailed = false;
  for (const registry of await node.names()) {
    try {
      const verified = await node.open(registry);
      for (const name of new Set(packagesIn(verified.targets).map(({ name }) => name))) {
        const found = findPackage(verified, name);
        const text = `${name} ${found?.kind} ${found?.description}`.toLowerCase();
        if (found && words.every((word) => text.includes(word.toLowerCase()))) {
          rows.push({ ...found, registry });
        }
      }
    } catch (thrown) {
      hasFailed = true;
      warn(reasonOf(thrown));
    }
  }
  if (options.json) printJson(rows);
  else if (rows.length === 0) print("No package was found");
  else {
    printTable([
      ["NAME", "VERSION", "KIND", "REGISTRY", "PUBLISHER", "DESCRIPTION"],
      ...rows.map((row) =>
        [row.name, row.version, row.kind, row.registry, row.publisher, row.description].map(visible)
      ),
    ]);
  }
  if (hasFailed) throw new Exit("failed", "");
}

export function defineList(command: Command): void {
  withHomeOption(command.alias("list"))
    .option("--json", "as JSON")
    .details("\nExamples:\n  lux9 registry ls")
    .action(async (options: HomeOptions) => {
      await using node = await Registries.connect(options);
      const registries = [...node.sources].map(([name, entry]) => ({ name, ...entry }));
      const packages = node.installed.map(({ server: _, ...pin }) => pin);
      if (options.json) return printJson({ registries, packages });
      for (const { name, source, root } of registries) print(`Registry ${name}: ${visible(source)}, ${root}`);
      if (packages.length === 0) return print("No package is installed");
      printTable([
        ["NAME", "VERSION", "REGISTRY", "HASH"],
        ...packages.map(({ name, version, registry, hash }) => [name, version, registry, hash]),
      ]);
    });
}

export function defineRemove(command: Command): void {
  withHomeOption(command)
    .argument("<package>", "an installed package")
    .option(...DRY_RUN)
    .details("\nA server's state is kept.\n\nExamples:\n  lux9 registry rm weather")
    .action(async (name: string, options: HomeOptions) => {
      await using node = await Registries.connect(options);
      const found = node.installed.find((one) => one.name === name);
      if (!found) {
        throw new Exit("failed", `${visible(name)} is no installed package: lux9 registry ls lists them`);
      }
      if (options.dryRun) {
        if (found.server) await askServers(node.tree, ["check-rm", name]);
        return would([`remove the package ${name}`]);
      }
      await (found.server ? askServers(node.tree, ["rm", name]) : node.order("translator", name));
      print(`Removed ${name}`);
    });
}

export function defineAdd(command: Command): void {
  withHomeOption(command)
    .argument("<name>", "its name on this node")
    .argument("<source>", "a URL, a folder, or volume:NAME")
    .option(
      "--root <fingerprint>",
      "as its publisher states it (default: trust the one that is found)",
      fingerprintOf,
    )
    .details(
      "\nThe fingerprint is written to lux9.yaml.\n\nExamples:\n  lux9 registry add lab https://example.org/lux9",
    )
    .action(async (name: string, given: string, options: HomeOptions & { root?: string }) => {
      if (!REGISTRY_NAME.test(name)) {
        throw new Exit("usage", "A registry's name has up to 32 lower-case letters, digits and dashes");
      }
      await using node = await Registries.connect(options);
      const source = /^(https?:\/\/|volume:)/.test(given) ? given : resolvePath(given);
      // A registry that moves keeps its fingerprint.
      const { root } = await node.open(name, { source, root: options.root ?? node.sources.get(name)?.root });
      await node.trust(name, root, source);
      print(`Added the registry ${name}, with the fingerprint ${root}`);
    });
}

export function defineForget(command: Command): void {
  withHomeOption(command)
    .argument("<name>", "a registry")
    .option(...DRY_RUN)
    .details("\nExamples:\n  lux9 registry forget lab")
    .action(async (name: string, options: HomeOptions) => {
      await using node = await Registries.connect(options);
      if (!node.sources.has(name)) throw new Exit("failed", `There is no registry ${visible(name)}`);
      const used = node.installed.find(({ registry }) => registry === name);
      if (used) {
        throw new Exit("failed", `${used.name} is from ${name}: run lux9 registry rm ${used.name} first`);
      }
      if (options.dryRun) return would([`forget the registry ${name}`]);
      await node.order("source", name);
      await rm(`${node.home}/registry/trust/${name}`, { recursive: true, force: true });
      print(`Forgot the registry ${name}`);
    });
}
