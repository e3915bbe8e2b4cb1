import type { z } from "zod";
import { closestWord } from "./complaints.ts";

const KINDS: Readonly<Record<string, string>> = {
  string: "a text",
  number: "a number",
  int: "a whole number",
  boolean: "true or false",
  array: "a list",
  object: "a map of keys and values",
  record: "a map of keys and values",
};

/** The default message for an issue whose schema has none. */
export function issueText(issue: z.core.$ZodRawIssue): string {
  const { input } = issue;
  switch (issue.code) {
    case "invalid_type":
      if (input === undefined) return "is missing";
      return `must be ${KINDS[issue.expected] ?? issue.expected}, not ${shown(input)}${
        advice(issue.expected, input)
      }`;
    case "invalid_value": {
      if (input === undefined) return "is missing";
      const words = issue.values.map(String);
      const meant = typeof input === "string" ? closestWord(input, words) : undefined;
      return `must be ${listed(words)}, not ${shown(input)}${meant === undefined ? "" : `: write ${meant}`}`;
    }
    case "too_small":
      return bound(issue.origin, `at least ${issue.minimum}`);
    case "too_big":
      return bound(issue.origin, `at most ${issue.maximum}`);
    case "invalid_union":
      return "";
    default:
      return "is not valid";
  }
}

function advice(expected: string, input: unknown): string {
  if (expected === "string" && (typeof input === "number" || typeof input === "boolean")) {
    return ": put it in quotes";
  }
  if (typeof input !== "string") return "";
  if (expected === "number" && input.trim() !== "" && Number.isFinite(Number(input))) {
    return ": leave out the quotes";
  }
  if (expected === "boolean" && /^(yes|on|y)$/i.test(input)) return ": write true";
  if (expected === "boolean" && /^(no|off|n)$/i.test(input)) return ": write false";
  if (expected === "array") return ": write it in [ ]";
  return "";
}

function bound(origin: string, amount: string): string {
  if (origin === "number" || origin === "int") return `must be ${amount}`;
  if (origin === "string") return `must have ${amount} characters`;
  return `must have ${amount}${origin === "array" ? " entries" : ""}`;
}

/** `a, b or c` */
function listed(words: readonly string[]): string {
  const last = words.at(-1) ?? "";
  return words.length > 1 ? `${words.slice(0, -1).join(", ")} or ${last}` : last;
}

const SHOWN_MAX = 60;

function shown(value: unknown): string {
  if (value === null) return "empty";
  if (Array.isArray(value)) return "a list";
  if (typeof value === "object") return "a map of keys and values";
  const text = JSON.stringify(value) ?? String(value);
  return text.length > SHOWN_MAX ? `${text.slice(0, SHOWN_MAX)}…` : text;
}
