/** The forms and sizes in which services take a message. File names in a message must stay text there, and mention nobody. */
import { Buffer } from "node:buffer";
import type { Message } from "./message.ts";
import type { Format } from "./settings.ts";

/** ntfy turns a message of more than 4,096 bytes into an attachment, and Slack asks for at most 4,000. */
const BYTES_MAX = 4000;
const DISCORD_LENGTH_MAX = 2000;
const ZERO_WIDTH_SPACE = "\u200b";

/** The format for a URL whose settings name none. */
export function formatFor(url: string): Format {
  const { hostname, pathname, searchParams } = new URL(url);
  if (hostname === "hooks.slack.com") return "slack";
  if (/(^|\.)discord(app)?\.com$/.test(hostname)) return "discord";
  return pathname.endsWith("/message") && searchParams.has("token") ? "gotify" : "text";
}

export function fits(format: Format, message: Message): boolean {
  if (format === "discord") return discordText(message).length <= DISCORD_LENGTH_MAX;
  return Buffer.byteLength(format === "slack" ? slackText(message) : message.body) <= BYTES_MAX;
}

/** Without `wait=true`, Discord reports no error for a message that it has not saved. */
export function urlOf(format: Format, url: string): string {
  if (format !== "discord") return url;
  const waiting = new URL(url);
  waiting.searchParams.set("wait", "true");
  return waiting.href;
}

export function postOf(format: Format, message: Message): RequestInit {
  const headers = { "title": message.title, "lux9-event": message.event };
  if (format === "text") return { method: "POST", headers, body: message.body };
  const fields = {
    gotify: { title: message.title, message: message.body },
    slack: { text: slackText(message), mrkdwn: false },
    discord: { content: discordText(message), allowed_mentions: { parse: [] } },
  }[format];
  return {
    method: "POST",
    headers: { ...headers, "content-type": "application/json" },
    body: JSON.stringify(fields),
  };
}

/** These three characters begin links and mentions: https://api.slack.com/docs/message-formatting */
function slackText({ title, body }: Message): string {
  return `${title}\n${body}`.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;");
}

/** Discord reads Markdown everywhere but in a code block, which three backticks in a row would end. */
function discordText({ title, body }: Message): string {
  return title + "\n```\n" + body.replace(/``(?=`)/g, "``" + ZERO_WIDTH_SPACE) + "```";
}
