import type { Command } from "../base/command_line/command.ts";
import { type Check, CHECKS } from "./checks.ts";
import { Exit } from "../base/exit.ts";
import { print, printJson } from "../base/output.ts";
import { type ConnectAndJsonOptions, withConnectOptions } from "../base/connect.ts";
import { styled } from "../base/terminal/mod.ts";

const COLOURS = { ok: "green", warn: "yellow", fail: "red" } as const;

export function define(command: Command): void {
  withConnectOptions(command)
    .option("--json", "as JSON")
    .details(
      "\nfail: Lux9 cannot work. warn: a part of it cannot.\n\nExamples:\n  lux9 doctor\n  lux9 doctor --json | jq '.[] | select(.state != \"ok\")'",
    )
    .action(doctor);
}

async function doctor({ json, ...options }: ConnectAndJsonOptions): Promise<void> {
  const checks: Check[] = [];
  for (const check of CHECKS) {
    const done = await check(options);
    checks.push(done);
    if (!json) show(done);
  }
  if (json) printJson(checks);
  if (checks.some(({ state }) => state === "fail")) throw new Exit("failed", "");
}

function show({ name, state, found, advice }: Check): void {
  print(`${styled(COLOURS[state], state.padEnd(4))}  ${name}: ${found}${advice ? `\n      ${advice}` : ""}`);
}
