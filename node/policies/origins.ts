import { namesOf, type Origin } from "../../namespace/mod.ts";

export const MACHINE_STORE = "machine";

export const volumeStore = (volume: string): string => `volume ${volume}`;

export function volumeOrigin(volume: string): Origin {
  return { kind: "store", store: volumeStore(volume), root: [] };
}

/** Two mounts may show one folder of the machine, or one a part of the other. */
export function folderOrigin(folder: string): Origin {
  return { kind: "store", store: MACHINE_STORE, root: namesOf(Deno.realPathSync(folder)) };
}
