/** What clients asked and were told, for Porcupine. The model is in porcupine/main.go. */
import { mustRun, run, which } from "../interop/command.ts";

export interface Operation {
  /** A file, `lock/NAME` or `once/NAME`. */
  readonly key: string;
  /** `lapse` is no request: it is the earliest time from which a lease may be taken from its holder. */
  readonly kind: "read" | "write" | "swap" | "take" | "renew" | "release" | "lapse";
  /** A file's text, empty for no file; or a holder. */
  value: string;
  readonly expected?: string;
  fence?: number;
  /** An unknown one takes effect at any time after its call, or never. */
  result: "ok" | "refused" | "unknown";
  call: number;
  end: number;
}

export interface History {
  readonly name: string;
  readonly operations: readonly Operation[];
}

export function porcupineMissing(): string | undefined {
  return which("go") === undefined ? "needs Go, for Porcupine" : undefined;
}

/** Collects histories in a file, and has them checked. */
export class Histories implements Disposable {
  readonly #folder = Deno.makeTempDirSync({ prefix: "lux9-histories-" });

  add(history: History): void {
    Deno.writeTextFileSync(`${this.#folder}/all`, `${JSON.stringify(history)}\n`, { append: true });
  }

  /** The report has a line for each history that is not linearizable, and a sum. */
  async check(): Promise<{ readonly isLinearizable: boolean; readonly report: string }> {
    const program = `${this.#folder}/check`;
    const cwd = new URL("porcupine", import.meta.url).pathname;
    await mustRun("go", ["build", "-buildvcs=false", "-o", program, "."], { cwd, timeoutMs: 240_000 });
    const { code, stdout, stderr } = await run(program, [`${this.#folder}/all`], { timeoutMs: 600_000 });
    return { isLinearizable: code === 0, report: (stdout + stderr).trim() };
  }

  [Symbol.dispose](): void {
    Deno.removeSync(this.#folder, { recursive: true });
  }
}
