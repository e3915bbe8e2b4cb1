import { type Change, type Config, retentionOf } from "../../node/config/mod.ts";

export const loadVolumeState = (): Promise<typeof import("../../state/volume/mod.ts")> =>
  import(import.meta.resolve("../../state/volume/mod.ts"));

/** The globs of the folders of a volume that stay on this node. */
export function localGlobsOf({ local = [] }: Config, volume: string): string[] {
  return local.flatMap((one) => one.volume === volume ? one.folders : []);
}

export function haveSameSettings(one: Config, other: Config, volume: string): boolean {
  const settings = (config: Config) =>
    JSON.stringify([retentionOf(config, volume), localGlobsOf(config, volume), config.copies, config.merge]);
  return settings(one) === settings(other);
}

/** The changes of `retention`, `volumes`, `local` and `copies`. Only the volumes that are `present` have history to lose. */
export async function settingChanges(
  running: Config,
  next: Config,
  present: readonly string[],
): Promise<Change[]> {
  const changes: Change[] = [];
  const own = ({ volumes }: Config, name: string) => retentionOf({ volumes }, name);
  async function addRetention(
    key: string,
    of: string,
    before: object,
    after: object,
    names: readonly string[],
  ) {
    if (boundsText(before) === boundsText(after)) return;
    const { RETENTION } = await loadVolumeState();
    const losing = names.filter((name) => {
      const [was, is] = [running, next].map((config) => ({ ...RETENTION, ...retentionOf(config, name) }));
      return is.everything < was.everything || is.hourly < was.hourly || is.daily < was.daily ||
        (is.bytesMax ?? Infinity) < (was.bytesMax ?? Infinity);
    });
    changes.push({
      key,
      action: "change",
      text: `keep the history of ${of} by ${boundsText(after) || "the defaults"}`,
      ...losing.length > 0 && { irreversible: `older versions of files in ${losing.join(", ")} are deleted` },
    });
  }

  await addRetention("retention", "volumes", running.retention ?? {}, next.retention ?? {}, present);
  const named = [running, next].flatMap(({ volumes = [], local = [] }) => [...volumes, ...local]);
  for (const name of new Set(named.map(({ volume }) => volume))) {
    await addRetention(
      "volumes",
      name,
      own(running, name),
      own(next, name),
      present.filter((one) => one === name),
    );
    const [was, is] = [running, next].map((config) => localGlobsOf(config, name).join(" "));
    if (was !== is) {
      changes.push({
        key: "local",
        action: "change",
        text: `keep ${is || "no folders"} of ${name} on this node only`,
      });
    }
  }
  if (running.copies?.days !== next.copies?.days) {
    const { COPY_DAYS } = await loadVolumeState();
    const [was, is] = [running, next].map(({ copies }) => copies?.days ?? COPY_DAYS);
    changes.push({
      key: "copies",
      action: "change",
      text: `wait ${is} days for a silent replica`,
      ...is < was && { irreversible: "a replica that has been silent for longer must join again" },
    });
  }
  return changes;
}

function boundsText(bounds: object): string {
  return Object.entries(bounds).map(([key, value]) => `${key}: ${value}`).join(", ");
}
