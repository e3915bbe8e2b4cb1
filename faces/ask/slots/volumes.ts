/** Slots for volumes, their past, nodes and servers. */
import { COMPANIONS } from "../../../state/store/sqlite_files.ts";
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
      const name = volume(situation);
      const days = VALUE_SLOTS.DAYS.fill(situation);
      const size = VALUE_SLOTS.SIZE.fill(situation);
      const bounds = [...days ? ["--daily", ...days.words] : [], ...size ? ["--size", ...size.words] : []];
      return name && bounds.length > 0 ? { ...name, words: [...name.words, ...bounds] } : undefined;
    },
  },
  RESTORED: { placeholder: "PATH", fill: restored },
  REWOUND: { fill: rewound },
  MOMENT: { placeholder: "TIME", fill: moment },
  WHEN: { fill: when },
  SINCE: {
    placeholder: "TIME",
    fill: (situation) =>
      moments(situation)[0] ?? lastSnapshot(situation) ??
        { words: [timeText(new Date(situation.now.getTime() - 86_400_000))] },
  },
  UNTIL: { fill: (situation) => moments(situation)[1] },
  PAST: {
    fill(situation: Situation): Filling | undefined {
      const previous = objects(situation)[0]?.entries?.[0].earlier;
      const file = restored(situation);
      const then = moment(situation, previous);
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

/** A plan repeats the terms that the request does not change, so that it shows who gets the volume. */
function presentShare(situation: Situation): Share | undefined {
  const [name] = VOLUME_SLOTS.SHARED.fill(situation)?.words ?? [];
  return situation.around.shares.find(({ names }) => names.includes(name));
}

function recipients(situation: Situation): Filling | undefined {
  const nodes = named(situation, "node");
  const share = presentShare(situation);
  const isForAll = ["others", "mesh"].some((concept) => situation.features.has(concept));
  if (!nodes && isForAll && share?.with) return { words: ["all"] };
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

/** The named file's volume, or the named volume, or the named snapshot's volume, or `data`. */
function volume(situation: Situation): Filling | undefined {
  const { around } = situation;
  const [object] = objects(situation);
  const [path] = object && !object.volume ? pathsOf(situation, [object])?.words ?? [] : [];
  if (path !== undefined) {
    const location = placeOf(around, path);
    return location && { words: [location.volume], uses: object.entries?.[0].isFolder ? [object] : [] };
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
  return path === undefined ? undefined : { words: [path], paths: [path], uses: object && [object] };
}

/** A volume, a folder that exists or a database with its journal, which `snapshot restore` takes back as a whole. */
function rewound(situation: Situation): Filling | undefined {
  const { volumes, entries } = situation.around;
  const filling = restored(situation);
  if (filling === undefined) return undefined;
  const [path] = filling.words;
  const whole = volumes.find(({ at }) => at.includes(path));
  if (whole) {
    return {
      ...filling,
      notes: [`This is the whole volume ${whole.name}: files that were made since then are removed.`],
    };
  }
  return hasJournal(situation) || entries.some((one) => one.path === path && one.isFolder && !one.isGone)
    ? filling
    : undefined;
}

/** `restore` needs no time. It keeps a folder's newer files, so it is no plan for a folder "as it was". */
function when(situation: Situation): Filling | undefined {
  if (hasJournal(situation)) return undefined;
  const then = moment(situation);
  if (rewound(situation)) {
    return then ? undefined : { words: [], notes: ["Only its deleted files come back."] };
  }
  const isPresent = objects(situation)[0]?.entries?.every(({ isGone }) => !isGone);
  return then ?? { words: [], notes: isPresent ? ["It goes back one version."] : [] };
}

function hasJournal(situation: Situation): boolean {
  const journals = restored(situation)?.words.flatMap((path) => COMPANIONS.map((suffix) => path + suffix)) ??
    [];
  return situation.around.entries.some(({ path }) => journals.includes(path));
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
    .findLast(({ name }) => !/^(ask-\d|before-restore-\d|-)/.test(name));
  return last && (situation.features.has("snapshot") || situation.features.has("backup"))
    ? { words: [last.name] }
    : undefined;
}

function moment(situation: Situation, otherwise?: string): Filling | undefined {
  const { isGone } = objects(situation)[0]?.entries?.[0] ?? {};
  const [said] = moments(situation);
  // In "I deleted it yesterday", the time dates the removal.
  const isOfRemoval = isGone && said?.uses?.[0].time && situation.features.has("lost");
  const found = (isOfRemoval ? undefined : said ?? lastSnapshot(situation)) ??
    (otherwise ? { words: [otherwise] } : undefined);
  const [path] = restored(situation)?.paths ?? [];
  const location = path === undefined ? undefined : placeOf(situation.around, path);
  if (found === undefined || location === undefined) return found;
  const [name] = found.words;
  const below = /^\d{4}-/.test(name) ? `${new Date(name).toISOString().slice(0, 19)}Z` : name;
  const expects = {
    path: `/snap/${location.volume}/${below}${location.inside}`,
    otherwise: `History has no ${path} at ${name}: lux9 history lists the versions.`,
  };
  return { ...found, uses: said?.uses, expects };
}
