import { z } from "zod";
import { escapeText } from "../../../lib/text/escape.ts";
import { replaceFile } from "../../../os/mod.ts";
import type { Versions } from "../../../lib/supervisor/swap_step.ts";
import { CODE, Version } from "./version.ts";
import { Serial } from "../../../lib/async/serial.ts";

const STEPS_MAX = 500;

const VERSIONS = z.object({ current: CODE, previous: CODE.optional() });
const STORED = VERSIONS.extend({
  /** During a probation: the versions that a death brings back. */
  before: VERSIONS.optional(),
  /** The remaining time of the probation. */
  probationSeconds: z.number().optional(),
  abandoned: CODE.optional(),
  steps: z.array(z.object({ time: z.string(), step: z.string(), text: z.string() })),
});

export type Step = z.infer<typeof STORED>["steps"][number];

export interface Remembered extends Versions<Version> {
  readonly before?: Versions<Version> | undefined;
  readonly abandoned?: Version | undefined;
  readonly probationSeconds?: number | undefined;
}

/** The steps of a server's swaps, and its versions, in a file of the home. lux9.yaml alone decides which version starts. */
export class History {
  /** The oldest first. */
  readonly steps: Step[] = [];
  readonly #writing = new Serial();

  constructor(readonly file: string) {}

  add(step: string, text: string): void {
    if (this.steps.push({ time: new Date().toISOString(), step, text }) > STEPS_MAX) this.steps.shift();
  }

  text(): string {
    return this.steps.map(({ time, step, text }) => `${time} ${step} ${escapeText(text)}\n`).join("");
  }

  /** Undefined if the file is missing or damaged: the server then only has no previous version. */
  async read(): Promise<Remembered | undefined> {
    const stored = await Deno.readTextFile(this.file).then((text) => STORED.parse(JSON.parse(text))).catch(
      () => {},
    );
    if (!stored) return undefined;
    this.steps.unshift(...stored.steps.slice(-STEPS_MAX));
    const { before, probationSeconds } = stored;
    const abandoned = stored.abandoned && new Version(stored.abandoned);
    return { ...versionsOf(stored), abandoned, before: before && versionsOf(before), probationSeconds };
  }

  /** Writes happen in the order of the calls. */
  write(versions: Remembered): Promise<void> {
    const before = versions.before && codesOf(versions.before);
    const { probationSeconds } = versions;
    const text = JSON.stringify({
      ...codesOf(versions),
      before,
      probationSeconds,
      abandoned: versions.abandoned?.code,
      steps: this.steps,
    });
    return this.#writing.run(() => replaceFile(this.file, text));
  }

  async close(): Promise<void> {
    await this.#writing.idle;
  }
}

function versionsOf({ current, previous }: z.infer<typeof VERSIONS>): Versions<Version> {
  return { current: new Version(current), previous: previous && new Version(previous) };
}

function codesOf({ current, previous }: Versions<Version>): z.infer<typeof VERSIONS> {
  return { current: current.code, previous: previous?.code };
}
