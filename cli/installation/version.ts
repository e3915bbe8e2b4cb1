import type { Command } from "../base/command_line/command.ts";
import { DIALECTS } from "../../9p/mod.ts";
import { findLibrary, WASMTIME_VERSION } from "../../translators/engine/mod.ts";
import { printJson, printTable } from "../base/output.ts";
import { VERSION } from "../version.ts";

export function define(command: Command): void {
  command
    .option("--json", "as JSON")
    .details("\nExamples:\n  lux9 version\n  lux9 version --json | jq -r .lux9")
    .action(version);
}

function version({ json }: { json?: boolean }): void {
  const versions = {
    lux9: VERSION,
    deno: Deno.version.deno,
    v8: Deno.version.v8,
    target: Deno.build.target,
    wasmtime: wasmtime(),
    dialects: DIALECTS,
  };
  if (json) return printJson(versions);
  printTable(Object.entries(versions).map(([key, value]) => [key, String(value)]));
}

/** The version of wasmtime. Only translators need it. */
function wasmtime(): string {
  try {
    findLibrary();
    return WASMTIME_VERSION;
  } catch {
    return "not installed";
  }
}
