import { closestMatch } from "leven";
import type { z } from "zod";
import { keysAt } from "./known_keys.ts";

/** One thing that is wrong with a value, in words that follow on its place. */
export interface Complaint {
  readonly path: readonly PropertyKey[];
  /** The offending key, if the problem is an unknown one. */
  readonly key?: string;
  readonly text: string;
}

/** Explaining and placing a mistake may search the whole text, so only the first ones are reported. */
export const COMPLAINTS_MAX = 100;

type Issue = z.core.$ZodIssue;
type Path = readonly PropertyKey[];

/** Turns a schema's issues into messages for the author, with suggestions for mistyped keys and words. */
export function complaintsOf(schema: z.ZodType, value: unknown, issues: readonly Issue[]): Complaint[] {
  const reader = new Reader(schema, value);
  return reader.all(issues, []).map(({ path, key, below, message }) => {
    // `mounts.0: order must be …`: a problem inside a union is reported for the union as a whole.
    const inEntry = path.findLastIndex((name) => typeof name === "number") + 1;
    const split = key === undefined && below > 0 ? Math.max(path.length - below, inEntry) : path.length;
    const whole = path.slice(0, split).join(".") || "the file";
    const subject = split < path.length ? `${path.slice(split).join(".")} ` : "";
    return { path, ...(key === undefined ? {} : { key }), text: `${whole}: ${subject}${message}` };
  });
}

interface Found {
  readonly path: Path;
  readonly key?: string;
  /** How many names at the end of the path lie within a value that may have several forms. */
  readonly below: number;
  readonly message: string;
  /** The key that was probably meant. */
  readonly meant?: string;
  /** The problem concerns the whole map, not one key. */
  readonly isOfWhole?: boolean;
}

class Reader {
  constructor(readonly schema: z.ZodType, readonly value: unknown) {}

  all(issues: readonly Issue[], base: Path): Found[] {
    const found = issues.values().flatMap((issue) => this.#one(issue, base)).take(COMPLAINTS_MAX).toArray();
    const meant = found.filter((one) => one.meant !== undefined);
    // `At:` is one mistake, so the missing `at` and the incomplete map are not reported too.
    const follows = ({ path, isOfWhole }: Found) =>
      meant.some((key) =>
        isOfWhole
          ? path.length === key.path.length
          : path.length === key.path.length + 1 && path.at(-1) === key.meant && this.#at(path) === undefined
      );
    return found.filter((one) => !follows(one));
  }

  #one(issue: Issue, base: Path): Found[] {
    const path = [...base, ...issue.path];
    switch (issue.code) {
      case "unrecognized_keys":
        return issue.keys.slice(0, COMPLAINTS_MAX).map((key) =>
          this.#unknown(path, key, keysAt(this.schema, path))
        );
      case "invalid_union":
        return this.#union(issue, path);
      case "invalid_key":
        return [{ path, below: 0, message: issue.issues[0]?.message ?? issue.message }];
    }
    return [{ path, below: 0, message: issue.message, isOfWhole: issue.code === "custom" }];
  }

  /** The problems of the union's most likely form; if none stands out, a list of all forms. */
  #union({ errors, message }: z.core.$ZodIssueInvalidUnion, path: Path): Found[] {
    const costs = errors.map((issues) => this.#distance(issues, path));
    const least = Math.min(...costs);
    const nearest = errors.filter((_, i) => costs[i] === least);
    if (nearest.length === 1 && least < OTHER_KIND) {
      return this.all(nearest[0], path).map((one) => ({ ...one, below: one.path.length - path.length }));
    }
    const unknown = errors.map((issues) =>
      issues.flatMap((issue) =>
        issue.code === "unrecognized_keys" && issue.path.length === 0 ? issue.keys : []
      )
    );
    const [first = [], ...others] = unknown;
    const nobodys = first.slice(0, COMPLAINTS_MAX).filter((key) =>
      others.every((keys) => keys.includes(key))
    );
    const keys = keysAt(this.schema, path);
    const wrong = nobodys.map((key) => this.#unknown(path, key, keys, message));
    if (wrong.length > 0) return wrong;
    const kinds = errors.flatMap((issues) => issues.filter((issue) => issue.path.length === 0));
    const isOtherKind = least >= OTHER_KIND && message === "";
    return [{ path, below: 0, message: isOtherKind ? joined(kinds.map(({ message }) => message)) : message }];
  }

  #distance(issues: readonly Issue[], path: Path): number {
    let distance = 0;
    for (const issue of issues) {
      if (issue.path.length === 0 && issue.code === "invalid_type") distance += OTHER_KIND;
      else if (issue.path.length === 0 && issue.code === "unrecognized_keys") distance += issue.keys.length;
      else if (issue.path.length === 1 && this.#at([...path, ...issue.path]) === undefined) distance++;
    }
    return distance;
  }

  #unknown(path: Path, key: string, known: readonly string[], otherwise?: string): Found {
    const map = this.#at(path) as object;
    const meant = closestWord(key, known.filter((one) => !Object.hasOwn(map, one)));
    const advice = meant !== undefined
      ? `did you mean ${meant}?`
      : otherwise ?? (known.length > 0 ? `the keys are ${known.join(", ")}` : "no keys are known here");
    return {
      path,
      key,
      below: 0,
      message: `unknown key ${JSON.stringify(key)}: ${advice}`,
      ...(meant === undefined ? {} : { meant }),
    };
  }

  #at(path: Path): unknown {
    let at = this.value;
    for (const name of path) at = (at as Record<PropertyKey, unknown> | null | undefined)?.[name];
    return at;
  }
}

/** More than all keys of a map that could be wrong. */
const OTHER_KIND = 1_000_000;

/** The word that was probably meant: in other letter case, with two letters exchanged, or one or two that are wrong. */
export function closestWord(written: string, known: readonly string[]): string | undefined {
  const word = written.trim().toLowerCase();
  const letters = (text: string) => [...text.toLowerCase()].sort().join("");
  const same = known.find((one) => one.toLowerCase() === word) ??
    known.find((one) => letters(one) === letters(word));
  if (same !== undefined) return same;
  const maxDistance = Math.min(2, Math.floor(word.length / 3));
  return closestMatch(word, known.filter((one) => one.length >= 3 * maxDistance), { maxDistance });
}

/** `must be a text`, `must be a number`: `must be a text or a number` */
function joined(messages: readonly string[]): string {
  const [first = "is not valid", ...others] = [...new Set(messages)];
  const [head, ...not] = first.split(", not ");
  const more = others.map((one) => one.split(", not ")[0].replace(/^must be /, " or "));
  return [head + more.join(""), ...not].join(", not ");
}
