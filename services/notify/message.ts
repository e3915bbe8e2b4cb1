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

/** ntfy turns a message of more than 4,096 bytes into an attachment. */
const BODY_BYTES_MAX = 4000;

/** One message for the first notices of a queue, as many of one kind as fit. */
export function messageOf(queue: readonly Notice[], nodeName: string): Message {
  const [{ event, text }, ...rest] = queue;
  let body = `${text}\n`;
  let count = 1;
  for (const notice of rest) {
    const longer = `${body}\n${notice.text}\n`;
    if (notice.event !== event || new TextEncoder().encode(longer).length > BODY_BYTES_MAX) break;
    body = longer;
    count++;
  }
  const problems = counted(count, "problem");
  const news = { problem: problems, resolved: `${problems} resolved`, test: "test" }[event];
  return { event, title: `Lux9 on ${nodeName.replace(/[^\w.-]/g, "_")}: ${news}`, body, count };
}
