/** A node's own registry, which has one version of each translator that it publishes. */
import { readdir, rm } from "node:fs/promises";
import { basename, dirname } from "node:path";
import { newSecret, pemOf, signingKey } from "../../lib/signing/mod.ts";
import { listFiles, MANIFEST_BYTES_MAX, VERSION_TEXT } from "../../node/releases/manifest/mod.ts";
import {
  folderStore,
  Publisher,
  readTarget,
  type RepositorySource,
  type Verified,
  verifyRepository,
} from "../../node/releases/repository/mod.ts";
import { exists, ignoreErrno, NineError, replaceFile } from "../../os/mod.ts";
import type { Module } from "../../translators/library/mod.ts";
import { type Package, publishPackage } from "../packages/registry/mod.ts";
import { NAMES_MAX } from "./wire.ts";

export { fetchPackage, packagesIn } from "../packages/registry/mod.ts";

/**
 * Undefined if the node has published nothing. The member's authenticated stream vouches for the root and shows that the
 * list is current, so no root is pinned and no clock is asked.
 */
export async function openRegistry(source: RepositorySource): Promise<Verified | undefined> {
  if (!await ignoreErrno(["ENOENT"], hasFile(source, "metadata/timestamp.json"))) return undefined;
  return await verifyRepository({ source, nowMs: 0 });
}

async function hasFile(source: RepositorySource, path: string): Promise<boolean> {
  for await (const _ of source.read(path)) break;
  return true;
}

export function ownStore(folder: string): ReturnType<typeof folderStore> {
  return folderStore(`${folder}/registry`);
}

/** Replaces the version that is published under the module's name. */
export async function publish(folder: string, node: string, { name, path, manifest }: Module): Promise<void> {
  using publisher = await openPublisher(folder);
  drop(publisher, name);
  if (publisher.targets.size >= NAMES_MAX) {
    throw new NineError(
      "ENOSPC",
      `A node publishes at most ${NAMES_MAX} translators: lux9 translator rm --mesh withdraws one`,
    );
  }
  const stage = `${folder}/outgoing`;
  await rm(stage, { recursive: true, force: true });
  await Deno.mkdir(stage, { recursive: true });
  const text = await ignoreErrno(["ENOENT"], Deno.readTextFile(`${dirname(path)}/manifest.yaml`));
  await Deno.writeTextFile(`${stage}/manifest.yaml`, text ?? `name: "${name}"\n`);
  await Deno.copyFile(path, `${stage}/module.wasm`);
  await publishPackage(publisher, stage, {
    name,
    version: VERSION_TEXT.safeParse(manifest.version).data ?? "0.0.0",
    description: manifest.description,
    kind: "translator",
    publisher: node,
    main: "module.wasm",
    grants: {},
    files: await listFiles(stage),
  });
  await rm(stage, { recursive: true });
  await removeUnlisted(folder);
}

export async function withdraw(folder: string, name: string, isDry: boolean): Promise<void> {
  using publisher = exists(`${folder}/keys/signed.json`) ? await openPublisher(folder) : undefined;
  if (!publisher || !drop(publisher, name)) {
    throw new NineError(
      "ENOENT",
      `This node does not publish ${name}: leave out --mesh, or run this on its publisher`,
    );
  }
  if (isDry) return;
  await publisher.sign();
  await removeUnlisted(folder);
}

async function openPublisher(folder: string): Promise<Publisher> {
  // No reader looks at the dates, and a fixed one cannot be upset by a wrong clock.
  const options = {
    keyFolder: `${folder}/keys`,
    store: ownStore(folder),
    command: "lux9 registry",
    nowMs: 0,
  };
  if (exists(`${folder}/keys/signed.json`)) return await Publisher.open(options);
  const secret = newSecret();
  await Deno.mkdir(options.keyFolder, { recursive: true, mode: 0o700 });
  await replaceFile(`${options.keyFolder}/root.key`, pemOf(secret));
  return await Publisher.create(options, signingKey(secret));
}

function drop({ targets }: Publisher, name: string): boolean {
  const [path] = targets.entries().find(([, { custom }]) => custom.name === name) ?? [];
  return path !== undefined && targets.delete(path);
}

/** Removes the files of earlier versions. The name of each begins with its hash. */
async function removeUnlisted(folder: string): Promise<void> {
  const registry = await verifyRepository({ source: ownStore(folder), nowMs: 0 });
  const listed = new Set<string>();
  for (const [path, target] of registry.targets) {
    const { files }: Package = JSON.parse(
      new TextDecoder().decode(await readTarget(registry, path, MANIFEST_BYTES_MAX)),
    );
    for (const { sha256 } of [target, ...files]) listed.add(sha256);
  }
  for (const path of await readdir(`${folder}/registry`, { recursive: true })) {
    const [hash] = /^[0-9a-f]{64}/.exec(basename(path)) ?? [];
    if (hash && !listed.has(hash)) await rm(`${folder}/registry/${path}`);
  }
}
