import type { Change, MountConfig } from "../config/mod.ts";

/** An entry of `mounts`. It keeps its file server for as long as its `id` is in the list. */
export interface Entry {
  readonly id: string;
  /** As "the volume work at /work". */
  readonly text: string;
  readonly mount: MountConfig;
}

export function entriesOf(mounts: readonly MountConfig[]): Entry[] {
  const counts = new Map<string, number>();
  return mounts.map((mount) => {
    const text = `${sourceText(mount)}${
      "isolated" in mount && mount.isolated ? ", isolated," : ""
    } at ${mount.at}`;
    counts.set(text, (counts.get(text) ?? 0) + 1);
    return { id: `${counts.get(text)} ${text}`, text, mount };
  });
}

/** Whether an entry is at `/NAME` or below it. */
export function isBelow({ at }: Pick<MountConfig, "at">, name: string): boolean {
  return at.split("/").find((one) => one !== "" && one !== ".") === name;
}

/** The differences, by the id of their entry. */
export function entryChanges(running: readonly Entry[], next: readonly Entry[]): Map<string, Change> {
  const changes = new Map<string, Change>();
  const [before, after] = [running, next].map((all) => new Map(all.map((entry) => [entry.id, entry])));
  for (const { id, text } of running) {
    if (!after.has(id)) changes.set(id, { key: "mounts", action: "remove", text: `unmount ${text}` });
  }
  for (const { id, text, mount } of next) {
    const was = before.get(id);
    const options = optionsText(mount);
    if (was === undefined) {
      changes.set(id, { key: "mounts", action: "add", text: `mount ${text}${options && ` (${options})`}` });
    } else if (optionsText(was.mount) !== options) {
      changes.set(id, {
        key: "mounts",
        action: "change",
        text: `mount ${text} with ${options || "no options"}`,
      });
    }
  }
  const kept = running.filter(({ id }) => after.has(id));
  if (next.filter(({ id }) => before.has(id)).some(({ id }, i) => id !== kept[i].id)) {
    changes.set("", { key: "mounts", action: "change", text: "mount in another order" });
  }
  return changes;
}

function sourceText(mount: MountConfig): string {
  if ("host" in mount) return `the folder ${mount.host}`;
  if ("volume" in mount) return `the volume ${mount.volume}`;
  if ("bind" in mount) return `a bind of ${mount.bind}`;
  return "mem" in mount ? "a tree in memory" : `the import of ${mount.import} ${mount.aname}`.trimEnd();
}

function optionsText(mount: MountConfig): string {
  const { order, create, skipAway } = mount;
  return Object.entries({
    order: order === "replace" ? undefined : order,
    create,
    skipAway,
    ..."mem" in mount && mount.mem,
    ..."volume" in mount && { durable: mount.durable },
  }).flatMap(([key, value]) => value === undefined ? [] : `${key}: ${value}`).join(", ");
}
