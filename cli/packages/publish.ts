import { hostname } from "node:os";
import type { Command } from "../base/command_line/command.ts";
import { temporaryFolder } from "../base/machine_paths.ts";
import { exists, isWithin, NineError } from "../../os/mod.ts";
import { hashFile, listFiles } from "../../node/releases/manifest/mod.ts";
import {
  type Package,
  publishPackage,
  SERVER_PACKAGE,
  withdrawPackage,
} from "../../services/packages/registry/mod.ts";
import { resolveCode, writeCode } from "../../sdk/launch/mod.ts";
import { checkedYaml } from "../../lib/yaml/mod.ts";
import { checkForInstall } from "../translators/modules/installed.ts";
import { currentModule } from "../translators/modules/current_module.ts";
import { MANIFEST, WASM } from "../translators/modules/module_files.ts";
import { print, printJson } from "../base/output.ts";
import { publishing, type PublishOptions, reasonOption, withPublishOptions } from "../update/signing/mod.ts";
import { REGISTRY } from "./registries.ts";
import { DRY_RUN, would } from "../base/command_line/dry_run.ts";
import { localEngine } from "../translators/modules/engine.ts";
import { homeOf } from "../base/home.ts";

const DESCRIPTOR = "package.yaml";
const DESCRIPTOR_BYTES_MAX = 64 * 1024;

export function definePublish(command: Command): void {
  withPublishOptions(command, REGISTRY)
    .argument("[folder]", `a translator with ${MANIFEST}, or a server or driver with ${DESCRIPTOR}`, ".")
    .details(`
Of a server, only the main module and the files that it imports are published, with a lock file of its npm packages.
${DESCRIPTOR} has its name, version and
description, and the grants that it asks for.

Examples:
  lux9 registry publish ./weather`)
    .action((given: string, options: PublishOptions) =>
      publishing(REGISTRY, options, async (publisher, place) => {
        if (!exists(`${given}/${DESCRIPTOR}`) && !exists(`${given}/${MANIFEST}`)) {
          throw new NineError(
            "ENOENT",
            `${given} has neither ${MANIFEST}, as a translator has, nor ${DESCRIPTOR}, as a server has`,
          );
        }
        using held = new DisposableStack();
        const source = await Deno.realPath(given);
        const { folder, paths, ...facts } = exists(`${source}/${DESCRIPTOR}`)
          ? await serverAt(source, held)
          : await translatorAt(source);
        const files = await Promise.all(
          paths.sort().map(async (path) => {
            const found = await hashFile(`${folder}/${path}`);
            if (!found) throw new NineError("EINVAL", `${given}/${path} is not a regular file`);
            return { path, sha256: found.sha256, size: found.size };
          }),
        );
        const listed = await publishPackage(publisher, folder, {
          ...facts,
          publisher: place.publisher ?? hostname(),
          files,
        });
        if (options.json) printJson(listed);
        else print(`Published the ${listed.kind} ${listed.name} ${listed.version}, sha256 ${listed.hash}`);
      })
    );
}

export function defineWithdraw(command: Command): void {
  withPublishOptions(command, REGISTRY)
    .argument("<package>", "its name")
    .argument("<version>", "a published version")
    .addOption(reasonOption())
    .option(...DRY_RUN)
    .details('\nExamples:\n  lux9 registry withdraw weather 1.1.0 --reason "wrong units"')
    .action((name: string, version: string, options: PublishOptions & { reason?: string }) =>
      publishing(REGISTRY, options, async (publisher) => {
        const withdrawn = await withdrawPackage(publisher, name, version, options.reason);
        if (options.dryRun) would([`withdraw ${name} ${version}`], options.json);
        else if (options.json) printJson({ name, version, withdrawn });
        else print(`Withdrew ${name} ${version}`);
      })
    );
}

type Described = Omit<Package, "files" | "publisher"> & { folder: string; paths: string[] };

async function translatorAt(folder: string): Promise<Described> {
  await using engine = localEngine(homeOf(undefined));
  const files = await currentModule(folder, engine);
  await checkForInstall(files, files.name);
  const { name, version, description } = files.manifest;
  return {
    name,
    version,
    kind: "translator",
    description,
    main: WASM,
    grants: {},
    folder,
    paths: [MANIFEST, WASM],
  };
}

/** Writes the files to be published into a temporary folder. */
async function serverAt(folder: string, held: DisposableStack): Promise<Described> {
  const file = `${folder}/${DESCRIPTOR}`;
  const { isFile, size } = await Deno.stat(file);
  if (!isFile || size > DESCRIPTOR_BYTES_MAX) {
    throw new NineError("EFBIG", `${file} must be a file of at most ${DESCRIPTOR_BYTES_MAX} bytes`);
  }
  const { value } = checkedYaml(SERVER_PACKAGE, await Deno.readFile(file), file, DESCRIPTOR_BYTES_MAX);
  const temporary = await Deno.makeTempDir({ dir: temporaryFolder(), prefix: "lux9-publish-" });
  held.defer(() => Deno.removeSync(temporary, { recursive: true }));
  const resolved = await resolveCode(`${folder}/${value.main}`, `${temporary}/downloads`);
  const outside = resolved.files.find((path) => !isWithin(path, folder));
  if (outside) {
    throw new NineError("EINVAL", `The server imports ${outside}: a package has all its files in its folder`);
  }
  for (const path of resolved.files) {
    // A symlink in any part of the path could publish a private file.
    const target = await Deno.realPath(path);
    if (isWithin(target, folder)) continue;
    throw new NineError(
      "EINVAL",
      `The server imports ${path}, but a symlink leads to ${target}, outside the package's folder: to publish that file, replace the symlink with a copy`,
    );
  }
  const copy = `${temporary}/package`;
  await writeCode(resolved, folder, copy);
  return { ...value, folder: copy, paths: (await listFiles(copy)).map(({ path }) => path) };
}
