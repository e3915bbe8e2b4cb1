import { get } from "../base/api.ts";
import { type Child, div } from "../base/dom.ts";
import { plural, visible } from "../base/words.ts";

interface Snapshot {
  readonly name: string;
  readonly lacking?: { readonly files: number; readonly paths: string[] };
}

/** Marks the incomplete snapshots in `/snap/VOLUME`, or the one that has `path`. */
export async function snapshotWarnings(path: string, signal: AbortSignal): Promise<Child> {
  const [, , volume, shown] = path.split("/");
  if (!volume) return undefined;
  const route = `volumes/${encodeURIComponent(volume)}/snapshots`;
  // A token may be able to read a snapshot, but not the list of them.
  const { snapshots } = await get<{ snapshots: Snapshot[] }>(route, {}, signal).catch(() => ({
    snapshots: [],
  }));
  return snapshots.map(({ name, lacking }) =>
    lacking && (shown ?? name) === name && div(
      "banner",
      visible(
        `The snapshot ${name} is incomplete: it lacks the contents of ${plural(lacking.files, "file")} (${
          lacking.paths.join(", ")
        }${
          lacking.files > lacking.paths.length ? ", …" : ""
        }). They are lost, unless another node or a vault has them.`,
      ),
    )
  );
}
