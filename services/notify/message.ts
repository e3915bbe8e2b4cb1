import { counted } from "../../lib/text/counted.ts";
import type { Notice } from "./alerts.ts";

export interface Message {
  readonly event: Notice["event"];
  /** Plain ASCII without any file's name, so it is safe as a header or a subject. */
  readonly title: string;
  readonly body: string;
  /** How many notices it covers. */
  readonly count: number;
}

const SHORT_LENGTH = 120;

/** One message for the first notices of a queue: at least one, and as many of its kind as fit. */
export function messageOf(
  queue: readonly Notice[],
  nodeName: string,
  fits: (message: Message) => boolean,
): Message {
  const [{ event, text }, ...rest] = queue;
  function titled(body: string, count: number): Message {
    const problems = counted(count, "problem");
    const news = { problem: problems, resolved: `${problems} resolved`, test: "test" }[event];
    return { event, title: `Lux9 on ${nodeName.replace(/[^\w.-]/g, "_")}: ${news}`, body, count };
  }
  let message = titled(`${text}\n`, 1);
  for (const notice of rest) {
    const longer = titled(`${message.body}\n${notice.text}\n`, message.count + 1);
    if (notice.event !== event || !fits(longer)) break;
    message = longer;
  }
  return message;
}

/** Stand-ins for a message of one notice that is refused: its beginning, and then one with none of its words. */
export function standInsFor(message: Message): Message[] {
  const [line] = message.body.split("\n");
  const start = line.length > SHORT_LENGTH ? `${line.slice(0, SHORT_LENGTH).toWellFormed()}…` : line;
  const bodies = message.event === "problem"
    ? [start, "Problem: its text could not be delivered"].map((text) => `${text}\nNext step: lux9 status\n`)
    : [`${start}\n`, "Resolved: a problem whose text could not be delivered\n"];
  return bodies.filter((body) => body !== message.body).map((body) => ({ ...message, body }));
}
