import { get } from "./api.ts";
import { isWithin } from "./paths.ts";

/** A folder in which the user keeps files: an entry of the route `places`. */
export interface UserFolder {
  readonly path: string;
  readonly kind: "synced" | "shared" | "served" | "volume" | "other";
  readonly volume?: string;
  readonly folder?: string;
  readonly hasHistory?: boolean;
  readonly isShared?: boolean;
  readonly isListed: boolean;
}

let known: UserFolder[] = [];

export async function readPlaces(): Promise<UserFolder[]> {
  return known = (await get<{ places: UserFolder[] }>("places")).places;
}

export const listedPlaces = (): UserFolder[] => known.filter(({ isListed }) => isListed);

/** The innermost place around a path. */
export function placeOf(path: string, among = known): UserFolder | undefined {
  return among.filter((one) => isWithin(path, one.path)).sort((a, b) => b.path.length - a.path.length)[0];
}

/** The folder that Files opens, if a list of the user's folders would say nothing more. */
export function onlyFolder(): string | undefined {
  const [first, second] = listedPlaces();
  if (!first) return "/";
  return !second && /volume|other/.test(first.kind) ? first.path : undefined;
}
