/** Slots for volumes, their past, nodes and servers. */
import { timeText } from "../language/times.ts";
import type { Mention } from "../names/mentions.ts";
import { placeOf, type Share } from "../names/surroundings.ts";
import { objects, PATH_SLOTS, pathsOf } from "./paths.ts";
import { type Filling, mentioning, type Situation, type Slot } from "./slot.ts";
import { newName, VALUE_SLOTS } from "./values.ts";

export const VOLUME_SLOTS: Readonly<Record<string, Slot>> = {
  VOLUME: { placeholder: "VOLUME", fill: volume },
  NAMEDVOLUME: { placeholder: "VOLUME", fill: (situation) => named(situation, "volume", 1) },
  OFFERED: {
    placeholder: "VOLUME",
    fill: (situation) => named(situation, "volume", 1) ?? newName(situation),
  },
  SHARED: {
    placeholder: "VOLUME",
    fill: (situation) => named(situation, "volume", 1) ?? PATH_SLOTS.LOCAL.fill(situation),
  },
  NODE: { placeholder: "NODE", fill: (situation) => named(situation, "node", 1) },
  NODES: { fill: recipients },
  TERMS: { fill: terms },
  SERVER: { placeholder: "SERVER", fill: (situation) => named(situation, "server", 1) },
  SNAPSHOTS: { placeholder: "SNAPSHOT", fill: (situation) => named(situation, "snapshot") },
  NEWSNAPSHOT: {
    fill(situation: Situation): Filling {
      const { words } = situation;
      const isNamed = words.some(({ spelling, isQuoted }) =>
        isQuoted || /^(called|named|call|name|label|tag|as)$/.test(spelling)
      );
      const name = isNamed || /^[\w]+[-_\d]/.test(words.at(-1)!.text) ? newName(situation) : undefined;
      // A name that begins with a date would be taken for a time.
      return name ?? { words: [`saved-${timeText(situation.now).slice(0, 19).replaceAll(":", ".")}`] };
    },
  },
  RETENTION: {
    fill(situation: Situation): Filling | undefined {
      const [name, days, size] = [
        volume(situation),
        VALUE_SLOTS.DAYS.fill(situation),
        VALUE_SLOTS.SIZE.fill(situation),
      ];
      const bounds = [...days ? ["--daily", ...days.words] : [], ...size ? ["--size", ...size.words] : []];
      return name && bounds.length > 0 ? { ...name, words: [...name.words, ...bounds] } : undefined;
    },
  },
  RESTORED: { placeholder: "PATH", fill: restored },
  MOMENT: { placeholder: "TIME", fill: moment },
  SINCE: {
    placeholder: "TIME",
    fill: (situation) =>
      moments(situation)[0] ?? lastSnapshot(situation) ??
        { words: [timeText(new Date(situation.now.getTime() - 86_400_000))] },
  },
  UNTIL: { fill: (situation) => moments(situation)[1] },
  EARLIER: {
    fill(situation: Situation): Filling | undefined {
      const { earlier } = objects(situation)[0]?.entries?.[0] ?? {};
      const isNeeded = earlier !== undefined && moment(situation) === undefined;
      return isNeeded ? { words: [earlier.source] } : undefined;
    },
  },
  PAST: {
    fill(situation: Situation): Filling | undefined {
      const [file, then] = [restored(situation), moment(situation)];
      return file && then?.expects &&
        {
          ...then,
          words: [then.expects.path],
          paths: file.paths,
          uses: [...file.uses ?? [], ...then.uses ?? []],
        };
    },
  },
};

function named(
  situation: Situation,
  kind: "volume" | "node" | "server" | "snapshot",
  count?: number,
): Filling | undefined {
  const uses = mentioning(situation, (mention) => mention[kind]).slice(0, count);
  return uses.length === 0 ? undefined : { words: uses.map((mention) => mention[kind]!), uses };
}

/** `lux9 share` replaces all terms, so a plan repeats those that the request does not change. */
function presentShare(situation: Situation): Share | undefined {
  const [name] = VOLUME_SLOTS.SHARED.fill(situation)?.words ?? [];
  return situation.around.shares.find(({ names }) => names.includes(name));
}

function recipients(situation: Situation): Filling | undefined {
  const [nodes, share] = [named(situation, "node"), presentShare(situation)];
  const isForAll = ["others", "mesh"].some((concept) => situation.features.has(concept));
  if (!nodes && (isForAll || !share?.with?.length)) return undefined;
  return {
    ...nodes,
    words: [[...new Set([...share?.with ?? [], ...nodes?.words ?? []])].join(",")],
    notes: share && !share.with ? ["It is shared with all nodes now: the others stop getting it."] : [],
  };
}

function terms(situation: Situation): Filling {
  const share = presentShare(situation);
  const isReadOnly = share?.isReadOnly || situation.features.has("readonly");
  return {
    words: [...isReadOnly ? ["--read-only"] : [], ...share?.require ? ["--require", share.require] : []],
    notes: isReadOnly && share?.isReadOnly === false
      ? ["It becomes read-only for the nodes that have it already."]
      : [],
  };
}

/** The volume of the file that is named, or the one that is named, or that of the named snapshot, or `data`. */
function volume(situation: Situation): Filling | undefined {
  const { around } = situation;
  const [object] = objects(situation);
  const [path] = object && !object.volume ? pathsOf(situation, [object])?.words ?? [] : [];
  if (path !== undefined) {
    const place = placeOf(around, path);
    return place && { words: [place.volume], uses: object.entries?.[0].isFolder ? [object] : [] };
  }
  const snapshot = named(situation, "snapshot", 1)?.words[0];
  const likely = around.volumes.filter(({ snapshots }) =>
    snapshot === undefined || snapshots.some(({ name }) => name === snapshot)
  );
  const name = likely.find(({ name }) => name === "data")?.name ?? likely[0]?.name ?? "data";
  return named(situation, "volume", 1) ?? { words: [name] };
}

/** A volume's name means the volume here, even if a folder has that name too. */
function restored(situation: Situation): Filling | undefined {
  const [object] = objects(situation);
  const isWhole = object ? object.volume !== undefined : situation.features.has("@snapshot");
  if (!isWhole) return pathsOf(situation, object ? [object] : []);
  const [name] = volume(situation)!.words;
  const [path] = situation.around.volumes.find((one) => one.name === name)?.at ?? [];
  const notes = [`This is the whole volume ${name}: files that were made since then are removed.`];
  return path === undefined ? undefined : { words: [path], paths: [path], uses: object && [object], notes };
}

function moments(situation: Situation): Filling[] {
  const word = ({ snapshot, time }: Mention) => snapshot ?? timeText(time!);
  return situation.mentions.filter(({ snapshot, time }) => snapshot ?? time).map((one) => ({
    words: [word(one)],
    uses: [one],
  }));
}

function lastSnapshot(situation: Situation): Filling | undefined {
  const name = volume(situation)?.words[0];
  const last = situation.around.volumes.find((one) => one.name === name)?.snapshots
    .findLast(({ name }) => !/^(ask-\d|-)/.test(name));
  return last && (situation.features.has("snapshot") || situation.features.has("backup"))
    ? { words: [last.name] }
    : undefined;
}

function moment(situation: Situation): Filling | undefined {
  const { earlier, isGone } = objects(situation)[0]?.entries?.[0] ?? {};
  const [said] = moments(situation);
  // In "I deleted it yesterday", the time is that of the removal.
  const isOfRemoval = isGone && said?.uses?.[0].time && situation.features.has("lost");
  const found = (isOfRemoval ? undefined : said ?? lastSnapshot(situation)) ??
    (earlier?.moment ? { words: [earlier.moment] } : undefined);
  const [path] = restored(situation)?.paths ?? [];
  const place = path === undefined ? undefined : placeOf(situation.around, path);
  if (found === undefined || place === undefined) return found;
  const [name] = found.words;
  const below = /^\d{4}-/.test(name) ? `${new Date(name).toISOString().slice(0, 19)}Z` : name;
  const expects = {
    path: `/snap/${place.volume}/${below}${place.inside}`,
    otherwise: `History has no ${path} at ${name}: lux9 history lists the versions.`,
  };
  return { ...found, uses: said?.uses, expects };
}
