/** The translators of a fleet file. This node publishes them, and each host trusts it for that. */
import { hash } from "node:crypto";
import type { Tree } from "../../9p/mod.ts";
import { askPublishers, modulesOf, statusOf } from "../../faces/client/modules/mod.ts";
import { currentModule } from "../translators/modules/current_module.ts";
import { deliveryText } from "../translators/modules/deliveries.ts";
import { localEngine } from "../translators/modules/engine.ts";
import { checkForInstall, install } from "../translators/modules/installed.ts";
import type { ModuleFiles } from "../translators/modules/module_files.ts";
import { tryLoading } from "../translators/modules/try_loading.ts";
import type { Declared, Report } from "./declared.ts";

export interface Translator {
  readonly files: ModuleFiles;
  readonly manifest: string | undefined;
}

/** Builds and checks them, as `lux9 translator install --mesh` does before it installs any. */
export async function buildTranslators(
  tree: Tree,
  paths: readonly string[],
  home: string,
  isDry: boolean,
): Promise<Translator[]> {
  await using engine = localEngine(home);
  const built: Translator[] = [];
  for (const path of paths) {
    const files = await currentModule(path, engine);
    if (built.some((other) => other.files.name === files.name)) {
      throw new Error(`${path} has the name ${files.name}, as an earlier translator has: rename one`);
    }
    built.push({ files, manifest: await checkForInstall(files, files.name) });
    await askPublishers(tree, "publish", files.name, true);
    // Loading writes compiled code into the home.
    if (!isDry) await tryLoading(files, engine);
  }
  return built;
}

/** Throws if one of the `hosts` has not taken a translator, so that the next run offers it again. */
export async function deployTranslators(
  tree: Tree,
  translators: readonly Translator[],
  hosts: ReadonlySet<string>,
  declared: Declared,
  report: Report,
): Promise<void> {
  const installed = await modulesOf(tree);
  for (const { files, files: { name }, manifest } of translators) {
    const id = `translator ${name}`;
    const isInstalled = installed.get(name) === "installed" &&
      (await statusOf(tree, name)).hash === files.hash;
    await declared.settle({
      id,
      wanted: hash("sha256", `${files.hash}\n${manifest}`),
      // Only the record knows whether it was published, and with which manifest.
      actual: isInstalled ? declared.lastOf(id) ?? "" : "",
      step: `Install and publish the translator ${name}`,
      overruled: `The translator ${name} was later replaced or removed by a command, and stays so. ` +
        "To deploy it again, edit it, or run lux9 translator install --mesh",
      async apply() {
        await install(tree, name, files, manifest);
        const lacking = (await askPublishers(tree, "publish", name))
          .filter(({ node, state }) => hosts.has(node) && state !== "installed");
        const lines = lacking.map((one) => `${name} on ${one.node}: ${deliveryText(one)}`);
        if (lacking.some(({ state }) => state === "failed" || state === "kept" || state === "old")) {
          throw new Error(lines.join("; "));
        }
        report.notes.push(...lines);
      },
    }, report);
  }
}
