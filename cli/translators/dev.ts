import { join } from "node:path";
import type { Command } from "../base/command_line/command.ts";
import { exists, NineError, reasonOf } from "../../os/mod.ts";
import { readRecipe, scriptSources, sourceChanges } from "../../translators/sdk/mod.ts";
import { interruptible } from "../base/interrupt.ts";
import { print, visible, warn } from "../base/output.ts";
import { type ConnectOptions, withConnectOptions } from "../base/connect.ts";
import { progress } from "../base/terminal/mod.ts";
import { build } from "./build.ts";
import { installAll } from "./install.ts";
import { test } from "./test.ts";
import { homeOf } from "../base/home.ts";
import { localEngine } from "./modules/engine.ts";
import { isScriptFile } from "./modules/module_files.ts";

export function defineDev(command: Command): void {
  withConnectOptions(command)
    .argument("[dir]", "the translator's folder, or a .ts, .js or .py file", ".")
    .details(`
Builds, tests and installs the translator now, and again whenever a file of its folder is saved, until ^C. It works for
every language. If the build or a case fails, the node keeps the version that it has.
A single file has no cases: it is installed whenever you save it, or a file that it imports.

Examples:
  lux9 translator dev
  lux9 translator dev shout
  lux9 translator dev clean.py`)
    .action(dev);
}

async function dev(path: string, options: ConnectOptions): Promise<void> {
  const isScript = isScriptFile(path);
  if (!isScript) await readRecipe(path);
  else if (!exists(path)) throw new NineError("ENOENT", `${path} is missing`);
  await using engine = localEngine(homeOf(options.home));
  // Waiting is no progress.
  progress.end();
  await interruptible(() => "", async (signal) => {
    for await (const _ of sourceChanges(isScript ? () => scriptSources(path) : path, signal)) {
      try {
        if (!isScript) {
          await build(path, engine);
          if (exists(join(path, "cases.yaml"))) await test(path, options);
        }
        signal.throwIfAborted();
        // A bare name could be one of the gallery.
        await installAll([isScript ? path : `${path}/`], options, engine);
      } catch (thrown) {
        signal.throwIfAborted();
        if (reasonOf(thrown) !== "") warn(reasonOf(thrown));
        print("Not installed");
      }
      print(`Watching ${visible(path)} for changes; ^C ends\n`);
    }
    signal.throwIfAborted();
  });
}
