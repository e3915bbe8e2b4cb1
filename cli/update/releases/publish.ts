import { basename } from "node:path";
import type { Command } from "../../base/command_line/command.ts";
import { errnoOf, NineError, reasonOf } from "../../../os/mod.ts";
import { publishRelease, releasesIn, withdrawRelease } from "../../../node/releases/client/mod.ts";
import {
  compareVersions,
  describeRelease,
  type ReleaseManifest,
} from "../../../node/releases/manifest/mod.ts";
import { editedSources } from "../../../node/releases/program/mod.ts";
import { interruptible } from "../../base/interrupt.ts";
import { print, printJson, visible, warn } from "../../base/output.ts";
import { counted } from "../../../lib/text/counted.ts";
import { publishing, type PublishOptions, reasonOption, withPublishOptions } from "../signing/mod.ts";
import { progress } from "../../base/terminal/mod.ts";
import { bytesText } from "../../../lib/text/bytes_text.ts";
import { RELEASES } from "./kind.ts";
import { unpackBundle } from "../../tar/unpack_bundle.ts";
import { DRY_RUN, would } from "../../base/command_line/dry_run.ts";

export function definePublish(command: Command): void {
  withPublishOptions(command, RELEASES)
    .argument("<bundle...>", "an archive of ./lux9 task bundle, or its unpacked folder")
    .details(`
Version, architecture and storage format are read from the files. Only files that no earlier release has are stored
and sent. A published version never changes; publishing the same files again repairs the repository.

Examples:
  lux9 release publish lux9-0.7.0-linux-x86_64.tar.gz
  lux9 release publish lux9-0.7.0-linux-*.tar.gz --json`)
    .action(publish);
}

export function defineWithdraw(command: Command): void {
  withPublishOptions(command, RELEASES)
    .argument("<version>", "a published version; it is withdrawn for every architecture")
    .addOption(reasonOption())
    .option(...DRY_RUN)
    .details(`
Channels skip it from now on. Nodes that run it keep it: publish a newer release, or use lux9 update rollback.

Examples:
  lux9 release withdraw 0.7.0 --reason "loses locks"`)
    .action((version: string, options: PublishOptions & { reason?: string }) =>
      publishing(RELEASES, options, async (publisher) => {
        const withdrawn = await withdrawRelease(publisher, version, options.reason);
        if (options.dryRun) would([`withdraw the release ${version}`], options.json);
        else if (options.json) printJson({ version, withdrawn });
        else print(`Withdrew ${version}`);
      })
    );
}

function publish(bundles: string[], options: PublishOptions): Promise<void> {
  return publishing(RELEASES, options, async (publisher) => {
    const published = [];
    for (const bundle of bundles) {
      const { release, newBytes, files } = await withRelease(bundle, async (folder, manifest, signal) => {
        const [edited] = await editedSources(folder, manifest.files);
        if (edited !== undefined) {
          warn(
            `${
              visible(edited)
            } was changed after the bundle was built, so nodes will run this release from source, ` +
              "which starts more slowly. To avoid that, edit a checkout and run ./lux9 task bundle",
          );
        }
        progress.tell(`storing ${visible(bundle)}`);
        return { ...await publishRelease(publisher, folder, manifest, signal), files: manifest.files.length };
      });
      const { version, arch, bytes } = release;
      published.push({ ...release, files, newBytes });
      if (!options.json) {
        print(
          `Published ${version} for ${arch}: ${counted(files, "file")}, ${bytesText(bytes)}, ${
            bytesText(newBytes)
          } new`,
        );
      }
      const newest = releasesIn(publisher.targets).find((one) =>
        one.arch === arch && one.withdrawn === undefined
      )!;
      if (compareVersions(version, newest.version) < 0) {
        warn(`${version} is older than ${newest.version}: no node goes back to it`);
      }
    }
    if (options.json) printJson(published);
  });
}

/** An archive is unpacked for the time of `use`. */
function withRelease<T>(
  bundle: string,
  use: (folder: string, manifest: ReleaseManifest, signal: AbortSignal) => Promise<T>,
): Promise<T> {
  return interruptible(() => "Stopped: run the command again to go on", async (signal) => {
    await using stack = new AsyncDisposableStack();
    let folder = bundle;
    let manifest: ReleaseManifest;
    try {
      if (!(await Deno.stat(bundle)).isDirectory) {
        folder = stack.adopt(
          await Deno.makeTempDir({ prefix: "lux9-release-" }),
          (made) => Deno.remove(made, { recursive: true }),
        );
        progress.tell(`unpacking ${visible(bundle)}`);
        await unpackBundle(bundle, folder, signal);
      }
      const [, version, arch] = /^lux9-(.+)-linux-(\w+)\.(?:tar\.gz|tgz|tar)$/.exec(basename(bundle)) ?? [];
      manifest = await describeRelease(folder, arch);
      if (version !== undefined && (version !== manifest.version || arch !== manifest.arch)) {
        throw new NineError(
          "EINVAL",
          `It holds ${manifest.version} for ${manifest.arch}, which is not what its name says`,
        );
      }
    } catch (thrown) {
      throw new NineError(errnoOf(thrown), `${bundle} was not published. ${reasonOf(thrown)}`);
    }
    return await use(folder, manifest, signal);
  });
}
