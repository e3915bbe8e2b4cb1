import type { Tree } from "../../../9p/mod.ts";
import { Exit } from "../../../os/mod.ts";
import { meshStatusOf } from "../mesh/order_mesh.ts";
import { shellWord } from "../../../lib/text/shell_word.ts";
import { visible } from "../../../lib/text/escape.ts";
import { setTimeout as sleep } from "node:timers/promises";
import type { VolumeStatus } from "../../mesh/mod.ts";
import { Pace } from "../pace.ts";
import { FullDiskWatch } from "../folders/full_disk_watch.ts";
import type { FrontEnd } from "../front_end.ts";

type Here = NonNullable<VolumeStatus["here"]>;

export const LOOK_MS = 100;
/** While an open copy is arriving, each look makes the node count the missing contents. */
const COUNTING_LOOK_MS = 1000;

/** After so long a reason for waiting is printed, also where there is no terminal. */
export const EXPLAIN_AFTER_MS = 5000;

interface ArrivalOptions {
  readonly namesFirst?: boolean;
  /** For a disk that fills. */
  readonly advice?: string;
}

/** Waits until the copy is complete or, with `namesFirst`, until it is open. */
export function arrived(
  ui: FrontEnd,
  tree: Tree,
  volume: string,
  { namesFirst = false, advice = onDemandAdvice(volume) }: ArrivalOptions,
): Promise<Here> {
  const told = new Set<string>();
  const pace = new Pace();
  const startMs = performance.now();
  return watch(ui, tree, volume, advice, (here) => {
    const { state, contents, bytes = 0, bytesAll = 0, reason, isPaused } = here;
    const isOpen = contents !== undefined;
    if (state === "whole" || namesFirst && isOpen) return here;
    // A copy that is here already is `arriving` while it is being opened.
    if (isPaused && performance.now() > startMs + EXPLAIN_AFTER_MS) throw pausedError(volume);
    ui.progress.tell(reason === undefined ? pace.text(bytes, bytesAll) : visible(reason));
    if (reason !== undefined && !told.has(reason) && performance.now() > startMs + EXPLAIN_AFTER_MS) {
      told.add(reason);
      ui.note(`${visible(reason)}. The node goes on trying`);
    }
    return undefined;
  });
}

export function pausedError(volume: string): Exit {
  return new Exit(
    "failed",
    `The volume ${volume} is paused: lux9 mesh resume ${shellWord(volume)} fetches the rest`,
  );
}

export function onDemandAdvice(volume: string): string {
  return `To fetch files only when they are read: lux9 subscribe ${shellWord(volume)} --contents on-demand`;
}

/** Looks at the copy until `look` returns something. If a full disk stops the copy, it exits with `advice`. */
export async function watch<T>(
  ui: FrontEnd,
  tree: Tree,
  volume: string,
  advice: string,
  look: (here: Here) => T | undefined | Promise<T | undefined>,
): Promise<T> {
  return await ui.interruptible(() => "The node goes on copying: see lux9 mesh status", async (signal) => {
    let disk: FullDiskWatch | undefined;
    let bytesMost = 0;
    for (;;) {
      const { here } = (await meshStatusOf(tree)).volumes.find(({ name }) => name === volume) ?? {};
      if (here === undefined || here.state === "alone") {
        throw new Exit("failed", `The volume ${volume} is not shared with this node any more`);
      }
      const found = await look(here);
      if (found !== undefined) return found;
      disk ??= new FullDiskWatch(tree, advice, here.name);
      // An attempt that begins again is no progress.
      bytesMost = Math.max(bytesMost, here.bytes ?? 0);
      const full = await disk.look(`${bytesMost} ${here.missing?.bytes}`);
      if (full !== undefined) throw new Exit("failed", full);
      const isCounting = here.state === "arriving" && here.contents !== undefined;
      await sleep(isCounting ? COUNTING_LOOK_MS : LOOK_MS, undefined, { signal });
    }
  });
}
