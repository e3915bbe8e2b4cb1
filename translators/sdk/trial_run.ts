import type { RunRequest, RunResult, WasmEngine } from "../engine/mod.ts";

const OUTPUT_BYTES_MAX = 64 * 1024 * 1024;

/** Runs a module without input or arguments, and keeps its output in memory. */
export async function trialRun(
  engine: WasmEngine,
  request: Pick<RunRequest, "module" | "limits" | "env" | "isLoadOnly" | "date">,
): Promise<RunResult & { stdout: Uint8Array }> {
  const nothing = new Uint8Array(0);
  const result = await engine.run({
    ...request,
    args: ["translator"],
    limits: { ...request.limits, outputBytes: OUTPUT_BYTES_MAX },
    seed: new Uint8Array(32),
    stdin: { kind: "bytes", bytes: nothing },
    // With that limit, the output never needs a file.
    output: { inlineBytesMax: OUTPUT_BYTES_MAX, spool: "" },
    caller: "build",
  });
  return { ...result, stdout: result.output.kind === "bytes" ? result.output.bytes : nothing };
}
