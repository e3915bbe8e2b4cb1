import { requestOf } from "../../cli/translators/modules/local_run.ts";
import type { ModuleFiles } from "../../cli/translators/modules/module_files.ts";
import type { RunRequest, WasmEngine } from "../../translators/engine/mod.ts";

export interface Translated {
  readonly output: string;
  readonly notes: readonly string[];
  readonly error: string | undefined;
}

/** One run with a short output. */
export async function translate(
  engine: WasmEngine,
  module: ModuleFiles,
  input: string,
  more: Partial<RunRequest> = {},
): Promise<Translated> {
  const request = requestOf(
    { module, argv: [] },
    {
      stdin: { kind: "bytes", bytes: new TextEncoder().encode(input) },
      output: { inlineBytesMax: 1024 * 1024, spool: "" },
      timeMs: 600_000,
    },
  );
  const { output, stderr, failure } = await engine.run({ ...request, ...more });
  const decoder = new TextDecoder();
  return {
    output: output.kind === "bytes" ? decoder.decode(output.bytes) : "",
    notes: decoder.decode(stderr).split("\n").filter((line) => line !== ""),
    error: failure?.error.message,
  };
}
