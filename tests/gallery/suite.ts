/** What the runners of public suites share: a gallery module on the real engine, and the report. */
import { join } from "node:path";
import { LIMITS, source, testEngine } from "../../translators/engine/testing/fixture.ts";
import type { RunRequest } from "../../translators/engine/mod.ts";
import { galleryFolder, type GalleryName } from "../../translators/gallery/mod.ts";

export interface Outcome {
  readonly suite: string;
  readonly name: string;
  /** How the result differs from the suite's; undefined where the example passed. */
  readonly problem: string | undefined;
  /** Why the example cannot pass, where that is known. */
  readonly excuse: string | undefined;
}

export interface Answer {
  readonly stdout: string;
  /** The engine's message and standard error, where the run failed. */
  readonly failure: string | undefined;
  readonly exitCode: number;
}

export interface Subject extends AsyncDisposable {
  run(args: readonly string[], input: string, env?: RunRequest["env"]): Promise<Answer>;
}

/** The gallery's module, or the file `path` in its place, to compare another build. */
export function openSubject(name: GalleryName, path = join(galleryFolder(name), "module.wasm")): Subject {
  const module = source(Deno.readFileSync(path));
  const test = testEngine();
  const decoder = new TextDecoder();
  return {
    async run(args, input, env = []) {
      const { output, failure, stderr, exitCode } = await test.engine.run(test.request(module, {
        args: [name, ...args],
        env,
        stdin: { kind: "bytes", bytes: new TextEncoder().encode(input) },
        limits: { ...LIMITS, memoryBytes: 1024 ** 3 },
      }));
      return {
        stdout: decoder.decode(output.kind === "bytes" ? output.bytes : await Deno.readFile(output.path)),
        failure: failure && `${failure.reason}: ${decoder.decode(stderr)}`,
        exitCode,
      };
    },
    [Symbol.asyncDispose]: () => test[Symbol.asyncDispose](),
  };
}

export function unexplained(outcomes: readonly Outcome[]): Outcome[] {
  return outcomes.filter(({ problem, excuse }) => problem !== undefined && excuse === undefined);
}

/** A line for each miss, then the counts by suite. */
export function report(outcomes: readonly Outcome[]): string {
  const misses = outcomes.filter(({ problem }) => problem !== undefined).map((one) =>
    `${one.excuse ? "known" : "FAIL "} ${one.suite} ${one.name}: ${one.excuse ?? one.problem}`
  );
  const counts = [...Map.groupBy(outcomes, ({ suite }) => suite)].map(([suite, all]) =>
    `${suite}: ${all.filter(({ problem }) => problem === undefined).length} of ${all.length}`
  );
  return [...misses, ...counts].join("\n");
}
