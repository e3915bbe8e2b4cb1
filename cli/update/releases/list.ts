import type { Command } from "../../base/command_line/command.ts";
import { meshReleases, Releases } from "../../../node/releases/client/mod.ts";
import { channelRelease, type Release, STABLE_LAG_HOURS } from "../../../node/releases/manifest/mod.ts";
import { VersionsFolder } from "../../../node/releases/versions/mod.ts";
import { updateStatus } from "../update_status.ts";
import { homeOf } from "../../base/home.ts";
import { print, printJson, printTable } from "../../base/output.ts";
import { type ConnectAndJsonOptions, connectToNode, withConnectOptions } from "../../base/connect.ts";
import { dateText, fingerprintOf, placeOf, sourceAt } from "../signing/mod.ts";
import { bytesText } from "../../../lib/text/bytes_text.ts";
import { RELEASES } from "./kind.ts";

interface Options extends ConnectAndJsonOptions {
  readonly repository?: string;
  readonly root?: string;
}

export function defineList(command: Command): void {
  withConnectOptions(command.alias("ls"))
    .option("--repository <place>", "a folder or a URL (default: as at init, else the volume releases)")
    .option("--root <fingerprint>", "the fingerprint that the repository must have", fingerprintOf)
    .option("--json", "as JSON")
    .details(`
Checks the signatures as a node does. The channels are shown for the usual lag of ${STABLE_LAG_HOURS} hours: lux9 update
status knows a node's own lag. Your running node adds where each release runs or has failed.

Examples:
  lux9 release list
  lux9 release list --repository https://example.org/lux9 --json`)
    .action(list);
}

async function list(options: Options): Promise<void> {
  const { repository, root, json } = options;
  await using stack = new AsyncDisposableStack();
  const place = repository ?? (await placeOf(RELEASES, options)).folder;
  const { all: signed, repository: verified } = place === undefined
    ? await meshReleases(stack.use(await connectToNode(options)), homeOf(options.home), {
      root,
      subscribe: false,
    })
    : await Releases.open({ source: sourceAt(place), root });
  // Another repository may use the same version numbers.
  const isOwn = repository === undefined;
  const { nodes = [], skipped = [] } = isOwn && await updateStatus(options).catch(() => undefined) || {};
  const reasons = isOwn ? await new VersionsFolder(homeOf(options.home)).withdrawals() : {};
  const all = signed.map((one) => ({ ...one, withdrawn: one.withdrawn ?? reasons[one.version] }));
  const failed = [...skipped, ...nodes.flatMap(({ failures }) => failures.map(({ version }) => version))];
  const nowMs = Date.now();
  const offer = (channel: "stable" | "latest", { arch }: Release) =>
    channelRelease(all, { channel, arch, nowMs, failed });
  const releases = all.map((release) => ({
    ...release,
    isSkipped: skipped.includes(release.version),
    runsOn: nodes.filter(({ version, arch }) => version === release.version && arch === release.arch).map((
      { name },
    ) => name),
    failedOn: nodes.filter(({ failures }) => failures.some(({ version }) => version === release.version)).map(
      ({ name }) => name,
    ),
    channels: (["latest", "stable"] as const).filter((channel) =>
      offer(channel, release).release === release
    ),
  }));
  if (json) return printJson({ root: verified.root, expires: new Date(verified.expiresMs), releases });
  if (releases.length === 0) print("There is no release yet: lux9 release publish adds one");
  else {
    printTable(
      [
        ["VERSION", "ARCH", "SIZE", "PUBLISHED", "CHANNELS"],
        ...releases.map(
          ({ version, arch, bytes, publishedMs, withdrawn, channels, isSkipped, runsOn, failedOn }, i) => {
            const { waiting } = offer("stable", all[i]);
            const due = waiting?.release === all[i] ? [`stable from ${dateText(waiting.untilMs)}`] : [];
            const state = [
              withdrawn === undefined ? [...channels, ...due].join(", ") : `withdrawn: ${withdrawn}`,
              isSkipped && "skipped: aborted or rolled back",
              failedOn.length > 0 && `failed on ${failedOn.join(", ")}`,
              runsOn.length > 0 && `runs on ${runsOn.join(", ")}`,
            ].filter(Boolean).join("; ");
            return [version, arch, bytesText(bytes), dateText(publishedMs), state];
          },
        ),
      ],
      [2],
    );
  }
  print(`Signed by ${verified.root}, valid until ${dateText(verified.expiresMs)}`);
}
