import { stemOf, type Word } from "./words.ts";

/** A time in the past, and the words from `start` up to `end` that name it. */
export interface TimePhrase {
  readonly start: number;
  readonly end: number;
  readonly time: Date;
}

const DAYS = "sunday monday tuesday wednesday thursday friday saturday".split(" ");
const MONTHS = "january february march april may june july august september october november december".split(
  " ",
);
const COUNTS = "zero one two three four five six seven eight nine ten eleven twelve".split(" ");
const UNIT_MS: Readonly<Record<string, number>> = {
  second: 1000,
  minute: 60_000,
  hour: 3_600_000,
  day: 86_400_000,
  week: 604_800_000,
  month: 2_592_000_000,
  year: 31_536_000_000,
};
const HOURS: Readonly<Record<string, number>> = {
  morning: 9,
  noon: 12,
  lunch: 12,
  afternoon: 15,
  evening: 19,
  night: 22,
  midnight: 0,
};
export const TIME_WORDS: readonly string[] = [
  ...[DAYS, MONTHS, COUNTS, Object.keys(UNIT_MS), Object.keys(HOURS)].flat(),
  ..."yesterday today ago last past half couple few earlier".split(" "),
];
const SPELLED = new Map(TIME_WORDS.map((word) => [stemOf(word), word]));

const COUNT = `\\d{1,5}|an?|half an?|a couple(?: of)?|a few|${COUNTS.join("|")}`;
const UNIT = `${Object.keys(UNIT_MS).join("|")}|secs?|mins?|hrs?|[smhdw]`;
const MONTH = MONTHS.map((name) => `${name.slice(0, 3)}(?:${name.slice(3)})?`).join("|");
const SPAN = new RegExp(`^(${COUNT}) ?(${UNIT})$`);
const AGO = new RegExp(`^(?:(.+) (?:ago|earlier|back)|(?:last|past) (.+))$`);
const CLOCK = `(?:at |around )?(?<clock>\\d?\\d:\\d\\d(?::\\d\\d)?(?: ?[ap]m)?|\\d?\\d ?[ap]m|${
  Object.keys(HOURS).join("|")
})`;
const DAY = `(?<day>today|this|last|yesterday|day before yesterday|(?:last )?(?:${DAYS.join("|")})|` +
  `\\d{4}-\\d\\d-\\d\\d|(?:${MONTH}) \\d?\\d(?:st|nd|rd|th)?|\\d?\\d(?:st|nd|rd|th)? (?:of )?(?:${MONTH}))`;
const DAY_AND_CLOCK = [`^${DAY}(?:[ t]${CLOCK})?$`, `^${CLOCK}(?: (?:on )?${DAY})?$`].map((text) =>
  new RegExp(text)
);
const PHRASE_WORDS_MAX = 6;

/** The longest phrases that name a time, from the left. */
export function timesIn(words: readonly Word[], now: Date): TimePhrase[] {
  const found: TimePhrase[] = [];
  for (let start = 0; start < words.length; start = Math.max(start + 1, found.at(-1)?.end ?? 0)) {
    for (let end = Math.min(words.length, start + PHRASE_WORDS_MAX); end > start; end--) {
      const time = timeNamed(spelled(words.slice(start, end)), now);
      if (time === undefined) continue;
      // "Since Monday" includes Monday.
      if (words[start - 1]?.spelling === "since" && timeText(time).includes("T23:59:59")) {
        time.setHours(0, 0, 0);
      }
      found.push({ start, end, time });
      break;
    }
  }
  return found;
}

/** The first length of time in the words, such as `30 days` or `a week`, in milliseconds. */
export function spanIn(words: readonly Word[]): number | undefined {
  for (let start = 0; start < words.length; start++) {
    for (let end = start + 3; end > start; end--) {
      const ms = spanNamed(spelled(words.slice(start, end)));
      if (ms !== undefined) return ms;
    }
  }
}

/** Local time with its offset, so that a command means the same moment whenever and wherever it runs. */
export function timeText(time: Date): string {
  const offset = -time.getTimezoneOffset();
  const local = new Date(time.getTime() + offset * 60_000).toISOString().slice(0, 19);
  const zone = new Date(Math.abs(offset) * 60_000).toISOString().slice(11, 16);
  return offset === 0 ? `${local}Z` : `${local}${offset > 0 ? "+" : "-"}${zone}`;
}

function spelled(words: readonly Word[]): string {
  return words.map(({ text, stem }) => SPELLED.get(stem) ?? text.toLowerCase()).join(" ");
}

function spanNamed(text: string): number | undefined {
  const [, count, unit] = SPAN.exec(text) ?? [];
  // "as" and "am" are no lengths of time.
  if (count === undefined || !/^\d| /.test(text)) return undefined;
  const number = /^\d/.test(count)
    ? Number(count)
    : count.startsWith("half")
    ? 0.5
    : COUNTS.includes(count)
    ? COUNTS.indexOf(count)
    : count.includes("couple")
    ? 2
    : count.includes("few")
    ? 3
    : 1;
  return number * (UNIT_MS[unit] ?? Object.entries(UNIT_MS).find(([name]) => name[0] === unit[0])![1]);
}

function timeNamed(text: string, now: Date): Date | undefined {
  if (/^\d{4}-\d\d-\d\dt[\d:]{5,8}(z|[+-]\d\d:\d\d)$/.test(text)) return valid(new Date(text.toUpperCase()));
  const [, before, last] = AGO.exec(text) ?? [];
  const ms = spanNamed(before ?? last ?? "") ?? (last in UNIT_MS ? UNIT_MS[last] : undefined);
  if (ms !== undefined) return valid(new Date(now.getTime() - ms));

  const { day, clock } = DAY_AND_CLOCK.map((pattern) => pattern.exec(text)?.groups).find(Boolean) ?? {};
  if (clock === undefined && (day === undefined || day === "this" || day === "last")) return undefined;
  const time = dayNamed(day ?? "today", now);
  if (time === undefined || clock === undefined) return time;
  const [hour, minute = 0, second = 0] = clock.match(/\d+/g)?.map(Number) ?? [HOURS[clock]];
  if (hour > 23 || minute > 59 || second > 59) return undefined;
  time.setHours(/[ap]m$/.test(clock) ? hour % 12 + (clock.endsWith("pm") ? 12 : 0) : hour, minute, second, 0);
  if (time > now && day === undefined) time.setDate(time.getDate() - 1);
  return time > now && day === "this" ? new Date(now) : time;
}

/** `today` and `yesterday` mean what they mean to `lux9 snapshot`. Another day means its end. */
function dayNamed(day: string, now: Date): Date | undefined {
  const time = new Date(now);
  if (day === "today" || day === "this") return new Date(time.setHours(0, 0, 0, 0));
  if (day === "last" || day.endsWith("yesterday")) {
    return new Date(time.setDate(time.getDate() - (day.startsWith("day") ? 2 : 1)));
  }
  time.setHours(23, 59, 59, 0);
  const weekday = DAYS.indexOf(day.replace("last ", ""));
  if (weekday >= 0) return new Date(time.setDate(time.getDate() - ((time.getDay() - weekday + 7) % 7 || 7)));
  const numbers = day.match(/\d+/g)!.map(Number);
  const [year, month, date] = numbers.length === 3
    ? numbers
    : [now.getFullYear(), MONTHS.findIndex((name) => day.includes(name.slice(0, 3))) + 1, numbers[0]];
  time.setFullYear(year, month - 1, date);
  // Date would take 30 February for a day in March.
  if (time.getMonth() !== month - 1) return undefined;
  if (time.toDateString() === now.toDateString()) return new Date(now);
  if (time > now && numbers.length < 3) time.setFullYear(year - 1);
  return time;
}

function valid(time: Date): Date | undefined {
  return time.getFullYear() > 0 ? time : undefined;
}
