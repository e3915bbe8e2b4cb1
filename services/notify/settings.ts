import { z } from "zod";
import { duration } from "../../lib/amount_schemas.ts";

export const NOTIFY_DEFAULTS = { afterSeconds: 900, heartbeatSeconds: 300 } as const;

/** The ways by which a notification leaves. Each has its own queue, so one that fails does not hold up the other. */
export const CHANNELS = ["command", "url"] as const;
export type Channel = typeof CHANNELS[number];

const FORMATS = ["text", "gotify", "slack", "discord"] as const;
export type Format = typeof FORMATS[number];

// The usual messages quote a wrong value. These two do not, since a URL is often a password.
const NO_URL = "must be a URL that begins with https:// or http://";
const NO_TARGET = "must have at least one of the keys url, command and heartbeat";

const url = z.string().max(4096).refine((text) => /^https?:$/.test(URL.parse(text)?.protocol ?? ""), NO_URL);

/** `notify:` of lux9.yaml. */
export const NOTIFY = z.strictObject(
  {
    command: z.string().min(1).max(4096).optional(),
    url: url.optional(),
    format: z.enum(FORMATS).optional(),
    afterSeconds: duration("s", z.number().min(0).max(30 * 86_400)).optional(),
    heartbeat: url.optional(),
    heartbeatSeconds: duration("s", z.number().min(1).max(86_400)).optional(),
  },
  { error: ({ code }) => code === "invalid_type" ? NO_TARGET : undefined },
)
  .refine(({ command, url, heartbeat }) => command ?? url ?? heartbeat, NO_TARGET);

export type NotifyConfig = z.infer<typeof NOTIFY>;

/** The result of `lux9 notify test` for one key of the settings. */
export interface TestResult {
  readonly key: Channel | "heartbeat";
  readonly error?: string;
  /** The start of the server's reply to a request that it took. */
  readonly reply?: string;
}
