import type { Principal } from "../../9p/mod.ts";
import type { ChangeEvent } from "../../namespace/mod.ts";
import { Slice } from "../../lib/async/turns.ts";
import type { Difference, Span } from "../../state/store/mod.ts";
import type { VolumeStore } from "../../state/volume/mod.ts";

/**
 * The changes between two records, in path order. Yields now and then, so that clients are served.
 *
 * A local change can make the Worker move other names, of conflict files and of ordinary ones. The rows do not tell the two
 * apart, so such a change is reported a second time.
 */
export async function receivedChanges(
  { index }: VolumeStore,
  span: Span,
): Promise<Difference[]> {
  // Loaded late: a node without replicas does not need it.
  const { differences }: typeof import("../../state/store/mod.ts") = await import(
    import.meta.resolve("../../state/store/mod.ts")
  );
  const slice = new Slice();
  // A mount has to forget a name that leads to another file.
  const steps = differences(index.past, index.changes, span, true);
  for (;;) {
    const { done, value } = steps.next();
    if (done) return value;
    await slice.yieldIfDue();
  }
}

/** The change as an event of the tree, for a volume that is mounted at `place`. */
export function changeAt(place: string, difference: Difference, user: Principal): ChangeEvent {
  const at = place.replace(/\/$/, "");
  const path = (at + difference.path).replace(/(.)\/$/, "$1");
  switch (difference.kind) {
    case "added":
      return { event: "create", path, user };
    case "removed":
      return { event: "remove", path, user };
    case "moved":
      return { event: "rename", path, from: at + difference.from, user };
    case "changed": {
      const isWritten = difference.what.some((what) => ["kind", "contents", "target"].includes(what));
      return { event: isWritten ? "write" : "setattr", path, user };
    }
  }
}
