import { FRAME } from "../../../state/volume/mod.ts";
import { NineError } from "../../../os/mod.ts";
import type { Conflict, ExchangeEvent } from "../../../state/worker/mod.ts";
import { type End, wordOf } from "./end.ts";

/**
 * The files of a volume that are shown under conflict names; paths from its root on. `all` adds files whose
 * stored name has that form, and scans every name.
 */
export async function conflictsOf(
  side: { readonly name: string; end(volume: string): Promise<End> },
  volume: string,
  signal: AbortSignal,
  all = false,
): Promise<readonly Conflict[]> {
  const end = await side.end(volume);
  try {
    await end.write(wordOf({ do: "conflicts", all }));
    let found: Conflict[] | undefined;
    for (;;) {
      const frames = await end.read(signal);
      if (frames.length === 0) {
        if (found !== undefined) return found;
        throw new NineError("EIO", `${side.name} did not list the conflicts of ${volume}`);
      }
      for (const { kind, payload } of frames) {
        if (kind !== FRAME.word) continue;
        const event = JSON.parse(new TextDecoder().decode(payload)) as ExchangeEvent;
        if ("conflicts" in event) found = (found ?? []).concat(event.conflicts);
        if ("failed" in event) throw new NineError("EIO", event.failed);
      }
    }
  } finally {
    await end.close();
  }
}
