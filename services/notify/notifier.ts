import { z } from "zod";
import { orAborted } from "../../lib/async/or_aborted.ts";
import { pause, within } from "../../lib/async/pause.ts";
import { Serial } from "../../lib/async/serial.ts";
import { readStateFile } from "../../lib/io/state_file.ts";
import { counted } from "../../lib/text/counted.ts";
import { backOffMs, reasonOf, replaceFile } from "../../os/mod.ts";
import type { Problems } from "../overview/mod.ts";
import { ALERT, nextAlerts, NOTICE, type Notice, problemNotice } from "./alerts.ts";
import { Busy, Refusal, request, runCommand } from "./deliver.ts";
import { type Message, messageOf } from "./message.ts";
import { fits, formatFor } from "./formats.ts";
import { type Outlet, sendFirst } from "./send_first.ts";
import {
  type Channel,
  CHANNELS,
  type Format,
  NOTIFY_DEFAULTS,
  type NotifyConfig,
  type TestResult,
} from "./settings.ts";

export interface NotifierHost {
  readonly home: string;
  nodeName(): string;
  /** The reports of other nodes may be `ageMsMax` old. */
  problems(known: readonly string[], ageMsMax: number): Promise<Problems>;
  log(text: string): void;
}

const STATE = z.object({
  alerts: z.array(ALERT),
  queues: z.partialRecord(z.enum(CHANNELS), z.array(NOTICE)),
});

const LOOK_MS_MIN = 250;
const LOOK_MS_MAX = 60_000;
/** A look that takes longer is itself a problem, as with a disk that hangs. */
const LOOK_TIMEOUT_MS = 60_000;
/** An admin asks the members so many times within `afterSeconds`. Each question costs a connection. */
const REPORTS_A_DELAY = 2;
const RETRY = { firstMs: 1000, lastMs: 600_000 };
/** A channel that stays broken keeps only the newest notices. */
const BROKEN_QUEUE_MAX = 200;
/** A working channel has room for all problems that begin at once, as when a disk with many folders fails. */
const QUEUE_MAX = 10_000;
/** A delivery that is under way at a stop may finish within this time, so that the next start need not repeat it. */
const STOP_MS = 3000;

/** Watches the node's problems under one version of `notify:`, and delivers the news. */
export class Notifier {
  readonly #host: NotifierHost;
  readonly #settings: NotifyConfig;
  readonly #channels: readonly Channel[];
  readonly #file: string;
  readonly #stopping = new AbortController();
  readonly #stopped = new AbortController();
  readonly #saving = new Serial();
  readonly #lastErrors = new Map<string, string>();
  readonly #draining = new Map<Channel, Promise<void>>();
  #state: z.infer<typeof STATE> = { alerts: [], queues: {} };
  /** Aborts when notices are queued, so that they need not wait for the next retry of an earlier one. */
  #news = new AbortController();
  #savedText = "";
  #looking: Promise<Problems> | undefined;
  #running: Promise<unknown> | undefined;

  constructor(host: NotifierHost, settings: NotifyConfig) {
    this.#host = host;
    this.#settings = settings;
    this.#channels = CHANNELS.filter((channel) => settings[channel] !== undefined);
    this.#file = `${host.home}/notify.json`;
  }

  /** Why the last deliveries failed; empty if none did. */
  get lastError(): string {
    return [...this.#lastErrors.values()].join("; ");
  }

  start(): void {
    if (this.#stopping.signal.aborted) return;
    this.#running = Promise.all([this.#watch(), this.#beat()]);
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await within(STOP_MS, Promise.all(this.#draining.values()));
    this.#stopped.abort();
    await Promise.all([this.#running, ...this.#draining.values()]);
  }

  /** Tries each channel and the heartbeat once. */
  test(): Promise<TestResult[]> {
    const message = messageOf(
      [{
        event: "test",
        text: "This is a test. Problems of this node will arrive here.",
      }],
      this.#host.nodeName(),
      () => true,
    );
    const keys = ([...CHANNELS, "heartbeat"] as const).filter((key) => this.#settings[key] !== undefined);
    return Promise.all(keys.map(async (key) => {
      try {
        const reply = await this.#send(key, message);
        this.#lastErrors.delete(key);
        return reply ? { key, reply } : { key };
      } catch (thrown) {
        const output = thrown instanceof Refusal && thrown.output ? `: ${thrown.output}` : "";
        return { key, error: reasonOf(thrown) + output };
      }
    }));
  }

  async #watch(): Promise<void> {
    if (this.#channels.length === 0) return;
    const { signal } = this.#stopping;
    const afterMs = (this.#settings.afterSeconds ?? NOTIFY_DEFAULTS.afterSeconds) * 1000;
    const lookMs = Math.min(Math.max(afterMs / 4, LOOK_MS_MIN), LOOK_MS_MAX);
    await this.#load();
    let lookedMs = performance.now();
    while (!signal.aborted) {
      for (const channel of this.#channels) {
        this.#draining.getOrInsertComputed(
          channel,
          () => this.#drain(channel).finally(() => this.#draining.delete(channel)),
        );
      }
      await pause(lookMs, signal);
      if (signal.aborted) return;
      const problems = await this.#look(afterMs / REPORTS_A_DELAY);
      if (signal.aborted) return;
      const { alerts, notices } = nextAlerts(
        this.#state.alerts,
        problems,
        performance.now() - lookedMs,
        afterMs,
      );
      lookedMs = performance.now();
      this.#state.alerts = alerts;
      for (const channel of this.#channels) {
        const max = this.#lastErrors.has(channel) ? BROKEN_QUEUE_MAX : QUEUE_MAX;
        this.#state.queues[channel] = newestOf([...this.#queueOf(channel), ...notices], max);
      }
      if (notices.length > 0) {
        this.#news.abort();
        this.#news = new AbortController();
      }
      await this.#save();
    }
  }

  async #look(ageMsMax: number): Promise<Problems> {
    try {
      this.#looking ??= this.#host.problems(this.#state.alerts.map(({ id }) => id), ageMsMax).finally(() =>
        this.#looking = undefined
      );
      const signal = AbortSignal.any([this.#stopping.signal, AbortSignal.timeout(LOOK_TIMEOUT_MS)]);
      const { present, hasEnded } = await orAborted(this.#looking, signal);
      // News of a failed delivery would arrive only when it is out of date.
      return { present: present.filter(({ id }) => id !== "check:notify"), hasEnded };
    } catch (thrown) {
      const text = `The node cannot check itself: ${reasonOf(thrown)}`;
      return {
        present: [{ id: "check:status", text, command: "lux9 doctor", isWarning: false }],
        hasEnded: () => false,
      };
    }
  }

  async #drain(channel: Channel): Promise<void> {
    const { signal } = this.#stopping;
    const format = channel === "url" ? this.#format : "text";
    const outlet: Outlet = {
      messageOf: (notices) => messageOf(notices, this.#host.nodeName(), (message) => fits(format, message)),
      send: async (message) => {
        await this.#send(channel, message);
      },
    };
    let failures = 0;
    while (this.#queueOf(channel).length > 0 && !signal.aborted) {
      const news = this.#news.signal;
      const hasAdvanced = await this.#attempt(channel, async () => {
        const { sent, dropped } = await sendFirst(this.#queueOf(channel), outlet, failures);
        if (dropped.length > 0) {
          this.#host.log(
            `its ${channel} refuses the event "${dropped[0].event}", so it misses ${
              counted(dropped.length, "notification")
            }`,
          );
        }
        const done = new Set([...sent, ...dropped]);
        this.#state.queues[channel] = this.#queueOf(channel).filter((notice) => !done.has(notice));
      });
      failures = hasAdvanced ? 0 : failures + 1;
      if (hasAdvanced) await this.#save();
      else await pause(backOffMs(RETRY, failures), AbortSignal.any([signal, news]));
    }
  }

  async #beat(): Promise<void> {
    const { heartbeat, heartbeatSeconds = NOTIFY_DEFAULTS.heartbeatSeconds } = this.#settings;
    const { signal } = this.#stopping;
    let failures = 0;
    while (heartbeat !== undefined && !signal.aborted) {
      const isSent = await this.#attempt("heartbeat", () => request(heartbeat, undefined, signal));
      failures = isSent ? 0 : failures + 1;
      await pause(Math.min(heartbeatSeconds * 1000, isSent ? Infinity : backOffMs(RETRY, failures)), signal);
    }
  }

  /** Returns the start of a server's reply. */
  async #send(key: TestResult["key"], message: Message): Promise<string> {
    const target = this.#settings[key]!;
    const { signal } = this.#stopped;
    if (key !== "command") {
      return await request(target, key === "url" ? { message, format: this.#format } : undefined, signal);
    }
    await runCommand(target, message, this.#host.home, signal);
    return "";
  }

  get #format(): Format {
    return this.#settings.format ?? formatFor(this.#settings.url!);
  }

  #queueOf(channel: Channel): Notice[] {
    return this.#state.queues[channel] ?? [];
  }

  async #load(): Promise<void> {
    await this.#attempt("state file", async () => {
      this.#state = await readStateFile(this.#file, STATE) ?? this.#state;
    });
    const { alerts, queues } = this.#state;
    // A new channel hears of the open problems, or it would get only their ends.
    const open = alerts.filter(({ isAnnounced }) => isAnnounced).map(problemNotice);
    this.#state.queues = Object.fromEntries(
      this.#channels.map((channel) => [channel, queues[channel] ?? open]),
    );
  }

  /** A failure holds up no delivery: a full disk is one of the problems to announce. */
  async #save(): Promise<void> {
    await this.#attempt("state file", () =>
      this.#saving.run(async () => {
        const text = JSON.stringify(this.#state);
        if (text !== this.#savedText) await replaceFile(this.#file, text);
        this.#savedText = text;
      }));
  }

  /** Returns whether `act` succeeded. A failure is logged unless the last one of this part had the same reason. */
  async #attempt(part: string, act: () => Promise<unknown>): Promise<boolean> {
    try {
      await act();
      this.#lastErrors.delete(part);
      return true;
    } catch (thrown) {
      const text = `its ${part} fails, and is tried again: ${reasonOf(thrown)}`;
      if (this.#lastErrors.get(part) !== text && !this.#stopping.signal.aborted) this.#host.log(text);
      this.#lastErrors.set(part, text);
      // Unlike the pause between retries, this one does not end when there is news.
      if (thrown instanceof Busy) await pause(thrown.retryAfterMs, this.#stopping.signal);
      return false;
    }
  }
}

/** At most `max` notices. If older ones have to go, the first notice says so. */
function newestOf(queue: Notice[], max: number): Notice[] {
  if (queue.length <= max) return queue;
  const text =
    `More than ${max} notifications were waiting, so the oldest were dropped. To see the present problems: lux9 status --short`;
  return [{ event: "problem", text }, ...queue.slice(1 - max)];
}
