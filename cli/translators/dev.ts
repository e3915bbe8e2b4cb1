import type { Command } from "../command_line/command.ts";
import { reasonOf } from "../../os/mod.ts";
import { readRecipe, sourceChanges } from "../../translators/sdk/mod.ts";
import { interruptible } from "../interrupt.ts";
import { print, visible, warn } from "../output.ts";
import { type Where, withWhere } from "../reach.ts";
import { progress } from "../terminal/mod.ts";
import { build } from "./build.ts";
import { installAll } from "./install.ts";
import { test } from "./test.ts";

export function defineDev(command: Command): void {
  withWhere(command)
    .argument("[dir]", "the translator's folder", ".")
    .details(`
Builds, tests and installs the translator now, and again whenever a file of its folder is saved, until ^C. It works for
every language. If the build or a case fails, the node keeps the version that it has.

Examples:
  lux9 translator dev
  lux9 translator dev shout`)
    .action(dev);
}

async function dev(dir: string, where: Where): Promise<void> {
  await readRecipe(dir);
  // Waiting is no progress.
  progress.end();
  await interruptible(() => "", async (signal) => {
    for await (const _ of sourceChanges(dir, signal)) {
      try {
        await build(dir);
        await test(dir, where);
        signal.throwIfAborted();
        // A bare name could be one of the gallery.
        await installAll([`${dir}/`], where);
      } catch (thrown) {
        signal.throwIfAborted();
        if (reasonOf(thrown) !== "") warn(reasonOf(thrown));
        print("Not installed");
      }
      print(`Watching ${visible(dir)} for changes; ^C ends\n`);
    }
    signal.throwIfAborted();
  });
}
