/** Runs `./lux9 task KIND NAME [ARGUMENT…]`, so that deno.json needs only one task for each kind of script. */
import { BENCHMARKS } from "./benchmarks.ts";
import { GENERATORS } from "./generators.ts";
import type { Scripts } from "./script.ts";
import { SIMULATIONS } from "./simulations.ts";
import { STATIC_CHECKS } from "./static_checks.ts";
import { SUITES } from "./suites.ts";

export const KINDS: Readonly<Record<string, Scripts>> = {
  static: STATIC_CHECKS,
  generate: GENERATORS,
  bench: BENCHMARKS,
  simulate: SIMULATIONS,
  suite: SUITES,
};

async function main([kind, name, ...args]: readonly string[]): Promise<number> {
  const scripts = KINDS[kind];
  if (name === undefined && scripts === STATIC_CHECKS) {
    return await run(Object.values(scripts).map(({ command }) => `(${command})`).join(" && "), []);
  }
  if (name === undefined || name === "--help" || name === "-h") {
    console.log(listing(kind));
    return 0;
  }
  if (Object.hasOwn(scripts, name)) return await run(scripts[name].command, args);
  console.error(`There is no ${kind} ${name}.\n\n${listing(kind)}`);
  return 2;
}

function listing(kind: string): string {
  const scripts = Object.entries(KINDS[kind]);
  const width = Math.max(...scripts.map(([name]) => name.length));
  const lines = scripts.map(([name, { description }]) => `  ${name.padEnd(width)}  ${description}`);
  return [`Usage: ./lux9 task ${kind} NAME [ARGUMENT…]`, "", ...lines].join("\n");
}

async function run(command: string, args: readonly string[]): Promise<number> {
  const child = new Deno.Command(Deno.execPath(), { args: ["task", "--quiet", "--eval", command, ...args] })
    .spawn();
  // A script removes its mounts and nodes when it is interrupted, so wait for that. The terminal sends it SIGINT itself.
  Deno.addSignalListener("SIGINT", () => {});
  Deno.addSignalListener("SIGTERM", () => child.kill("SIGTERM"));
  return (await child.status).code;
}

if (import.meta.main) Deno.exit(await main(Deno.args));
