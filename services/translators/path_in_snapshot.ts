import { isWithin } from "../../os/mod.ts";

/**
 * Maps an absolute path in a recipe. A recipe in a snapshot reads files of its own volume from that snapshot;
 * other paths are unchanged. `placesOf`: where a volume is mounted.
 */
export function pathInSnapshot(
  recipe: string,
  path: string,
  placesOf: (volume: string) => readonly string[],
): string {
  const [, top, volume, moment] = recipe.split("/");
  if (top !== "snap" || !volume || !moment) return path;
  const places = placesOf(volume).map((place) => place.replace(/\/$/, ""));
  const place = places.filter((each) => isWithin(path, each)).sort((a, b) => b.length - a.length).at(0);
  return place === undefined ? path : `/snap/${volume}/${moment}${path.slice(place.length)}`;
}
